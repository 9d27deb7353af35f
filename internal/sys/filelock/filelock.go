// Package filelock locks files, so that only one process at a time uses the resource that a file stands for.
//
// The system releases a lock when its process ends, even after a crash.
package filelock

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"

	"github.com/roboconf/workbench/internal/sys/procstat"
)

var (
	// ErrLocked means that the file is locked already.
	ErrLocked error = syscall.EWOULDBLOCK
	// ErrRemoved means that the file was removed or replaced while it was being locked.
	ErrRemoved = errors.New("it was removed just now; try again")
)

// File is a locked file.
type File struct{ *os.File }

// Close unlocks the file and closes it. Closing alone keeps the lock while a child process between fork and exec has a
// copy of the descriptor, see flock(2).
func (f *File) Close() error {
	unlock(f.File)
	return f.File.Close()
}

// Open creates a file if necessary, and locks it until the result is closed. It writes the ID of this process into the
// file. It does not wait: the error is ErrLocked if the file is already locked.
func Open(path string) (*File, error) {
	f, err := openLocked(path)
	if err != nil {
		return nil, err
	}

	// Errors are ignored, because only Holder needs the ID.
	_ = f.Truncate(0)
	_, _ = f.WriteAt(fmt.Appendln(nil, os.Getpid()), 0)
	return &File{f}, nil
}

// Holder returns the ID of the process that locked a file last, or "" if it is unknown.
func Holder(path string) string {
	text, _ := os.ReadFile(path) // After an error, the holder is unknown.
	return strings.TrimSpace(string(text))
}

// HolderSuspended reports whether the process that locked a file is stopped by a signal. It is false on systems without
// /proc.
func HolderSuspended(path string) bool {
	pid, err := strconv.Atoi(Holder(path))
	if err != nil {
		return false
	}

	stat, err := procstat.Read(pid)
	return err == nil && stat.State == 'T'
}
