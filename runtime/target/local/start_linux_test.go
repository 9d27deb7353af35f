package local

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/internal/testing/wait"
)

// Another version of the agent may be installed in another place, and the old one removed: the machine continues with
// the new one.
func TestAgentThatMoved(t *testing.T) {
	l := newLab(t)
	s := l.spec("/vm", "serve")

	old := filepath.Join(t.TempDir(), "agent")
	if err := os.Symlink(l.agent, old); err != nil {
		t.Fatal(err)
	}

	s.Properties[keyAgent] = old
	first := l.up(s)

	if err := errors.Join(l.Kill(t.Context(), s), os.Remove(old)); err != nil {
		t.Fatal(err)
	}

	s.Properties[keyAgent] = l.agent

	if again := l.up(s); again.ID != first.ID {
		t.Errorf("another machine: %+v, %+v", first, again)
	}

	wait.True(t, "the moment when the agent is started again", func() bool {
		return l.read(s.Key, "data/starts") == ".."
	})
}
