package release

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/sources"
)

// A release has .rbcignore twice, with the model and with the source. A pack has the name of its first file.
func TestOnlyEditedFilesAreChanges(t *testing.T) {
	release := func(text string, more int) string {
		files := fstest.MapFS{
			".rbcignore": {Data: []byte(".env\n")},
			"descriptor/application.properties": {
				Data: []byte("name = a\nversion = 1\ngraph-entry-point = main.graph\n"),
			},
			"graph/main.graph":            {Data: []byte("Web {\n installer: script;\n}\n")},
			"graph/Web/recipe.properties": {Data: []byte("source = .\nsource.files = git\nrun = true\n")},
		}

		project := t.TempDir()
		kept := t.TempDir()
		err := os.CopyFS(kept, files)

		files["app.py"] = &fstest.MapFile{Data: []byte(text)}
		for n := range more {
			files[fmt.Sprint(n, ".py")] = &fstest.MapFile{}
		}

		loaded := load.Dir(files, load.Options{}, nil)
		err = errors.Join(err, os.CopyFS(project, files), sources.Store(t.Context(), project, loaded, kept, ""))
		if err != nil {
			t.Fatal(err)
		}

		return kept
	}

	for _, more := range []int{0, 2000} {
		if got := changedFiles(release("1", more), release("2", more)); !slices.Equal(got, []string{"app.py"}) {
			t.Errorf("with %d other files: %q", more, got)
		}
	}
}
