// Package filelock locks files, so that one process at a time uses what they stand for.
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

// Open locks a file until the result is closed, and creates it if necessary. It writes the ID of this process into it.
func Open(path string) (*File, error) {
	f, err := open(path)
	if err != nil {
		return nil, err
	}

	_ = f.Truncate(0) // only Holder needs the ID
	_, _ = f.WriteAt(fmt.Appendln(nil, os.Getpid()), 0)
	return &File{f}, nil
}

// Holder returns the ID of the process that locked a file last, or "" if it is unknown.
func Holder(path string) string {
	text, _ := os.ReadFile(path) // without it the holder is unknown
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
