package edit

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/rollout"
)

// project is an application, with the folders of packages beside it.
type project struct {
	*testing.T
	dir string
}

func newProject(t *testing.T) project {
	p := project{t, filepath.Join(t.TempDir(), "shop")}
	p.write(
		"descriptor/application.properties",
		"name = shop\nversion = 1.0\ndsl-id = roboconf-1.0\n\ngraph-entry-point = main.graph\n",
		"descriptor/application.rollout", rollout.Starter,
		graphFile, "VM {\n\tinstaller: target;\n}\n",
		"graph/VM/target.properties", "id = shop-docker\nname = Containers\nhandler = docker\ndocker.debian = 13\n",
	)

	for _, name := range []string{"instances", "commands", "rules.autonomic", "probes"} {
		if err := os.Mkdir(filepath.Join(p.dir, name), 0o755); err != nil {
			t.Fatal(err)
		}
	}

	return p
}

// write writes files: each name is followed by its text.
func (p project) write(pairs ...string) {
	p.Helper()

	for i := 0; i < len(pairs); i += 2 {
		name := filepath.Join(p.dir, pairs[i])
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			p.Fatal(err)
		}

		if err := os.WriteFile(name, []byte(pairs[i+1]), 0o644); err != nil {
			p.Fatal(err)
		}
	}
}

// publish writes a package into a folder beside the application, and returns its reference.
func (p project) publish(folder, name, version, requires string, pairs ...string) catalogue.Ref {
	manifest := "name = " + name + "\nversion = " + version + "\n"
	if requires != "" {
		manifest += "requires = " + requires + "\n"
	}

	project{p.T, filepath.Join(p.dir, "..", folder)}.write(append(pairs, "package.properties", manifest)...)
	return catalogue.Ref{Kind: catalogue.FromFolder, Location: "../" + folder}
}

// files returns the text of each file, and "" for each folder.
func (p project) files() map[string]string {
	all := map[string]string{}
	err := fs.WalkDir(os.DirFS(p.dir), ".", func(name string, d fs.DirEntry, err error) error {
		all[name] = ""
		if err == nil && !d.IsDir() {
			data, _ := os.ReadFile(filepath.Join(p.dir, name))
			all[name] = string(data)
		}
		return err
	})
	if err != nil {
		p.Fatal(err)
	}

	return all
}

func (p project) draft(do func(*Draft) error) (*Change, error) {
	d, err := Open(p.dir)
	if err == nil {
		err = do(d)
	}

	if err != nil {
		return nil, err
	}

	return d.Finish()
}

// change writes a change, and returns its notes and cautions. The result must have no warning.
func (p project) change(do func(*Draft) error) string {
	p.Helper()
	c, err := p.draft(do)
	if err == nil {
		err = c.Write(p.Context())
	}

	if err != nil {
		p.Fatal(err)
	}

	_, problems := check.Dir(os.DirFS(p.dir), load.Options{})
	for _, problem := range problems {
		if problem.Level() != diag.Hint && problem.Code != diag.PEmptyFile {
			p.Errorf("%s %s", problem.Code, formatProblems([]diag.Problem{problem}))
		}
	}

	return strings.Join(i18n.Strings(append(c.Notes, c.Cautions...)), "\n")
}

// refuses checks that a change fails with all these texts, and writes nothing.
func (p project) refuses(do func(*Draft) error, want ...string) {
	p.Helper()
	before := p.files()

	_, err := p.draft(do)
	if err == nil {
		p.Fatalf("no error, want %q", want)
	}

	p.contains(err.Error(), want...)

	if !maps.Equal(before, p.files()) {
		p.Error("the folder has changed")
	}
}

// contains checks that a text has all wanted ones, and none of those that begin with !.
func (p project) contains(text string, want ...string) {
	p.Helper()
	for _, w := range want {
		if part, not := strings.CutPrefix(w, "!"); strings.Contains(text, part) == not {
			p.Errorf("want %q in:\n%s", w, text)
		}
	}
}

func (p project) has(file string, want ...string) {
	p.Helper()
	p.contains(p.files()[file], want...)
}

func builtin(name string) catalogue.Ref { return catalogue.Ref{Location: name} }

func (p project) add(ref catalogue.Ref, consumers ...string) func(*Draft) error {
	return p.addService(Service{Ref: ref, For: consumers})
}

func (p project) addService(s Service) func(*Draft) error {
	return func(d *Draft) error { return d.Add(p.Context(), s) }
}

func (p project) addApp(a App) func(*Draft) error {
	return func(d *Draft) error { return d.AddApp(p.Context(), a) }
}

func (p project) upgrade(refs ...catalogue.Ref) func(*Draft) error {
	return func(d *Draft) error { return d.Upgrade(p.Context(), refs) }
}

func remove(name string) func(*Draft) error { return func(d *Draft) error { return d.Remove(name) } }

const (
	graphFile     = "graph/main.graph"
	instancesFile = "instances/main.instances"
)
