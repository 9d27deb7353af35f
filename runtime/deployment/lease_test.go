package deployment

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/ec2"
	"github.com/roboconf/workbench/runtime/target/fake"
)

var morning = time.Date(2026, 12, 1, 8, 0, 0, 0, time.UTC)

func labelledAs(domain, environment string, began time.Time) target.Machine {
	return target.Machine{Key: target.Key{Domain: domain, App: "shop", Scope: "/vm"}, Phase: target.Running, Origin: target.Origin{Environment: environment, Began: began, Manager: domain}}
}

// Of two deployments of an environment, the same one may create machines, whoever asks.
func TestRivals(t *testing.T) {
	t.Parallel()
	early, late := labelledAs("early", "staging", morning), labelledAs("late", "staging", morning.Add(time.Hour))
	elsewhere, unmarked := labelledAs("other", "production", morning), labelledAs("old", "", time.Time{})
	ends := early
	ends.Phase = target.Deleting
	for _, tt := range []struct {
		name string
		all  []target.Machine
		own  target.Machine
		want string
	}{
		{"nobody has machines", nil, early, ""},
		{"only this one has", []target.Machine{early}, early, ""},
		{"an earlier one has", []target.Machine{early}, late, "early"},
		{"a later one has", []target.Machine{late}, early, "late"},
		{"both have: the first one stays", []target.Machine{late, early}, early, ""},
		{"both have: the second one goes", []target.Machine{late, early}, late, "early"},
		{"another environment", []target.Machine{elsewhere, unmarked}, early, ""},
		{"its machines are being removed", []target.Machine{ends}, late, ""},
	} {
		found := rivals(tt.all, tt.own.Key, tt.own.Origin)
		got := ""
		if found != nil {
			got = found[0].Key.Domain
		}
		if got != tt.want {
			t.Errorf("%s: %q, want %q", tt.name, got, tt.want)
		}
	}
}

// Of two managers that look at the same moment, the one that is second gives its machine back.
func TestSecondCreationIsGivenBack(t *testing.T) {
	t.Parallel()
	infra := fake.New(fake.Script{})
	other := labelledAs("early", "staging", morning)
	own := labelledAs("late", "staging", morning.Add(time.Hour))
	looks := 0
	l := &leased{Handler: infra.Handler(), until: map[string]time.Time{}}
	l.check = func(ctx context.Context, app string) (bool, error) {
		looks++
		all, err := l.List(ctx, nil, "")
		if looks > 1 {
			all = append(all, other)
		}
		if rivals(all, own.Key, own.Origin) != nil {
			return true, errLeased
		}
		return len(all) > 0, err
	}
	s := target.Spec{Key: own.Key, Origin: own.Origin, Properties: map[string]string{"fake.image": "any"}}
	if _, err := l.Create(t.Context(), s); !errors.Is(err, errLeased) || target.MayRetry(err) {
		t.Errorf("created: %v", err)
	}
	if left := infra.Left(); len(left) > 0 {
		t.Errorf("left: %q", left)
	}
}

// Another host, or this one after the loss of its state, gets a refusal with the name of the first manager. It finds what that one made, and removes it only if
// it is told to.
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
	changes, err := Preview(soon(t), second, false, false)
	if err != nil {
		t.Fatal(err)
	}
	if err := changes.refuse(); err == nil || !strings.Contains(err.Error(), s.Domain) || !strings.Contains(err.Error(), "--lost") {
		t.Errorf("a second manager may create machines: %v", err)
	}
	f, err := Planned(soon(t), second, s.Name)
	if err != nil {
		t.Fatal(err)
	}
	list, err := Orphans(soon(t), f)
	if err != nil || len(list) != 1 || list[0].Certain || list[0].Deployment != s.Domain || list[0].Manager != spec.Origin.Manager {
		t.Fatalf("%+v, %v", list, err)
	}
	if err := list[0].Remove(soon(t)); err != nil {
		t.Fatal(err)
	}
	if changes, err = Preview(soon(t), second, false, false); err != nil || changes.refuse() != nil {
		t.Errorf("the way is free: %v, %v", err, changes.refuse())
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
		spec := fakeProperties(target.Spec{Key: target.Key{Domain: "lost", App: "hello", Scope: "/vm", Gen: i}, Origin: target.Origin{Environment: "amazon", Expires: ends}})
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
	if !s.relabels {
		t.Error("the labels are not compared")
	}
	s.relabel(soon(t))
	list, err := c.Handler.List(soon(t), nil, "")
	if want := s.Created.Add(5 * time.Hour); err != nil || len(list) != 1 || !list[0].Origin.Expires.Equal(want) {
		t.Errorf("%+v, %v; want the end %s", list, err, want)
	}
	if err := s.Down(soon(t), time.Second, func(string) {}); err != nil {
		t.Error(err)
	}
}

func TestExpiry(t *testing.T) {
	t.Parallel()
	f := Record{Stored: Stored{Environment: "staging", Created: morning, Target: map[string]string{"handler": "fake", "expires": "8h", "/db handler": "fake"}}}
	end := morning.Add(8 * time.Hour)
	n := expiryNotices{}
	var told []string
	for at := morning; at.Before(end.Add(time.Hour)); at = at.Add(time.Minute) {
		if news := n.news(at, f.expiries(), false); news != "" {
			told = append(told, at.Format("15:04 ")+strings.Split(news, ";")[0])
		}
	}
	if want := []string{"15:00 machines expire in 1h0m", "15:50 machines expire in 10m", "16:00 machines have expired"}; !slices.Equal(told, want) {
		t.Errorf("told %q, want %q", told, want)
	}
	if news := (expiryNotices{}).news(end.Add(time.Hour), f.expiries(), true); news != "machines have expired; their manager removes them" {
		t.Errorf("a manager that starts late tells %q", news)
	}
	if st := f.RecordedStatus(); !st.Expires.Equal(end) {
		t.Errorf("the status says that they expire at %s", st.Expires)
	}
	if notes, blockers := f.previewExpiry(end); len(notes) > 0 || len(blockers) != 1 {
		t.Errorf("after the end: %q, %q", notes, blockers)
	}
	statuses := []manager.Status{{Path: "/vm", Machine: true, State: 1}, {Path: "/db", Machine: true, State: 1}}
	f.Stored.Application = Application{Name: "shop"}
	app := func(string) managerd.App { return managerd.App{Statuses: statuses} }
	if paths, all := f.expired(end, app); all || !slices.Equal(paths["shop"], []string{"/vm"}) {
		t.Errorf("expired: %q, all: %t", paths, all)
	}
	statuses = statuses[:1]
	if _, all := f.expired(end, app); !all {
		t.Error("everything has expired")
	}
	if _, all := f.expired(end.Add(-time.Second), app); all {
		t.Error("it expires too early")
	}
}

// Two targets of one account share its quota.
func TestQuotaOfSeveralTargets(t *testing.T) {
	t.Parallel()
	c, o := inCloud(t)
	where := &cloud{target: o.Target, machines: target.Mux{ec2.Name: Clouds[ec2.Name]()}}
	for _, tt := range []struct {
		account string
		refused int
	}{{"", 0}, {"one", 1}} {
		c.account = tt.account
		var e expenses
		if err := e.quotas(t.Context(), where, o.Target, map[string]int{"": 6, "/vm": 6}); err != nil || len(e.Refused) != tt.refused {
			t.Errorf("account %q: refused %q, %v", tt.account, e.Refused, err)
		}
	}
}
