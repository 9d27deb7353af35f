package up

import (
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/display"
	"github.com/roboconf/workbench/cmd/roboconf/internal/names"
	"github.com/roboconf/workbench/cmd/roboconf/internal/progress"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/workflow"
)

// This file has the end of a release as the default view shows it: the cause of a failure, what is serving now, and
// what to do next.

// finish prints the outcome of a release.
func (v *serviceView) finish(o workflow.Outcome) {
	v.gate.stop()
	v.activity = nil

	if o.Result == 0 {
		if v.background.Err() != nil { // otherwise the next manager continues with the release
			v.board = nil
		}
		return
	}

	v.last = o.Status

	switch {
	case v.board == nil: // the rows were printed when the rollback began
	case o.Succeeded(), o.Result == workflow.PageFails:
		v.board.Succeed(o.Status, time.Now())
		v.printResults()
	case o.Failed != nil:
		v.printFailure(*o.Failed)
	case o.Result == workflow.Stalled:
		v.printFailure(o.Status)
	}

	v.board = nil
	v.isRollingBack = false
	v.printOutcome(o)

	if v.showLogs != nil {
		v.continueInForeground(o)
	}
}

func (v *serviceView) printOutcome(o workflow.Outcome) {
	switch o.Result {
	case workflow.Running, workflow.RolledOut:
		v.printSuccess(o)
		return

	case workflow.PageFails:
		v.printFailingPage(o)

	case workflow.Replaced:
		v.out.printWrapped("", i18n.Textf("This release did not finish: %s", o.Reason))

	case workflow.RolledBack:
		v.printRolledBack(o)

	case workflow.RollbackFailed:
		v.out.printWrapped("", i18n.Join(" ", "The update failed, and so did the rollback.", o.Reason))
		v.printServing(o.Status)
		v.out.notify("Details: %s", v.out.selector.Command("status"))

	case workflow.Stalled:
		v.printStalled(o.Status)
	}

	if o.Warning != "" {
		v.out.printWrapped("", o.Warning)
	}

	if v.failedService != "" {
		v.out.notify("Full log: %s", v.out.selector.CommandWith("logs", shellword.Join(v.failedService)))
	}
}

// nothingToRollBack says why a rollback changes nothing.
func nothingToRollBack(p workflow.Proposal, st api.Status) i18n.Text {
	if p.Request.Release == 0 && st.Rollback != nil {
		return i18n.Textf("Nothing to do: the failed update was already rolled back to v%d.", st.RestoredRelease())
	}

	return "Nothing to roll back: that release is already running."
}

// printSuccess prints which release is running. The address of an environment follows as the last line of the command.
func (v *serviceView) printSuccess(o workflow.Outcome) {
	st := o.Status
	p := v.plan
	isSimulated := st.Recipes == api.Simulated
	isUnchanged := o.Release == 0 || (p.Empty && !p.FollowsRollout()) // the manager may name the current release

	if (v.isOlderCommand || v.hasUntilFlag) && v.out.terminal == nil { // scripts for earlier versions look for this line
		v.out.notify("%s: %s", st.Name, display.StartedCount(st))
	}

	if o.Warning != "" {
		v.printSigned("!", o.Warning)
	}

	switch {
	case v.isReapplying: // its caller says what has changed
		return
	case p.Request.Back && isUnchanged:
		v.out.print("%s", nothingToRollBack(p, st))
		v.out.notify("To choose another one, see %s", v.out.selector.Command("releases"))
	case p.Version != nil:
		st.Restores = p.Version.Original() // older managers do not say it
		v.out.print("Rolled back to %s.", present.RunningVersion(st))
	case st.Environment != "" && isUnchanged:
		v.out.print("%s is up to date.", i18n.Textf("%s %s", v.placeOf(st.Name), present.RunningVersion(st)))
	case st.Environment != "" && (p.New || v.followsRestore ||
		!v.hasEarlierGoodRelease(v.background, st.Release.Number)):
		v.out.print("Deployed %s.", present.RunningVersion(st))
	case st.Environment != "":
		v.out.print("Deployed %s. To undo: %s", present.RunningVersion(st), v.out.selector.Command("rollback"))
	}

	if st.Environment == "" {
		v.printLabAddress(st, isUnchanged && len(p.NotUpdated) == 0)
	}

	if len(st.Omitted) > 0 {
		v.out.printWrapped("", i18n.Textf("Not started: %s", strings.Join(st.Omitted, ", ")))
	}
	if len(p.NotUpdated) > 0 {
		v.out.printWrapped("", i18n.Textf("Changed, but not updated: %s", strings.Join(p.NotUpdated, ", ")))
	}
	if st.Outdated() > 0 && !st.Rollout.Open() && len(p.NotUpdated) == 0 {
		v.out.notify("Some services still run the previous version. To restart them: %s",
			v.out.selector.Apply("--restart"))
	}
	if isSimulated {
		v.out.notify("This was only simulated: no program of the application is running.")
	}
	if p.New && st.Environment == "" && v.until != "" {
		v.out.notify("Logs: %s    Stop: %s", v.out.selector.CommandWith("logs", "-f"), v.out.selector.Removal())
	}
}

