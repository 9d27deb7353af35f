package saves

import (
	"errors"
	"os"
	"path/filepath"
	"sync"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/filelock"
)

// claim lets one session at a time follow the saves of a lab. Two would both restart its programs, and undo each
// other's copies.
type claim struct {
	mu   sync.Mutex
	file string         // "" if there are no other sessions
	held *filelock.File // nil unless this session follows
}

// TakeTurns names the file that the sessions of a lab lock while they are not paused.
func (s *Session) TakeTurns(file string) {
	s.claim.mu.Lock()
	defer s.claim.mu.Unlock()
	s.claim.file = file
	_ = os.MkdirAll(filepath.Dir(file), 0o700) // without a lock, saves are still followed
}

// Yields says which other process follows the saves; "" if none does. This session then takes the turn, unless it is
// paused.
func (s *Session) Yields() i18n.Text {
	c := &s.claim

	c.mu.Lock()
	defer c.mu.Unlock()

	if c.held == nil && c.file != "" {
		var err error
		c.held, err = filelock.Open(c.file)
		if errors.Is(err, filelock.ErrLocked) {
			return i18n.Textf("another roboconf (process %s) brings the saves into this lab", filelock.Holder(c.file))
		}
	}

	if c.held != nil && s.paused.Load() {
		_ = c.held.Close() // nothing is lost
		c.held = nil
	}

	return ""
}
