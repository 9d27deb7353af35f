package manager

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/operation"
)

// execution is the state of the last rollout of an application. What comes next follows from it and from the states of the
// instances alone, so a manager that restarts needs no code of its own to continue.
type execution struct {
	status   RolloutStatus // without what Manager.Rollout derives
	corr     string
	steps    []RolloutStep // never changed; nil after the end
	targets  map[string]string
	orBack   bool
	next     int        // number of the steps that have begun
	open     []openStep // those of them that have not had their effect
	accepted int        // number of the steps whose crashes do not pause it again
	refusal  string     // of a start; the other steps are still done
	until    time.Time  // when it stalls unless something happens; zero for never
	others   wait       // see awaitOthers

	// These outlast an abort, until the way back begins.
	order   *Order
	former  formerModel
	weights []Weigh // in the order of their steps
}

func (r *execution) clone() execution {
	c := *r
	c.open, c.former.decls = slices.Clone(r.open), maps.Clone(r.former.decls)
	return c
}

// active reports whether the rollout begins its next step as soon as it can.
func (r *execution) active() bool {
	return r.status.State == RolloutRunning || r.status.State == RolloutStalled
}

// Rollout returns the last rollout of an application.
func (m *Manager) Rollout(name string) RolloutStatus {
	a := m.apps[name]
	if a == nil {
		return RolloutStatus{}
	}
	r := &a.rollout
	s := r.status
	s.Returning = r.order != nil && r.order.Back
	for _, step := range r.steps[r.next:] {
		if path := upgraded(step.Op); path != "" {
			s.Waiting = append(s.Waiting, path)
		}
	}
	for k, step := range r.steps {
		if gate, is := step.Op.(Watch); is {
			s.Stages = append(s.Stages, gate.Stage)
			if k < r.next && !slices.ContainsFunc(r.open, func(o openStep) bool { return o.number == k+1 }) {
				s.Passed++
			}
		}
	}
	return s.Completed()
}

// upgraded returns the path of the instance that an operation upgrades; "" for none.
func upgraded(op Op) string {
	switch op := op.(type) {
	case Restart:
		return op.Path
	case Reload:
		return op.Path
	case StartAlone:
		if op.Upgrade {
			return op.Path
		}
	}
	return ""
}

// leaving returns the paths of the instances whose removal has not begun.
func (r *execution) leaving() (paths []string) {
	for _, step := range r.steps[r.next:] {
		if op, is := step.Op.(Remove); is {
			paths = append(paths, op.Path)
		}
	}
	return paths
}

// checkSteps refuses steps that no plan has.
func checkSteps(steps []RolloutStep) error {
	for k, step := range steps {
		switch step.Op.(type) {
		case nil, Describe, Request, Remove, Rename, SetValues, SetGraph, SetRecipes, SetScripts, Upgrade, Add,
			DeployAndStart, Restart, Reload, StartAlone, Weigh, Watch:
		default:
			return fmt.Errorf("step %d: %s cannot be part of a rollout", k+1, operation.Name(step.Op))
		}
		if slices.ContainsFunc(step.After, func(n int) bool { return n < 1 || n > k }) {
			return fmt.Errorf("step %d: it can only wait for earlier steps", k+1)
		}
	}
	return nil
}

func (m *Manager) beginRollout(a *app, op Rollout) error {
	if err := checkSteps(op.Steps); err != nil {
		return fmt.Errorf("begin a rollout of %s: %w", a.name, err)
	}
	s := RolloutStatus{ID: a.rollout.status.ID + 1, Release: op.Release, Began: m.now, Steps: len(op.Steps)}
	for _, step := range op.Steps {
		if upgraded(step.Op) != "" {
			s.Upgrades++
		}
	}
	last := a.rollout
	a.rollout = execution{status: s, corr: m.corr, steps: op.Steps, targets: op.Targets, orBack: op.OrBack}
	a.inPlace, a.confirms, m.noRollout = op.InPlace, true, false
	m.beginOrder(a, op.Order, &last)
	a.noteDirection(op.Order != nil && op.Order.Back)
	m.associateTargets(a)
	m.setRollout(a, RolloutRunning, "")
	return nil
}

// associateTargets gives the machine components of the present graph the targets of the rollout.
func (m *Manager) associateTargets(a *app) {
	for _, component := range slices.Sorted(maps.Keys(a.rollout.targets)) {
		_ = m.associate(a, Associate{Element: "@" + component, Target: a.rollout.targets[component]}) // it may come later
	}
}