// printFailingPage prints the end of an update whose services all run, but whose home page no longer works.
func (v *serviceView) printFailingPage(o workflow.Outcome) {
	v.printSigned("!", o.Reason)
	v.out.print("Update failed, and was not rolled back.")
	v.out.notify("Logs: %s    To undo: %s", v.out.selector.CommandWith("logs", "--tail 20"),
		v.out.selector.Command("rollback"))
}

// printLabAddress prints that a lab is running, and on which ports.
func (v *serviceView) printLabAddress(st api.Status, isUnchanged bool) {
	release := i18n.Join(" ", i18n.Raw(st.Name), present.RunningVersion(st))
	address := addressOf(st)

	switch {
	case address == "" && isUnchanged:
		v.out.print("%s is up to date and running", release)
	case address == "":
		v.out.print("%s is running", release)
	case isUnchanged:
		v.out.print("%s is up to date and running at %s", release, address)
	default:
		v.out.print("%s is running at %s", release, address)
	}

	for _, s := range st.Services() {
		for _, r := range s.Replicas {
			others := slices.DeleteFunc(slices.Clone(r.Host.Endpoints), func(e string) bool { return e == st.Endpoint })
			if len(others) > 0 {
				v.out.print("  %s: %s", names.Label(st, r.Path), strings.Join(others, "  "))
			}
		}
	}
}

// addressOf returns the address of an application as it is written in a sentence, or "".
func addressOf(st api.Status) string { return strings.TrimSuffix(st.Endpoint, "/") }

// printFailure prints the final rows of a release that has failed, and the cause of each failure once.
func (v *serviceView) printFailure(st api.Status) {
	if v.board == nil {
		return
	}

	v.board.Fail(st, time.Now())
	v.printResults()
	v.board = nil

	var printed []string
	failures := progress.Failures(st)
	for _, f := range failures {
		v.down[f.Name] = true

		essence := digitsPattern.ReplaceAllString(f.Cause.String()+strings.Join(f.Output, "\n"), "")
		if !slices.Contains(printed, essence) { // services that share an image fail in the same way
			printed = append(printed, essence)
			v.printDetails(st, f, len(failures) > 1)
		}
	}

	if len(failures) == 0 {
		v.printObstacle(st)
	}

	if trouble := display.TroubleText(st, v.out.selector, true); trouble != "" {
		v.out.print("\n%s", strings.TrimSuffix(v.streams.Text(trouble), "\n"))
	}

	v.out.print("")
}

// printDetails prints why a service has failed, with the last lines of its output. If others have failed too, it
// always names the service.
func (v *serviceView) printDetails(st api.Status, f present.ServiceSummary, isOneOfSeveral bool) {
	v.out.print("")

	if isOneOfSeveral && speaksForItself(f) {
		v.out.printWrapped("  ", i18n.Textf("%s: %s", f.Name, f.Outcome()))
	}
	v.printCause(f)

	for _, line := range f.Output {
		v.out.print("  %s", line)
	}

	k := slices.IndexFunc(st.Instances, func(i api.Instance) bool { return i.Path == f.Path })
	if k >= 0 && st.Instances[k].Cause.File != "" {
		v.out.print("  %s", i18n.Textf("in %s", causePlace(st.Instances[k].Cause)))
	}

	if v.failedService == "" && (len(f.Output) > 0 || f.ExitCode != 0) {
		v.failedService = f.Name
	}
}

// speaksForItself reports whether the exit code in the row of a failure and the output of the program say it all.
func speaksForItself(f present.ServiceSummary) bool { return f.ExitCode != 0 && len(f.Output) > 0 }

// printCause prints the cause of a failure, unless it speaks for itself.
func (v *serviceView) printCause(f present.ServiceSummary) {
	if !speaksForItself(f) {
		v.out.printWrapped("  ", i18n.Textf("%s: %s", f.Name, f.Cause))
	}
}

// printObstacle prints why a release makes no progress although no service has failed.
func (v *serviceView) printObstacle(st api.Status) {
	v.out.print("")

	if reason := st.Rollout.ReasonText; reason != "" && st.Rollout.State != manager.RolloutDone {
		v.out.printWrapped("  ", reason)
	} else if v.failureReason != "" {
		v.out.printWrapped("  ", v.failureReason)
	}

	if started, all := st.Started(); started < all {
		v.out.printNotStarted(st)
	}
}

