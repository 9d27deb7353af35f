package manager

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// openStep is a step of a rollout that has begun and has not had its effect. Its slices are never changed in place.
type openStep struct {
	number int
	path   string
	// serving are the instances that must be started again, mended those that must at least not fail any more.
	serving, mended []string
	importers       []string  // started before the step; they must have come to rest
	checks          []check   // ask whether the exports were sent, then whether the importers have them
	confirming      bool      // the importers were asked
	earlier         time.Time // of the failure that the instance at path had before
	failure         string    // of the first request that failed
	tries           int       // how often it was repeated because an agent ended
	passed          int       // of a Watch: number of the checks that found nothing
	failed          bool      // the rollout was paused for it; continuing repeats it
	forced          bool      // its drain has failed once, and does not pause the rollout again
}

// progress is how far a step has come. The zero value means that it has had its effect.
type progress struct {
	waits    string
	patience time.Duration // how long that may last before the rollout stalls; 0 for as long as recipes may run
	failure  string
	unknown  string // why a gate cannot decide
	again    bool   // an agent ended meanwhile
}

// How long a rollout waits before it stalls.
const (
	idlePatience   = 5 * time.Second // nothing runs; exports may be on their way
	silentPatience = Returning       // an agent or the broker does not answer
)

// mostTries is how often a step is repeated after its agent ended.
const mostTries = 3

// beginStep executes the next step.
func (m *Manager) beginStep(a *app) {
	r := &a.rollout
	r.next++
	r.status.Begun = r.next
	m.touch(a)
	o := openStep{number: r.next}
	step := r.steps[r.next-1]
	r.status.NoReturn = cmp.Or(r.status.NoReturn, step.NoReturn)
	_, weighs := step.Op.(Weigh)
	_, watches := step.Op.(Watch)
	if m.executeStep(a, &o); o.path != "" || o.failed || weighs || watches || o.checks != nil {
		r.open = append(r.open, o)
	} else {
		r.status.Done++
	}
}

// executeStep requests the operation of a step, and records in it what to wait for.
func (m *Manager) executeStep(a *app, o *openStep) {
	r := &a.rollout
	step := r.steps[o.number-1]
	if step.Op == nil {
		return
	}
	if m.watchStep(a, o, step); o.path != "" {
		if _, there := a.paths[o.path]; !there { // a rule or a user removed it
			return
		}
	}
	if op, starts := step.Op.(StartAlone); starts && m.settings.since(formatBarriers) && a.lostItsMachine(op.Path) {
		m.unpin(a, a.turnOf(op))
		return
	}
	errs := m.operateStep(a, o, step.Op)
	if len(errs) == 0 {
		m.do(Requested{ID: r.corr, App: a.name, Op: step.Op})
		if _, is := step.Op.(SetGraph); is {
			m.associateTargets(a)
		}
		if r.status.State == RolloutRunning && r.order == nil && len(a.auto.scripts) > 0 {
			a.auto.rules.Push.Begin(m.now)
		}
		return
	}
	text := fmt.Sprintf("step %d: %v", o.number, errors.Join(errs...))
	if _, starts := step.Op.(DeployAndStart); starts && !step.Gate { // other instances start although one cannot
		r.refusal = strings.TrimPrefix(r.refusal+"\n"+text, "\n")
		return
	}
	o.failed, r.status.Refused = true, !r.status.Failed || r.status.Refused
	m.failRollout(a, text)
}

// operateStep executes the operation of a step.
func (m *Manager) operateStep(a *app, o *openStep, op Op) []error {
	m.unpin(a, a.turnOf(op))
	switch op := op.(type) {
	case StartAlone:
		if i, ok := a.paths[op.Path]; ok {
			return one(m.wantStarted(a, i))
		}
	case Weigh:
		return one(m.weigh(a, op))
	case Watch:
		m.beginWatch(a, o, op)
	case SetRecipes:
		return m.changeRecipes(a, o, op)
	default:
		return m.operate(Do{ID: a.rollout.corr, App: a.name, Op: op})
	}
	return nil
}

