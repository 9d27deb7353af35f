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

	// extraFile is locked too while this session follows the saves, unless it is "".
	extraFile string
	extraLock *filelock.File
}

// TakeTurns sets the file that the sessions of a lab lock while they are not paused, so that only one of them follows
// the saves.
func (s *Session) TakeTurns(file string) {
	s.watchLock.mu.Lock()
	defer s.watchLock.mu.Unlock()
	s.watchLock.file = file
	_ = os.MkdirAll(filepath.Dir(file), 0o700) // without a lock, saves are still followed
}

// HoldWhileFollowing names another file that this session locks while it follows the saves. Builds in any process can
// tell from it that the lab is in development mode.
func (s *Session) HoldWhileFollowing(file string) {
	s.watchLock.mu.Lock()
	defer s.watchLock.mu.Unlock()
	s.watchLock.extraFile = file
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

	c.updateExtraLock()
	return ""
}

// updateExtraLock takes or releases the lock of extraFile, so that it is held together with the main lock.
func (c *watchLock) updateExtraLock() {
	switch {
	case c.lock != nil && c.extraLock == nil && c.extraFile != "":
		c.extraLock, _ = filelock.Open(c.extraFile) // if a build is just testing it, the next call tries again
	case c.lock == nil && c.extraLock != nil:
		_ = c.extraLock.Close() // nothing is lost
		c.extraLock = nil
	}
}
