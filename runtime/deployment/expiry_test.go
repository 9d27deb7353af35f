package deployment

import (
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
)

func expiring(t *testing.T, expires, expired string) Handle {
	t.Helper()
	targets := map[string]string{"handler": "fake", "expires": expires, "expired": expired}
	stored := Stored{Environment: "staging", Created: morning, Target: targets}
	return Handle{Record: Record{Dir: t.TempDir(), Stored: stored}}
}

func TestNewTargetsRemoveNothingAtOnce(t *testing.T) {
	t.Parallel()

	app := managerd.App{Statuses: []manager.Status{
		{Path: "/vm", Machine: true, State: lifecycle.DeployedStarted}, {Path: "/spare", Machine: true},
	}}
	for _, tt := range []struct {
		before, after [2]string
		refused       bool
	}{
		{[2]string{}, [2]string{"8h", "remove"}, true},
		{[2]string{}, [2]string{"605m", "remove"}, true},
		{[2]string{}, [2]string{"11h", "remove"}, false},
		{[2]string{}, [2]string{"8h", "keep"}, false},
		{[2]string{"8h", "keep"}, [2]string{"8h", "remove"}, true},
		{[2]string{"14d", "remove"}, [2]string{"8h", "remove"}, true},
		{[2]string{"602m", "remove"}, [2]string{"605m", "remove"}, false},
		{[2]string{"602m", "remove"}, [2]string{"", "remove"}, false},
	} {
		f := expiring(t, tt.before[0], tt.before[1])
		next := expiring(t, tt.after[0], tt.after[1])
		reason := (&planner{Handle: next}).earlyRemovalBlocker(f.Record, app, morning.Add(10*time.Hour))
		if strings.Contains(reason.String(), "would remove /vm now") != tt.refused {
			t.Errorf("from %q to %q: %q", tt.before, tt.after, reason)
		}
	}
}

func TestProtectedMachinesOutliveTheirEnd(t *testing.T) {
	t.Parallel()

	f := expiring(t, "8h", "remove")
	if !f.removesExpired() {
		t.Error("they stay without a protection")
	}

	if err := writePrivate(f.path(protectedFile), nil); err != nil {
		t.Fatal(err)
	}

	notes, _ := f.previewExpiry(morning, f.Protected())
	if f.removesExpired() || !strings.Contains(notes[0].String(), "they stay") {
		t.Errorf("they are removed: %q", notes)
	}
}

func TestTheLastMinuteIsNamed(t *testing.T) {
	t.Parallel()
	if text := expiryText(morning.Add(time.Second), morning,
		true); !strings.HasPrefix(text.String(), "machines expire in 1m;") {
		t.Error(text)
	}
}

func TestAnEndThatNoManagerSaw(t *testing.T) {
	t.Parallel()

	app := managerd.App{Statuses: []manager.Status{{Path: "/vm", Machine: true, Unknown: true}}}
	for _, tt := range []struct {
		expires, expired string
		over             bool
	}{{"8h", "remove", true}, {"11h", "remove", false}, {"8h", "keep", false}, {"", "remove", false}} {
		f := expiring(t, tt.expires, tt.expired)
		now := morning.Add(10 * time.Hour)
		f.Target["connect"] = "ssh"

		notes := f.expiredNotes(app, now)
		needed := f.NeedsManagerToEnd(now)
		if (notes != nil) != tt.over ||
			needed == tt.over {
			t.Errorf("%+v: the notes are %q; its removal needs a manager: %t", tt, notes, needed)
		}
	}
}
