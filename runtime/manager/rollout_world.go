package manager

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/measure"
	"github.com/roboconf/workbench/runtime/manager/automation"

	spec "github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager/rollout"
	"github.com/roboconf/workbench/runtime/message"
)

// rolloutWorld gives a rollout access to the manager. It implements the interfaces of rollout.World, which document the
// methods.
type rolloutWorld struct {
	m *Manager
	a *app
}

func (w *rolloutWorld) Graph() *model.Graph          { return w.a.graph }
func (w *rolloutWorld) Slots() int32                 { return int32(len(w.a.nodes)) }
func (w *rolloutWorld) MissingExport(i int32) string { return w.a.missingExport(i) }
func (w *rolloutWorld) InService(i int32) bool       { return w.a.isInService(i) }
func (w *rolloutWorld) KeepsExports(i int32) bool    { return w.a.keepsExports(i) }
func (w *rolloutWorld) Pending(i int32) bool         { return w.a.isPending(i) }
func (w *rolloutWorld) MeantToRun(i int32) bool      { return w.a.isMeantToRun(i) }
func (w *rolloutWorld) Restarted(top int32) []int32  { return w.a.instancesToRestart(top) }
func (w *rolloutWorld) Busy() bool                   { return w.a.isBusy() }
func (w *rolloutWorld) HasAnswered(i int32) bool     { return w.a.hasAnsweredDryRuns(w.a.nodes[i].host) }
func (w *rolloutWorld) UndoesDrain() bool            { return w.a.isUndoingDrain() }
func (w *rolloutWorld) StartAgain(i int32) {
	w.m.requestSoftwareState(w.a, i, lifecycle.DeployedStarted)
}
func (w *rolloutWorld) Touch()     { w.m.markChanged(w.a) }
func (w *rolloutWorld) MarkDirty() { w.m.dirty = true }

func (w *rolloutWorld) Subtree(path string, software bool) []int32 {
	return w.a.subtreeAtPath(path, software)
}

func (w *rolloutWorld) Find(path string) (int32, bool) {
	i, found := w.a.byPath[path]
	return i, found
}

// At returns the instance in slot i as the rollout sees it, or the zero value for a free slot.
func (w *rolloutWorld) At(i int32) rollout.Instance {
	n := &w.a.nodes[i]
	if !n.inUse {
		return rollout.Instance{}
	}

	return rollout.Instance{
		Path:      n.path,
		Component: n.decl.Component,
		Failure:   n.failure,
		Host:      n.host,
		State:     n.state,
		Since:     n.since,
		Machine:   n.isMachine,
		Reachable: w.a.isReachable(n.host),
		Pinned:    n.pinned,
		HasTurn:   n.turn != nil,
	}
}

func (w *rolloutWorld) HostOf(i int32) rollout.Host {
	hostIdx := w.a.nodes[i].host
	h := w.a.hostOf(i)
	n := &w.a.nodes[h.node]
	isDown := n.state == lifecycle.NotDeployed || n.state == lifecycle.Undeploying

	return rollout.Host{
		Path:        n.path,
		Ready:       w.m.isReady(w.a, hostIdx),
		Silent:      n.state == lifecycle.Problem || w.a.isUnconfirmed(hostIdx),
		Draining:    h.drain != nil && h.drain.phase < drainStopping,
		SetupFailed: h.setupFailed(),
		Undeployed:  !n.shouldRun() && isDown,
		Older:       h.modelEpoch != "" && h.protocol < weightsProtocol,
	}
}

