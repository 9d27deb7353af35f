// Package reaction decides when the rules of an application run their commands.
//
// It is deterministic: the caller reports events with their time, and executes the commands that it gets back.
package reaction

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/rule"
)

// Effect is what the commands of a rule do to an application. It selects the defaults that prevent two rules from
// undoing each other's work all the time.
type Effect uint8

// The effects of a rule.
const (
	Other    Effect = iota // it changes no number of instances
	Grows                  // it adds instances
	Shrinks                // it removes instances
	Repaired               // it uses rule.Repair
	Scales                 // it has a rule.Scale
)

// Rule is a rule of an application.
type Rule struct {
	rule.Rule
	Effect   Effect
	Machines bool // it adds or removes machines, not only software on them
	// Urgent means that it repairs, adds, removes or starts instances, so its commands do not wait for others.
	Urgent bool
	// Period is the longest time between two checks of the probes that raise its events; 0 if they have the default.
	Period time.Duration
	// Scarce means that its first event is raised below a threshold, as for free memory.
	Scarce bool
}

// gap returns after how long an event that is not reported has ended: three missed checks.
func (r *Rule) gap() time.Duration { return max(shortestGap, 3*r.Period) }

// Recent reports whether an event that is repeated while its cause lasts still counts for the rule.
func (r *Rule) Recent(o Occurrence, now time.Time) bool {
	return now.Sub(o.At) <= max(r.gap(), time.Duration(r.TimeWindow)*time.Second)
}

// Paced reports whether the rule says itself how often it runs. The defaults count for the other ones.
func (r *Rule) Paced() bool {
	return r.SleepPeriod > 0 || r.TimeWindow >= 0 || r.Occurrences > 0 || r.Settled
}

// Same reports whether two versions of a rule do the same after the same events, however often.
func (r *Rule) Same(other *Rule) bool {
	same := func(a, b rule.Word) bool { return a.Text == b.Text }

	if r.Scale != nil && other.Scale != nil {
		return same(r.Scale.Component, other.Scale.Component) && same(r.Scale.Quantity, other.Scale.Quantity)
	}

	return slices.EqualFunc(r.Events, other.Events, same) && slices.EqualFunc(r.Commands, other.Commands, same) &&
		slices.EqualFunc(r.Parameters, other.Parameters, maps.Equal) &&
		r.Any == other.Any && r.PerInstance == other.PerInstance &&
		r.Effect == other.Effect && r.Machines == other.Machines
}

func (r *Rule) waitsFor(event string) bool {
	return slices.ContainsFunc(r.Events, func(w rule.Word) bool { return w.Text == event })
}

// Occurrence is an event that a probe or the platform reported.
type Occurrence struct {
	Event             string
	Instance, Machine string
	Info, Value       string
	At                time.Time
	ByHand            bool // a user raised it
	Dead              bool // its instance is a dead machine, although the name of the event does not say so
}

// Firing is a rule whose commands must run now.
type Firing struct {
	Rule  *Rule
	Cause []Occurrence // the oldest first
	// Observed means that no user has accepted the rule yet: it is only noted that it would run.
	Observed bool
	// Replace means that the repair replaces the instance, because starting it again did not help.
	Replace bool
	Resize  Resize // of a rule that scales
	// Alarm, if not "", means that nothing runs: users must be told why the rule does not repair.
	Alarm i18n.Text
}

// World answers questions about the application at this moment.
type World interface {
	Probes
	// Settled reports whether no instance at these paths or below is between two states. A missing one is settled.
	Settled(paths []string) bool
	// Brakes is false only while steps are replayed that a version with fewer limits has decided.
	Brakes() bool
	// Calm reports whether no instance is between two states.
	Calm() bool
	// Silent returns how many machines do not answer, and how many there are.
	Silent() (silent, all int)
	// Alike returns how many instances have the component of the one at this path.
	Alike(path string) int
	// Count returns how many instances a component has, without those that are being removed.
	Count(component string) int
	// Started returns since when an instance and its machine are started; zero for one that is not.
	Started(path string) (instance, machine time.Time)
	// Running reports whether commands that the record with this key started still run, or wait for their turn.
	Running(key string) bool
	// RolloutHolds returns why a rollout keeps a rule with an effect from running for an instance; "" if it does not.
	RolloutHolds(effect Effect, instance string) i18n.Text
	// EngineRestarts reports whether an instance is on a silent machine that an engine brings back.
	EngineRestarts(path string) bool
	// Vain reports whether the rule's commands have changes, and would skip all of them.
	Vain(r *Rule, o Occurrence) bool
	// Progress returns how far the instance at a path and those below it have come.
	Progress(path string) Progress
	// Pool returns the machines and the values of a rule that scales.
	Pool(r *Rule) Pool
	// Room returns how many of some copies of a machine are allowed, and the limit or invariant that allows no more.
	Room(original string, copies int) (room int, limit i18n.Text)
	// Keeps returns the invariant that forbids the removal of a machine; "" for none.
	Keeps(path string) i18n.Text
}

