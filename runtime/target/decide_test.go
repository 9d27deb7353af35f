package target_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/runtime/target"
)

var start = time.Date(2026, 5, 4, 12, 0, 0, 0, time.UTC)

func never() float64 { return 0 }

func seen(p target.Phase) target.Result {
	m := target.Machine{Key: key, Phase: p, Reason: "disk on fire"}
	if p == target.Absent {
		m.Reason = ""
	}
	return target.Result{Any: true, Act: target.ActLook, Machine: m}
}

var key = target.Key{Domain: "default", App: "lamp", Scope: "/apache-vm", Gen: 2}

func failing(a target.Act, c target.Class) target.Result {
	return target.Result{
		Any: true,
		Act: a,
		Err: &target.Error{Op: a.String(), Scope: "/apache-vm", Class: c, Err: errors.New("no")},
	}
}

// TG-111: the next action follows from the observed state.
func TestDecide(t *testing.T) {
	l := target.DefaultLimits()
	for _, c := range []struct {
		name   string
		course target.ConvergeState
		result target.Result
		want   target.Act
		class  target.Class
	}{
		{"nothing was done: look", target.ConvergeState{}, target.Result{}, target.ActLook, 0},
		{"nothing was done: destroy", target.ConvergeState{Goal: target.Gone}, target.Result{}, target.ActDestroy, 0},
		{"wanted, absent", target.ConvergeState{}, seen(target.Absent), target.ActCreate, 0},
		{
			"made, absent: lists may lag behind",
			target.ConvergeState{Made: true},
			seen(target.Absent),
			target.ActLook,
			0,
		},
		{
			"made, gone for a known reason",
			target.ConvergeState{Made: true},
			target.Result{
				Any:     true,
				Act:     target.ActLook,
				Machine: target.Machine{Phase: target.Absent, Reason: "no capacity"},
			},
			target.ActGiveUp,
			target.NotFound,
		},
		{
			"made, absent for long",
			target.ConvergeState{Made: true, Since: start.Add(-time.Hour), Seen: target.Machine{Phase: target.Absent}},
			seen(target.Absent),
			target.ActGiveUp,
			target.NotFound,
		},
		{"creating", target.ConvergeState{}, seen(target.Creating), target.ActAdvance, 0},
		{
			"creating for long",
			target.ConvergeState{Since: start.Add(-time.Hour), Seen: target.Machine{Phase: target.Creating}},
			seen(target.Creating),
			target.ActGiveUp,
			target.Timeout,
		},
		{
			"creating after something else for long",
			target.ConvergeState{Since: start.Add(-time.Hour), Seen: target.Machine{Phase: target.Stopped}},
			seen(target.Creating),
			target.ActAdvance,
			0,
		},
		{"running", target.ConvergeState{}, seen(target.Running), target.ActAdvance, 0},
		{"stopped", target.ConvergeState{}, seen(target.Stopped), target.ActAdvance, 0},
		{"failing", target.ConvergeState{}, seen(target.Failing), target.ActGiveUp, target.Other},
		{"being destroyed", target.ConvergeState{}, seen(target.Deleting), target.ActGiveUp, target.Conflict},
		{"unknown: look again", target.ConvergeState{Made: true}, seen(target.Unknown), target.ActLook, 0},
		{"unknown: never created again", target.ConvergeState{}, seen(target.Unknown), target.ActLook, 0},
		{"created: look", target.ConvergeState{}, target.Result{Any: true, Act: target.ActCreate}, target.ActLook, 0},
		{
			"ready",
			target.ConvergeState{Seen: target.Machine{Phase: target.Running}},
			target.Result{Any: true, Act: target.ActAdvance, Done: true},
			target.ActDone,
			0,
		},
		{
			"ready, they say, but not seen running",
			target.ConvergeState{Seen: target.Machine{Phase: target.Creating}},
			target.Result{Any: true, Act: target.ActAdvance, Done: true},
			target.ActLook,
			0,
		},
		{
			"not ready",
			target.ConvergeState{Seen: target.Machine{Phase: target.Running}},
			target.Result{Any: true, Act: target.ActAdvance},
			target.ActLook,
			0,
		},
		{"gone", target.ConvergeState{Goal: target.Gone}, seen(target.Absent), target.ActDone, 0},
		{"going", target.ConvergeState{Goal: target.Gone}, seen(target.Deleting), target.ActLook, 0},
		{
			"still running: ask again",
			target.ConvergeState{Goal: target.Gone},
			seen(target.Running),
			target.ActDestroy,
			0,
		},
		{"unknown is not gone", target.ConvergeState{Goal: target.Gone}, seen(target.Unknown), target.ActLook, 0},
		{
			"going for long",
			target.ConvergeState{
				Goal:  target.Gone,
				Since: start.Add(-time.Hour),
				Seen:  target.Machine{Phase: target.Deleting},
			},
			seen(target.Deleting),
			target.ActGiveUp,
			target.Timeout,
		},
		{"throttled", target.ConvergeState{}, failing(target.ActCreate, target.Throttled), target.ActLook, 0},
		{
			"unavailable while destroying",
			target.ConvergeState{Goal: target.Gone},
			failing(target.ActDestroy, target.Unavailable),
			target.ActDestroy,
			0,
		},
		{
			"unavailable for long",
			target.ConvergeState{First: start.Add(-time.Hour), Fails: 9},
			failing(target.ActLook, target.Unavailable),
			target.ActGiveUp,
			target.Unavailable,
		},
		{
			"credentials",
			target.ConvergeState{},
			failing(target.ActLook, target.Credentials),
			target.ActGiveUp,
			target.Credentials,
		},
		{
			"invalid",
			target.ConvergeState{},
			failing(target.ActCreate, target.Invalid),
			target.ActGiveUp,
			target.Invalid,
		},
		{"quota", target.ConvergeState{}, failing(target.ActCreate, target.Quota), target.ActGiveUp, target.Quota},
	} {
		d := target.Decide(start, c.course, c.result, l, never)
		if d.Act != c.want || (d.Act == target.ActGiveUp && target.ClassOf(d.Err) != c.class) ||
			d.Why == "" || (d.Err != nil) != (d.Act == target.ActGiveUp) {
			t.Errorf("%s: %s (%s, %v), want %s (class %s)", c.name, d.Act, d.Why, d.Err, c.want, c.class)
		}
	}
}

