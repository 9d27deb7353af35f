package reaction

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/rule"
)

var start = time.Date(2026, time.March, 29, 1, 0, 0, 0, time.UTC)

// idleWorld is a world in which nothing is in progress.
type idleWorld struct {
	unsettled, vain    bool
	silent, all, alike int
	instance, machine  time.Time // when they started
}

func (c idleWorld) Settled(paths []string) bool                  { return !c.unsettled || len(paths) == 0 }
func (idleWorld) RolloutHolds(Effect, string) i18n.Text          { return "" }
func (c idleWorld) EngineRestarts(string) bool                   { return false }
func (c idleWorld) Brakes() bool                                 { return true }
func (c idleWorld) Progress(string) Progress                     { return Progress{} }
func (c idleWorld) Pool(*Rule) Pool                              { return Pool{} }
func (c idleWorld) Room(_ string, n int) (int, i18n.Text)        { return n, "" }
func (c idleWorld) Keeps(string) i18n.Text                       { return "" }
func (c idleWorld) Calm() bool                                   { return !c.unsettled }
func (c idleWorld) Silent() (silent, all int)                    { return c.silent, c.all }
func (c idleWorld) Alike(string) int                             { return c.alike }
func (c idleWorld) Count(string) int                             { return c.alike }
func (c idleWorld) Started(string) (instance, machine time.Time) { return c.instance, c.machine }
func (c idleWorld) Running(string) bool                          { return false }
func (c idleWorld) Vain(*Rule, Occurrence) bool                  { return c.vain }
func (idleWorld) Component(string) string                        { return "Worker" }
func (idleWorld) Checks(_, _ string) int                         { return 0 }
func (idleWorld) Holding(string) bool                            { return false }
func (idleWorld) Loaded(*Rule, Occurrence) string                { return "" }
func (idleWorld) Protects(*Rule, Occurrence) i18n.Text           { return "" }
func (idleWorld) Sick(string) (sick, all int)                    { return 0, 0 }
func (idleWorld) OtherRepair(string, bool) (string, time.Time)   { return "", time.Time{} }

func parse(t *testing.T, text string, effect Effect) []Rule {
	t.Helper()
	f := rule.Parse("r.drl", text)
	if !f.Loadable() {
		t.Fatalf("%s: %v", text, f.Problems)
	}
	return []Rule{{Rule: f.Rule, Effect: effect}}
}

// run reports events, given as second and name, and returns the seconds at which the rule runs.
func run(s *State, rules []Rule, w World, events string) string {
	var at []string
	note := func(now time.Time, fired []Firing) {
		for _, f := range fired {
			text := fmt.Sprint(int(now.Sub(start).Seconds()))

			if f.Alarm != "" {
				at = append(at, text+" alarm")
				continue
			}

			if f.Replace {
				text += " replace"
			}

			at = append(at, text)
			s.RecordTouched(Key(f.Rule, f.Cause[len(f.Cause)-1].Instance), []string{"/new"})
		}
	}

	due := func(until time.Time) {
		for range 100 {
			wake := s.Wake(rules, start, w)
			if wake.IsZero() || wake.After(until) {
				return
			}
			note(wake, s.Due(rules, wake, w))
		}
	}

	for _, e := range strings.Fields(events) {
		var second int
		var name string
		if _, err := fmt.Sscanf(e, "%d:%s", &second, &name); err != nil {
			panic(err)
		}

		name, instance, _ := strings.Cut(name, "/")
		now := start.Add(time.Duration(second) * time.Second)
		due(now)
		note(now, s.HandleEvent(rules, Occurrence{Event: name, Instance: "/" + instance, At: now}, w))
	}

	due(start.Add(24 * time.Hour))
	return strings.Join(at, " ")
}

// every returns an event that is reported regularly.
func every(event string, period, from, to int) string {
	var b strings.Builder
	for s := from; s <= to; s += period {
		fmt.Fprintf(&b, " %d:%s", s, event)
	}
	return b.String()
}

