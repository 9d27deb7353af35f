package refactor_test

import (
	"io/fs"
	"testing"

	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/samples"
)

// sample gives the texts of a sample.
func sample(t *testing.T, name string) folder {
	t.Helper()

	s, err := samples.Find(name)
	if err != nil {
		t.Fatal(err)
	}

	files := folder{}
	err = fs.WalkDir(s.FS, ".", func(file string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}

		text, err := fs.ReadFile(s.FS, file)
		files[file] = string(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}

	return files
}

// What is offered can be written: the component has it then, the text is sound, the offer is gone.
func TestWhatIsOfferedCanBeEnlisted(t *testing.T) {
	for _, name := range []string{"lamp", "stream"} {
		files := sample(t, name)
		before := load.Dir(files, load.Options{}, nil)
		enlist := func(c *model.Component, list, entry string) (*model.Graph, *model.Component) {
			t.Helper()

			edits, err := refactor.Enlist(before, c.Name, list, entry)
			if err != nil {
				t.Fatal(err)
			}

			r := load.Dir(done(t, files, source.Change{Edits: edits}), load.Options{}, nil)
			if len(r.Problems) > len(before.Problems) {
				t.Errorf("%s: %s: %s among the %s: %v", name, c.Name, entry, list, r.Problems)
			}

			return r.App.Graph, r.App.Graph.Component(c.Name)
		}

		offered := 0
		for _, c := range before.App.Graph.Components() {
			for _, i := range refactor.Importables(before.App.Graph, c) {
				offered++
				g, after := enlist(c, "imports", i.Entry)
				for _, left := range refactor.Importables(g, after) {
					if left.Entry == i.Entry {
						t.Errorf("%s: %s imports %s, which is offered again", name, c.Name, i.Entry)
					}
				}
			}

			for _, guest := range refactor.PossibleChildren(before.App.Graph, c) {
				offered++
				if g, after := enlist(c, "children", guest.Name); !g.MayContain(after, g.Component(guest.Name)) {
					t.Errorf("%s: %s does not run on %s", name, guest.Name, c.Name)
				}
			}
		}

		if offered == 0 {
			t.Errorf("%s: nothing is offered", name)
		}
	}
}

func TestEnlistSaysWhyNot(t *testing.T) {
	r := load.Dir(sample(t, "lamp"), load.Options{}, nil)
	if _, err := refactor.Enlist(r, "Tomcta", "imports", "MySQL.ip"); err == nil ||
		err.Error() != `add MySQL.ip to the imports of Tomcta: there is no component "Tomcta"; did you mean Tomcat?` {
		t.Error(err)
	}
}
