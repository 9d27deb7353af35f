package packagetest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/catalogue"
)

// report runs a test, and returns its results as text.
func report(ctx context.Context, p *catalogue.Package, o Options) (string, Summary, error) {
	var b strings.Builder
	o.Report = func(r Result) {
		fmt.Fprintln(&b,
			strings.TrimSpace(fmt.Sprint(r.Outcome, " ", r.Step, " ", r.Text, " ", strings.Join(r.Lines, " "))))
	}

	summary, err := Run(ctx, p, o)
	return b.String(), summary, err
}

func TestBuiltinPackagesPassWithoutWarnings(t *testing.T) {
	t.Parallel()

	for _, p := range catalogue.Builtin() {
		t.Run(p.Name, func(t *testing.T) {
			t.Parallel()

			if text, _, err := report(t.Context(), p, Options{}); err != nil || text != "ok check\nok simulate\n" {
				t.Errorf("%v\n%s", err, text)
			}

			if p.Files[testsGraph] == nil {
				t.Errorf("it has no %s", testsGraph)
			}
		})
	}
}

// notes returns a package that passes, with some files replaced.
func notes(t *testing.T, replaced map[string]string) *catalogue.Package {
	t.Helper()

	texts := map[string]string{
		"package.properties":                     "name = notes\nversion = 1.0.0\n",
		"graph/main.graph":                       notesGraph,
		"graph/Notes/scripts/start.sh":           "#!/bin/sh\n",
		"graph/Account/README.md":                "",
		"example.instances":                      notesExample,
		testsGraph:                               "Consumer {\n\tinstaller: logger;\n\timports: Account.ip;\n}\n",
		"tests/graph/Consumer/recipe.properties": "job = true\n",
	}

	maps.Copy(texts, replaced)
	files := fstest.MapFS{}
	for name, text := range texts {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}

	p, err := catalogue.Read(files)
	if err != nil {
		t.Fatal(err)
	}

	return p
}

const notesGraph = `Notes {
	installer: script;
	children: Account;
}

Account {
	installer: logger;
	exports: ip;
}
`

const notesExample = `instance of Machine {
	name: notes;

	instance of Notes {
		name: server;

		instance of Account {
			name: consumer;
			for: Consumer;
		}
	}
}
`

func TestMistakesFailTheirStep(t *testing.T) {
	t.Parallel()

	const waits = "Consumer {\n\tinstaller: logger;\n\timports: Other.ip;\n}\nOther {\n\tinstaller: logger;\n\texports: ip;\n}\n"
	for _, c := range []struct{ name, file, text, step, want string }{
		{"none", "README.md", "# notes\n", "", "ok check\nok simulate\n"},
		{
			"syntax",
			"graph/main.graph",
			strings.Replace(notesGraph, "script;", "script", 1),
			"check",
			"graph/main.graph:2:",
		},
		{"example", "example.instances", strings.Replace(notesExample, "of Notes", "of Nots", 1), "check", "Nots"},
		{
			"import",
			testsGraph,
			"Consumer {\n\tinstaller: logger;\n\timports: Account.pi;\n}\n",
			"check",
			testsGraph + ":1:",
		},
		{"no consumer", testsGraph, "Client {\n\tinstaller: logger;\n}\n", "check", "declares no component Consumer"},
		{"no job", "tests/graph/Consumer/recipe.properties", "", "check", "Consumer is no job"},
		{
			"requirement",
			"package.properties",
			"name = notes\nversion = 1.0.0\nrequires = base 9.0\n",
			"check",
			"base 9.0",
		},
		{"waits for ever", testsGraph, waits, "simulate", "/consumers/writer"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()

			var o Options
			if c.step != "" {
				o.Connect = func(context.Context, string) (Deployment, error) {
					return Deployment{}, errors.New("deployed")
				}
			}

			text, summary, err := report(t.Context(), notes(t, map[string]string{c.file: c.text}), o)
			if err != nil || strings.Join(summary.Failed, " ") != c.step || !strings.Contains(text, c.want) {
				t.Errorf("failed: %q, %v; want %q with %q in:\n%s", summary.Failed, err, c.step, c.want, text)
			}
		})
	}
}

func TestApplicationStaysOnlyIfKept(t *testing.T) {
	tmp := t.TempDir()
	t.Setenv("TMPDIR", tmp)
	good := notes(t, nil)
	bad := notes(t, map[string]string{"tests/graph/Consumer/recipe.properties": ""})
	interrupted, cancel := context.WithCancel(t.Context())
	cancel()

	_, _, err1 := report(t.Context(), good, Options{Keep: true})
	_, _, err2 := report(t.Context(), bad, Options{})
	_, _, err3 := report(interrupted, good, Options{Keep: true})
	if left, _ := os.ReadDir(tmp); len(left) > 0 || err1 != nil || err2 != nil || !errors.Is(err3, context.Canceled) {
		t.Errorf("left %v; errors %v, %v, %v", left, err1, err2, err3)
	}

	_, summary, _ := report(t.Context(), bad, Options{Keep: true})
	if _, err := os.Stat(filepath.Join(summary.Kept, "packages", "notes")); err != nil {
		t.Error(err)
	}
}

func TestScriptsAreRepeated(t *testing.T) {
	for script, want := range map[string]string{
		"mkdir -p made; echo ran": "ran\nran\n",
		"mkdir made 2>/dev/null":  "start.sh fails when it runs a second time\n",
		"echo failed; exit 3":     "failed\n",
	} {
		files, count := repeatedScripts(notes(t, map[string]string{
			"graph/Notes/scripts/start.sh": "#!/bin/sh\n" + script,
		}))
		dir := t.TempDir()
		if err := os.CopyFS(dir, files); err != nil || count != 1 {
			t.Fatal(count, err)
		}

		cmd := exec.Command(filepath.Join(dir, "graph/Notes/scripts/start.sh"))
		cmd.Dir = dir
		if got, err := cmd.CombinedOutput(); string(got) != want || (err == nil) != strings.Contains(want, "ran") {
			t.Errorf("%s: %q, %v", script, got, err)
		}
	}
}

func TestMaskShowsAPrintedPassword(t *testing.T) {
	lines := []string{"postgresql://shop:********@db", "********", "TASK [start] ****************", "** warning **"}
	if got := slices.DeleteFunc(slices.Clone(lines), printsPassword); !slices.Equal(got, lines[2:]) {
		t.Errorf("without a password: %q", got)
	}
}