// lostItsMachine reports whether a user or a schedule has undeployed the machine of some software.
func (a *app) lostItsMachine(path string) bool {
	i, there := a.paths[path]
	if !there {
		return false
	}
	machine := &a.nodes[a.hostOf(i).node]
	return !a.nodes[i].machine && !machine.shouldRun() &&
		(machine.state == lifecycle.NotDeployed || machine.state == lifecycle.Undeploying)
}

// watchStep records the instances that a step has to bring back, before it changes them.
func (m *Manager) watchStep(a *app, o *openStep, step RolloutStep) {
	switch op := step.Op.(type) {
	case Request:
		if op.State == lifecycle.NotDeployed || step.Gate {
			o.path = op.Path
		}
	case Remove:
		o.path = op.Path
	case DeployAndStart:
		if step.Gate {
			o.path = op.Path
		}
	case StartAlone:
		if step.Gate {
			o.path, o.serving = op.Path, []string{op.Path}
		}
	default:
		o.path = upgraded(op)
	}
	top, there := a.paths[o.path]
	if !there {
		return
	}
	if f := a.nodes[top].failure; f != nil {
		o.earlier = f.Time
	}
	if o.serving != nil || o.mended != nil { // it is repeated
		return
	}
	switch step.Op.(type) {
	case DeployAndStart:
		for _, i := range a.below(top) {
			o.serving = append(o.serving, a.nodes[i].path)
		}
	case Reload:
		if a.nodes[top].state == lifecycle.DeployedStarted {
			o.serving = []string{o.path}
		}
	case Restart:
		for _, i := range a.restarted(top) {
			if a.nodes[i].state == lifecycle.DeployedStarted {
				o.serving = append(o.serving, a.nodes[i].path)
			} else {
				o.mended = append(o.mended, a.nodes[i].path)
			}
		}
		for _, imp := range m.importers(a, top) {
			if imp.app == a {
				o.importers = append(o.importers, a.nodes[imp.node].path)
			}
		}
	}
}

// repeatFailedSteps requests the steps again that paused the rollout.
func (m *Manager) repeatFailedSteps(a *app) {
	corr := m.corr
	m.corr = a.rollout.corr
	for k := range a.rollout.open {
		if o := &a.rollout.open[k]; o.failed {
			o.failed, o.failure, o.tries, o.confirming, o.checks = false, "", 0, false, nil
			m.executeStep(a, o)
			m.startStopped(a, o)
		}
	}
	m.corr = corr
}

// startStopped requests the start of the instances of a step that are stopped.
func (m *Manager) startStopped(a *app, o *openStep) {
	for _, path := range slices.Concat(o.serving, o.mended) {
		if i, ok := a.paths[path]; ok && !a.nodes[i].machine && !a.meantToRun(i) {
			m.want(a, i, lifecycle.DeployedStarted)
		}
	}
}

// largeBatch is the number of open steps above which the message of an agent only advances those on its machine, and the
// first ones. The others are closed when they have become the first.
const largeBatch = 8

// closeSteps removes the open steps that have had their effect. It returns the progress of another one: of the first
// that can wait for ever, else of the first.
func (m *Manager) closeSteps(a *app) (first progress) {
	r := &a.rollout
	quick := r.order != nil && len(r.open) > largeBatch && m.cause != nil
	for k := 0; k < len(r.open); k++ {
		o := &r.open[k]
		if o.failed || quick && first.waits != "" && !model.Within(o.path, m.cause.From.Scope) {
			continue
		}
		now := m.progressOf(a, o)
		if now.again && r.order != nil && slices.ContainsFunc(a.subtree(o.path, true), a.isPending) {
			now = m.waitsFor(a, a.paths[o.path], "was interrupted") // the open requests may fail because of that
		}
		if now.again && o.tries < mostTries && !a.runsJobOnce(o) {
			o.tries, o.failure = o.tries+1, ""
			if _, undeploys := r.steps[o.number-1].Op.(Request); undeploys || a.outdatedWhileStarted(o) {
				m.executeStep(a, o)
			}
			m.startStopped(a, o)
			now = progress{waits: o.path + " is tried again"}
		}
		switch {
		case now.failure != "":
			if o.failed = true; !a.condemns(o) {
				m.failRollout(a, now.failure)
			} else if m.rejectVersion(a, now.failure); !r.status.Open() {
				return progress{}
			}
		case now.unknown != "":
			o.failed, r.status.Until = true, time.Time{}
			m.setRollout(a, RolloutPaused, now.unknown)
		case now.waits == "":
			r.status.Stage, r.status.Until = "", time.Time{}
			r.status.Done++
			if upgraded(r.steps[o.number-1].Op) != "" {
				r.status.Upgraded++
			}
			m.touch(a)
			r.open, k = slices.Delete(r.open, k, k+1), k-1
		case first.waits == "" || first.patience > 0 && now.patience == 0:
			first = now
		}
	}
	return first
}