// Count calls count for each instance, depth first, with its age, whether it serves traffic and whether it may be
// running. Open requests count as begun: an instance that is about to stop does not serve, and one that is about to
// start runs.
func (w *rolloutWorld) Count(count func(i int32, age spec.Age, serves, runs bool)) {
	a := w.a
	requests := w.a.lastRequests()
	var visit func(list []int32, parentStops bool)
	visit = func(list []int32, parentStops bool) {
		for _, i := range list {
			n := &a.nodes[i]
			r, open := requests[n.path]
			starts := open && r.state == lifecycle.DeployedStarted
			stopsWithParent := parentStops && !n.isMachine
			isStopRequested := open && !starts
			restartWithdraws := n.restarting && open && !a.keepsExports(i)
			stops := stopsWithParent || isStopRequested || restartWithdraws || a.awaitsOrderedStop(n.path)
			isAlive := a.isReachable(n.host) || a.hostOf(i).handedOver
			serves := n.state == lifecycle.DeployedStarted && !stops && isAlive && n.getsTraffic()

			mayStillRun := n.state != lifecycle.NotDeployed && (n.isMachine || isFailureOf(n.failure, lifecycle.Stop))
			runs := starts || isRunningState(n.state) || n.state == lifecycle.Stopping || mayStillRun

			count(i, a.currentAge(i), serves, runs)
			visit(n.children, stops)
		}
	}

	visit(a.roots, false)
}

func (w *rolloutWorld) Outdated(i int32) bool {
	_, need := w.a.upgradeOf(i)
	return need != message.UpToDate
}

func (w *rolloutWorld) Requested(i int32) bool {
	_, open := w.a.requestedState(i)
	return open
}

func (w *rolloutWorld) Unheard() (int32, bool) {
	for hostIdx := range int32(len(w.a.hosts)) {
		if w.a.isReachable(hostIdx) && w.a.isUnconfirmed(hostIdx) {
			return w.a.hosts[hostIdx].node, true
		}
	}
	return 0, false
}

func (w *rolloutWorld) Awaits(matches func(message.Body) bool) bool {
	for _, r := range w.a.unanswered { // the result does not depend on the order
		if matches(r.body) && w.a.isReachable(r.host) {
			return true
		}
	}

	for hostIdx := range int32(len(w.a.hosts)) {
		isQueued := slices.ContainsFunc(w.a.hosts[hostIdx].queue, func(q queueEntry) bool { return matches(q.body) })
		if isQueued && w.a.isReachable(hostIdx) {
			return true
		}
	}

	return false
}

func (w *rolloutWorld) Importers(top int32) (paths []string) {
	for _, imp := range w.m.importersOf(w.a, top) {
		if imp.app == w.a {
			paths = append(paths, w.a.nodes[imp.node].path)
		}
	}
	return paths
}

func (w *rolloutWorld) importersOf(tops []int32) (list []appNode) {
	for _, top := range tops {
		list = append(list, w.m.importersOf(w.a, top)...)
	}
	return list
}

func (w *rolloutWorld) AwaitImporters(exporters, tops []int32, open []check) ([]check, string) {
	return w.m.awaitImporters(w.a, exporters, func() []appNode { return w.importersOf(tops) }, open)
}

func (w *rolloutWorld) Unanswered(checks []check) []string { return w.m.unansweredPaths(checks) }

func (w *rolloutWorld) FailedUpdate(checks []check) i18n.Text {
	return w.m.describeFailedUpdate(checks)
}

func (w *rolloutWorld) Restarts(checks []check) bool {
	return w.m.appsWith(func(a *app) bool { return a.hasTurns }) != nil && w.m.anyHasTurn(checks)
}

func (w *rolloutWorld) RestartingExporter(list []int32) string {
	m := w.m
	a := w.a
	if !m.settings.atLeast(formatLookahead) || !a.hasTurns {
		return ""
	}

	listed := func(imp appNode) bool { return imp.app == a && slices.Contains(list, imp.node) }
	for i := range w.Slots() {
		n := &a.nodes[i]
		if n.turn != nil && a.isReachable(n.host) && slices.ContainsFunc(m.importersOf(a, i), listed) {
			return n.path
		}
	}

	return ""
}

func (w *rolloutWorld) Settle() barrier.Result {
	if w.a.automation.EndPush(w.m.now) { // the rollout may be waiting for a repair
		w.m.reactTimerStale = true
	}
	return w.m.askForConfirmation(w.a)
}

