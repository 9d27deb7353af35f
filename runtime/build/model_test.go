package build

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/docker/dockerfile"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// The model is in the root of a project that has folders with the same names.
func TestAModelInTheContextIsLeftOut(t *testing.T) {
	own := strings.Fields("Dockerfile commands commands/import.py output output/a packages packages/ui packages/ui/a")
	for _, files := range []string{"git", "project"} {
		f := newFixture(t, texts{"web": "build = .\nbuild.files = " + files}, texts{
			"roboconf/Dockerfile": "FROM scratch\n", "roboconf/packages/ui/a": "", "roboconf/output/a": "",
			"roboconf/commands/import.py": "", "roboconf/commands/clean.commands": "stop all /web\n",
			"roboconf/.roboconf/check": "",
		})

		f.Project = f.Source

		var err error
		f.Template, err = template.Read(f.Source)
		if err != nil {
			t.Fatal(err)
		}

		var names []string
		f.engine.inspect = func(b docker.Build) {
			context, err := dockerfile.Open(b.Context, b.Dockerfile, b.Hidden...)
			if err == nil {
				err = context.Walk(".", func(name string, _ fs.DirEntry) error {
					names = append(names, name)
					return nil
				})
			}

			if err != nil {
				t.Error(err)
			}
		}

		f.lock()
		same(t, "the context for "+files, names, own)

		stored := t.TempDir()
		if err := template.Copy(t.Context(), f.Source, stored); err != nil {
			t.Fatal(err)
		}

		if _, err := os.Stat(filepath.Join(stored, "Dockerfile")); err == nil {
			t.Errorf("with %s, a copy of the model has files of the project", files)
		}
	}
}

func TestACopyOfTheModelHasNoFilesOfTheProject(t *testing.T) {
	for _, recipe := range []string{
		"build = packages/web\nbuild.files = git", "build = packages/web\nbuild.files = project",
		"build = jobs\nbuild.files = git", "build = .\nbuild.builder = railpack",
	} {
		f := newFixture(t, texts{"web": recipe}, texts{
			"roboconf/.gitignore": ".env\n", "roboconf/.env": "", "roboconf/packages/web/.env": "",
		})
		stored := t.TempDir()
		if err := template.Copy(t.Context(), f.Source, stored); err != nil {
			t.Fatal(err)
		}

		for name, want := range map[string]bool{
			".env":                        false,
			"packages/web/.env":           false,
			"graph/web/recipe.properties": true,
		} {
			if _, err := os.Stat(filepath.Join(stored, name)); (err == nil) != want {
				t.Errorf("with %q, the copy has %s: %t", recipe, name, !want)
			}
		}
	}
}

func TestAnImageThatOnlyACommandCreatesIsBuilt(t *testing.T) {
	f := newFixture(t, texts{"web": "build = .", "unused-task": "build = .", "unused": "build = ."}, texts{
		"roboconf/commands/task.commands": "create unused-task-vm as task\ncreate unused-task as it under /task\n",
	})
	if used := f.Template.UsedImages(); !slices.Equal(used, []string{"unused-task", "web"}) {
		t.Errorf("the images are %q", used)
	}
}
