package atomicfile

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
)

// content returns the only file in a folder, because temporary files must not remain.
func content(t *testing.T, dir string) (name, text string, mode os.FileMode) {
	t.Helper()

	entries, err := os.ReadDir(dir)
	if err != nil || len(entries) != 1 {
		t.Fatalf("%d files, %v: %v", len(entries), entries, err)
	}

	name = entries[0].Name()
	data, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil {
		t.Fatal(err)
	}

	info, err := os.Lstat(filepath.Join(dir, name))
	if err != nil {
		t.Fatal(err)
	}

	return name, string(data), info.Mode()
}

func TestFileIsReplaced(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "state")
	if err := os.Symlink("elsewhere", file); err != nil {
		t.Fatal(err)
	}

	for _, text := range []string{"old", "new", ""} {
		if err := Write(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}

		if name, now, mode := content(t, dir); name != "state" || now != text || mode != 0o600 {
			t.Errorf("%s: %q, %v", name, now, mode)
		}
	}

	err := WriteFunc(file, 0o666, func(to io.Writer) error {
		_, err := io.WriteString(to, "output")
		return err
	})

	if _, now, mode := content(t, dir); err != nil || now != "output" || mode != 0o666 {
		t.Errorf("%q, %v: %v", now, mode, err)
	}
}

func TestFailureKeepsTheOldContent(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "state")
	if err := Write(file, []byte("old"), 0o600); err != nil {
		t.Fatal(err)
	}

	fails := errors.New("no more data")
	err := WriteFunc(file, 0o600, func(to io.Writer) error {
		_, err := io.WriteString(to, "half")
		return errors.Join(err, fails)
	})

	if _, now, _ := content(t, dir); !errors.Is(err, fails) || now != "old" {
		t.Errorf("%q: %v", now, err)
	}

	if err := Write(dir, []byte("new"), 0o600); err == nil {
		t.Error("a folder was replaced")
	}

	if err := Write(filepath.Join(dir, "missing", "state"), nil, 0o600); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the folder is missing: %v", err)
	}

	content(t, dir)
}
