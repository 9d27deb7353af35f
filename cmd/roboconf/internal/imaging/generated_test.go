package imaging

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/runtime/patch"
)

func TestGeneratedFilesReplaceNothing(t *testing.T) {
	dir := t.TempDir()
	if err := os.Symlink("shop", filepath.Join(dir, "link")); err != nil {
		t.Fatal(err)
	}

	for _, c := range []struct {
		name, text       string
		created, refused bool
	}{
		{"shop/a.py", "1", true, false},
		{"shop/a.py", "2", false, true},
		{"shop/a.py", "1", false, false},
		{"link/b.py", "1", false, true},
		{"../b.py", "1", false, true},
	} {
		created, err := createSource(dir, c.name, patch.File{Content: []byte(c.text)})
		if created != c.created || (err != nil) != c.refused {
			t.Errorf("%+v: %v, %v", c, created, err)
		}
	}
}
