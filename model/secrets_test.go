package model

import (
	"slices"
	"strings"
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

	if got := ReplaceSecretRefs("a${secret:x}b",
		func(SecretRef) string { return "${secret:y}" }); got != "a${secret:y}b" {
		t.Errorf("replaced: %s", got)
	}
}

func TestSecretsInAURLAreEncoded(t *testing.T) {
	for text, want := range map[string]string{
		"${secret:a}": "p@ s/",
		"db://u:${random:/vm 1/db:a}@h/?b=${secret:b}": "db://u:p%40%20s%2F@h/?b=p%40%20s%2F",
		"${secret:a} db://h/${secret:a} ${secret:a}":   "p@ s/ db://h/p%40%20s%2F p@ s/",
	} {
		if got := ReplaceSecretRefs(text, func(SecretRef) string { return "p@ s/" }); got != want {
			t.Errorf("%s became %q, want %q", text, got, want)
		}
	}
}

func FuzzSecretRefs(f *testing.F) {
	f.Add("db://u:${random:/a/b:password}@${secret:host}/${")
	f.Add("${random:/a/b:password} ${secret:host}${")

	f.Fuzz(func(t *testing.T, text string) {
		got := ReplaceSecretRefs(text, SecretRef.String)
		plain := got
		for ref := range SecretRefs(text) {
			text = strings.ReplaceAll(text, PercentEncode(ref.String()), ref.String())
			plain = strings.ReplaceAll(plain, PercentEncode(ref.String()), ref.String())
		}

		if plain != text {
			t.Errorf("%q became %q", text, got)
		}
	})
}