// setRollout changes the state of the rollout. Without an Order, rules are held while it runs, because they would take
// it for load or for a failure.
func (m *Manager) setRollout(a *app, state RolloutState, reason string) {
	r := &a.rollout
	if r.status.State == state && r.status.Reason == reason {
		return
	}
	changed := r.status.State != state
	r.status.State, r.status.Reason = state, reason
	m.touch(a)
	if !changed {
		return
	}
	if state == RolloutRunning && r.order == nil && len(a.auto.scripts) > 0 {
		a.auto.rules.Push.Begin(m.now)
	} else {
		a.auto.rules.Push.End(m.now)
		m.rewake = true
	}
	if state != RolloutRunning {
		m.stallAt(a, time.Time{})
	}
	if !r.status.Open() {
		r.status.Ended, r.status.Stage, r.status.Until = m.now, "", time.Time{}
		if r.order != nil && (state == RolloutDone || !r.status.Back) {
			m.endOrder(a)
		}
		r.steps, r.targets, r.open, r.next, r.accepted = nil, nil, nil, 0, 0
	}
	m.do(RolloutChanged{App: a.name, ID: r.corr, Rollout: r.status.Completed()})
}

// failRollout pauses the rollout after a failure.
func (m *Manager) failRollout(a *app, reason string) {
	r := &a.rollout
	if r.status.Failed {
		return // the first failure tells most
	}
	r.status.Failed, r.status.Back = true, r.returns()
	m.setRollout(a, RolloutPaused, reason)
}

// returns reports whether a failure asks for the way back.
func (r *execution) returns() bool { return r.orBack && r.status.NoReturn == "" }

// errNoRollout refuses an operation on a rollout when none is open.
var errNoRollout = errors.New("no rollout is in progress")

// steerRollout pauses, continues or aborts the rollout.
func (m *Manager) steerRollout(a *app, op Op) error {
	r := &a.rollout
	switch op.(type) {
	case PauseRollout:
		if !r.status.Open() {
			return fmt.Errorf("pause the rollout of %s: %w", a.name, errNoRollout)
		}
		if r.active() {
			m.setRollout(a, RolloutPaused, "on request")
		}
	case ContinueRollout:
		if !r.status.Open() {
			return fmt.Errorf("continue the rollout of %s: %w", a.name, errNoRollout)
		}
		r.status.Failed, r.status.Refused, r.status.Back, r.refusal = false, false, false, ""
		m.setRollout(a, RolloutRunning, "")
		m.repeatFailedSteps(a)
	case AbortRollout:
		if !r.status.Open() {
			return fmt.Errorf("abort the rollout of %s: %w", a.name, errNoRollout)
		}
		if r.order != nil && r.order.Back {
			return fmt.Errorf("abort the rollout of %s: it is already the way back; pause it, or push other files", a.name)
		}
		if r.status.NoReturn != "" {
			const text = "abort the rollout of %s: it is past its point of no return: %s; let it finish, or push a corrected release"
			return fmt.Errorf(text, a.name, r.status.NoReturn)
		}
		r.status.Back = true
		m.dropRollout(a, "on request")
	}
	return nil
}

// dropRollout ends an open rollout. What is being drained keeps running.
func (m *Manager) dropRollout(a *app, reason string) {
	if !a.rollout.status.Open() {
		return
	}
	for k := range a.hosts {
		if a.drainsForRollout(int32(k)) {
			m.revokeStop(a, int32(k))
		}
	}
	m.setRollout(a, RolloutAborted, reason)
}

// drainsForRollout reports whether a stop of the open rollout waits for the drain of a machine.
func (a *app) drainsForRollout(k int32) bool {
	h := &a.hosts[k]
	return h.drain != nil && a.nodes[h.node].state != lifecycle.Undeploying && a.rollout.status.Open() &&
		h.waiting[0].corr == a.rollout.corr
}

// revokeStop takes back the requests that wait for the drain of a machine, and ends that drain.
func (m *Manager) revokeStop(a *app, k int32) {
	h := &a.hosts[k]
	corr, top := h.waiting[0].corr, h.drain.path
	h.waiting = slices.DeleteFunc(slices.Clone(h.waiting), func(w waiting) bool {
		return w.corr == corr && w.asks() && model.Within(w.about(), top)
	})
	m.undoDrain(a, k)
}

// holdStop pauses the rollout if it wants to stop an instance that importers may still use. It reports whether it did.
func (m *Manager) holdStop(a *app, k int32, problem string) bool {
	if !a.drainsForRollout(k) {
		return false
	}
	at := slices.IndexFunc(a.rollout.open, func(o openStep) bool { return o.path == a.hosts[k].drain.path })
	if at < 0 || a.rollout.open[at].forced {
		return false
	}
	m.revokeStop(a, k)
	o := &a.rollout.open[at]
	o.failed, o.forced = true, true
	m.failRollout(a, fmt.Sprintf("%s; %s still runs, and is stopped anyway if the rollout is continued", problem, o.path))
	return true
}

