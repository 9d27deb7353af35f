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
// constantly undoing each other's work.
type Effect uint8

// The effects of a rule.
const (
	Other    Effect = iota // the rule does not change the number of instances
	Grows                  // the rule adds instances
	Shrinks                // the rule removes instances
	Repaired               // the rule uses rule.Repair
	Scales                 // the rule has a rule.Scale
)

// Rule is a rule of an application.
type Rule struct {
	rule.Rule
	Effect   Effect
	Machines bool // the rule adds or removes machines, not only software on them
	// Urgent means that the rule repairs, adds, removes or starts instances, so its commands do not wait for other
	// commands.
	Urgent bool
	// Period is the longest time between two checks of the probes that raise the events of the rule. It is 0 if the
	// probes use the default.
	Period time.Duration
	// Scarce means that the first event of the rule is raised below a threshold, as for free memory.
	Scarce bool
}

// eventGap returns the time without a report after which an event counts as over. That is three missed checks, but at
// least minEventGap.
func (r *Rule) eventGap() time.Duration { return max(minEventGap, 3*r.Period) }

// IsRecent reports whether an occurrence still counts for the rule. It applies to events that are repeated while their
// cause lasts.
func (r *Rule) IsRecent(o Occurrence, now time.Time) bool {
	return now.Sub(o.At) <= max(r.eventGap(), time.Duration(r.TimeWindow)*time.Second)
}

// IsPaced reports whether the rule itself says how often it runs. The defaults apply to all other rules.
func (r *Rule) IsPaced() bool {
	return r.SleepPeriod > 0 || r.TimeWindow >= 0 || r.Occurrences > 0 || r.Settled
}

// IsEquivalent reports whether two versions of a rule run the same commands after the same events. How often they run
// is ignored.
func (r *Rule) IsEquivalent(other *Rule) bool {
	same := func(a, b rule.Word) bool { return a.Text == b.Text }

	if r.Scale != nil && other.Scale != nil {
		return same(r.Scale.Component, other.Scale.Component) && same(r.Scale.Quantity, other.Scale.Quantity)
	}

	sameTrigger := slices.EqualFunc(r.Events, other.Events, same) && r.Any == other.Any &&
		r.PerInstance == other.PerInstance
	sameCommands := slices.EqualFunc(r.Commands, other.Commands, same) &&
		slices.EqualFunc(r.Parameters, other.Parameters, maps.Equal)
	sameEffect := r.Effect == other.Effect && r.Machines == other.Machines

	return sameTrigger && sameCommands && sameEffect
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
	ByHand            bool // a user raised the event
	Dead              bool // the instance is a dead machine, although the name of the event does not say so
}

// Firing is a rule whose commands must run now.
type Firing struct {
	Rule  *Rule
	Cause []Occurrence // oldest first
	// Observed means that no user has accepted the rule yet, so it is only noted that the rule would run.
	Observed bool
	// Replace means that the repair replaces the instance, because starting it again did not help.
	Replace bool
	Resize  Resize // the decision of a rule that scales
	// Alarm, if it is not "", means that nothing runs, and that users must be told why the rule does not repair.
	Alarm i18n.Text
}