// runsJobOnce reports whether a step has an unfinished job that only a user may repeat, because it may be half done.
func (a *app) runsJobOnce(o *openStep) bool {
	return a.rollout.order != nil && slices.ContainsFunc(slices.Concat(o.serving, o.mended), func(path string) bool {
		i, ok := a.paths[path]
		return ok && a.graph.Policy(a.nodes[i].decl.Component).Job && failedAt(a.nodes[i].failure, lifecycle.Start)
	})
}

// outdatedWhileStarted reports whether the instance of a step runs, and still needs an upgrade.
func (a *app) outdatedWhileStarted(o *openStep) bool {
	i, ok := a.paths[o.path]
	if !ok || a.nodes[i].state != lifecycle.DeployedStarted {
		return false
	}
	_, need := a.upgradeOf(i)
	return need != 0
}

// progressOf returns how far an open step has come.
func (m *Manager) progressOf(a *app, o *openStep) progress {
	switch op := a.rollout.steps[o.number-1].Op.(type) {
	case Weigh:
		return m.progressOfWeigh(a, o, op)
	case Watch:
		return m.progressOfWatch(a, o, op)
	case SetRecipes:
		return m.progressOfFetch(a, o)
	}
	top, there := a.paths[o.path]
	if !there {
		return progress{}
	}
	switch op := a.rollout.steps[o.number-1].Op.(type) {
	case Remove:
		return m.waitsFor(a, top, "is being removed")
	case Request:
		if op.State == lifecycle.DeployedStopped {
			return m.progressOfStop(a, top)
		}
		return m.progressOfUndeployment(a, o, top)
	}
	if !o.confirming {
		if now := m.progressOfStart(a, o); now != (progress{}) {
			o.checks = nil
			return now
		}
		if !m.settings.since(formatBarriers) {
			if now := m.askByDryRuns(a, o, top); now != (progress{}) {
				return now
			}
		}
		o.confirming, m.dirty = true, true
	}
	return m.progressOfImporters(a, o, top)
}

// progressOfImporters returns how far the importers have taken back what a step has started.
func (m *Manager) progressOfImporters(a *app, o *openStep, top int32) progress {
	waits := ""
	if _, reloads := a.rollout.steps[o.number-1].Op.(Reload); !reloads {
		o.checks, waits = m.awaitSubtree(a, top, o.checks)
	}
	if i, own := a.paths[waits]; own && model.Within(waits, o.path) {
		return m.waitsFor(a, i, "publishes its exports")
	} else if waits != "" {
		return m.waitsForImporter(o, waits+" takes "+o.path+" back")
	}
	for _, path := range o.importers { // those that stopped for lack of it start again
		i, ok := a.paths[path]
		if ok && a.reachable(a.nodes[i].host) && (a.nodes[i].state.Transitive() || a.aboutToStart(i)) {
			now := m.waitsFor(a, i, "starts again")
			if !a.nodes[i].state.Transitive() {
				now.patience = max(now.patience, idlePatience)
			}
			return now
		}
	}
	if problem := m.failedUpdate(o.checks); problem != "" && !o.forced {
		o.forced = true
		return progress{failure: problem}
	}
	return progress{}
}