// AU-21 to AU-24: sleep period, time window, occurrences and several events, with virtual time.
func TestEvaluation(t *testing.T) {
	for _, tt := range []struct{ name, attributes, when, events, want string }{
		{"sleep period", "sleep period is 120s", "busy", every("busy", 20, 0, 300), "0 120 240"},
		{"other events do not count", "sleep period is 120s", "busy", every("idle", 20, 0, 300), ""},
		{"a storm", "sleep period is 10s", "busy", every("busy", 1, 0, 35), "0 10 20 30"},
		{"dropped during the pause", "sleep period is 10s\non-sleep: drop", "busy", every("busy", 1, 0, 5), "0"},
		{"deferred", "sleep period is 10s\non-sleep: defer", "busy", every("busy", 1, 0, 5), "0 10"},
		{"three times", "time window is 60s\noccurrences is 3", "busy", every("busy", 20, 0, 100), "40 100"},
		{"three times, too rarely", "time window is 60s\noccurrences is 3", "busy", every("busy", 40, 0, 400), ""},
		{"both", "time window is 60s", "busy and slow", "0:busy 70:slow 80:busy 90:busy 95:slow", "80 95"},
		{"one of them", "sleep period is 50s", "busy or slow", "0:busy 30:slow 60:slow", "0 60"},
		{
			"for each instance",
			"sleep period is 60s",
			"for each instance busy",
			"0:busy/a 10:busy/b 20:busy/a 70:busy/a",
			"0 10 70",
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			rules := parse(t, "rule \"r\"\n"+tt.attributes+"\nwhen\n"+tt.when+"\nthen\nc\nend\n", Other)
			s := &State{Accepted: map[string]bool{"r": true}}
			if got := run(s, rules, idleWorld{}, tt.events); got != tt.want {
				t.Errorf("it runs at %q, want %q", got, tt.want)
			}
		})
	}
}

// The defaults for a rule that does not say how often it runs.
func TestDefaults(t *testing.T) {
	for _, tt := range []struct {
		name   string
		effect Effect
		world  idleWorld
		events string
		want   string
	}{
		{"growth needs an event that lasts", Grows, idleWorld{alike: 2}, "0:on 100:on 200:on", ""},
		{"two instances in a minute", Grows, idleWorld{alike: 2}, every("on", 10, 0, 120), "30 40 90 100"},
		{"or as many as there are", Grows, idleWorld{alike: 8}, every("on", 10, 0, 80), "30 40 50 60"},
		{
			"not while the last ones start",
			Grows,
			idleWorld{alike: 2, unsettled: true},
			every("on", 10, 0, 170),
			"30 90 150",
		},
		{"a new instance does not count for a minute", Grows, idleWorld{instance: start}, every("on", 10, 0, 90), "90"},
		{"a new machine for five", Grows, idleWorld{instance: start, machine: start}, every("on", 10, 0, 330), "330"},
		{"nor does its low load", Shrinks, idleWorld{machine: start}, every("on", 20, 0, 600), "600"},
		{
			"repairs long ago do not count",
			Repaired,
			idleWorld{},
			every("on", 20, 0, 220) + every("on", 20, 9000, 9040),
			"40 100 220 9040",
		},
		{
			"software is removed after five minutes",
			Shrinks,
			idleWorld{},
			every("on", 20, 0, 420),
			"300 320 340 360 380 400 420",
		},
		{"not while the last one is removed", Shrinks, idleWorld{unsettled: true}, every("on", 20, 0, 420), "300"},
		{"a repair needs three reports", Repaired, idleWorld{all: 4, silent: 1}, every("on", 20, 0, 40), "40"},
		{
			"repairs have a growing delay, the fourth replaces", Repaired,
			idleWorld{all: 4, silent: 1},
			every("on", 20, 0, 2400), "40 100 220 460 replace 940 replace 1900 alarm",
		},
		{"half of the machines are silent", Repaired, idleWorld{all: 4, silent: 2}, every("on", 20, 0, 400), "0 alarm"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			rules := parse(t, "rule \"r\"\nwhen\non\nthen\nc\nend\n", tt.effect)
			s := &State{Accepted: map[string]bool{"r": true}}
			if got := run(s, rules, tt.world, tt.events); got != tt.want {
				t.Errorf("it runs at %q, want %q", got, tt.want)
			}
		})
	}
}

// After five repairs in an hour a user is asked, and nothing more happens before the answer.
func TestQuestion(t *testing.T) {
	rules := parse(t, "rule \"r\"\nwhen\non\nthen\nc\nend\n", Repaired)
	s := &State{Accepted: map[string]bool{"r": true}}
	run(s, rules, idleWorld{all: 4}, every("on", 20, 0, 1200))
	if got := run(s, rules, idleWorld{all: 4}, every("on", 20, 1220, 20_000)); got != "1900 alarm" ||
		len(s.Alarms(idleWorld{})) != 1 {
		t.Fatalf("it runs at %q, and asks %q", got, s.Alarms(idleWorld{}))
	}

	if s.ContinueRule("other") || !s.ContinueRule("r") || len(s.Alarms(idleWorld{})) > 0 {
		t.Error("the answer does not count")
	}

	if got := run(s, rules, idleWorld{all: 4}, every("on", 20, 20_020, 20_100)); !strings.HasPrefix(got, "20020") {
		t.Errorf("after the answer it runs at %q", got)
	}
}

