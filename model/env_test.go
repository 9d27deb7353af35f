package model

import (
	"maps"
	"slices"
	"testing"
)

func FuzzEnv(f *testing.F) {
	for _, seed := range []string{
		"", "a\nB=c\n", `{"a": "100%25"}`, "$(ip) ${random:/a:b} ${secret:\n}", "x://${secret:a}",
	} {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, value string) {
		want := map[string]string{"A": value, "Z": "z"}

		secret := NewEnv(map[string]string{
			"A": "${secret:a}",
			"Z": "z",
		}).WithSecrets(func(SecretRef) string { return value })

		if plain := NewEnv(want); !maps.Equal(plain.Values(), want) || !maps.Equal(secret.Values(), want) {
			t.Errorf("%q became %q, and as a secret %q", value, plain, secret)
		}
	})
}

func TestEnvGetsOnlyItsOwnSecrets(t *testing.T) {
	env := NewEnv(map[string]string{"A": "db://u:${secret:a}@h", "B": "${sealed:k:c}", "C": "${random:/db:password}"})
	got := env.WithSecrets(func(SecretRef) string { return "$/" }).Values()
	if !maps.Equal(got, map[string]string{"A": "db://u:%24%2F@h", "B": "$/", "C": "${random:/db:password}"}) {
		t.Errorf("values: %q", got)
	}

	web := &Component{Name: "Web"}

	task := &Component{Name: "Task"}
	other := &Component{Name: "Other", Imports: []Import{{Prefix: "Web", Name: "*"}}}
	g := NewGraph([]*Component{web, task, other}, nil).
		WithPolicies(map[string]Policy{"Web": {Variables: env}, "Task": {Variables: env}})
	var paths []string
	for _, u := range SecretUses(g, []*Instance{{Name: "web", Component: "Web"}}) {
		paths = append(paths, u.Path)
		if u.Reaches(g, "/other", "Other") {
			t.Errorf("an importer gets %v", u)
		}
	}

	if !slices.Equal(paths, []string{"@Task", "@Task", "/web", "/web"}) {
		t.Errorf("paths: %q", paths)
	}
}