// waitsForImporter returns the progress of a step that waits for an update. Restarts have their own limits.
func (m *Manager) waitsForImporter(o *openStep, reason string) progress {
	if m.appsWith(func(a *app) bool { return a.turns }) != nil && m.restarts(o.checks) {
		return progress{waits: reason}
	}
	return progress{waits: reason, patience: model.DefaultDrain}
}

// aboutToStart reports whether an instance waits only for exports that started instances have published.
func (a *app) aboutToStart(i int32) bool {
	n := &a.nodes[i]
	return n.state == lifecycle.Unresolved && n.failure == nil && a.missingExport(i) == ""
}

// missingExport returns a mandatory prefix of an instance that no other started instance exports for it; "" for none.
func (a *app) missingExport(i int32) string {
	exported := map[string]bool{}
	seen := map[string]bool{}
	for d := range a.nodes {
		if n := &a.nodes[d]; n.used && int32(d) != i && n.state == lifecycle.DeployedStarted && !seen[n.decl.Component] &&
			model.MayImport(a.graph, a.nodes[i].decl.Component, n.decl) {
			seen[n.decl.Component] = true
			prefixes, _ := a.prefixes(int32(d))
			for _, p := range prefixes {
				exported[p] = true
			}
		}
	}
	for _, imp := range a.graph.Imports(a.graph.Component(a.nodes[i].decl.Component)) {
		if !imp.Optional && (imp.External || !exported[imp.Prefix]) {
			return imp.Prefix
		}
	}
	return ""
}

// waitsFor returns the progress of a step that waits for the agent of an instance.
func (m *Manager) waitsFor(a *app, i int32, what string) progress {
	n := &a.nodes[i]
	switch machine := &a.nodes[a.hostOf(i).node]; {
	case !m.online:
		return progress{waits: "the broker is not reachable", patience: silentPatience}
	case machine.state == lifecycle.Problem, a.unheard(n.host):
		return progress{waits: "the agent of " + machine.path + " does not answer", patience: silentPatience}
	case a.hostOf(i).drain != nil && a.hostOf(i).drain.phase < stopping:
		what = "is drained"
	case n.state.Transitive():
		what = "is " + n.state.Word()
	}
	return progress{waits: n.path + " " + what}
}

// progressOfStop waits for the answer to a stop. One whose recipe fails counts as done.
func (m *Manager) progressOfStop(a *app, i int32) progress {
	if _, open := a.requested(i); open {
		return m.waitsFor(a, i, "is being stopped")
	}
	return progress{}
}

func (m *Manager) progressOfUndeployment(a *app, o *openStep, i int32) progress {
	n := &a.nodes[i]
	_, open := a.requested(i)
	switch f := n.failure; {
	case n.state == lifecycle.NotDeployed && !open:
		return progress{}
	case open || n.state.Transitive():
		return m.waitsFor(a, i, "is being undeployed")
	case o.failure != "":
		return progress{failure: n.path + ": " + ownFailure(f, o.failure), again: interrupted(o.failure)}
	case f != nil && !f.Time.Equal(o.earlier):
		return progress{failure: n.path + ": " + f.String()}
	}
	return progress{failure: n.path + " is " + n.state.Word() + ": its undeployment was cancelled"}
}

// ownFailure returns the words of the failure of an instance, else those of its request.
func ownFailure(f *lifecycle.Failure, ofRequest string) string {
	if f != nil && strings.Contains(ofRequest, f.Message) {
		return f.String()
	}
	return ofRequest
}

func interrupted(reason string) bool { return strings.HasPrefix(reason, "interrupted") }

