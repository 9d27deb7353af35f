package filelock

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"testing"
)

func TestOneHolderAtATime(t *testing.T) {
	path := filepath.Join(t.TempDir(), "lock")
	if id := Holder(path); id != "" {
		t.Errorf("a missing file is held by %q", id)
	}

	for range 2 { // a closed file can be locked again
		f, err := Open(path)
		if err != nil {
			t.Fatal(err)
		}

		if _, err := Open(path); !errors.Is(err, ErrLocked) {
			t.Errorf("a locked file is locked again: %v", err)
		}

		if id := Holder(path); id != strconv.Itoa(os.Getpid()) {
			t.Errorf("the holder is %q", id)
		}

		if err := f.Close(); err != nil {
			t.Fatal(err)
		}
	}

	if _, err := Open(filepath.Join(path, "below")); err == nil || errors.Is(err, ErrLocked) {
		t.Errorf("a path that cannot exist: %v", err)
	}
}
