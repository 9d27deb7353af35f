package atomicfile

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"
)

func TestReplaceDir(t *testing.T) {
	type files = map[string]string
	for name, c := range map[string]struct {
		before, after files
		fails         bool
	}{
		"replaces": {
			before: files{"dir/a": "old", "dir/b": "old", "next/a": "new"},
			after:  files{"dir/a": "new"},
		},
		"creates": {
			before: files{"next/a": "new"},
			after:  files{"dir/a": "new"},
		},
		"removes the leftover of a crash": {
			before: files{"dir/a": "old", "next/a": "new", "next.old/a": "older"},
			after:  files{"dir/a": "new"},
		},
		"rolls back if the second rename fails": {
			before: files{"dir/a": "old"},
			after:  files{"dir/a": "old"},
			fails:  true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			root := t.TempDir()
			tree := fstest.MapFS{}
			for name, text := range c.before {
				tree[name] = &fstest.MapFile{Data: []byte(text)}
			}

			if err := os.CopyFS(root, tree); err != nil {
				t.Fatal(err)
			}

			err := ReplaceDir(filepath.Join(root, "dir"), filepath.Join(root, "next"))
			if (err != nil) != c.fails {
				t.Errorf("error %v, want a failure: %v", err, c.fails)
			}

			if got := filesBelow(t, root); !maps.Equal(got, c.after) {
				t.Errorf("files %v, want %v", got, c.after)
			}
		})
	}
}

// filesBelow returns the content of each file below a folder, by relative path.
func filesBelow(t *testing.T, root string) map[string]string {
	t.Helper()

	files := map[string]string{}
	tree := os.DirFS(root)
	err := fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}

		text, err := fs.ReadFile(tree, name)
		files[name] = string(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}

	return files
}