// progressOfStart returns how far the instances of a step are started.
func (m *Manager) progressOfStart(a *app, o *openStep) (first progress) {
	stops := false
	if o.number > 0 {
		_, stops = a.rollout.steps[o.number-1].Op.(Restart)
	}
	for k, path := range slices.Concat(o.serving, o.mended) {
		i, ok := a.paths[path]
		if !ok {
			continue
		}
		now := m.waitsFor(a, i, "is being upgraded")
		if !a.isPending(i) {
			serves := k < len(o.serving)
			if now = m.progressOfInstance(a, i, serves); now == (progress{}) && serves && stops {
				now.failure = a.failedStop(i)
			}
		}
		if now.failure != "" && first.waits == "" {
			return now
		}
		if now.waits != "" && (first.waits == "" || first.patience > 0 && now.patience == 0) {
			first = now
		}
	}
	if first.waits != "" || o.failure == "" {
		return first
	}
	if a.outdatedWhileStarted(o) {
		return progress{failure: o.path + ": " + o.failure, again: interrupted(o.failure)}
	}
	for _, path := range slices.Concat(o.serving, o.mended) {
		if i, ok := a.paths[path]; ok && !a.meantToRun(i) { // such as files that did not arrive
			return progress{failure: path + ": " + o.failure, again: interrupted(o.failure)}
		}
	}
	return first
}

// failedStop describes the failed stop of an instance that is started again; "" for none. The former program may then
// be the one that runs.
func (a *app) failedStop(i int32) string {
	n := &a.nodes[i]
	if n.state != lifecycle.DeployedStarted || !failedAt(n.failure, lifecycle.Stop) || interrupted(n.failure.Message) {
		return ""
	}
	return n.path + ": " + n.failure.String()
}

// progressOfInstance returns how far an instance without open requests is started. Unless it has to serve, it may wait
// for others. One that a user has stopped meanwhile is not waited for.
func (m *Manager) progressOfInstance(a *app, i int32, serves bool) progress {
	n := &a.nodes[i]
	f := n.failure
	switch {
	case n.state == lifecycle.Starting && f != nil && (f.Operation == lifecycle.Unready || f.Persistent):
		return progress{failure: n.path + ": " + f.String()}
	case n.machine && n.state == lifecycle.Problem && !a.hostOf(i).setupFailed(), n.state.Transitive():
		return m.waitsFor(a, i, "starts")
	case n.state == lifecycle.DeployedStarted:
		return progress{}
	case f.Retried():
		return m.waitsFor(a, i, "failed, and is tried again")
	case f != nil && (!n.state.Waits() || f.Tries > 0 || f.Operation == lifecycle.Crashed):
		return progress{failure: n.path + ": " + f.String(), again: interrupted(f.Message)}
	case !n.state.Waits() || !serves && (!m.settings.since(formatBarriers) || !a.aboutToStart(i)):
		return progress{}
	}
	what := "waits for its parent"
	if n.state == lifecycle.Unresolved {
		what = "waits for its imports"
		if prefix := a.missingExport(i); prefix != "" {
			what = "waits for " + prefix
		}
	}
	now := m.waitsFor(a, i, what)
	if now.patience == 0 && !a.busy() {
		now.patience = idlePatience
	}
	return now
}

// busy reports whether a recipe or a machine is under way, or will be tried again soon.
func (a *app) busy() bool {
	for i := range a.nodes {
		if n := &a.nodes[i]; n.used && (n.state.Transitive() || n.failure.Retried()) && a.unreachable(int32(i)) == nil {
			return true
		}
	}
	for _, r := range a.asked { // whether there is one does not depend on the order
		if a.reachable(r.host) {
			return true
		}
	}
	return false
}

// relapse describes a service that has crashed since an earlier step upgraded it, if the next step would begin another
// batch of upgrades; "" for none. A bad version then does not reach the other instances.
func (a *app) relapse() string {
	r := &a.rollout
	next := r.steps[r.next]
	if r.next == 0 || upgraded(next.Op) == "" || slices.Equal(next.After, r.steps[r.next-1].After) {
		return ""
	}
	for _, step := range r.steps[r.accepted:r.next] {
		i, ok := a.paths[upgraded(step.Op)]
		if !ok {
			continue
		}
		if f := a.nodes[i].failure; f != nil && (f.Operation == lifecycle.Crashed || f.Operation == lifecycle.Unready) &&
			f.Time.After(r.status.Began) && a.nodes[i].state != lifecycle.DeployedStarted {
			r.accepted = r.next
			return a.nodes[i].path + ": " + f.String()
		}
	}
	return ""
}