// State is the memory of the rules of one application. Its zero value is that of a new one.
type State struct {
	Frozen    bool
	Outage    bool // users were told that too many machines are silent for repairs
	Push      Push
	Accepted  map[string]bool    // rules by name
	Needed    time.Time          // last addition of instances, or event for which a rule adds some
	Commanded time.Time          // last addition by a job or by the command of a user
	Sick      []string           // users were told that most instances of these components are sick
	Records   map[string]Record  // by rule; by rule and instance for a rule with "for each instance"
	Growth    map[string]Growth  // by rule
	Scaling   map[string]Scaling // by rule
}

// Record is the memory of one rule. Its lists are replaced, never changed.
type Record struct {
	Last   time.Time    // last run
	Latest time.Time    // last event
	Event  string       // its name; rule.MachineDead for all events of a dead machine
	Since  time.Time    // since when the event is reported without a longer pause
	InRow  int          // how often it was reported since then
	Unused []Occurrence // events that have not started a run yet
	Recent []time.Time  // runs of the last hour
	// Trigger is the last event; zero once it has ended.
	Trigger Occurrence
	// Replaced are those of them that replaced the instance.
	Replaced []time.Time
	// Touched are the instances that the last run changed.
	Touched []string
	Repairs int       // in a row, without the instance being well in between
	Asks    i18n.Text // the question that a user must answer before it runs again; "" for none
}

// Clone returns an independent copy.
func (s State) Clone() State {
	s.Accepted = maps.Clone(s.Accepted)
	s.Records = maps.Clone(s.Records)
	s.Growth = maps.Clone(s.Growth)
	s.Scaling = maps.Clone(s.Scaling)
	return s
}

// Key returns the key of the record of a rule.
func Key(r *Rule, instance string) string {
	if r.PerInstance || r.Effect == Repaired {
		return r.Name.Text + "\x00" + instance
	}
	return r.Name.Text
}

// Split returns the rule and the instance of a key.
func Split(key string) (name, instance string) {
	name, instance, _ = strings.Cut(key, "\x00")
	return name, instance
}

// Accept lets a rule run its commands. Runs that were only observed changed nothing, so they begin no pause.
func (s *State) Accept(name string) {
	if s.Accepted[name] {
		return
	}

	if s.Accepted == nil {
		s.Accepted = map[string]bool{}
	}

	s.Accepted[name] = true

	for key, rec := range s.Records { // the order does not matter
		if of, _ := Split(key); of != name {
			continue
		}
		rec.Last = rec.lastRun()
		s.Records[key] = rec
	}
}