// Users learn why a machine does not stay running.
func TestGivingUpNamesTheReason(t *testing.T) {
	stopped := target.Machine{Phase: target.Stopped, Reason: "application.name is missing"}
	now := time.Now()
	c := target.ConvergeState{Since: now.Add(-time.Hour), Seen: stopped}
	d := target.Decide(now, c, target.Result{
		Any:     true,
		Act:     target.ActLook,
		Machine: stopped,
	}, target.DefaultLimits(), func() float64 { return 0 })

	if d.Err == nil || !strings.Contains(d.Err.Error(), stopped.Reason) {
		t.Errorf("%+v", d)
	}
}

// TG-113: pauses double up to a limit, vary at random, and are at least as long as the infrastructure asks for.
func TestPauses(t *testing.T) {
	l := target.Limits{Creating: time.Hour, Unknown: time.Hour, First: time.Second, Longest: 8 * time.Second}
	c := target.ConvergeState{Seen: target.Machine{Phase: target.Creating}}
	pauses := []time.Duration{}
	for range 6 {
		d := target.Decide(start, c, seen(target.Creating), l, never)
		d = target.Decide(start, d.Course, target.Result{Any: true, Act: target.ActAdvance}, l, never)
		c = d.Course
		pauses = append(pauses, d.After/time.Second)
	}

	if got := fmt.Sprint(pauses); got != "[1ns 2ns 4ns 8ns 8ns 8ns]" {
		t.Errorf("pauses in seconds: %s", got)
	}

	half := target.Decide(start, c, target.Result{
		Any:   true,
		Act:   target.ActAdvance,
		Again: 4 * time.Second,
	}, l, func() float64 { return 0.5 })

	if half.After != 3500*time.Millisecond {
		t.Errorf("spread by half of a quarter, 4s are %s", half.After)
	}

	slow := failing(target.ActLook, target.Throttled)
	slow.Err.(*target.Error).Wait = time.Minute
	if d := target.Decide(start, target.ConvergeState{}, slow, l, never); d.After != time.Minute {
		t.Errorf("asked to stay away for a minute, it comes after %s", d.After)
	}

	if d := target.Decide(start, target.ConvergeState{Fails: 3, First: start},
		seen(target.Running), l, never); d.Course.Fails != 0 || !d.Course.First.IsZero() {
		t.Errorf("after a success the failures count on: %+v", d.Course)
	}
}

