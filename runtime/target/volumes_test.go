package target_test

import (
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/target"
)

// TG-22: a kept volume belongs to an application, an environment and an instance.
func TestChooseVolume(t *testing.T) {
	machine := func(domain, app, environment, path string) target.Spec {
		return target.Spec{
			Key:    target.Key{Domain: domain, App: app, Scope: path, Gen: 1},
			Origin: target.Origin{Environment: environment},
		}
	}

	of := func(id string, day int, s target.Spec) target.Volume {
		return target.Volume{
			ID:      id,
			Kept:    true,
			Labels:  s.Labels(),
			Created: time.Date(2026, 1, day, 0, 0, 0, 0, time.UTC),
		}
	}

	s := machine("now", "shop", "live", "/db")
	own := of("own", 2, s)
	moved := of("moved", 1, machine("a", "shop", "live", "/db"))
	movedAgain := of("again", 3, machine("b", "shop", "live", "/db"))
	scratch := own
	scratch.Kept = false
	s.Key.Gen++

	for name, tt := range map[string]struct {
		named []target.Volume
		kept  bool
		want  string
	}{
		"of the previous machine":    {[]target.Volume{own}, true, "own"},
		"of an earlier deployment":   {[]target.Volume{moved}, true, "moved"},
		"this deployment first":      {[]target.Volume{movedAgain, moved, own}, true, "own"},
		"then the latest one":        {[]target.Volume{movedAgain, moved}, true, "again"},
		"of the user":                {[]target.Volume{{ID: "user", Kept: true}}, true, "user"},
		"of another environment":     {[]target.Volume{of("x", 1, machine("now", "shop", "test", "/db"))}, true, ""},
		"of another application":     {[]target.Volume{of("x", 1, machine("now", "blog", "live", "/db"))}, true, ""},
		"of another instance":        {[]target.Volume{of("x", 1, machine("now", "shop", "live", "/web"))}, true, ""},
		"no environment, here":       {[]target.Volume{of("x", 1, machine("now", "shop", "", "/db"))}, true, "x"},
		"no environment, elsewhere":  {[]target.Volume{of("x", 1, machine("a", "shop", "", "/db"))}, true, ""},
		"ends with another machine":  {[]target.Volume{scratch}, true, ""},
		"none is taken to be lost":   {[]target.Volume{own, {ID: "user", Kept: true}}, false, ""},
		"made for this very machine": {[]target.Volume{own, of("x", 3, s)}, false, "x"},
	} {
		got := ""
		if v := s.ChooseVolume(tt.named, tt.kept); v != nil {
			got = v.ID
		}

		if got != tt.want {
			t.Errorf("%s: %q is chosen, want %q", name, got, tt.want)
		}
	}
}
