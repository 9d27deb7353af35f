//go:build !unix

package filelock

import (
	"errors"
	"io/fs"
	"os"
)

// openLocked recreates the file to lock it. That works because this system does not let other processes remove an open
// file.
func openLocked(path string) (*os.File, error) {
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, ErrLocked
	}
	return os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
}

// unlock does nothing, because closing is enough.
func unlock(*os.File) {}

// TryLock returns errors.ErrUnsupported, because this system cannot lock a file that is already open.
func TryLock(*os.File) error { return errors.ErrUnsupported }