// World answers questions about the current state of the application.
type World interface {
	Probes
	// Settled reports whether no instance at or below these paths is between two states. A missing instance counts as
	// settled.
	Settled(paths []string) bool
	// Brakes reports whether all limits apply. It is false only during the replay of steps that a version with fewer
	// limits has decided.
	Brakes() bool
	// Calm reports whether no instance is between two states.
	Calm() bool
	// Silent returns how many machines do not answer, and how many there are.
	Silent() (silent, all int)
	// Alike returns how many instances have the same component as the instance at this path.
	Alike(path string) int
	// Count returns how many instances a component has. Instances that are being removed do not count.
	Count(component string) int
	// Started returns since when an instance and its machine have been started. Both times are zero if the instance is
	// not started.
	Started(path string) (instance, machine time.Time)
	// Running reports whether the commands that were started for the record with this key are still running or queued.
	Running(key string) bool
	// RolloutHolds returns why a rollout keeps a rule with this effect from running for an instance, or "" if it does
	// not.
	RolloutHolds(effect Effect, instance string) i18n.Text
	// EngineRestarts reports whether an instance is on a silent machine that an engine brings back.
	EngineRestarts(path string) bool
	// Vain reports whether the commands of the rule contain changes, and would skip all of them.
	Vain(r *Rule, o Occurrence) bool
	// Progress returns how far the instance at a path and its descendants have come.
	Progress(path string) Progress
	// Pool returns the machines and the values of a rule that scales.
	Pool(r *Rule) Pool
	// Room returns how many of the requested replicas of a machine are allowed, and the limit or invariant that allows
	// no more.
	Room(original string, copies int) (room int, limit i18n.Text)
	// Keeps returns the invariant that forbids the removal of a machine, or "" if there is none.
	Keeps(path string) i18n.Text
}

// State is what is remembered about the rules of one application. The zero value is the state of a new application.
type State struct {
	Frozen    bool
	Outage    bool // users were told that too many machines are silent for repairs
	Push      Push
	Accepted  map[string]bool    // accepted rules by name
	Needed    time.Time          // last addition of instances, or last event for which a rule adds instances
	Commanded time.Time          // last addition by a job or by a command of a user
	Sick      []string           // components for which users were told that most instances are sick
	Records   map[string]Record  // by rule; by rule and instance for a rule with "for each instance"
	Growth    map[string]Growth  // by rule
	Scaling   map[string]Scaling // by rule
}

// Record is what is remembered about one rule. Its lists are replaced, never modified.
type Record struct {
	Last   time.Time    // time of the last run
	Latest time.Time    // time of the last event
	Event  string       // name of the last event; rule.MachineDead for all events of a dead machine
	Since  time.Time    // since when the event has been reported without a longer pause
	InRow  int          // how often the event was reported since then
	Unused []Occurrence // events that have not started a run yet
	Recent []time.Time  // times of the runs of the last hour
	// Trigger is the last event. It is zero once the event is over.
	Trigger Occurrence
	// Replaced lists the times of the recent runs that replaced the instance.
	Replaced []time.Time
	// Touched lists the instances that the last run changed.
	Touched []string
	// Repairs counts the consecutive repairs without a recovery of the instance in between.
	Repairs int
	// Asks is the question that a user must answer before the rule runs again, or "" if there is none.
	Asks i18n.Text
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

// SplitKey returns the name of the rule and the instance that a key consists of.
func SplitKey(key string) (name, instance string) {
	name, instance, _ = strings.Cut(key, "\x00")
	return name, instance
}

// Accept lets a rule run its commands. Runs that were only observed changed nothing, so they do not begin a pause.
func (s *State) Accept(name string) {
	if s.Accepted[name] {
		return
	}

	if s.Accepted == nil {
		s.Accepted = map[string]bool{}
	}

	s.Accepted[name] = true

	for key, rec := range s.Records { // the order does not matter
		if ruleName, _ := SplitKey(key); ruleName != name {
			continue
		}
		rec.Last = rec.lastRun()
		s.Records[key] = rec
	}
}

// HandleEvent handles an event. It returns the rules that run now or raise an alarm, in the order of their names
// (AU-21).
func (s *State) HandleEvent(rules []Rule, o Occurrence, w World) (fired []Firing) {
	s.Push.Expire(o.At, w)

	for i := range rules {
		r := &rules[i]
		if !r.waitsFor(o.Event) {
			continue
		}

		if r.Effect == Grows {
			s.Needed = o.At
		}

		if r.isTooEarly(o, w) {
			continue
		}

		key := Key(r, o.Instance)
		rec := s.Records[key].withOccurrence(o, r.eventGap())

		if text := s.evaluateGrowth(r, o, w); text != "" {
			fired = append(fired, Firing{Rule: r, Cause: []Occurrence{o}, Alarm: text})
		}

		hold := s.findHold(r, key, rec, o.At, w)
		if hold.isPush || hold.ignoresEvent { // the event only begins to count when this hold is over
			rec.InRow = 0
		}

		if text := cmp.Or(s.recordSickAlarm(r, hold), s.recordAlarm(r, &rec, o.Instance, hold)); text != "" {
			fired = append(fired, Firing{Rule: r, Cause: []Occurrence{o}, Alarm: text})
		}

		dropsEvent := hold.Reason != "" && r.OnSleep != rule.Defer
		if dropsEvent || hold.ignoresEvent || s.Frozen {
			rec.Unused = nil // AU-22: an event during a pause is over when the pause ends
			s.putRecord(key, rec)
			continue
		}

		rec.Unused = r.appendUnused(rec.Unused, o)

		if hold.Reason == "" && r.wantsToRun(rec, o.At, w) {
			fired = append(fired, s.recordRun(r, &rec, o.At))
		}

		s.putRecord(key, rec)
	}

	return fired
}

func (s *State) putRecord(key string, rec Record) {
	if s.Records == nil {
		s.Records = map[string]Record{}
	}
	s.Records[key] = rec
}

// recordRun records that a rule runs now, and returns the Firing for the caller.
func (s *State) recordRun(r *Rule, rec *Record, now time.Time) Firing {
	f := Firing{Rule: r, Cause: rec.Unused, Observed: !s.Accepted[r.Name.Text]}
	rec.Last = now
	rec.Unused = nil
	rec.Touched = nil

	if f.Observed {
		return f
	}

	rec.Recent = append(timesSince(rec.Recent, now.Add(-time.Hour)), now)

	if r.Effect == Repaired {
		f.Replace = rec.shouldReplace()
		if f.Replace {
			rec.Replaced = append(timesSince(rec.Replaced, now.Add(-time.Hour)), now)
		}
		rec.Repairs++
	}

	return f
}

// Revoke takes back a run that was decided at the given time but did not take place. Such a run does not begin a pause,
// and does not count as a repair.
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

	s.putRecord(key, rec)
}

