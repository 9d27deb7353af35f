package reaction

import "time"

const (
	longestPush = 30 * time.Minute // a push that hangs must not prevent repairs for ever
	afterPush   = newMachine       // how long to wait at most until what it changed is started
)

// Push is the application of a plan. Meanwhile instances stop and start, which looks like load or a failure to probes.
type Push struct {
	Running bool      // not all steps were requested yet
	Until   time.Time // when it stops holding rules at the latest; zero if there is none
}

// Begin holds the rules that add, remove or repair instances.
func (p *Push) Begin(now time.Time) { *p = Push{Running: true, Until: now.Add(longestPush)} }

// End lets them run again as soon as all instances are stable.
func (p *Push) End(now time.Time) {
	if p.Running {
		*p = Push{Until: now.Add(afterPush)}
	}
}

func (p *Push) hold(now time.Time, w World) Hold {
	switch {
	case !now.Before(p.Until):
	case p.Running:
		return Hold{Until: p.Until, Reason: "a plan is being applied", push: true}
	case !w.Calm():
		return Hold{
			Until:  p.Until,
			Reason: "what the last plan changed is not finished (sooner once it is)",
			push:   true,
		}
	}

	return Hold{}
}

// Ended reports whether all steps were requested, and the push is not forgotten yet.
func (p *Push) Ended() bool { return !p.Running && !p.Until.IsZero() }

// Expire forgets a push that holds nothing any more, so that later changes are not taken for its own.
func (p *Push) Expire(now time.Time, w World) {
	if p.hold(now, w).Reason == "" {
		*p = Push{}
	}
}

// holdForPlan returns what a push or a rollout holds a rule for.
func (s *State) holdForPlan(r *Rule, instance string, now time.Time, w World) Hold {
	if reason := w.RolloutHolds(r.Effect, instance); reason != "" {
		return Hold{Reason: reason, push: true}
	}
	return s.Push.hold(now, w)
}