func (w *rolloutWorld) Operate(op Op) []error {
	start, ok := op.(StartAlone)
	if !ok {
		return w.m.operate(Do{ID: w.a.rollout.Correlation(), App: w.a.name, Op: op})
	}

	if i, ok := w.Find(start.Path); ok {
		return errorList(w.m.ensureStarted(w.a, i))
	}

	return nil
}

func (w *rolloutWorld) ChangeRecipes(op SetRecipes, all bool) ([]check, []error) {
	previous := w.a.recipes
	if all {
		previous = nil
	}

	if errs := w.Operate(op); len(errs) > 0 {
		return nil, errs
	}

	return w.m.prefetchFiles(w.a, previous), nil
}

func (w *rolloutWorld) Associate(component, target string) {
	_ = w.m.associateTarget(w.a, Associate{Element: "@" + component, Target: target}) // the component may come later
}

func (w *rolloutWorld) SetPinned(i int32, pinned bool) {
	w.a.nodes[i].pinned = pinned
	if !pinned {
		w.m.endPreviousModel(w.a, w.a.nodes[i].host)
	}
}

// SendWeight sends an instance its wanted weight. It skips an agent without a model, which gets the weight with the
// request to start.
func (w *rolloutWorld) SendWeight(i int32) {
	w.Touch()

	body := w.a.applyWantedWeight(i)
	h := w.a.hostOf(i)
	if h.modelEpoch != "" && h.protocol >= weightsProtocol {
		w.m.send(w.a, w.a.nodes[i].host, body, "")
	}
}

func (w *rolloutWorld) ResetWeights() {
	for _, i := range w.a.withDescendants(w.a.roots) {
		if w.a.nodes[i].weight != nil {
			w.SendWeight(i)
		}
	}
}

// QueryProbes sends a ProbeQuery for event to each started instance that has a probe for that event and for which
// wanted returns true. It returns the checks that refer to the answers. It skips instances whose agent is unreachable
// or too old.
func (w *rolloutWorld) QueryProbes(event string, within time.Duration, wanted func(int32) bool) (checks []check) {
	a := w.a
	raises := func(k measure.Check) bool { return !k.Gauge && k.Event == event }
	for _, c := range a.graph.Components() {
		f := automation.Probes(a.automation.Scripts(), c.Name)
		if f == nil || !slices.ContainsFunc(f.Checks(), raises) {
			continue
		}

		for _, path := range a.pathsOfComponent(c.Name) {
			i := a.byPath[path]
			canAnswer := a.isStarted(path) && a.isReachable(a.nodes[i].host) && a.hostOf(i).protocol >= weightsProtocol
			if canAnswer && wanted(i) {
				query := &message.ProbeQuery{Path: path, Event: event, Within: within}
				checks = append(checks, w.m.sendInternal(a, a.nodes[i].host, query, "", drainWaiter{}))
			}
		}
	}

	return checks
}

func (w *rolloutWorld) RevokeStops() {
	for hostIdx := range int32(len(w.a.hosts)) {
		if w.a.isDrainingForRollout(hostIdx) {
			w.m.revokeStop(w.a, hostIdx)
		}
	}
}

func (w *rolloutWorld) StateChanged(s RolloutStatus) {
	w.m.emit(RolloutChanged{App: w.a.name, ID: w.a.rollout.Correlation(), Rollout: s})
}

func (w *rolloutWorld) StepAccepted(op Op) {
	w.m.emit(Requested{ID: w.a.rollout.Correlation(), App: w.a.name, Op: op})
}

func (w *rolloutWorld) HoldRules() bool {
	if len(w.a.automation.Scripts()) == 0 {
		return false
	}
	w.a.automation.BeginPush(w.m.now)
	return true
}

func (w *rolloutWorld) ReleaseRules() {
	w.a.automation.EndPush(w.m.now)
	w.m.reactTimerStale = true
}

func (w *rolloutWorld) SetStallTimer(after time.Duration) {
	w.m.emit(fsm.Wait{Timer: timerStall + w.a.name, After: after})
}

func (w *rolloutWorld) SetGateTimer(after time.Duration) {
	w.m.emit(fsm.Wait{Timer: timerGate + w.a.name, After: after})
}
