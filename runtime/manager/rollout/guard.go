package rollout

import (
	"cmp"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/operation"
)

// guard checks whether the steps that a rollout is about to begin at one moment may begin.
type guard struct {
	*Run
	census *Census
}

// checkStep returns what a step has to wait for before it begins. The state is stepDone if the step may begin now.
func (g *guard) checkStep(op operation.Op) progress {
	if held := g.awaitInvariants(op); held.state == stepWaiting {
		g.peerWait = importerWait{}
		return held
	}

	top, leaves := g.Find(g.pathLeavingService(op))
	if !leaves || !g.hasBarrier() {
		g.peerWait = importerWait{}
		return progress{}
	}

	if held := g.awaitPeers(top); held.state == stepWaiting {
		return held
	}

	g.peerWait = importerWait{}
	return g.awaitJobs(top)
}

// awaitInvariants returns a wait if the operation would break an invariant now. Otherwise it counts the operation as
// begun, for the checks of the following steps.
func (g *guard) awaitInvariants(op operation.Op) progress {
	var format i18n.Text
	var subject string
	switch op := op.(type) {
	case operation.Restart, operation.Reload:
		format = "the upgrade of %s waits: %s"
		subject = upgradedPath(op)
	case operation.StartAlone:
		format = "the start of %s waits: %s"
		subject = op.Path
	case operation.DeployAndStart:
		format = "the start of %s waits: %s"
		subject = op.Path
	case operation.Request:
		format = "the stop of %s waits: %s"
		subject = op.Path
	case operation.Weigh:
		format = "the weight of %s waits: %s"
		subject = op.Subject.String()
	case operation.SetGraph, operation.Remove:
		g.census = nil
	}

	if g.order == nil || format == "" {
		return progress{}
	}

	if g.census == nil {
		if machine, found := g.Unheard(); found {
			return g.waitForAgent(machine, "%s starts")
		}

		if g.UndoesDrain() {
			return newWait("what the last rollout has drained is published again", model.DefaultDrain)
		}

		g.census = newCensus(g.Run, g.order.Invariants)
	}

	err := cmp.Or(g.census.checkDefaultLines(op), g.census.checkUnreachableNeeded(op), g.census.tryOperation(op))
	if err == nil {
		return progress{}
	}

	current := newWait(i18n.Textf(format, subject, err), 0)
	if !g.Busy() {
		current.timeout = silentTimeout
	}

	return current
}

// pathLeavingService returns the path of an instance that a step takes out of service, or "" if there is none.
func (r *Run) pathLeavingService(op operation.Op) string {
	switch op := op.(type) {
	case operation.Restart:
		return op.Path
	case operation.Request:
		return op.Path
	case operation.Weigh:
		list := r.selectInstances(op.Subject)
		if at := slices.IndexFunc(list, r.InService); at >= 0 && op.Weight == 0 && !op.Reset {
			return r.At(list[at]).Path
		}
	}

	return ""
}

// awaitPeers holds back the first step of a batch that takes instances out of service, until their importers know the
// other instances of the same components. A replaced rollout or a repair may have just started those instances.
func (r *Run) awaitPeers(top int32) progress {
	if len(r.openSteps) > 0 || !r.At(top).isStarted() {
		return progress{}
	}
	if r.Awaits(isWeightMessage) { // A machine that has come back may not have its weights yet.
		return waitingForImports
	}

	others, restarting := r.findPeers(r.At(top).Path)
	if restarting != "" {
		return newWait(i18n.Textf("%s restarts with changed imports", restarting), 0)
	}

	awaited := ""
	if others != nil {
		r.peerWait.checks, awaited = r.AwaitImporters(others, []int32{top}, r.peerWait.checks)
	}

	if r.peerWait.until.IsZero() {
		r.peerWait.until = r.Now.Add(model.DefaultDrain)
	}

	timedOut := r.Online && !r.Now.Before(r.peerWait.until) && !r.Restarts(r.peerWait.checks)
	if awaited == "" || timedOut {
		return progress{} // After the timeout, the drain names the importer.
	}

	return waitingForImports
}

// findPeers returns the started instances outside the subtree at path that have the same components as the subtree. If
// the restart of some instance has to come first, it returns the path of that instance instead.
func (r *Run) findPeers(path string) (others []int32, restarting string) {
	below := r.Subtree(path, true)
	if exporter := r.RestartingExporter(below); exporter != "" {
		return nil, exporter
	}

	var components []string
	for _, i := range below {
		components = append(components, r.At(i).Component)
	}

	for i := range r.Slots() {
		switch n := r.At(i); {
		case !n.isStarted() || !n.Reachable || !slices.Contains(components, n.Component):
			// The instance is not a peer.
		case n.HasTurn:
			return nil, n.Path
		case !model.Within(n.Path, path):
			others = append(others, i)
		}
	}

	return others, ""
}

// AwaitsJob reports whether the stop of an instance has to wait for a job.
func (r *Run) AwaitsJob(top int32) bool { return r.awaitJobs(top).state == stepWaiting }

// awaitJobs holds back a step that would interrupt a job, or take away what a job imports, such as its database.
func (r *Run) awaitJobs(top int32) progress {
	g := r.Graph()
	path := r.At(top).Path
	var exported []string
	for _, i := range r.Subtree(path, false) {
		n := r.At(i)
		if r.isRunningJob(i) {
			return r.waitForAgent(i, "%s starts")
		}
		if c := g.Component(n.Component); c != nil && n.isStarted() {
			exported = append(exported, bind.Prefixes(g, c)...)
		}
	}

	var importers []string
	for _, c := range g.Components() {
		imports := func(n bind.Need) bool { return slices.Contains(exported, n.Prefix) }
		if g.Policy(c.Name).Job && slices.ContainsFunc(bind.Needs(g, c), imports) {
			importers = append(importers, c.Name)
		}
	}

	if importers == nil {
		return progress{}
	}

	for _, i := range r.Subtree("", false) {
		if slices.Contains(importers, r.At(i).Component) && r.isRunningJob(i) {
			return r.waitForAgent(i, "%s starts")
		}
	}

	return progress{}
}

// isRunningJob reports whether an instance is a reachable job that is running.
func (r *Run) isRunningJob(i int32) bool {
	n := r.At(i)
	return n.State == lifecycle.Starting && r.Graph().Policy(n.Component).Job && n.Reachable
}
