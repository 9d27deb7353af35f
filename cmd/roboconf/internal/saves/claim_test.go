package saves_test

import (
	"path/filepath"
	"testing"
)

func TestOneSessionFollowsALab(t *testing.T) {
	file := filepath.Join(t.TempDir(), "lock")
	first := start(t)
	second := start(t)
	first.TakeTurns(file)
	if first.Yields() != "" {
		t.Fatal("the first session yields")
	}

	second.TakeTurns(file)
	second.write("package.json", "{}")
	if s := second.next(); s.Rebuild || s.Note == "" || s.Note != second.Yields() {
		t.Errorf("beside another session: %+v", s)
	}

	first.Pause(true)
	second.write("app.js", "1")
	if s := second.next(); !s.Rebuild || first.Yields() == "" {
		t.Errorf("after it took the turn, with an outdated image: %+v", s)
	}
}
