package tui

import (
	"context"
	"slices"
	"testing"
)

func TestOnlyTheHostThatWasOpenIsAsked(t *testing.T) {
	for _, c := range []struct {
		last         *string
		asked, found []string
	}{
		{nil, nil, []string{"near"}},
		{new(""), nil, []string{"near"}},
		{new("near"), nil, []string{"near"}},
		{new("far"), []string{"far"}, []string{"far", "near"}},
		{new("silent"), []string{"silent"}, []string{"near"}},
	} {
		var asked, found []string
		in := func(name string) Deployment { return Deployment{Lab: Lab{Environment: name}} }
		cfg := Config{Deployments: func(context.Context, string) []Deployment { return []Deployment{in("near")} }}
		cfg.Environment = func(name string) Lab {
			return Lab{Find: func(context.Context, string) (Deployment, bool) {
				asked = append(asked, name)
				return in(name), name == "far"
			}}
		}

		for _, d := range deploymentsOf(cfg, "", c.last) {
			found = append(found, d.Lab.Environment)
		}

		if !slices.Equal(asked, c.asked) || !slices.Equal(found, c.found) {
			t.Errorf("asked %q and found %q, want %q and %q", asked, found, c.asked, c.found)
		}
	}
}
