package movestate

import (
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"

	"github.com/roboconf/workbench/internal/sys/filelock"
)

// Each open session of a user, such as a shell, holds the lock of a file. Sessions run in other processes than the
// manager, and the system releases the lock if such a process is killed.

func (file Store) sessionsFolder() string { return string(file) + ".sessions" }

// OpenSession records that a user runs a program at this place, until end is called. A caller must check the phase
// afterwards. A move stores its phase before it counts the sessions, so one of the two sees the other.
func (file Store) OpenSession() (end func(), err error) {
	if err := os.MkdirAll(file.sessionsFolder(), 0o700); err != nil {
		return nil, err
	}

	for {
		path := filepath.Join(file.sessionsFolder(), rand.Text())

		lock, err := filelock.Open(path)
		if errors.Is(err, filelock.ErrLocked) || errors.Is(err, filelock.ErrRemoved) {
			continue // CountSessions has taken the new file for that of a killed process.
		}
		if err != nil {
			return nil, err
		}

		return func() { removeSession(path, lock) }, nil
	}
}

// CountSessions returns the number of open sessions. It removes the files of killed ones.
func (file Store) CountSessions() (int, error) {
	entries, err := os.ReadDir(file.sessionsFolder())
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return 0, err
	}

	count := 0
	for _, entry := range entries {
		path := filepath.Join(file.sessionsFolder(), entry.Name())

		switch lock, err := filelock.Open(path); {
		case err == nil:
			removeSession(path, lock)
		case errors.Is(err, filelock.ErrLocked):
			count++
		case !errors.Is(err, filelock.ErrRemoved):
			return 0, err
		}
	}

	return count, nil
}

// removeSession ignores errors, because a file without a lock does not count.
func removeSession(path string, lock *filelock.File) {
	_ = os.Remove(path)
	_ = lock.Close()
}
