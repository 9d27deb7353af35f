//go:build unix

package filelock

import (
	"io/fs"
	"os"
	"syscall"
)

// TryLock locks an open file or folder until it is closed. It does not wait. It returns ErrLocked if the file is
// already locked, and ErrRemoved if its path no longer names the same file.
func TryLock(f *os.File) error {
	for {
		switch err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err {
		case nil:
			mine, err := f.Stat()
			if now, gone := os.Stat(f.Name()); err != nil || gone != nil || !os.SameFile(mine, now) {
				return ErrRemoved
			}
			return nil
		case syscall.EWOULDBLOCK:
			return ErrLocked
		case syscall.EINTR:
		default:
			return &fs.PathError{Op: "lock", Path: f.Name(), Err: err}
		}
	}
}

func unlock(f *os.File) {
	// If this fails, closing the file unlocks it.
	_ = syscall.Flock(int(f.Fd()), syscall.LOCK_UN)
}

func openLocked(path string) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}

	if err := TryLock(f); err != nil {
		_ = f.Close() // the first error counts
		return nil, err
	}

	return f, nil
}