// Occur takes an event and returns the rules that run now or raise an alarm, in the order of their names (AU-21).
func (s *State) Occur(rules []Rule, o Occurrence, w World) (fired []Firing) {
	s.Push.Expire(o.At, w)

	for i := range rules {
		r := &rules[i]
		if !r.waitsFor(o.Event) {
			continue
		}

		if r.Effect == Grows {
			s.Needed = o.At
		}

		if r.tooEarly(o, w) {
			continue
		}

		key := Key(r, o.Instance)
		rec := s.Records[key].seen(o, r.gap())

		if text := s.judgeGrowth(r, o, w); text != "" {
			fired = append(fired, Firing{Rule: r, Cause: []Occurrence{o}, Alarm: text})
		}

		hold := s.hold(r, key, rec, o.At, w)
		if hold.push || hold.void { // the event begins when that is over
			rec.InRow = 0
		}

		if text := cmp.Or(s.sickAlarm(r, hold), s.alarm(r, &rec, o.Instance, hold)); text != "" {
			fired = append(fired, Firing{Rule: r, Cause: []Occurrence{o}, Alarm: text})
		}

		if (hold.Reason != "" && r.OnSleep != rule.Defer) || hold.void || s.Frozen {
			rec.Unused = nil // AU-22: an event during a pause is over when the pause ends
			s.put(key, rec)
			continue
		}

		rec.Unused = r.keep(rec.Unused, o)

		if hold.Reason == "" && r.wants(rec, o.At, w) {
			fired = append(fired, s.fire(r, &rec, o.At))
		}

		s.put(key, rec)
	}

	return fired
}

func (s *State) put(key string, rec Record) {
	if s.Records == nil {
		s.Records = map[string]Record{}
	}
	s.Records[key] = rec
}

// fire records a run.
func (s *State) fire(r *Rule, rec *Record, now time.Time) Firing {
	f := Firing{Rule: r, Cause: rec.Unused, Observed: !s.Accepted[r.Name.Text]}
	rec.Last = now
	rec.Unused = nil
	rec.Touched = nil

	if f.Observed {
		return f
	}

	rec.Recent = append(since(rec.Recent, now.Add(-time.Hour)), now)

	if r.Effect == Repaired {
		f.Replace = rec.replaces()
		if f.Replace {
			rec.Replaced = append(since(rec.Replaced, now.Add(-time.Hour)), now)
		}
		rec.Repairs++
	}

	return f
}

// Revoke takes back a run that was decided at a time and did not take place. It begins no pause, and is no repair.
func (s *State) Revoke(key string, fired time.Time) {
	rec, ok := s.Records[key]
	i := slices.IndexFunc(rec.Recent, fired.Equal)
	if !ok || i < 0 {
		return
	}

	rec.Recent = slices.Delete(slices.Clone(rec.Recent), i, i+1)
	rec.Replaced = slices.DeleteFunc(slices.Clone(rec.Replaced), fired.Equal)
	rec.Repairs = max(rec.Repairs-1, 0)

	if rec.Last.Equal(fired) {
		rec.Last = rec.lastRun()
	}

	s.put(key, rec)
}

// lastRun returns when the commands of the rule ran last; zero if that is not recorded.
func (rec Record) lastRun() time.Time {
	if n := len(rec.Recent); n > 0 {
		return rec.Recent[n-1]
	}
	return time.Time{}
}

// seen records when the event was reported. After a pause it counts as new.
func (rec Record) seen(o Occurrence, gap time.Duration) Record {
	if rec.InRow == 0 || o.At.Sub(rec.Latest) > gap {
		rec.Since = o.At
		rec.InRow = 0
	}

	if o.At.Sub(rec.Latest) > max(gap, time.Hour) { // the last repair has helped
		rec.Repairs = 0
	}

	rec.Latest, rec.Event, rec.Trigger = o.At, o.Event, o
	if _, dead := rule.DeadFor(o.Event); dead || o.Dead {
		rec.Event = rule.MachineDead
	}

	rec.InRow++
	return rec
}

// replaces reports whether the next repair replaces the instance.
func (rec Record) replaces() bool { return rec.Repairs >= restarts || rec.Event == rule.MachineDead }

// since returns a copy of the times from t on.
func since(times []time.Time, t time.Time) []time.Time {
	return slices.Clip(slices.DeleteFunc(slices.Clone(times), func(at time.Time) bool { return at.Before(t) }))
}

// keep adds an event to the unused ones. Only those that can still start a run are kept.
func (r *Rule) keep(unused []Occurrence, o Occurrence) []Occurrence {
	needed := max(r.Occurrences, 1)
	same := 0
	list := []Occurrence{o}
	for _, old := range slices.Backward(unused) {
		if old.Event == o.Event || r.Any {
			same++
			if same >= needed {
				continue
			}
		}
		list = append(list, old)
	}

	slices.Reverse(list)
	return list
}