// Failures of a creation are counted, even if the observations between the attempts succeed.
func TestFailuresCountAcrossLooks(t *testing.T) {
	l := target.Limits{Unknown: time.Minute, First: time.Second, Longest: 8 * time.Second}
	now := start
	c := target.ConvergeState{}
	pauses := []time.Duration{}
	for {
		d := target.Decide(now, c, failing(target.ActCreate, target.Unavailable), l, never)
		if d.Act == target.ActGiveUp {
			break
		}
		pauses = append(pauses, d.After/time.Second)
		now = now.Add(d.After)
		c = target.Decide(now, d.Course, seen(target.Absent), l, never).Course
	}

	if got := fmt.Sprint(pauses); got != "[1ns 2ns 4ns 8ns 8ns 8ns 8ns 8ns 8ns]" {
		t.Errorf("pauses in seconds: %s", got)
	}

	if d := target.Decide(now, c, target.Result{Any: true, Act: target.ActCreate}, l, never); d.Course.Fails != 0 ||
		d.Course.Acted {
		t.Errorf("after a success the failures count on: %+v", d.Course)
	}
}

// For all answers of an infrastructure: no pause is negative or longer than asked for, a machine is created only if
// it is absent, a destruction ends only when the machine is certainly absent, and every sequence ends (TG-112,
// TG-113).
func TestDecideProperties(t *testing.T) {
	chance := seed.Rand(t)

	l := target.Limits{
		Creating: time.Minute,
		Stopped:  time.Minute,
		Deleting: time.Minute,
		Missing:  time.Minute,
		Unknown:  time.Minute,
		Finish:   time.Minute,
		First:    time.Second,
		Longest:  10 * time.Second,
	}

	for range 3000 {
		now := start
		c := target.ConvergeState{Goal: target.Goal(chance.IntN(2)), Made: chance.IntN(2) == 0}
		d := target.Decide(now, c, target.Result{}, l, chance.Float64)
		for n := 0; d.Act != target.ActDone && d.Act != target.ActGiveUp; n++ {
			if n > 100_000 {
				t.Fatal("it never ends")
			}

			r := target.Result{
				Any:   true,
				Act:   d.Act,
				Done:  chance.IntN(9) == 0,
				Again: time.Duration(chance.IntN(20)) * time.Second,
			}

			if d.Act == target.ActLook {
				r.Machine = target.Machine{Key: key, Phase: target.Phase(chance.IntN(7))}
				if n > 50 { // from here on the state does not change any more
					r.Machine.Phase = d.Course.Seen.Phase
				}
			}

			if chance.IntN(4) == 0 {
				r = failing(d.Act, target.Class(chance.IntN(9)))
			}

			before := d
			d = target.Decide(now, d.Course, r, l, chance.Float64)
			switch {
			case d.After < 0 || d.After > 20*time.Second:
				t.Fatalf("a pause of %s", d.After)
			case d.Act == target.ActCreate && (r.Err != nil || r.Act != target.ActLook ||
				r.Machine.Phase != target.Absent || before.Course.Made || c.Goal == target.Gone):
				t.Fatalf("created after %+v, %+v", before, r)
			case d.Act == target.ActDestroy && c.Goal == target.Up:
				t.Fatalf("destroyed what is wanted, after %+v", r)
			case d.Act == target.ActDone && c.Goal == target.Gone && (r.Err != nil || r.Machine.Phase != target.Absent):
				t.Fatalf("gone, after %+v", r)
			}

			now = now.Add(d.After + 50*time.Millisecond)
		}
	}
}

