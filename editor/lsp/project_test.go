package lsp

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestAFileOfAProjectLeadsToItsModel(t *testing.T) {
	root := t.TempDir()
	model := filepath.Join(root, "roboconf")
	file := filepath.Join(model, "descriptor", "application.properties")
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o777), os.WriteFile(file, nil, 0o666)); err != nil {
		t.Fatal(err)
	}

	for _, file := range []string{file, filepath.Join(root, "graph", "code.go")} {
		if got, found := findApplicationDir(file); !found || got != model {
			t.Errorf("%s: got %q", file, got)
		}
	}
}
