package main

import (
	"os"
	"testing"
	"testing/fstest"

	"golang.org/x/tools/go/packages"
)

func TestMistakesOfOneSystemAreFound(t *testing.T) {
	dir := t.TempDir()
	err := os.CopyFS(dir, fstest.MapFS{
		"go.mod":               {Data: []byte("module example\n\ngo 1.26\n")},
		"main.go":              {Data: []byte("package main\n\nimport \"example/lock\"\n\nfunc main() { lock.Take() }\n")},
		"lock/lock.go":         {Data: []byte("package lock\n\nfunc Take() { take() }\n")},
		"lock/lock_darwin.go":  {Data: []byte("package lock\n\nfunc take() {}\n")},
		"lock/lock_windows.go": {Data: []byte("package lock\n\nfunc take() { missing() }\n")},
	})
	if err != nil {
		t.Fatal(err)
	}

	for _, c := range []struct {
		system, pattern string
		valid           bool
	}{
		{"darwin", ".", true},
		{"windows", ".", false}, // The mistake is in a function body of a dependency.
		{"linux", ".", false},   // No file defines take.
		{"darwin", "example/nothing/...", false},
	} {
		config := packages.Config{Dir: dir, Env: append(os.Environ(), "GOOS="+c.system, "GOARCH=amd64")}

		err := checkTypes(config, []string{c.pattern})
		if (err == nil) != c.valid {
			t.Errorf("%s on %s: got %v, want valid = %t", c.pattern, c.system, err, c.valid)
		}
	}
}
