package tree

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/wait"
)

func TestUntouchedNoticesEverythingThatMayBeData(t *testing.T) {
	for written, want := range map[string]bool{
		"":                       true,
		"shop/__pycache__/a.pyc": true,
		".venv/lib/new.py":       true,
		"shop/server.log":        true,
		"uploads/a.png":          true, // a mount
		"app.py":                 false,
		"shop/notes.txt":         false,
		"shop/deep/er/notes.txt": false,
		"old.log/notes.txt":      false,
		"empty/":                 false,
	} {
		t.Run(written, func(t *testing.T) {
			t.Parallel()

			root := t.TempDir()
			write := func(name string) {
				folder, file := filepath.Split(name)
				err := os.MkdirAll(filepath.Join(root, folder), 0o755)
				if err == nil && file != "" {
					err = os.WriteFile(filepath.Join(root, name), []byte(name), 0o644)
				}
				if err != nil {
					t.Fatal(err)
				}
			}

			for name := range strings.FieldsSeq("app.py shop/views.py .venv/lib/flask.py uploads/") {
				write(name)
			}

			q := UntouchedQuery{Roots: []string{root, root + "-missing"}, Mounts: []string{root + "/uploads"}}
			wait.True(t, "the files of the image to be older than the container", func() bool {
				q.Since = time.Now()
				return q.Untouched()
			})

			write(written)
			if got := q.Untouched(); got != want {
				t.Errorf("Untouched is %t", got)
			}
		})
	}
}

func TestUntouchedDoubtsAClockThatWasSetBack(t *testing.T) {
	if (UntouchedQuery{Roots: []string{t.TempDir()}, Since: time.Now().Add(time.Hour)}).Untouched() {
		t.Error("it trusts the times of the files")
	}
}