// rollAll continues the open rollouts, after a step that changed something.
func (m *Manager) rollAll() {
	if m.noRollout {
		return
	}
	m.noRollout = true
	corr := m.corr
	for _, name := range m.names() {
		if a := m.apps[name]; a.rollout.status.Open() {
			m.corr, m.noRollout = a.rollout.corr, false
			m.roll(a)
		}
	}
	m.corr = corr
}

// roll closes the steps that have had their effect, and begins those that no longer wait.
func (m *Manager) roll(a *app) {
	r := &a.rollout
	now := m.closeSteps(a)
	for r.active() && r.next < len(r.steps) {
		begun := r.next
		if held := m.beginSteps(a); r.next == begun {
			now = cmp.Or(now, held)
			break
		}
		now = m.closeSteps(a)
	}
	if !r.active() {
		return
	}
	finished := len(r.open) == 0 && r.next == len(r.steps)
	if finished && (r.refusal == "" || r.orBack) {
		now = m.progressOfEnd(a)
	}
	switch {
	case now.failure != "":
		m.failRollout(a, now.failure)
	case !finished || now.waits != "":
		m.await(a, now)
	case r.refusal != "":
		r.status.Refused = true
		m.failRollout(a, r.refusal)
	default:
		m.setRollout(a, RolloutDone, "")
	}
}

// beginSteps begins the steps that wait for no other. It returns what the next one waits for, if that is an invariant.
func (m *Manager) beginSteps(a *app) (held progress) {
	r, g := &a.rollout, guard{}
	for r.active() && r.next < len(r.steps) && !r.waits(r.steps[r.next]) {
		if reason := a.relapse(); reason != "" {
			m.failRollout(a, reason)
			break
		}
		if held = g.holds(m, a, r.steps[r.next].Op); held.waits != "" {
			r.others = wait{}
			break
		}
		if held = m.awaitOthers(a, r.steps[r.next].Op); held.waits != "" {
			break
		}
		r.others = wait{}
		if held = m.awaitJobs(a, r.steps[r.next].Op); held.waits != "" {
			break
		}
		m.beginStep(a)
	}
	return held
}

// waits reports whether a step depends on an open one.
func (r *execution) waits(step RolloutStep) bool {
	return slices.ContainsFunc(step.After, func(n int) bool {
		_, open := slices.BinarySearchFunc(r.open, n, func(o openStep, n int) int { return o.number - n })
		return open
	})
}

// await records what the rollout waits for. It stalls if that stays the same for longer than its patience.
func (m *Manager) await(a *app, now progress) {
	r := &a.rollout
	same := r.status.Reason == now.waits
	if r.status.State == RolloutStalled && same && now.patience > 0 {
		return
	}
	switch {
	case now.patience == 0:
		m.stallAt(a, time.Time{})
	case !same || r.until.IsZero():
		m.stallAt(a, m.now.Add(now.patience))
	}
	m.setRollout(a, RolloutRunning, now.waits)
}

// stallAt sets the time at which the rollout stalls; zero for never.
func (m *Manager) stallAt(a *app, at time.Time) {
	if a.rollout.until.Equal(at) {
		return
	}
	a.rollout.until = at
	after := time.Duration(-1)
	if !at.IsZero() {
		after = at.Sub(m.now)
	}
	m.do(fsm.Wait{Timer: timerStall + a.name, After: after})
}

// stallTimer marks a rollout as stalled.
func (m *Manager) stallTimer(name string) {
	if a := m.apps[name]; a != nil && a.rollout.status.State == RolloutRunning && !a.rollout.until.IsZero() {
		a.rollout.status.Back = a.rollout.returns()
		m.setRollout(a, RolloutStalled, a.rollout.status.Reason)
	}
}

// restoreRollout gives a rollout its whole patience again after a restart of the manager, so that no client takes an
// earlier stall for the present one.
func (m *Manager) restoreRollout(a *app) {
	if until := a.rollout.status.Until; until.After(m.now) {
		m.do(fsm.Wait{Timer: timerGate + a.name, After: until.Sub(m.now)})
	}
	if r := &a.rollout; r.active() {
		r.until = time.Time{}
		m.setRollout(a, RolloutRunning, "")
	}
}

// noteResult keeps the failure of a request of the rollout, because not every one shows in the state of the instance.
func (a *app) noteResult(corr string, b *message.RequestResult) {
	r := &a.rollout
	if corr != r.corr || b.Outcome != message.Failed && b.Outcome != message.Rejected {
		return
	}
	for k := range r.open {
		if o := &r.open[k]; o.failure == "" && o.path != "" && model.Within(b.Path, o.path) {
			o.failure = b.Reason
		}
	}
}
