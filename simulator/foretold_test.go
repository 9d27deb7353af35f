package simulator

import (
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
)

// X_UNSATISFIED_IMPORT, X_IMPORT_DEADLOCK: the simulation confirms the findings. Reported instances wait. If no finding
// is reported about imports, everything starts, except instances that wait for one inside themselves: the check
// compares components, of which another instance might be elsewhere.
func TestWaitingIsForetold(t *testing.T) {
	t.Parallel()

	waits := 0
	sound := 0
	for _, seed := range seeds(t) {
		r := newRNG(seed, "story", "")
		s := draw(&r)
		app, told, predicted := foretell(s)
		stuck := map[string]bool{}
		for _, u := range Run(app, Options{Seed: seed}).Unmet {
			stuck[u.Path] = true
		}

		for _, path := range told {
			waits++
			if !stuck[path] {
				t.Errorf("seed %d: %s was said to wait, and it started\n%s%s", seed, path, s.graph, s.instances)
			}
		}

		if predicted {
			continue
		}

		sound++
		inside := false
		for path := range stuck {
			inside = inside || stuck[model.Parent(path)]
		}

		if len(stuck) > 0 && !inside {
			t.Errorf("seed %d: %v never start, and nobody said so\n%s%s", seed, stuck, s.graph, s.instances)
		}
	}

	if waits == 0 || sound == 0 {
		t.Errorf("%d instances were said to wait, %d applications to start: the stories prove nothing", waits, sound)
	}
}

// foretell runs the checks on a sketch. It returns the instances that are reported to wait, and whether any problem
// of imports is reported.
func foretell(s *sketch) (app *model.Application, told []string, predicted bool) {
	files := fstest.MapFS{
		"descriptor/application.properties": {Data: []byte("name = random\nversion = 1.0\ndsl-id = roboconf-1.0\n" +
			"graph-entry-point = main.graph\ninstance-entry-point = main.instances\n")},
		"graph/main.graph":         {Data: []byte(s.graph)},
		"instances/main.instances": {Data: []byte(s.instances)},
	}

	r := load.Dir(files, load.Options{}, nil)
	for _, p := range check.All(r, files) {
		switch p.Code {
		case diag.XUnsatisfiedImport:
			told = append(told, p.On)
			predicted = true
		case diag.XImportDeadlock, diag.RMComponentImportsExports,
			diag.RMUnresolvableVariable, diag.RMUnresolvableFacetVariable:
			predicted = true
		}
	}

	return r.App, told, predicted
}