// printRolledBack prints that the previous release serves, and what the rollback could not undo.
func (v *serviceView) printRolledBack(o workflow.Outcome) {
	st := o.Status
	if st.Rollback == nil { // an older manager
		v.out.print("Update failed; rolled back to the previous release.")
		return
	}

	switch address := addressOf(st); {
	case address == "":
		v.out.print("Update failed; rolled back to v%d, which is running.", st.RestoredRelease())
	case v.plan.Seamless() && !o.BrokePages:
		v.out.print("Update failed; rolled back to v%d, which is still serving %s", st.RestoredRelease(), address)
	default:
		v.out.print("Update failed; rolled back to v%d, which is serving %s again", st.RestoredRelease(), address)
	}

	for _, warning := range st.Rollback.Warnings {
		v.printSigned("!", warning)
	}
}

// printStalled prints the end of a release that makes no more progress and was not rolled back.
func (v *serviceView) printStalled(st api.Status) {
	r := st.Rollout
	isPausedByUser := r.State == manager.RolloutPaused && !r.Failed
	isFirst := v.plan.New || v.hasNoGoodRelease(v.background)

	switch {
	case isPausedByUser:
		v.out.print("The rollout is paused.")
	case isFirst:
		v.out.print("%s did not start.", v.placeOf(st.Name))
	case v.plan.Request.Back && !v.isReapplying:
		v.out.print("The rollback failed.")
	default:
		v.out.print("Update failed, and was not rolled back.")
	}

	v.printServing(st)

	switch {
	case isPausedByUser || (r.Open() && (r.NoReturn != "" || r.Returning)):
		v.out.notify(present.RolloutAdvice(r, v.out.selector.CommandWith))
	case v.lab.watch:
	case isFirst || v.plan.Request.Back:
		v.out.notify("Fix the cause, then run: %s", v.retryCommand())
	default:
		v.out.notify("Fix the cause and run %s, or roll back with %s", v.retryCommand(),
			v.out.selector.Command("rollback"))
		v.suggestAutomaticRollback(st)
	}

	v.suggestRestart(st)

	hasExited := func(s present.ServiceSummary) bool { return s.State == present.ServiceFailed && s.ExitCode != 0 }
	if all := present.Services(st); v.plan.New && len(all) > 1 && slices.ContainsFunc(all, hasExited) {
		v.out.notify("If it only started before its database was ready, just run that command again.")
	}
}

// suggestRestart names the command that restarts the programs that run without being ready. Applying the same files
// again would leave them running.
func (v *serviceView) suggestRestart(st api.Status) {
	var unready []string
	all := st.Services()
	for _, s := range all {
		isUnready := func(r api.Replica) bool { return r.Failure != nil && r.State == lifecycle.Starting }
		if slices.ContainsFunc(s.Replicas, isUnready) {
			unready = append(unready, s.Name)
		}
	}

	if len(unready) > 0 && len(unready) < len(all) {
		v.out.notify("If it started before a service that it needs, restart it: %s",
			v.out.selector.CommandWith("restart", shellword.Join(unready...)))
	}
}

// retryCommand returns the command line that applies the files again.
func (v *serviceView) retryCommand() string {
	if v.environment == "" {
		return v.out.selector.Apply("-d")
	}

	return v.out.selector.Apply()
}

// printServing prints which services are running and which are not, after a failure that has left both kinds.
func (v *serviceView) printServing(st api.Status) {
	var running, down []string
	for _, s := range present.Services(st) {
		switch {
		case s.Job:
		case s.Ready > 0:
			running = append(running, s.Name)
		default:
			down = append(down, s.Name)
		}
	}

	switch address := addressOf(st); {
	case len(down) == 0 && address != "":
		v.out.printWrapped("", i18n.Textf("Still running: %s, at %s", strings.Join(running, ", "), address))
	case len(down) == 0 && len(running) > 0:
		v.out.printWrapped("", i18n.Textf("Still running: %s", strings.Join(running, ", ")))
	case len(running) > 0:
		v.out.printWrapped("", i18n.Textf("Running: %s. Not running: %s.", strings.Join(running, ", "),
			strings.Join(down, ", ")))
	}
}

// continueInForeground says what the command does from now on, and starts to print the logs.
func (v *serviceView) continueInForeground(o workflow.Outcome) {
	if o.Result == workflow.RolledBack {
		clear(v.down)
	}

	defer v.showLogs() // for each manager

	if v.isInForeground {
		return
	}
	v.isInForeground = true

	var activity i18n.Text = "Showing the logs."
	if v.lab.watch {
		activity = "Watching for changes."
	}

	if v.removesOnInterrupt() {
		v.out.notify("%s Press Ctrl-C to stop %s.", activity, v.appName)
	} else {
		v.out.notify("%s Press Ctrl-C to exit; %s keeps running.", activity, v.appName)
	}

	if !v.output.showLogs && !o.Succeeded() { // the output of the failure was just printed
		v.logs.since = time.Now()
	}
}
