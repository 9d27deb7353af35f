//go:build unix

package filelock

import (
	"errors"
	"os"
	"syscall"
	"testing"
)

func TestRemovedFolderIsNotLocked(t *testing.T) {
	dir := t.TempDir() + "/machine"
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}

	f, err := os.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()

	if err := TryLock(f); err != nil {
		t.Fatal(err)
	}

	if err := os.Remove(dir); err != nil {
		t.Fatal(err)
	}

	if err := TryLock(f); !errors.Is(err, ErrRemoved) {
		t.Errorf("a removed folder: %v", err)
	}
}

// A child process has such a copy between fork and exec.
func TestCopyOfTheDescriptorKeepsNoLock(t *testing.T) {
	path := t.TempDir() + "/lock"
	for range 2 {
		f, err := Open(path)
		if err != nil {
			t.Fatal(err)
		}

		copied, err := syscall.Dup(int(f.Fd()))
		if err != nil {
			t.Fatal(err)
		}
		defer syscall.Close(copied)

		if err := f.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
