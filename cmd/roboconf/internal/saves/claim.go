package saves

import (
	"errors"
	"os"
	"path/filepath"
	"sync"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/filelock"
)

// watchLock lets only one session at a time follow the saves of a lab. Two sessions would both restart its programs,
// and undo each other's changes.
type watchLock struct {
	mu   sync.Mutex
	file string         // "" if there are no other sessions
	lock *filelock.File // nil unless this session follows the saves
}

// TakeTurns sets the file that the sessions of a lab lock while they are not paused, so that only one of them follows
// the saves.
func (s *Session) TakeTurns(file string) {
	s.watchLock.mu.Lock()
	defer s.watchLock.mu.Unlock()
	s.watchLock.file = file
	_ = os.MkdirAll(filepath.Dir(file), 0o700) // without a lock, saves are still followed
}

// Yields returns a message that names the other process that follows the saves, or "" if there is none. In that case
// this session takes the lock, or releases it if the session is paused.
func (s *Session) Yields() i18n.Text {
	c := &s.watchLock

	c.mu.Lock()
	defer c.mu.Unlock()

	if c.lock == nil && c.file != "" {
		var err error
		c.lock, err = filelock.Open(c.file)
		if errors.Is(err, filelock.ErrLocked) {
			return i18n.Textf("another roboconf (process %s) brings the saves into this lab", filelock.Holder(c.file))
		}
	}

	if c.lock != nil && s.paused.Load() {
		_ = c.lock.Close() // nothing is lost
		c.lock = nil
	}

	return ""
}
