package movestate

import (
	"os"
	"path/filepath"
	"testing"
)

func TestOnlyOpenSessionsCount(t *testing.T) {
	store := Store(filepath.Join(t.TempDir(), "move.json"))
	expect := func(want int, when string) {
		t.Helper()

		if got, err := store.CountSessions(); got != want || err != nil {
			t.Errorf("%s: %d sessions, %v; want %d", when, got, err, want)
		}
	}

	expect(0, "before the first one")

	end, err := store.OpenSession()
	if err != nil {
		t.Fatal(err)
	}

	// A killed process leaves its file without a lock.
	if err := os.WriteFile(filepath.Join(store.sessionsFolder(), "killed"), nil, 0o600); err != nil {
		t.Fatal(err)
	}

	expect(1, "while one is open")
	end()
	expect(0, "after its end")

	if left, _ := os.ReadDir(store.sessionsFolder()); len(left) > 0 {
		t.Errorf("files are left: %v", left)
	}
}
