package tree

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/wait"
)

func TestWrittenNamesOnlyData(t *testing.T) {
	root := t.TempDir()
	write := func(names ...string) {
		for _, name := range names {
			file := filepath.Join(root, name)
			if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(file, nil, 0o644); err != nil {
				t.Fatal(err)
			}
		}
	}

	write("app.py", "shop/views.py")

	q := UntouchedQuery{Roots: []string{root, root + "-missing"}, Mounts: []string{root + "/uploads"}}
	wait.True(t, "the files of the image to be older than the container", func() bool {
		q.Since = time.Now()
		return q.Untouched()
	})

	write("shop/__pycache__/a.pyc", "shop/server.log", "uploads/a.png", "shop/deep/notes.txt", "shop.db")

	want := []string{root + "/shop.db", root + "/shop/deep/notes.txt"}
	if got, err := q.Written(); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}
