package trust

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestLinesAreTrustedOnce(t *testing.T) {
	s := Store{Dir: filepath.Join(t.TempDir(), "trusted")}
	run := Use{What: "run on this host: date", Line: "x = ${exec:date}", Where: "a.properties"}
	other := Use{What: "run on this host: id", Line: "x = ${exec:id}", Where: "a.properties"}

	missing := func(folder string, uses ...Use) int {
		t.Helper()
		list, err := s.Missing(folder, uses)
		if err != nil {
			t.Fatal(err)
		}
		return len(list)
	}

	if missing("/app") != 0 || missing("/app", run) != 1 {
		t.Error("before anything is trusted")
	}

	now := time.Date(2026, 1, 2, 3, 4, 5, 6, time.UTC)
	if err := errors.Join(s.Allow("/app", []Use{run}, now), s.Allow("/b", nil, now)); err != nil {
		t.Fatal(err)
	}

	moved := run
	moved.Where = "b.properties"
	if missing("/app", run, moved) != 0 || missing("/app", run, other) != 1 || missing("/copy", run) != 1 {
		t.Error("trust is for these lines of that folder, wherever they stand in it")
	}

	if err := s.Allow("/app", []Use{other}, now); err != nil || missing("/app", run) != 1 {
		t.Error("what is gone from the model is still trusted", err)
	}

	list, err := s.List()
	if err != nil || len(list) != 2 || list[0].Folder != "/app" || !list[0].Time.Equal(now.Truncate(time.Second)) {
		t.Errorf("%+v, %v", list, err)
	}

	if info, err := os.Stat(s.recordPath("/app")); err != nil || info.Mode().Perm() != 0o600 {
		t.Error("others can read it", err)
	}

	if err := s.Remove("/app"); err != nil || missing("/app", other) != 1 || !errors.Is(s.Remove("/app"), ErrNone) {
		t.Error("removed", err)
	}

	if list, err := (Store{}).Missing("/app", []Use{run}); err != nil ||
		len(list) != 1 || (Store{}).Allow("/app", nil, now) == nil {
		t.Error("a store without a place trusts something", err)
	}
}

// A permission that cannot be read allows nothing and causes an error.
func TestDamagedRecord(t *testing.T) {
	s := Store{Dir: t.TempDir()}
	use := []Use{{Line: "x"}}
	for _, text := range []string{"", "{", `{"format": 2, "folder": "/app"}`} {
		if err := os.WriteFile(s.recordPath("/app"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}

		if _, err := s.Missing("/app", use); err == nil {
			t.Errorf("%q is understood", text)
		}
	}
}

// Characters that a terminal does not show cannot hide a part of a command.
func TestUsesShowEverything(t *testing.T) {
	u := Use{What: "run on this host: true \x1b[2K\r\u202e\u200b\u00a0; id", Line: "key = value", Where: "file"}
	got := u.String()
	want := `! run on this host: true \u001b[2K\u000d\u202e\u200b\u00a0; id  key, file`
	if got != want {
		t.Errorf("%q, want %q", got, want)
	}

	n := &Needed{Folder: "/app", Uses: []Use{u, u, u}}
	if !strings.HasSuffix(n.Error(), "key, file, and 2 more") {
		t.Error(n)
	}
}
