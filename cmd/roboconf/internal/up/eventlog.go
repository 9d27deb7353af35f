package up

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/display"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/workflow"
)

// eventLog is the view of --events and --json. It prints every step of a plan and every change of an instance.
type eventLog struct {
	*runner
	gate gateReporter

	// background is the context of the requests that complete an event. It is cancelled with the command.
	background context.Context
	// recipes says whether the recipes are executed or simulated.
	recipes string
	// printedRevision is the revision of the last event that was printed.
	printedRevision atomic.Uint64
	// eventPrinted receives a value after printedRevision has changed.
	eventPrinted chan struct{}
}

func newEventLog(r *runner) *eventLog {
	if r.lab.watch {
		r.out.retriedFailures = map[string]string{}
	}

	return &eventLog{runner: r, background: context.Background(), eventPrinted: make(chan struct{}, 1)}
}

func (l *eventLog) begin(ctx context.Context, st api.Status) {
	l.background = ctx
	l.recipes = st.Recipes
	l.printedRevision.Store(st.Revision)

	l.out.lastOutput = func(path, op string) []string {
		lines, _ := client.Get(context.WithoutCancel(ctx), l.client, api.GetOutput, api.OutputQuery{Path: path, Op: op})
		return lines // the failure is printed without them too
	}

	if l.lab.watch && l.request.Restart {
		l.out.notify("live reload is on: a save upgrades the instances that it changes; --restart=false turns it off")
	} else if l.lab.watch {
		l.out.notify("live reload is off: saved files are applied, but only rollouts and services restart instances")
	}
}

func (l *eventLog) refresh(context.Context) {}

func (l *eventLog) close() { l.out.showStatusLines(nil) }

func (l *eventLog) enterForeground(func()) {
	if !l.hasStarted && l.removesOnInterrupt() {
		l.out.notify("Ctrl-C removes %s with its machines; to leave it running, close this terminal", l.appName)
	}
}

func (l *eventLog) leaveRunning(bool) {
	// Most tokens do not have the permission to remove the machines.
	if !reach.UsesLogin(deployment.In(l.dir, l.environment)) {
		l.out.notify("the machines keep running; to remove them, run %s", l.out.selector.Removal())
	}
}

// showChange prints an event and records its revision. Events of other applications have only a revision.
func (l *eventLog) showChange(e feed.Event) {
	if e.What != "" {
		l.out.printEvent(e)
	}

	l.printedRevision.Store(e.Rev)

	select {
	case l.eventPrinted <- struct{}{}:
	default:
	}
}

// awaitPrinted waits until all events up to a revision are printed. It has a timeout, because the stream of events may
// have ended.
func (l *eventLog) awaitPrinted(revision uint64) {
	ctx, cancel := context.WithTimeout(l.background, 10*eventMergeDelay)
	defer cancel()

	for l.printedRevision.Load() < revision {
		select {
		case <-l.eventPrinted:
		case <-l.managerExited: // the remaining events are lost
			return
		case <-ctx.Done():
			return
		}
	}
}

func (l *eventLog) show(event workflow.Event) {
	switch e := event.(type) {
	case workflow.ModelRefreshed:
		l.out.printRefresh(e)

	case workflow.BuildOutput:
		l.out.notify(e.Text)

	case workflow.Planned:
		l.showPlan(e.Proposal)

	case workflow.RolloutProgress:
		l.showRolloutProgress(e)

	case workflow.HostsWaiting:
		l.out.showStatusLines(l.out.reportWaiting(e.Waiting, time.Now()))

	case workflow.RollingBack:
		l.showRollingBack(e)

	case workflow.RollbackSimulated:
		if !l.out.json {
			l.out.printPlanLines(present.Visitor(e.Rehearsal.Visitor))
		}
		l.out.printRehearsal(e.Rehearsal)

	case workflow.Finished:
		l.gate.stop()
		l.out.showStatusLines(nil)
		l.showOutcome(e.Outcome)

	case workflow.Reloaded:
		if e.Save.Rebuild {
			l.out.notify(e.Save.Released(time.Now(), e.Outcome.Succeeded()).MapRaw(sanitize.Plain))
		} else {
			l.out.notify("watching for changes")
		}

	default:
		l.out.showCommon(event)
	}
}

