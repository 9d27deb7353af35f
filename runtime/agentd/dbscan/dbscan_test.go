package dbscan

import (
	"os"
	"path/filepath"
	"testing"
)

func TestMissingFolderIsEmpty(t *testing.T) {
	if got, err := Search(filepath.Join(t.TempDir(), "missing")); err != nil || got != (Result{}) {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestSearch(t *testing.T) {
	for name, tt := range map[string]struct {
		file, content string
		isDatabase    bool
	}{
		"a picture":              {file: "2026/cat.jpg", content: "\xff\xd8\xff"},
		"a thumbnail cache":      {file: "album/Thumbs.db"},
		"a short file":           {file: "note", content: "SQLite"},
		"an empty SQLite file":   {file: "db.sqlite3", isDatabase: true},
		"SQLite without suffix":  {file: "state/main", content: sqliteHeader + "pages", isDatabase: true},
		"PostgreSQL":             {file: "18/docker/PG_VERSION", content: "18\n", isDatabase: true},
		"LevelDB":                {file: "index/MANIFEST-000004", isDatabase: true},
		"a suffix in upper case": {file: "SHOP.DB", isDatabase: true},
	} {
		t.Run(name, func(t *testing.T) {
			root := t.TempDir()
			path := filepath.Join(root, filepath.FromSlash(tt.file))
			if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
				t.Fatal(err)
			}

			if err := os.WriteFile(path, []byte(tt.content), 0o600); err != nil {
				t.Fatal(err)
			}

			want := Result{Bytes: int64(len(tt.content))}
			if tt.isDatabase {
				want.Database = path
			}

			for _, start := range []string{root, path} { // a single file can be mounted too
				got, err := Search(start)
				if err != nil || got != want {
					t.Errorf("from %s: got %+v, %v; want %+v", start, got, err, want)
				}
			}
		})
	}
}
