package model

import (
	"slices"
	"testing"
)

func TestRandomSecretIsOneReferenceAndNoPort(t *testing.T) {
	password := Variable{Name: "password", Random: true, Kind: "Secret"}
	g := NewGraph(
		[]*Component{{Name: "Db", Facets: []Ref{{Name: "sql"}}, Exports: []Variable{password}}},
		[]*Facet{{Name: "sql", Exports: []Variable{{Name: "password"}}}},
	)
	i := &Instance{Name: "shop", Component: "Db"}
	if ports := Unset(g, i); ports != nil {
		t.Errorf("random ports: %v", ports)
	}
	exports := EffectiveExports(g, "/vm 1/shop", i, "")
	if len(exports) != 2 {
		t.Fatalf("exports: %v", exports)
	}
	for _, v := range exports {
		if want := "${random:/vm 1/shop:password}"; v.Value.Text != want {
			t.Errorf("%s is %q, want %q", v.Name, v.Value.Text, want)
		}
	}
	i.Overrides = []Override{{Name: "password", Value: "${secret:db}"}}
	for _, v := range EffectiveExports(g, "/vm 1/shop", i, "") {
		if v.Value.Text != "${secret:db}" {
			t.Errorf("%s is %q, want the value of the instance", v.Name, v.Value.Text)
		}
	}
}

func TestSecretRefs(t *testing.T) {
	for text, want := range map[string][]SecretRef{
		"db://u:${random:/a/b:pass.word}@${secret:host}/": {{Path: "/a/b", Name: "pass.word"}, {Name: "host"}},
		"${HOME:-${secret:a}}":                            {{Name: "a"}},
		"${secret:${secret:a}}":                           {{Name: "a"}},
		"${secret:} ${random:a:b} ${random:/a} ${env:A}":  nil,
		"${secret:a": nil,
	} {
		if got := slices.Collect(SecretRefs(text)); !slices.Equal(got, want) || HasSecretRef(text) != (want != nil) {
			t.Errorf("%s has %v, want %v", text, got, want)
		}
	}
	if got := ReplaceSecretRefs("a${secret:x}b", func(SecretRef) string { return "${secret:y}" }); got != "a${secret:y}b" {
		t.Errorf("replaced: %s", got)
	}
}

func FuzzSecretRefs(f *testing.F) {
	f.Add("db://u:${random:/a/b:password}@${secret:host}/${")
	f.Fuzz(func(t *testing.T, text string) {
		if got := ReplaceSecretRefs(text, SecretRef.String); got != text {
			t.Errorf("%q became %q", text, got)
		}
	})
}
