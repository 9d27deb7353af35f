package deployment

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/target"
)

var morning = time.Date(2026, 12, 1, 8, 0, 0, 0, time.UTC)

// Another host, or this one after the loss of its state, gets a refusal with the name of the first manager. It finds
// what that one made, and removes it only if it is told to.
func TestSecondManager(t *testing.T) {
	t.Parallel()

	c, o := inCloud(t)
	close(c.answer)
	o.Target[target.Expires] = "8h"

	s, spec := c.begin(t, o)
	s.hasMachine(t)
	if want := s.Created.Add(8 * time.Hour); spec.Origin.Environment != "amazon" || spec.Origin.Manager == "" {
		t.Errorf("made with %+v, want the end %s", spec.Origin, want)
	}

	if err := s.Leave(soon(t)); err != nil {
		t.Fatal(err)
	}

	second := o
	second.Root = filepath.Join(t.TempDir(), "sites")

	changes, err := Preview(soon(t), second, release.Wanted{})
	if err != nil {
		t.Fatal(err)
	}

	if err := changes.blockedError(); err == nil || !strings.Contains(err.Error(), s.Domain) ||
		!strings.Contains(err.Error(), "--lost") {
		t.Errorf("a second manager may create machines: %v", err)
	}

	f, err := Planned(soon(t), second, s.Name)
	if err != nil {
		t.Fatal(err)
	}

	list, err := Orphans(soon(t), f)
	if err != nil || len(list) != 1 || list[0].Certain ||
		list[0].Deployment != s.Domain || list[0].Manager != spec.Origin.Manager {
		t.Fatalf("%+v, %v", list, err)
	}

	if err := list[0].Remove(soon(t)); err != nil {
		t.Fatal(err)
	}

	if changes, err = Preview(soon(t), second, release.Wanted{}); err != nil || changes.blockedError() != nil {
		t.Errorf("the way is free: %v, %v", err, changes.blockedError())
	}

	_ = os.RemoveAll(s.Dir)
}

// A machine that has expired can be removed, whoever made it.
func TestExpiredMachine(t *testing.T) {
	t.Parallel()

	c, o := inCloud(t)
	f, err := Planned(soon(t), o, "hello")
	if err != nil {
		t.Fatal(err)
	}

	for i, ends := range []time.Time{time.Now().Add(-time.Hour), time.Now().Add(time.Hour)} {
		spec := fakeProperties(target.Spec{
			Key:    target.Key{Domain: "lost", App: "hello", Scope: "/vm", Gen: i},
			Origin: target.Origin{Environment: "amazon", Expires: ends},
		})

		if _, err := c.Handler.Create(soon(t), spec); err != nil {
			t.Fatal(err)
		}
	}

	list, err := Orphans(soon(t), f)
	if err != nil || len(list) != 2 || !list[0].Certain || list[1].Certain {
		t.Errorf("%+v, %v", list, err)
	}
}

// Who looks at the machines of a longer environment must not take them for expired.
func TestLongerEnvironment(t *testing.T) {
	t.Parallel()

	c, o := inCloud(t)
	close(c.answer)
	o.Target["/vm expires"] = "1h"

	s, _ := c.begin(t, o)
	s.hasMachine(t)
	if err := s.Leave(soon(t)); err != nil {
		t.Fatal(err)
	}

	o.Target = maps.Clone(o.Target)
	o.Target["/vm expires"] = "5h"

	s, err := Open(soon(t), o)
	if err != nil {
		t.Fatal(err)
	}

	if err := s.relabel(soon(t)); err != nil {
		t.Error(err)
	}

	list, err := c.Handler.List(soon(t), nil, "")
	if want := s.Created.Add(5 * time.Hour); err != nil || len(list) != 1 || !list[0].Origin.Expires.Equal(want) {
		t.Errorf("%+v, %v; want the end %s", list, err, want)
	}

	if err := s.Down(soon(t), time.Second, func(api.Report) {}); err != nil {
		t.Error(err)
	}
}

func TestExpiry(t *testing.T) {
	t.Parallel()

	f := Record{
		Stored: Stored{
			Environment: "staging",
			Created:     morning,
			Target:      map[string]string{"handler": "fake", "expires": "8h", "/db handler": "fake"},
		},
	}

	end := morning.Add(8 * time.Hour)
	n := expiryNotices{}
	var told []string
	for at := morning; at.Before(end.Add(time.Hour)); at = at.Add(time.Minute) {
		if news := n.nextWarning(at, f.expiryTimes(), false); news != "" {
			told = append(told, at.Format("15:04 ")+strings.Split(news.String(), ";")[0])
		}
	}

	if want := []string{
		"15:00 machines expire in 1h0m",
		"15:50 machines expire in 10m",
		"16:00 machines have expired",
	}; !slices.Equal(told, want) {
		t.Errorf("told %q, want %q", told, want)
	}

	news := (expiryNotices{}).nextWarning(end.Add(time.Hour), f.expiryTimes(), true)
	if news.String() != "machines have expired; their manager removes them" {
		t.Errorf("a manager that starts late tells %q", news)
	}

	if st := f.RecordedStatus(); !st.Expires.Equal(end) {
		t.Errorf("the status says that they expire at %s", st.Expires)
	}

	if notes, blockers := f.previewExpiry(end, f.Protected()); len(notes) > 0 || len(blockers) != 1 {
		t.Errorf("after the end: %q, %q", notes, blockers)
	}

	statuses := []manager.Status{{Path: "/vm", Machine: true, State: 1}, {Path: "/db", Machine: true, State: 1}}
	f.Stored.Application = Application{Name: "shop"}

	app := func(string) managerd.App { return managerd.App{Statuses: statuses} }
	if paths, all := f.expiredMachines(end, app); all || !slices.Equal(paths["shop"], []string{"/vm"}) {
		t.Errorf("expired: %q, all: %t", paths, all)
	}

	statuses = statuses[:1]

	if _, all := f.expiredMachines(end, app); !all {
		t.Error("everything has expired")
	}

	if _, all := f.expiredMachines(end.Add(-time.Second), app); all {
		t.Error("it expires too early")
	}
}