// A rule that nobody accepted only reports that it would run; a frozen one does not even that.
func TestObservedAndFrozen(t *testing.T) {
	rules := parse(t, "rule \"r\"\nsleep period is 10s\nwhen\non\nthen\nc\nend\n", Other)
	s := &State{}
	fired := s.HandleEvent(rules, Occurrence{Event: "on", At: start}, idleWorld{})
	if len(fired) != 1 || !fired[0].Observed {
		t.Errorf("a new rule: %+v", fired)
	}

	s.Accept("r")
	if got := run(s, rules, idleWorld{}, "1:on 2:on"); got != "1" {
		t.Errorf("accepted during the pause of an observed run, it runs at %q", got)
	}

	delete(s.Accepted, "r")
	s.Accept("r")
	if got := run(s, rules, idleWorld{}, "3:on 11:on"); got != "11" {
		t.Errorf("accepted during the pause of a real run, it runs at %q", got)
	}

	s.Frozen = true
	now := start.Add(time.Minute)
	if fired := s.HandleEvent(rules, Occurrence{Event: "on", At: now}, idleWorld{}); len(fired) != 0 {
		t.Errorf("a frozen rule: %+v", fired)
	}

	if h := s.CurrentHold(&rules[0], "", now, idleWorld{}); h.Reason == "" {
		t.Error("nothing says that it is frozen")
	}
}

// While there is nothing to remove, low load begins no sleep period.
func TestNothingToRemove(t *testing.T) {
	rules := parse(t, "rule \"r\"\nsleep period is 100s\nwhen\non\nthen\nc\nend\n", Shrinks)
	s := &State{Accepted: map[string]bool{"r": true}}
	if got := run(s, rules, idleWorld{vain: true}, "0:on 10:on"); got != "" {
		t.Errorf("without anything to remove it runs at %q", got)
	}

	if got := run(s, rules, idleWorld{}, "20:on 30:on"); got != "20" {
		t.Errorf("afterwards it runs at %q", got)
	}
}

// What is gone leaves no record.
func TestForget(t *testing.T) {
	rules := parse(t, "rule \"r\"\nwhen\nfor each instance on\nthen\nc\nend\n", Other)
	s := &State{Accepted: map[string]bool{"r": true, "old": true}}
	run(s, rules, idleWorld{}, "0:on/a 1:on/b")

	copied := s.Clone()
	s.Forget(func(name, instance string) bool { return name == "r" && instance != "/b" })
	if len(s.Records) != 1 || len(s.Accepted) != 1 || len(copied.Records) != 2 || len(copied.Accepted) != 2 {
		t.Errorf("%d records and %d names stay, the copy has %d and %d",
			len(s.Records), len(s.Accepted), len(copied.Records), len(copied.Accepted))
	}
}

// A push holds growth, shrinking and repairs. Their events count from its end.
func TestPush(t *testing.T) {
	for _, tt := range []struct {
		name   string
		effect Effect
		world  idleWorld
		hangs  bool
		want   string // the first run; the push ends at 100
	}{
		{"growth", Grows, idleWorld{}, false, "140"},
		{"shrinking", Shrinks, idleWorld{}, false, "410"},
		{"repair", Repaired, idleWorld{}, false, "130"},
		{"other rules go on", Other, idleWorld{}, false, "0"},
		{"instances still start", Repaired, idleWorld{unsettled: true}, false, "420"},
		{"it never ends", Repaired, idleWorld{}, true, "1820"},
	} {
		rules := parse(t, "rule \"r\"\nwhen\non\nthen\nc\nend\n", tt.effect)
		s := &State{Accepted: map[string]bool{"r": true}}
		s.Push.Begin(start)
		got := run(s, rules, tt.world, every("on", 10, 0, 100))

		if !tt.hangs {
			s.Push.End(start.Add(100 * time.Second))
		}

		got += " " + run(s, rules, tt.world, every("on", 10, 110, 2000))
		if strings.Fields(got)[0] != tt.want {
			t.Errorf("%s: it runs at %q, want %s first", tt.name, got, tt.want)
		}
	}
}
