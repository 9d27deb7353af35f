package reaction

import "time"

const (
	maxPushDuration   = 30 * time.Minute // a push that hangs must not prevent repairs forever
	pushSettleTimeout = newMachinePeriod // longest wait until the instances that a push changed are started
)

// Push tracks a plan that is being applied. During that time instances stop and start, which looks like load or a
// failure to probes.
type Push struct {
	Running bool      // not all steps have been requested yet
	Until   time.Time // latest time at which the push stops holding rules; zero if there is no push
}

// Begin starts to hold the rules that add, remove or repair instances.
func (p *Push) Begin(now time.Time) { *p = Push{Running: true, Until: now.Add(maxPushDuration)} }

// End lets the held rules run again as soon as all instances are stable.
func (p *Push) End(now time.Time) {
	if p.Running {
		*p = Push{Until: now.Add(pushSettleTimeout)}
	}
}

// hold returns the hold that the push puts on rules, or the zero Hold if there is none.
func (p *Push) hold(now time.Time, w World) Hold {
	switch {
	case !now.Before(p.Until):
		// There is no push, or it has expired.
	case p.Running:
		return Hold{Until: p.Until, Reason: "a plan is being applied", isPush: true}
	case !w.Calm():
		return Hold{
			Until:  p.Until,
			Reason: "what the last plan changed is not finished (sooner once it is)",
			isPush: true,
		}
	}

	return Hold{}
}

// Ended reports whether all steps were requested, and the push has not been forgotten yet.
func (p *Push) Ended() bool { return !p.Running && !p.Until.IsZero() }

// Expire forgets a push that no longer holds any rule, so that later changes are not mistaken for changes of the push.
func (p *Push) Expire(now time.Time, w World) {
	if p.hold(now, w).Reason == "" {
		*p = Push{}
	}
}

// planHold returns the hold that a push or a rollout puts on a rule.
func (s *State) planHold(r *Rule, instance string, now time.Time, w World) Hold {
	if reason := w.RolloutHolds(r.Effect, instance); reason != "" {
		return Hold{Reason: reason, isPush: true}
	}
	return s.Push.hold(now, w)
}
