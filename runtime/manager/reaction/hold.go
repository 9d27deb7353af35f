package reaction

import (
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/rule"
)

// These are the defaults for rules that do not say how often they run. docs/reference/rules.md explains them.
const (
	minEventGap = time.Minute // see Rule.eventGap

	minEventDuration = 30 * time.Second // how long an event must last before instances are added
	// maxAddsPerMinute is the number of instances that may be added in a minute. If more instances exist, as many as
	// exist may be added.
	maxAddsPerMinute = 2
	// newSoftwarePeriod is how long an instance counts as new, and the longest wait until it is started.
	newSoftwarePeriod = time.Minute
	// newMachinePeriod is the corresponding time for a machine.
	newMachinePeriod = 5 * time.Minute

	// softwareRemovalDelay is how long the need must be low before software is removed.
	softwareRemovalDelay = 5 * time.Minute
	// machineRemovalDelay is how long the need must be low before a machine is removed.
	machineRemovalDelay = 10 * time.Minute

	reportsBeforeRepair = 3 // number of reports of a probe before the first repair
	maxRestarts         = 3 // number of failed starts before an instance is replaced
	maxReplacements     = 2 // number of replacements in an hour before a user is asked
	firstRepairPause    = time.Minute
	maxRepairPause      = 30 * time.Minute
)

const reasonFrozen = "all rules are frozen"

// Hold says why a rule does not run now. Until is zero if the hold does not end at a known time.
type Hold struct {
	Until         time.Time
	Reason        i18n.Text // "" if nothing holds the rule
	needsAnswer   bool      // a user must answer
	isOutage      bool      // too many machines are silent
	isPush        bool      // a plan is being applied
	ignoresEvent  bool      // the event does not count
	sickComponent string    // component of which most instances are sick
}

// CurrentHold returns the hold that would keep a rule from running if its event occurred now.
func (s *State) CurrentHold(r *Rule, instance string, now time.Time, w World) Hold {
	if s.Frozen {
		return Hold{Reason: reasonFrozen}
	}

	key := Key(r, instance)
	rec := s.Records[key]
	if rec.InRow == 0 && rec.Trigger.Event == "" { // an instance that has recovered waits for no reports
		rec.Event = ""
	}

	if h := s.findHold(r, key, rec, now, w); !h.needsAnswer { // no user is asked before the event occurs
		return h
	}

	return Hold{}
}

// ForbidReason returns why a run that a rule decided on earlier must not begin now, or "" if the run may begin.
func (s *State) ForbidReason(r *Rule, instance string, now time.Time, w World) i18n.Text {
	switch planHold := s.planHold(r, instance, now, w); {
	case s.Frozen:
		return reasonFrozen
	case !s.Accepted[r.Name.Text]:
		return "its rule only observes"
	case r.Effect != Other && planHold.isPush:
		return planHold.Reason
	case r.Effect == Repaired && w.EngineRestarts(instance):
		return reasonEngineRestarts
	case r.Effect == Repaired:
		return outageHold(w).Reason
	}

	return ""
}

// findHold returns the first reason that keeps a rule with the given record from running now, or the zero Hold if there
// is none.
func (s *State) findHold(r *Rule, key string, rec Record, now time.Time, w World) Hold {
	_, instance := SplitKey(key)
	if r.Effect != Other && rec.Asks == "" {
		if h := s.planHold(r, instance, now, w); h.isPush {
			return h
		}

		if h := eventHold(r, rec.cause(), now, w); h.ignoresEvent {
			return h
		}
	}

	sleepEnd := rec.Last.Add(time.Duration(r.SleepPeriod) * time.Second)
	switch {
	case rec.Asks != "":
		return Hold{Reason: rec.Asks}
	case r.Effect == Grows && r.Most.Set() && w.Count(r.Most.Component.Text) >= r.Most.Count:
		return Hold{Reason: i18n.Textf("its limit is reached: at most %d %s", r.Most.Count, r.Most.Component.Text)}
	case r.Effect == Shrinks && r.Least.Set() && w.Count(r.Least.Component.Text) <= r.Least.Count:
		return Hold{Reason: i18n.Textf("its limit is reached: at least %d %s", r.Least.Count, r.Least.Component.Text)}
	case !rec.Last.IsZero() && now.Before(sleepEnd):
		return Hold{
			Until:  sleepEnd,
			Reason: i18n.Textf("its sleep period is %s", time.Duration(r.SleepPeriod)*time.Second),
		}
	case r.Effect != Other && w.Running(key): // further runs would still change instances long after the need has ended
		return Hold{Reason: "its last run has not ended"}
	case r.Settled && !w.Settled(rec.Touched):
		return Hold{Reason: "what its last run changed is not finished"}
	case r.Effect == Repaired:
		return repairHold(instance, rec, now, w)
	case r.Effect == Shrinks && r.IsPaced():
		return s.removalHold(r, rec.cause(), now, w)
	case r.Effect == Grows:
		return s.growthHold(r, rec, now, w)
	case r.IsPaced():
		return Hold{}
	case r.Effect == Shrinks:
		return s.shrinkHold(r, rec, now, w)
	}

	return Hold{}
}

// holdUntil returns a hold that ends at the given time, or the zero Hold if that time has passed.
func holdUntil(at, now time.Time, format i18n.Text, args ...any) Hold {
	if !now.Before(at) {
		return Hold{}
	}
	return Hold{Until: at, Reason: i18n.Textf(format, args...)}
}

// isTooEarly reports whether an event comes from a new instance, whose load says nothing about the need yet.
func (r *Rule) isTooEarly(o Occurrence, w World) bool {
	changesCount := r.Effect == Grows || r.Effect == Shrinks
	if r.IsPaced() || !changesCount || rule.IsPlatform(o.Event) {
		return false
	}

	instance, machine := w.Started(o.Instance)
	return o.At.Before(instance.Add(newSoftwarePeriod)) || o.At.Before(machine.Add(newMachinePeriod))
}

// shrinkHold returns the hold that keeps a rule from removing instances if the rule does not say how often it runs.
func (s *State) shrinkHold(r *Rule, rec Record, now time.Time, w World) Hold {
	delay := r.removalDelay()
	lowSince := rec.Since
	if s.Needed.After(lowSince) {
		lowSince = s.Needed
	}

	if h := holdUntil(lowSince.Add(delay), now, "the need must be low for %s", delay); h.Reason != "" {
		return h
	}

	if !w.Settled(rec.Touched) {
		return Hold{Reason: "what it removed is not gone yet"}
	}

	return s.removalHold(r, rec.cause(), now, w)
}