// lastRun returns when the commands of the rule last ran, or the zero time if no run is recorded.
func (rec Record) lastRun() time.Time {
	if n := len(rec.Recent); n > 0 {
		return rec.Recent[n-1]
	}
	return time.Time{}
}

// withOccurrence returns the record, updated with a report of an event. After a pause longer than gap, the event counts
// as new.
func (rec Record) withOccurrence(o Occurrence, gap time.Duration) Record {
	if rec.InRow == 0 || o.At.Sub(rec.Latest) > gap {
		rec.Since = o.At
		rec.InRow = 0
	}

	if o.At.Sub(rec.Latest) > max(gap, time.Hour) { // the last repair has helped
		rec.Repairs = 0
	}

	rec.Latest = o.At
	rec.Event = o.Event
	rec.Trigger = o

	if _, dead := rule.DeadFor(o.Event); dead || o.Dead {
		rec.Event = rule.MachineDead
	}

	rec.InRow++
	return rec
}

// shouldReplace reports whether the next repair replaces the instance.
func (rec Record) shouldReplace() bool {
	return rec.Repairs >= maxRestarts || rec.Event == rule.MachineDead
}

// timesSince returns a copy of the times that are not before t.
func timesSince(times []time.Time, t time.Time) []time.Time {
	return slices.Clip(slices.DeleteFunc(slices.Clone(times), func(at time.Time) bool { return at.Before(t) }))
}

