package manager

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/model/measure"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager/reaction"
	"github.com/roboconf/workbench/runtime/message"
)

// A gate passes when its time is over and the agents confirm that their checks ran. Silence alone proves nothing, so a
// gate without data pauses the rollout.

func gateSubject(w Watch) rollout.Subject { return rollout.Subject{Age: rollout.New, Type: w.Type} }

// gate returns the open Watch; nil for none. It is the only open step then.
func (r *execution) gate() (*openStep, Watch) {
	if len(r.open) > 0 {
		o := &r.open[len(r.open)-1]
		if op, is := r.steps[o.number-1].Op.(Watch); is {
			return o, op
		}
	}
	return nil, Watch{}
}

// beginWatch begins a Watch, or begins it again.
func (m *Manager) beginWatch(a *app, o *openStep, op Watch) {
	s := &a.rollout.status
	s.Stage, o.passed = op.Stage, 0
	if op.For > 0 {
		s.Until = m.now.Add(op.For)
		m.do(fsm.Wait{Timer: timerGate + a.name, After: op.For})
	}
}

// progressOfWatch returns how far a gate has come.
func (m *Manager) progressOfWatch(a *app, o *openStep, op Watch) progress {
	if op.For == 0 {
		return progress{waits: op.Stage + ": waits for promote"}
	}
	list := a.selected(gateSubject(op))
	for _, i := range list {
		if n := &a.nodes[i]; n.failure != nil && n.state != lifecycle.DeployedStarted && a.reachable(n.host) {
			return progress{failure: n.path + ": " + n.failure.String()}
		}
	}
	if m.now.Before(a.rollout.status.Until) {
		return progress{waits: op.Stage + ": is watched for " + rollout.Duration(op.For)}
	}
	if !o.confirming {
		for _, i := range list {
			if a.nodes[i].state == lifecycle.DeployedStarted && !m.ready(a, a.nodes[i].host) {
				return m.waitsFor(a, i, "is watched")
			}
		}
		o.confirming, o.failure = true, m.queryProbes(a, o, op, list)
	}
	switch open := m.unansweredOf(o.checks); {
	case open != nil:
		return progress{waits: op.Stage + ": waits for the checks of " + open[0], patience: silentPatience}
	case o.failure != "" || o.passed < len(o.checks):
		return progress{unknown: op.Stage + ": the gate has no data: " + cmp.Or(o.failure, "a machine has ended")}
	}
	return progress{}
}

// queryProbes asks for the checks of a gate. It returns why some cannot be asked for; "" if all can.
func (m *Manager) queryProbes(a *app, o *openStep, op Watch, watched []int32) (missing string) {
	if !slices.ContainsFunc(watched, func(i int32) bool { return a.nodes[i].state == lifecycle.DeployedStarted }) {
		return "no " + gateSubject(op).String() + " is started"
	}
	for _, event := range op.Events {
		before := len(o.checks)
		for _, c := range a.graph.Components() {
			f := Probes(a.auto.scripts, c.Name)
			raises := func(k measure.Check) bool { return !k.Gauge && k.Event == event }
			if f == nil || !slices.ContainsFunc(f.Checks(), raises) {
				continue
			}
			for _, path := range a.allOf(c.Name) {
				i := a.paths[path]
				if a.started(path) && a.reachable(a.nodes[i].host) && a.hostOf(i).protocol >= weightsProtocol &&
					!a.selects(rollout.Subject{Age: rollout.Old, Type: op.Type}, i) {
					query := &message.ProbeQuery{Path: path, Event: event, Within: op.For}
					o.checks = append(slices.Clip(o.checks), m.askAhead(a, a.nodes[i].host, query, "", waiter{}))
				}
			}
		}
		if len(o.checks) == before {
			missing = "no started instance has a probe for " + event
		}
	}
	return missing
}

// queryAnswered takes the result of a check for the open gate.
func (m *Manager) queryAnswered(a *app, query *message.ProbeQuery, b *message.RequestResult) {
	o, op := a.rollout.gate()
	if o == nil || !slices.ContainsFunc(o.checks, func(c check) bool { return c.id == b.Request }) {
		return
	}
	switch b.Outcome {
	case message.Done:
		o.passed++
	case message.Failed:
		o.failed = true
		m.rejectVersion(a, fmt.Sprintf("%s: %s raised %s: %s", op.Stage, query.Path, query.Event, b.Reason))
	default:
		o.failure = cmp.Or(o.failure, query.Path+": "+b.Reason)
	}
}

// gateEvent aborts the rollout for an event that the open gate watches.
func (m *Manager) gateEvent(a *app, e reaction.Occurrence) {
	o, op := a.rollout.gate()
	i, there := a.paths[e.Instance]
	if o == nil || !there || !slices.Contains(op.Events, e.Event) || a.selects(rollout.Subject{Age: rollout.Old, Type: op.Type}, i) {
		return
	}
	o.failed, m.dirty = true, true
	text := fmt.Sprintf("%s: %s raised %s", op.Stage, e.Instance, e.Event)
	value := " with the value "
	if m.settings.since(formatBrakes) {
		value = valueWords(a.auto.scripts, a.nodes[i].decl.Component, e.Event)
	}
	if e.Value != "" && value != "" {
		text += value + e.Value
	} else if info, _, _ := strings.Cut(e.Info, "\n"); info != "" {
		text += ": " + info
	}
	m.rejectVersion(a, text)
}

// condemns reports whether the failure of a step is a problem of a new instance that a gate watches, or is going to.
func (a *app) condemns(o *openStep) bool {
	r := &a.rollout
	if _, is := r.steps[o.number-1].Op.(Watch); is {
		return true
	}
	for _, path := range slices.Concat(o.serving, o.mended) {
		i, there := a.paths[path]
		if !there || a.nodes[i].failure == nil || a.started(path) || interrupted(a.nodes[i].failure.Message) {
			continue
		}
		for _, step := range r.steps[r.next:] {
			if op, is := step.Op.(Watch); is && op.For > 0 && a.selects(gateSubject(op), i) {
				return true
			}
		}
	}
	return false
}

// rejectVersion aborts the rollout. Beyond its point of no return it pauses it.
func (m *Manager) rejectVersion(a *app, reason string) {
	if s := &a.rollout.status; s.NoReturn != "" {
		s.Until = time.Time{}
		m.failRollout(a, reason)
		return
	}
	a.rollout.status.Back = true
	m.dropRollout(a, reason)
}

// promote passes the open gate.
func (m *Manager) promote(a *app) error {
	r := &a.rollout
	switch o, _ := r.gate(); {
	case !r.status.Open():
		return fmt.Errorf("promote the rollout of %s: %w", a.name, errNoRollout)
	case o == nil:
		return fmt.Errorf("promote the rollout of %s: it is at no gate; %s", a.name, RolloutChanged{Rollout: r.status}.Words())
	}
	r.open = r.open[:len(r.open)-1]
	r.status.Done++
	r.status.Stage, r.status.Until, r.status.Failed, r.status.Back = "", time.Time{}, false, false
	m.setRollout(a, RolloutRunning, "")
	return nil
}