// wants reports whether the rule would run if nothing held it. Low load is reported all the time: while there is
// nothing to remove, that must not begin a sleep period.
func (r *Rule) wants(rec Record, now time.Time, w World) bool {
	return len(rec.Unused) > 0 && r.met(rec.Unused, now) && (r.Effect == Repaired || !w.Vain(r, rec.cause()))
}

// met reports whether the unused events start the rule: all of its events or any of them, as often as it says, within
// its time window (AU-23, AU-24).
func (r *Rule) met(unused []Occurrence, now time.Time) bool {
	counts := map[string]int{}
	total := 0
	for _, o := range unused {
		if r.TimeWindow < 0 || now.Sub(o.At) <= time.Duration(r.TimeWindow)*time.Second {
			counts[o.Event]++
			total++
		}
	}

	needed := max(r.Occurrences, 1)

	if r.Any {
		return total >= needed
	}

	return !slices.ContainsFunc(r.Events, func(e rule.Word) bool { return counts[e.Text] < needed })
}

// Due returns the rules that run now because a pause has ended and an event waited for that (on-sleep: defer),
// and those that scale.
func (s *State) Due(rules []Rule, now time.Time, w World) (fired []Firing) {
	for i := range rules {
		r := &rules[i]
		if r.Scale != nil {
			fired = append(fired, s.scale(r, now, w)...)
		}

		if r.OnSleep != rule.Defer || s.Frozen {
			continue
		}

		for _, key := range s.keysOf(r) {
			if rec := s.Records[key]; r.wants(rec, now, w) && s.hold(r, key, rec, now, w).Reason == "" {
				fired = append(fired, s.fire(r, &rec, now))
				s.put(key, rec)
			}
		}
	}

	return fired
}

// Wake returns when Due may have something to return; zero for never.
func (s *State) Wake(rules []Rule, now time.Time, w World) (next time.Time) {
	for i := range rules {
		r := &rules[i]
		if at := s.Scaling[r.Name.Text].Next; r.Scale != nil && !at.IsZero() && (next.IsZero() || at.Before(next)) {
			next = at
		}

		if r.OnSleep != rule.Defer || s.Frozen {
			continue
		}

		for _, key := range s.keysOf(r) {
			rec := s.Records[key]
			if !r.wants(rec, now, w) {
				continue
			}

			h := s.hold(r, key, rec, now, w)
			if h.Reason == "" { // something ended that no time ends
				h.Until = now
			}
			if !h.Until.IsZero() && (next.IsZero() || h.Until.Before(next)) {
				next = h.Until
			}
		}
	}

	return next
}

// keysOf returns the keys of the records of a rule, sorted.
func (s *State) keysOf(r *Rule) (keys []string) {
	if !r.PerInstance && r.Effect != Repaired {
		return []string{r.Name.Text}
	}

	for key := range s.Records {
		if name, _ := Split(key); name == r.Name.Text {
			keys = append(keys, key)
		}
	}

	slices.Sort(keys)
	return keys
}

// Touched records what the last run of a rule changed.
func (s *State) Touched(key string, paths []string) {
	if rec, ok := s.Records[key]; ok {
		rec.Touched = paths
		s.put(key, rec)
	}
}

// Answer lets a rule that asked continue, or all of its instances.
func (s *State) Answer(name string) (asked bool) {
	asked = s.Growth[name].Stopped != ""
	if asked {
		delete(s.Growth, name)
	}

	for key, rec := range s.Records { // the order does not matter
		if of, _ := Split(key); of == name && rec.Asks != "" {
			rec.Asks = ""
			rec.Repairs = 0
			rec.Recent = nil
			rec.Replaced = nil
			s.Records[key] = rec
			asked = true
		}
	}

	return asked
}

// Forget drops the records of rules and instances that do not exist.
func (s *State) Forget(exists func(name, instance string) bool) {
	maps.DeleteFunc(s.Records, func(key string, _ Record) bool { return !exists(Split(key)) })
	maps.DeleteFunc(s.Growth, func(name string, _ Growth) bool { return !exists(name, "") })
	maps.DeleteFunc(s.Scaling, func(name string, _ Scaling) bool { return !exists(name, "") })
	maps.DeleteFunc(s.Accepted, func(name string, _ bool) bool { return !exists(name, "") })
}