// showPlan prints a plan with all its steps.
func (l *eventLog) showPlan(p workflow.Proposal) {
	if l.dryRun || p.Request.Live && l.isSubmitted {
		l.out.printPlan(p.Plan, p.Rehearsal)
		return
	}

	if !p.NeedsApproval() {
		l.out.printPlan(withoutRefusals(p), nil)
		return
	}

	l.out.printPlan(p.Plan, p.Rehearsal)

	if p.New && l.recipes == deployment.Simulated {
		l.out.notify("recipes are only simulated; to run them, use --recipes run")
	}

	l.out.warnOfUnusedImages(p.Plan)
}

// withoutRefusals returns a plan without the lines that the error of the command repeats.
func withoutRefusals(p workflow.Proposal) api.Plan {
	shown := p.Plan
	if errors.Is(p.Refusal(), api.ErrBlocked) {
		isRefusal := func(l planline.Line) bool { return l.Kind == planline.Refusal }
		shown.Lines = slices.DeleteFunc(slices.Clone(p.Lines), isRefusal)
	}

	return shown
}

func (l *eventLog) showRolloutProgress(e workflow.RolloutProgress) {
	if e.Kind == api.PartGate {
		l.gate.start(l.background, l.runner, e.Text)
		return
	}

	l.out.notifyWithSelector(e.Text)
}

func (l *eventLog) showRollingBack(e workflow.RollingBack) {
	l.awaitPrinted(e.Failed.Revision)

	if e.Failed.Rollout.State != manager.RolloutAborted { // an abort was printed with its reason
		l.out.notify("%s: %s, no more progress; rolling back", l.appName, display.StartedCount(e.Failed))
	}

	l.out.printNotStarted(e.Failed)
	l.out.printPlan(e.Plan, nil)
}

// showOutcome prints how a release has ended. It prints nothing if that is not known.
func (l *eventLog) showOutcome(o workflow.Outcome) {
	if o.Reason != "" {
		l.out.notify(o.Reason)
		return
	}

	if o.Result != workflow.RolledOut {
		l.awaitPrinted(o.Status.Revision)
	}

	if o.Warning != "" {
		l.out.notify(o.Warning)
	}

	switch o.Result {
	case workflow.Running, workflow.RolledBack:
		l.showStarted(o.Status)
	case workflow.Stalled, workflow.RollbackFailed:
		l.showStalled(o)
	}

	if o.Failed == nil {
		return
	}

	var message i18n.Text = "the new files were not released"
	if o.Failed.Rollout.Reason != "" {
		message = i18n.Join(": ", message, o.Failed.Rollout.ReasonText)
	}

	l.out.notify(message)
}

// showStarted prints that everything is started, and where a lab can be reached.
func (l *eventLog) showStarted(st api.Status) {
	l.out.notify("%s: %s", l.appName, display.StartedCount(st))

	if st.Outdated() > 0 && !st.Rollout.Open() {
		l.out.notify(display.AdviseUpgrade(l.out.selector))
	}

	if st.Environment != "" && l.until != "" { // its address is the last line of the command
		return
	}

	for _, i := range st.Instances {
		for _, a := range display.Addresses(i.Published) {
			l.out.notify("  %s %s", i.Path, a)
		}
	}

	if st.Recipes == deployment.Simulated {
		l.out.notify("this was only simulated: no program of the application runs")
	}
}

// showStalled prints that the deployment makes no more progress. Unless the command stays, it also says why.
func (l *eventLog) showStalled(o workflow.Outcome) {
	st := o.Status
	if l.checkFailedStop(st) != nil && l.until != "" { // the error of the command says it
		return
	}

	l.out.notify("%s: %s, no more progress; see %s, or run %s again to retry", l.appName, display.StartedCount(st),
		l.out.selector.Command("status"), l.out.selector.Apply())

	if l.until == "" || o.Result != workflow.Stalled {
		return
	}

	l.out.printNotStarted(st)

	if st.Rollout.Failed && l.hasNoGoodRelease(l.background) {
		l.out.notify("there is no good release to return to")
	} else if advice := present.RolloutAdvice(st.Rollout, l.out.selector.CommandWith); advice != "" {
		l.out.notify(advice)
		l.suggestAutomaticRollback(st)
	}
}