// appendUnused returns the unused events with o added. It keeps only the events that can still start a run.
func (r *Rule) appendUnused(unused []Occurrence, o Occurrence) []Occurrence {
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

// wantsToRun reports whether the rule would run if nothing held it. A rule that would change nothing does not run,
// because low load is reported all the time and must not begin a sleep period while there is nothing to remove.
func (r *Rule) wantsToRun(rec Record, now time.Time, w World) bool {
	if len(rec.Unused) == 0 || !r.isTriggered(rec.Unused, now) {
		return false
	}

	return r.Effect == Repaired || !w.Vain(r, rec.cause())
}

// isTriggered reports whether the unused events start the rule. Depending on the rule, all of its events or any of them
// must have occurred often enough within its time window (AU-23, AU-24).
func (r *Rule) isTriggered(unused []Occurrence, now time.Time) bool {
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

// Due returns the rules that run now because a pause has ended for which an event was waiting (on-sleep: defer), and
// the rules that scale now.
func (s *State) Due(rules []Rule, now time.Time, w World) (fired []Firing) {
	for i := range rules {
		r := &rules[i]
		if r.Scale != nil {
			fired = append(fired, s.runScalingRule(r, now, w)...)
		}

		if r.OnSleep != rule.Defer || s.Frozen {
			continue
		}

		for _, key := range s.recordKeys(r) {
			if rec := s.Records[key]; r.wantsToRun(rec, now, w) && s.findHold(r, key, rec, now, w).Reason == "" {
				fired = append(fired, s.recordRun(r, &rec, now))
				s.putRecord(key, rec)
			}
		}
	}

	return fired
}

// Wake returns when Due may next have something to return, or the zero time for never.
func (s *State) Wake(rules []Rule, now time.Time, w World) (next time.Time) {
	for i := range rules {
		r := &rules[i]
		if at := s.Scaling[r.Name.Text].Next; r.Scale != nil && isEarlier(at, next) {
			next = at
		}

		if r.OnSleep != rule.Defer || s.Frozen {
			continue
		}

		for _, key := range s.recordKeys(r) {
			rec := s.Records[key]
			if !r.wantsToRun(rec, now, w) {
				continue
			}

			h := s.findHold(r, key, rec, now, w)
			if h.Reason == "" { // a hold without a known end is over
				h.Until = now
			}
			if isEarlier(h.Until, next) {
				next = h.Until
			}
		}
	}

	return next
}

// isEarlier reports whether t comes before other. The zero time stands for never.
func isEarlier(t, other time.Time) bool {
	return !t.IsZero() && (other.IsZero() || t.Before(other))
}

// recordKeys returns the keys of the records of a rule, sorted.
func (s *State) recordKeys(r *Rule) (keys []string) {
	if !r.PerInstance && r.Effect != Repaired {
		return []string{r.Name.Text}
	}

	for key := range s.Records {
		if name, _ := SplitKey(key); name == r.Name.Text {
			keys = append(keys, key)
		}
	}

	slices.Sort(keys)
	return keys
}

// RecordTouched records the instances that the last run of a rule changed.
func (s *State) RecordTouched(key string, paths []string) {
	if rec, ok := s.Records[key]; ok {
		rec.Touched = paths
		s.putRecord(key, rec)
	}
}

// ContinueRule lets a rule continue that has asked a user, for all instances about which it has asked. It reports
// whether the rule had asked.
func (s *State) ContinueRule(name string) (asked bool) {
	asked = s.Growth[name].Stopped != ""
	if asked {
		delete(s.Growth, name)
	}

	for key, rec := range s.Records { // the order does not matter
		if ruleName, _ := SplitKey(key); ruleName == name && rec.Asks != "" {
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

// Forget drops the records of the rules and instances that no longer exist.
func (s *State) Forget(exists func(name, instance string) bool) {
	maps.DeleteFunc(s.Records, func(key string, _ Record) bool { return !exists(SplitKey(key)) })
	maps.DeleteFunc(s.Growth, func(name string, _ Growth) bool { return !exists(name, "") })
	maps.DeleteFunc(s.Scaling, func(name string, _ Scaling) bool { return !exists(name, "") })
	maps.DeleteFunc(s.Accepted, func(name string, _ bool) bool { return !exists(name, "") })
}