// TG-115: names are valid, short and different.
func TestNames(t *testing.T) {
	names := map[string]target.Key{}
	for _, k := range []target.Key{
		key,
		{Domain: "default", App: "lamp", Scope: "/apache-vm", Gen: 3},
		{Domain: "d2", App: "lamp", Scope: "/apache-vm", Gen: 2},
		{Domain: "default", App: "lamp", Scope: "/apache/vm", Gen: 2},
		{Domain: "default", App: "lam", Scope: "p/apache-vm", Gen: 2},
		{Domain: "default", App: "42", Scope: "/été à la mer", Gen: 1},
		{Domain: "default", App: "", Scope: "", Gen: 0},
		{Domain: "default", App: "lamp", Scope: "/" + strings.Repeat("long", 50) + "a", Gen: 1},
		{Domain: "default", App: "lamp", Scope: "/" + strings.Repeat("long", 50) + "b", Gen: 1},
	} {
		for _, limit := range []int{9, 10, 15, 24, 63} {
			name := k.Name(limit)
			if len(name) > limit || name != strings.Trim(name, "-") ||
				strings.ContainsFunc(name, odd) || name[0] < 'a' || name[0] > 'z' {
				t.Errorf("%s within %d: %q", k, limit, name)
			}
		}

		name := k.Name(63)
		if other, taken := names[name]; taken {
			t.Errorf("%s, %s are both called %s", k, other, name)
		}

		names[name] = k
	}

	if got := key.Name(63); !strings.HasPrefix(got, "lamp-apache-vm-") || len(got) != len("lamp-apache-vm-")+8 {
		t.Errorf("the name is %q", got)
	}
}

func odd(r rune) bool { return !((r >= 'a' && r <= 'z') || (r >= '0' && r <= '9') || r == '-') }

// TG-140: the key of a machine can be read from its labels. Labels of other programs are not accepted.
func TestLabels(t *testing.T) {
	labels := key.Labels()
	if got, ours := target.KeyOf(labels); !ours || got != key {
		t.Errorf("read back: %+v, %v", got, ours)
	}

	for name := range labels {
		changed := key.Labels()
		changed[name] += "x"
		if k, ours := target.KeyOf(changed); ours {
			t.Errorf("with %s changed, it is %s", name, k)
		}
	}
}

func FuzzLabels(f *testing.F) {
	f.Add("default", "lamp", "/vm", 1)
	f.Add("a", "", "/", -1)

	f.Fuzz(func(t *testing.T, domain, app, scope string, gen int) {
		k := target.Key{Domain: domain, App: app, Scope: scope, Gen: gen}
		if got, ours := target.KeyOf(k.Labels()); ours != (app != "" && scope != "") || (ours && got != k) {
			t.Errorf("%q is read back as %q, %v", k, got, ours)
		}

		for _, limit := range []int{9, 20, 63} {
			if name := k.Name(limit); len(name) > limit || name == "" || strings.ContainsFunc(name, odd) {
				t.Errorf("a name within %d: %q", limit, name)
			}
		}
	})
}

func BenchmarkDecide(b *testing.B) {
	l := target.DefaultLimits()
	c := target.ConvergeState{}
	for b.Loop() {
		c = target.Decide(start, c, seen(target.Creating), l, never).Course
	}
}

func TestAMachineThatEndsQuicklyIsObservedOftenAtFirst(t *testing.T) {
	deleting := seen(target.Deleting)
	deleting.Machine.EndsQuickly = true

	state := target.ConvergeState{Goal: target.Gone}
	var pauses []time.Duration
	for range 41 {
		d := target.Decide(start, state, deleting, target.DefaultLimits(), never)
		state = d.Course
		pauses = append(pauses, d.After)
	}

	if pauses[39] != 250*time.Millisecond || pauses[40] != target.DefaultLimits().Longest {
		t.Errorf("the pauses are %v", pauses)
	}
}
