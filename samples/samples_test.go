package samples

import (
	"io/fs"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/packages"
	"github.com/roboconf/workbench/model/probe"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/model/syntax"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
)

// each runs a test on every sample.
func each(t *testing.T, do func(t *testing.T, s Sample)) {
	t.Helper()
	for _, s := range All() {
		t.Run(s.Name, func(t *testing.T) { do(t, s) })
	}
}

func TestSamplesHaveNoFinding(t *testing.T) {
	each(t, func(t *testing.T, s Sample) {
		_, problems := check.Dir(s.FS, load.Options{})
		for _, p := range problems {
			t.Error(p)
		}
	})
}

// layouts are the formatters of the languages, by extension.
var layouts = map[string]func(string) string{
	".graph":      syntax.Format,
	".instances":  syntax.Format,
	".commands":   command.Format,
	".drl":        rule.Format,
	".measures":   probe.Format,
	".properties": properties.Format,
}

func TestSamplesAreLaidOut(t *testing.T) {
	each(t, func(t *testing.T, s Sample) {
		for name, text := range texts(t, s) {
			format := layouts[path.Ext(name)]
			if format != nil && format(text) != text {
				t.Errorf("%s: run roboconf fmt -w samples", name)
			}
		}
	})
}

// In a simulation, every instance of every sample starts, with any seed.
func TestSamplesStart(t *testing.T) {
	each(t, func(t *testing.T, s Sample) {
		for seed := range uint64(20) {
			app := load.Dir(s.FS, load.Options{}, nil).App
			report := simulator.Run(app, simulator.Options{Seed: seed, Wire: true})
			if !report.OK() {
				t.Errorf("%s: %+v %+v", report.Summary(), report.Unmet, report.Broken)
			}
		}
	})
}

func TestScenarioOfLamp(t *testing.T) { play(t, "lamp", "scenarios/crowd.story") }

func TestScenarioOfStorm(t *testing.T) { play(t, "storm", "scenarios/supervisors.story") }

func play(t *testing.T, sample, name string) {
	t.Helper()

	s, err := Find(sample)
	if err != nil {
		t.Fatal(err)
	}

	story, err := scenario.Parse(name, texts(t, s)[name])
	if err != nil || len(story.Acts) == 0 {
		t.Fatalf("%s has no steps: %v", name, err)
	}

	app := load.Dir(s.FS, load.Options{}, nil).App
	for seed := range uint64(10) {
		if r := simulator.Run(app, simulator.Options{Seed: seed, Scenario: story}); !r.OK() {
			t.Errorf("%s: %v %v %v", r.Summary(), r.Failed, r.Unmet, r.Broken)
		}
	}
}

// A user can follow: a README, the rollout file, and a service or a script for every action that is needed.
func TestSamplesAreWhole(t *testing.T) {
	each(t, func(t *testing.T, s Sample) {
		all := texts(t, s)
		app := load.Dir(s.FS, load.Options{}, nil).App
		if !strings.HasPrefix(all["README.md"], "# "+s.Name+"\n") {
			t.Error("README.md is missing, or has another title")
		}
		if !app.Rollout {
			t.Errorf("%s is missing", model.RolloutFile)
		}

		for _, c := range app.Graph.Components() {
			if owner, _ := packages.Owner(c.File); owner != "" || app.Graph.IsMachine(c) {
				continue
			}

			if policy := app.Graph.Policy(c.Name); policy.Service() || policy.Image {
				continue
			}

			wanted := []lifecycle.Operation{lifecycle.Deploy, lifecycle.Start, lifecycle.Stop, lifecycle.Undeploy}
			if len(app.Graph.Imports(c)) > 0 {
				wanted = append(wanted, lifecycle.Update)
			}

			for _, op := range wanted {
				name := "graph/" + c.Name + "/scripts/" + op.String() + ".sh"
				if all[name] == "" {
					t.Errorf("%s is missing", name)
				}
			}
		}

		for range model.Walk(app.Instances) {
			return
		}

		t.Error("there is no instance")
	})
}

// Recipes stop at the first error and at the first variable without a value.
func TestRecipesAreStrict(t *testing.T) {
	each(t, func(t *testing.T, s Sample) {
		for name, text := range texts(t, s) {
			if path.Ext(name) != ".sh" {
				continue
			}

			if !strings.HasPrefix(text, "#!/bin/bash\n# ") {
				t.Errorf("%s: begin with #!/bin/bash, then say what it does", name)
			}
			if path.Base(name) != "settings.sh" && !strings.Contains(text, "\nset -eu\n") {
				t.Errorf("%s: no set -eu", name)
			}
		}
	})
}

// The commands of recipe.properties count as shell. Comments and empty lines do not.
func TestLampNeedsLittleShell(t *testing.T) {
	lamp := All()[0]
	lines := 0
	for name, text := range texts(t, lamp) {
		if path.Base(name) == load.RecipeFile {
			for _, key := range []string{load.KeyRun, load.KeyReady, load.KeyReload} {
				if e, ok := properties.Parse(text).Find(key); ok {
					lines += 1 + strings.Count(e.ValueSpan.Of(text), "\n")
				}
			}
		} else if strings.HasPrefix(name, "graph/") && path.Ext(name) == ".sh" {
			lines += len(regexp.MustCompile(`(?m)^[ \t]*[^#\s]`).FindAllString(text, -1))
		}
	}

	t.Logf("%d lines", lines)
	if lines == 0 || lines > 100 {
		t.Errorf("the recipes of %s have %d lines of shell, want at most 100", lamp.Name, lines)
	}
}

// Samples run side by side: each publishes ports of this host that no other one takes.
func TestSamplesShareNoPort(t *testing.T) {
	published := regexp.MustCompile(`machine\.ports *[:=] *([1-9]\d*)[-:]`)
	taken := map[string]string{}
	each(t, func(t *testing.T, s Sample) {
		for name, text := range texts(t, s) {
			for _, port := range published.FindAllStringSubmatch(text, -1) {
				if other := taken[port[1]]; other != "" {
					t.Errorf("%s/%s publishes port %s as %s does", s.Name, name, port[1], other)
				}
				taken[port[1]] = s.Name + "/" + name
			}
		}
	})
}

func TestFindNamesWhatThereIs(t *testing.T) {
	if s, err := Find("lamp"); err != nil || s.Name != "lamp" {
		t.Errorf("got %v, %v", s.Name, err)
	}

	if _, err := Find("pony"); err == nil || !strings.Contains(err.Error(), "lamp, openpaas, hello") {
		t.Errorf("got %v, want the names of the samples", err)
	}
}

// texts returns the files of a sample without its packages, which have their own tests.
func texts(t *testing.T, s Sample) map[string]string {
	t.Helper()

	all := map[string]string{}
	err := fs.WalkDir(s.FS, ".", func(name string, d fs.DirEntry, err error) error {
		if name == packages.Dir {
			return fs.SkipDir
		}
		if err != nil || d.IsDir() {
			return err
		}

		text, err := fs.ReadFile(s.FS, name)
		all[name] = string(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}

	return all
}
