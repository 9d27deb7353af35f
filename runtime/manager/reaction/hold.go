package reaction

import (
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/rule"
)

// The defaults for rules that do not say how often they run. docs/reference/rules.md explains them.
const (
	shortestGap = time.Minute // see Rule.gap

	minEventDuration = 30 * time.Second // how long an event must last before instances are added
	perMinute        = 2                // that many instances may be added in a minute, or as many as there are
	// how long an instance counts as new, and how long to wait at most until it is started
	newSoftware = time.Minute
	newMachine  = 5 * time.Minute // the same for machines

	lowSoftware = 5 * time.Minute // how long the need must be low before software is removed
	lowMachine  = 10 * time.Minute

	failures     = 3 // reports of a probe before the first repair
	restarts     = 3 // starts that failed before an instance is replaced
	replacements = 2 // in an hour, then a user is asked
	firstPause   = time.Minute
	longestPause = 30 * time.Minute
)

const frozen = "all rules are frozen"

// Hold is why a rule does not run now. Until is zero if no time ends it.
type Hold struct {
	Until    time.Time
	Reason   i18n.Text // "" if nothing holds it
	question bool      // a user must answer
	outage   bool      // too many machines are silent
	push     bool      // a plan is being applied
	void     bool      // the event does not count
	sick     string    // the component of which most instances are sick
}

// Holds returns what keeps a rule from running if its event occurred now.
func (s *State) Holds(r *Rule, instance string, now time.Time, w World) Hold {
	if s.Frozen {
		return Hold{Reason: frozen}
	}

	key := Key(r, instance)
	rec := s.Records[key]
	if rec.InRow == 0 && rec.Trigger.Event == "" { // an instance that is well again waits for no reports
		rec.Event = ""
	}

	if h := s.hold(r, key, rec, now, w); !h.question { // it is not asked before the event occurs
		return h
	}

	return Hold{}
}

// Forbids returns why a run that a rule decided earlier must not begin now; "" if it may.
func (s *State) Forbids(r *Rule, instance string, now time.Time, w World) i18n.Text {
	switch push := s.holdForPlan(r, instance, now, w); {
	case s.Frozen:
		return frozen
	case !s.Accepted[r.Name.Text]:
		return "its rule only observes"
	case r.Effect != Other && push.push:
		return push.Reason
	case r.Effect == Repaired && w.EngineRestarts(instance):
		return engineRestarts
	case r.Effect == Repaired:
		return holdOutage(w).Reason
	}

	return ""
}

func (s *State) hold(r *Rule, key string, rec Record, now time.Time, w World) Hold {
	_, instance := Split(key)
	if r.Effect != Other && rec.Asks == "" {
		if h := s.holdForPlan(r, instance, now, w); h.push {
			return h
		}

		if h := holdEvent(r, rec.cause(), now, w); h.void {
			return h
		}
	}

	sleep := rec.Last.Add(time.Duration(r.SleepPeriod) * time.Second)
	switch {
	case rec.Asks != "":
		return Hold{Reason: rec.Asks}
	case r.Effect == Grows && r.Most.Set() && w.Count(r.Most.Component.Text) >= r.Most.Count:
		return Hold{Reason: i18n.Textf("its limit is reached: at most %d %s", r.Most.Count, r.Most.Component.Text)}
	case r.Effect == Shrinks && r.Least.Set() && w.Count(r.Least.Component.Text) <= r.Least.Count:
		return Hold{Reason: i18n.Textf("its limit is reached: at least %d %s", r.Least.Count, r.Least.Component.Text)}
	case !rec.Last.IsZero() && now.Before(sleep):
		return Hold{
			Until:  sleep,
			Reason: i18n.Textf("its sleep period is %s", time.Duration(r.SleepPeriod)*time.Second),
		}
	case r.Effect != Other && w.Running(key): // more runs would still change instances long after the need has ended
		return Hold{Reason: "its last run has not ended"}
	case r.Settled && !w.Settled(rec.Touched):
		return Hold{Reason: "what its last run changed is not finished"}
	case r.Effect == Repaired:
		return holdRepair(instance, rec, now, w)
	case r.Effect == Shrinks && r.Paced():
		return s.holdRemoval(r, rec.cause(), now, w)
	case r.Effect == Grows:
		return s.holdGrowth(r, rec, now, w)
	case r.Paced():
		return Hold{}
	case r.Effect == Shrinks:
		return s.holdShrinking(r, rec, now, w)
	}

	return Hold{}
}

// until returns a hold that ends at a time; none if that is over.
func until(at, now time.Time, format i18n.Text, args ...any) Hold {
	if !now.Before(at) {
		return Hold{}
	}
	return Hold{Until: at, Reason: i18n.Textf(format, args...)}
}

// tooEarly reports whether an event comes from a new instance, whose load says nothing yet about the need.
func (r *Rule) tooEarly(o Occurrence, w World) bool {
	if r.Paced() || (r.Effect != Grows && r.Effect != Shrinks) || rule.IsPlatform(o.Event) {
		return false
	}
	instance, machine := w.Started(o.Instance)
	return o.At.Before(instance.Add(newSoftware)) || o.At.Before(machine.Add(newMachine))
}

func (s *State) holdShrinking(r *Rule, rec Record, now time.Time, w World) Hold {
	low := r.low()
	from := rec.Since
	if s.Needed.After(from) {
		from = s.Needed
	}

	if h := until(from.Add(low), now, "the need must be low for %s", low); h.Reason != "" {
		return h
	}

	if !w.Settled(rec.Touched) {
		return Hold{Reason: "what it removed is not gone yet"}
	}

	return s.holdRemoval(r, rec.cause(), now, w)
}
