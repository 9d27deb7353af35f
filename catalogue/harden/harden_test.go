package harden

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/catalogue/edit"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/simulator/weak"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Each step names the fixes that are offered; the first one is applied. Its promises must hold in the next report.
func TestFixesKeepTheirPromises(t *testing.T) {
	for from, steps := range map[string][]string{
		"simulator/weak/testdata/shop": {
			"volume:db restart:worker copy:web", "restart:worker copy:web repair", "copy:web repair", "repair", "",
		},
		"samples/openpaas": {"volume:redis volume:openldap", "volume:openldap", "repair", ""},
		"samples/lamp":     {""}, // a repair would lose its database
	} {
		dir := t.TempDir()
		last := weak.Fix{}
		must(t, os.CopyFS(dir, os.DirFS("../../"+from)))
		for _, want := range steps {
			a, r := analyze(t, dir)
			for _, g := range last.Gains {
				if now := r.Losses[slices.IndexFunc(r.Losses, g.After.Same)]; g.After.Better(now) {
					t.Errorf("%s has promised %+v, not %+v", last.Name, g.After, now)
				}
			}

			var names []string
			for _, f := range r.Fixes {
				names = append(names, f.Name)
			}

			if got := strings.Join(names, " "); got != want {
				t.Fatalf("%s: %q, want %q", from, got, want)
			}

			if want != "" {
				last = r.Fixes[0]
				write(t, a, last)
			}
		}
	}
}

func analyze(t *testing.T, dir string) (Application, *weak.Report) {
	ws, err := workspace.Open(dir)
	must(t, err)

	a := Application{Dir: dir, Snapshot: ws.Snapshot()}
	o := weak.Options{}
	if slices.Contains(a.Snapshot.Settings, prod) {
		o.Environment = "prod"
	}

	a.Subject, err = Subject(a.Snapshot, o)
	must(t, err)
	r, err := a.Subject.Analyze(t.Context())
	must(t, err)
	r.Fixes = a.Fixes(t.Context(), r)

	return a, r
}

func write(t *testing.T, a Application, f weak.Fix) {
	d, err := edit.Open(a.Dir)
	must(t, err)
	must(t, a.Edit(t.Context(), d, f, ""))
	c, err := d.Finish()
	must(t, err)
	must(t, c.Write(t.Context()))
}

const prod = ".roboconf/environments/prod.properties"

type texts = map[string]string

// shop returns the model of a project, with some files replaced.
func shop(t *testing.T, files texts) string {
	dir := filepath.Join(t.TempDir(), "roboconf")
	must(t, os.CopyFS(dir, os.DirFS("../../simulator/weak/testdata/shop")))
	for name, text := range files {
		must(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755))
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}

	return dir
}

func TestNoFixEndangersData(t *testing.T) {
	const target, engine = ".roboconf/targets/prod.properties", "id = prod\nhandler = docker\n"
	for _, c := range []struct {
		fix   string
		files texts
	}{
		{"volume:db", texts{prod: "target = prod", target: "id = prod\nhandler = ssh\nembedded.ip = me@host.invalid"}},
		{"volume:db", texts{target: engine + "machine.volumes = all:/srv"}},
		{"repair", texts{prod: "target = prod\ndisposable = Db", target: engine}},
		{"copy:web", texts{
			prod: "target = prod\ndisposable = Web", target: engine,
			"graph/Web/recipe.properties": "run = web $ROBOCONF_DATA_DIR",
		}},
	} {
		_, r := analyze(t, shop(t, c.files))
		if r.Fixes == nil || slices.ContainsFunc(r.Fixes, func(f weak.Fix) bool { return f.Name == c.fix }) {
			t.Errorf("%+v: %+v", c, r.Fixes)
		}
	}
}

func TestAnInnerServiceGetsAReplicaThatSharesItsCalls(t *testing.T) {
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS("testdata/pair")))

	a, r := analyze(t, dir)
	at := slices.IndexFunc(r.Fixes, func(f weak.Fix) bool { return f.Name == "copy:users" && f.Inner })
	if at < 0 {
		t.Fatalf("the fixes are %+v", r.Fixes)
	}

	write(t, a, r.Fixes[at])

	_, r = analyze(t, dir)
	for _, l := range r.Losses {
		if slices.Equal(l.Services, []string{"users"}) && l.Weak() {
			t.Errorf("still a weak point: %+v", l)
		}
	}
}

func TestNewVolumeHasANameOfItsOwn(t *testing.T) {
	dir := shop(t, texts{"graph/VM/target.properties": "id = vm\nhandler = docker\nmachine.volumes = db:/dumps"})
	a, r := analyze(t, dir)
	write(t, a, r.Fixes[0])

	a, _ = analyze(t, dir)
	if got := a.Subject.Volumes(a.Subject.App.Instances[3]); len(got) != 2 || strings.HasPrefix(got[1], "db:") {
		t.Error(got)
	}
}

func TestCodeThatKeepsFilesIsSuspect(t *testing.T) {
	for recipe, want := range (texts{
		"build = plain": "", "build = notes": "notes/app.py", "build = gone": "gone/", "image = ghost": "ghost",
	}) {
		ws, err := workspace.Open(shop(t, texts{
			"graph/Web/recipe.properties": recipe, "../notes/app.py": "import sqlite3",
			"../plain/app.py": "import flask", "../plain/venv/a.py": "import sqlite3",
		}))

		must(t, err)
		if got := (Application{Dir: ws.Dir(), Snapshot: ws.Snapshot()}).findUndeclaredStorage("Web"); got != want {
			t.Errorf("%s: %q", recipe, got)
		}
	}
}

func TestCopyAndRepairOfUnknownCodeAreRisky(t *testing.T) {
	_, r := analyze(t, shop(t, texts{
		"graph/VM/target.properties":  "id = vm\nhandler = docker",
		"graph/Web/recipe.properties": "image = ghost",
		"graph/Db/recipe.properties":  "image = postgres",
	}))

	for _, name := range []string{"copy:web", "repair"} {
		if !slices.ContainsFunc(r.Fixes, func(f weak.Fix) bool { return f.Name == name && f.Risky() }) {
			t.Errorf("%s: %+v", name, r.Fixes)
		}
	}
}
