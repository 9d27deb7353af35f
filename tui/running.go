package tui

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/course"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/profile"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/tui/consent"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/promote"
	"github.com/roboconf/workbench/tui/session"
)

// runController starts, changes and ends the run of the application, which is a simulation or a deployment on real
// machines.
type runController struct {
	*shared
	prefs *preferences
	jobs  *jobRunner
	files *fileController
	edits *editController

	// run is the open run, or nil.
	run live.Run
	// sim is set if the run is a simulation, and controls its time.
	sim *session.Session
	// lab is set if the run is a deployment, and controls its connection.
	lab live.Lab
	// labConfig is the configuration with which lab was opened.
	labConfig Lab
	// attached is true if lab was found running, and the user has not chosen it since.
	attached bool
	// past is the past state that is shown.
	past pastView
	// branches contains all runs of the simulation.
	branches branches
	// remedySearch is the last search for a remedy, or nil.
	remedySearch *remedySearch
	// request is the request whose result the status bar waits for, or nil.
	request *request
	// lastQuestion is the last question of the server that was shown.
	lastQuestion *live.Question

	// pendingRebuild is a save in the project that the next reload builds.
	pendingRebuild present.Save
	// lag says whether a lab that was opened without a plan is behind the files.
	lag lagState
	// reloadDue is the cause of the reload that starts as soon as possible.
	reloadDue reloadCause
	// reloadNote is the last message about a waiting reload.
	reloadNote i18n.Text
	// promoteState is the state of the deployment for which the Promote pane has its plan and releases.
	promoteState deploymentState
	// reportedRelease is the latest release whose failure needs no report, because it is known or was before lab opened.
	reportedRelease int
	// lastPlanWasRollback is true if the last plan that the user has applied to lab was a rollback.
	lastPlanWasRollback bool
	// planQuery is the computation that the Promote pane waits for, or nil.
	planQuery *planQuery
	// reloadJob is the job of the last reload.
	reloadJob *job
	// planDialog is the last dialog that showed a plan. It may be closed.
	planDialog overlay.Overlay
	// destinationQueries counts the requests for destinations, because only the last answer is shown.
	destinationQueries int

	project pane.Project
	// sources lists the files of the project around a model that "roboconf init" has created.
	sources []string
	// restart is the restart of a service that is in progress, or nil.
	restart *serviceRestart
	// checkScheduled is true while a check of deployedIn is scheduled.
	checkScheduled bool

	// observed contains what exercises have observed about lab.
	observed course.Real
	// askToLeave is lessonController.askToLeave.
	askToLeave func(then func()) bool

	// deployedIn lists where the application is known to be deployed.
	deployedIn []Lab
	// rollouts contains the open rollouts in deployedIn, by environment.
	rollouts map[string]manager.RolloutStatus
	// lastOpen is the environment that was open last, where "" stands for the lab. It is nil if none was open.
	lastOpen *string
}

// handleIntent executes an intent about a run, such as an operation, a fault or a shell, or an intent of the promote
// pane about plans and environments. It returns false for any other intent.
func (rc *runController) handleIntent(intent pane.Intent) bool {
	switch i := intent.(type) {
	case pane.Operate:
		rc.requestOperations(i.Op)
	case pane.OperateAll:
		rc.requestOperations(i.Ops...)
	case pane.RestartInTurn:
		rc.restartInTurn(i)
	case pane.Break:
		rc.injectFault(i)
	case pane.Load:
		rc.setLoad(i.Load)
	case pane.ReadLog:
		rc.showLogs(i)
	case pane.Browse:
		rc.browseInstance(i)
	case pane.Shell:
		rc.openShell(i.Path)
	case pane.Explain:
		rc.explainState(i.Path)
	case pane.ShowCause:
		rc.showCause(i.Path)
	case pane.Travel:
		rc.goToMoment(i.Entry)
	case pane.Compare:
		rc.showComparison(i)
	case promote.RefreshDestinations:
		rc.replan()
	case promote.Go:
		rc.applyDisplayedPlan(i)
	case promote.Back:
		rc.withDestination(i.DestinationID, func() {
			rc.proposePlanInLab(consent.Request{Back: true, Release: i.Release})
		})
	case promote.Open:
		rc.openDestination(i.DestinationID)
	case promote.Replan:
		rc.fetchPlan()
	case promote.Compare:
		rc.fetchDiff(int(i))
	case promote.Destroy:
		rc.withDestination(i.DestinationID, rc.destroy)
	case promote.Edit:
		rc.editEnvironment(string(i))
	case promote.FetchPrices:
		rc.fetchPrices(string(i))
	case promote.Move:
		rc.moveEnvironment(string(i))
	case promote.Clean:
		rc.offerCleanup(string(i), true)
	case promote.Remove:
		rc.removeEnvironment(string(i))
	case promote.ShowBackupKey:
		rc.showBackupKey()
	case promote.Resolve:
		rc.resolveDrift(i)
	default:
		return false
	}

	return true
}

func (rc *runController) reset() {
	rc.clearRun()
	rc.sources = nil
	rc.deployedIn = nil
	rc.rollouts = map[string]manager.RolloutStatus{}
	rc.lastOpen = nil
}

// kind returns the kind of the open run.
func (rc *runController) kind() live.Kind { return live.KindOf(rc.run) }

// clearRun removes the open run.
func (rc *runController) clearRun() {
	rc.run = nil
	rc.sim = nil
	rc.lab = nil
	rc.labConfig = Lab{}
	rc.past = pastView{}
	rc.branches = branches{}
	rc.attached = false
	rc.lastPlanWasRollback = false
	rc.request = nil
	rc.restart = nil
	rc.reloadDue = noReload
	rc.lag = noLag
	rc.observed = course.Real{}
	rc.closeOverlay(rc.planDialog)
}

// initialSpeed is the speed of a new simulation. At this speed, deploying a small application takes a few seconds.
const initialSpeed session.Speed = 5

// startOrApply handles F5. Depending on the state, it starts a run, applies the changes, or continues from the past.
func (rc *runController) startOrApply() {
	switch {
	case rc.branchesOnStart():
		rc.branchFromPast()
	case rc.run == nil, rc.offersChoiceOnStart(), rc.canMoveOnFromSimulation():
		rc.chooseRun()
	case rc.mayDiffer():
		rc.proposePlan(consent.Request{})
	default:
		rc.sim.Pause(false)
		rc.showRun()
	}
}

// canMoveOnFromSimulation reports whether F5 has nothing left to do in the open simulation, and offers the labs.
func (rc *runController) canMoveOnFromSimulation() bool {
	return rc.kind() == live.Simulation && !rc.mayDiffer() && !rc.sim.Paused() && len(rc.cfg.Labs) > 0
}

// branchesOnStart reports whether F5 continues from the past moment that is shown.
func (rc *runController) branchesOnStart() bool {
	return rc.past.view != nil && rc.kind().Lacks(live.Branch) == ""
}

// mayDiffer reports whether the run may differ from the files. For a deployment, only a plan can tell.
func (rc *runController) mayDiffer() bool {
	return rc.kind() == live.Deployment || rc.run.View().Behind
}

// offersChoiceOnStart reports whether F5 offers the plan of the open lab among the other runs, instead of showing it
// immediately.
func (rc *runController) offersChoiceOnStart() bool { return rc.attached || rc.inEnvironment() }

// checkModel reports whether the model can be run. If not, it shows the problems, using refusalFormat with a %s for
// them.
func (rc *runController) checkModel(refusalFormat i18n.Text) bool {
	err := session.Refusal(rc.snap.Problems)
	if err != nil {
		rc.message = pane.ShowStatus{Text: i18n.Textf(refusalFormat, err), Problem: true}
		rc.focusPane("problems")
	}
	return err == nil
}

// chooseRun lets the user choose between a simulation, the labs and the open environment. The default is the open run,
// then the deployed lab, then the last choice. If there are no labs, it starts a simulation.
func (rc *runController) chooseRun() {
	switch {
	case !rc.checkModel("cannot run: %s"):
		return
	case len(rc.cfg.Labs) == 0 && rc.kind() != live.Deployment:
		rc.startSimulation()
		return
	}

	if rc.cfg.PrepareLab != nil && rc.kind() != live.Deployment {
		rc.queueCmd(func() tea.Msg {
			rc.cfg.PrepareLab()
			return nil
		})
	}

	var simulateTitle i18n.Text = "Simulate it: nothing is installed or started"
	if rc.kind() == live.Simulation {
		simulateTitle = "Simulate it again from the start"
	}

	c := pane.Choose{
		Title: i18n.Textf("Run %s", rc.snap.Result.App.Descriptor.Name),
		Again: "f5",
		Options: []pane.Action{
			newAction("run.simulate", "s", simulateTitle, "", rc.restartSimulation),
		},
	}

	defaultLab := rc.cfg.Preferences["run"]
	isDefault := func(l Lab) bool { return l.Name == defaultLab }
	if rc.kind() == live.Simulation && !slices.ContainsFunc(rc.cfg.Labs, isDefault) {
		defaultLab = rc.cfg.Labs[0].Name
	}

	if at := slices.IndexFunc(rc.deployedIn, func(l Lab) bool { return l.Environment == "" }); at >= 0 {
		defaultLab = rc.deployedIn[at].Name
	}

	for i, l := range rc.cfg.Labs {
		c.Options = append(c.Options, newAction("run."+l.Name, l.Key, l.Title, rc.whyCannotUseLab(l), func() {
			rc.prefs.savePreference("run", l.Name)
			c := consent.Request{Saved: rc.unsavedFiles(), Chosen: true}
			rc.files.saveAllThen(func() { rc.withOpenLab(l, func() { rc.proposePlan(c) }) })
		}))

		if isDefault(l) {
			c.At = i + 1
		}
	}

	if rc.cfg.Setup != nil {
		c.Options = append(c.Options, newAction("run.deploy", "d", "Deploy it to a server, cluster or cloud", "",
			rc.showPromote))
	}

	if rc.kind() == live.Deployment {
		c.Lines = []i18n.Text{i18n.Textf("%s keeps running if you choose another run.", rc.labConfig.displayName())}
	}

	if slices.ContainsFunc(rc.cfg.Labs, func(l Lab) bool { return rc.whyCannotUseLab(l) != "" }) {
		c.Lines = append(c.Lines, "For another kind of lab, destroy this one first: open it in Deploy, then press x.")
		rc.forgetRemovedLab()
	}

	if len(rc.snap.Dirty) > 0 && len(rc.cfg.Labs) > 0 {
		c.Lines = append(c.Lines, "Choosing a lab saves your unsaved text.")
	}

	if l := rc.labConfig; rc.offersChoiceOnStart() {
		if !rc.attached || !rc.inEnvironment() { // never preselect an environment that the user has not chosen
			c.At = len(c.Options)
		}
		title := i18n.Textf("Show the plan for %s", l.displayName())
		c.Options = append(c.Options, rc.labOption("run.plan", "e", title, func() { rc.openLab(l) }))
	}

	rc.dispatch(c)
}

// restartSimulation starts a simulation, in place of the open one if there is one.
func (rc *runController) restartSimulation() {
	if rc.kind() == live.Simulation {
		rc.clearRun()
		rc.showRun()
	}

	rc.chooseSimulation()
}

// chooseSimulation starts a simulation. An open lab is closed first, and keeps running.
func (rc *runController) chooseSimulation() {
	if rc.checkModel("cannot run: %s") {
		rc.prefs.savePreference("run", "simulation")
		rc.closeLab(rc.startSimulation)
	}
}

// startSimulation reads the profile of the project in the background, then starts a simulation.
func (rc *runController) startSimulation() {
	ws := rc.ws
	cfg := rc.cfg // the event loop may change it while the command runs
	rc.queueCmd(func() tea.Msg {
		o, err := simulationOptions(cfg, ws)
		return callbackMsg(func() {
			switch {
			case rc.ws != ws:
				// The user has opened another application in the meantime.
			case rc.attached: // a lab was attached in the meantime
				rc.closeLab(rc.startSimulation)
			case rc.run == nil:
				rc.launchSimulation(o, err)
			}
		})
	})
}

// simulationOptions returns the options for simulating a folder. Their valid parts can be used even if there is an
// error.
func simulationOptions(cfg Config, ws *workspace.Workspace) (simulator.Options, error) {
	p, err := profileOf(ws)
	o := simulator.Options{Seed: cfg.Seed, Profile: p}

	if cfg.ReadLimits == nil {
		return o, err
	}

	limits, limitsErr := cfg.ReadLimits(ws.Dir())
	o.Limits = limits
	return o, errors.Join(err, limitsErr)
}

// profileOf reads the profile with the durations of recipes. It returns nil if the project has no profile.
func profileOf(ws *workspace.Workspace) (*profile.Profile, error) {
	const name = ".roboconf/profile"
	doc, err := ws.Read(name)
	if err != nil {
		return nil, nil
	}

	return profile.Parse(name, doc.Text)
}

// launchSimulation creates a simulation, deploys the whole application, and shows the run. optionsErr is an error from
// reading the options, which is only shown.
func (rc *runController) launchSimulation(o simulator.Options, optionsErr error) {
	if err := session.Refusal(rc.snap.Problems); err != nil {
		return // an error was introduced in the meantime
	}

	rc.clearRun()
	app := rc.snap.Result.App
	rc.branches = branches{name: "from the beginning", newWorld: func() session.World {
		return rc.cfg.NewWorld(app, o)
	}}
	rc.sim = session.New(rc.branches.newWorld(), app, initialSpeed)
	rc.run = rc.sim

	if rc.layout.inLesson { // exercises are about machines
		rc.tree.ShowMachines(true)
	}

	rc.run.Do(manager.DeployAndStart{})
	rc.recordCommand("simulated the application", "sim", "--seed", fmt.Sprint(rc.cfg.Seed), rc.ws.Dir())
	rc.showLens(Run)
	rc.showRun()

	if optionsErr != nil {
		rc.message = pane.ShowStatus{Text: firstProfileError(optionsErr), Problem: true}
	}
}

// firstProfileError returns the text of the first profile error in err, or the text of err if it contains none.
func firstProfileError(err error) i18n.Text {
	var first *profile.Error
	if errors.As(err, &first) {
		return i18n.FromError(first)
	}
	return i18n.FromError(err)
}

// cancelOrStop cancels the current job if there is one, and otherwise ends the run. For a lab, it asks first.
func (rc *runController) cancelOrStop() {
	switch {
	case rc.jobs.current != nil:
		rc.jobs.current.cancel()
		rc.message = pane.ShowStatus{Text: i18n.Textf("%s: cancelling", rc.jobs.current.title)}
	case rc.kind() == live.Deployment:
		rc.askToCloseOrUndeploy()
	case rc.past.traceOnly:
		rc.endRun("the trace is closed")
	case rc.endBranch():
		// The previous branch of the simulation continues.
	default:
		rc.endRun("the simulation has ended; F5 starts a new one")
	}
}

// changeSpeed makes the simulation faster or slower by a number of levels.
func (rc *runController) changeSpeed(by int) {
	rc.sim.SetSpeed(rc.sim.Next(by))
	rc.showRun()
	rc.message = pane.ShowStatus{Text: i18n.Textf("speed %s", rc.sim.Speed().String())}
}

// requestOperations requests operations, in order. Undeploying needs a confirmation in every run.
func (rc *runController) requestOperations(ops ...manager.Op) {
	steps := make([]scenario.Step, len(ops))
	for i, op := range ops {
		steps[i] = scenario.Do{Op: op}
	}

	if !rc.checkChangeable(steps...) {
		return
	}

	do := func() { rc.executeSteps(steps) }

	var paths []string
	var losses []i18n.Text
	for _, op := range ops {
		if path, ok := consent.Undeployed(op); ok {
			paths = append(paths, cmp.Or(path, "/"))
			losses = append(losses, consent.Losses(rc.run.View(), path)...)
		}
	}

	if paths != nil && !rc.inEnvironment() {
		rc.confirmForRun(pane.Confirm{Title: i18n.Textf("Undeploy %s?", strings.Join(paths, ", ")), Lines: losses}, do)
		return
	}

	rc.confirmSteps(steps, do)
}

// injectFault injects a fault into the run, or ends one.
func (rc *runController) injectFault(b pane.Break) {
	if steps := []scenario.Step{scenario.Break{Fault: b.Fault}}; rc.checkChangeable(steps...) {
		rc.confirmSteps(steps, func() { rc.executeSteps(steps) })
	}
}

// checkChangeable reports whether steps can be executed in the present of the run. If not, it shows the reason, or
// offers to change the past.
func (rc *runController) checkChangeable(steps ...scenario.Step) bool {
	if rc.currentView() == nil {
		rc.message = pane.ShowStatus{Text: pane.NothingRuns}
		return false
	}
	return len(steps) > 0 && !rc.offerBranchIfInPast(steps...)
}

// runActions returns the actions that start, control and stop the run.
func (rc *runController) runActions() []pane.Action {
	var noRunOff, stepOff i18n.Text
	if rc.run == nil {
		noRunOff = pane.NothingRuns
	}

	timeOff := cmp.Or(noRunOff, rc.kind().Lacks(live.Pause))
	if rc.past.view != nil {
		timeOff = pane.FirstReason(timeOff, "time is paused while you look at the past")
	}

	stepOff = timeOff
	if rc.sim != nil && !rc.sim.Paused() {
		stepOff = "pause first"
	}

	title, off := rc.startTitle()
	bindOff := cmp.Or(rc.kind().Lacks(live.Bind), rc.jobs.whyBusy())

	var explainOff i18n.Text
	if rc.currentView() == nil {
		explainOff = pane.NothingRuns
	}
	if explainOff == "" && rc.selection.Instance == "" {
		explainOff = "no instance is selected"
	}

	return []pane.Action{
		newAction("run.start", "f5", title, off, rc.startOrApply),
		newAction("run.simulate", "", "Simulate the application", rc.whyCannotSimulate(), rc.chooseSimulation),
		rc.stopAction(noRunOff),
		newAction("run.pause", "", rc.pauseTitle(), timeOff, func() {
			rc.sim.Pause(!rc.sim.Paused())
			rc.showRun()
		}),
		newAction("run.step", "", "Next event", stepOff, func() {
			rc.sim.Step()
			rc.showRun()
		}),
		newAction("run.faster", "", "Faster", timeOff, func() { rc.changeSpeed(1) }),
		newAction("run.slower", "", "Slower", timeOff, func() { rc.changeSpeed(-1) }),
		newIntentAction("run.broker", "", "Faults of the broker", noRunOff, pane.BreakBroker()),
		newIntentAction("run.operation", "", "Ask the manager for any operation", noRunOff, rc.operationPrompt()),
		newAction("run.bind", "", "Bind to other applications", bindOff, rc.bindApplications),
		newIntentAction("run.why", "", "Explain its state", explainOff, pane.Explain{Path: rc.selection.Instance}),
		rc.consoleAction(),
	}
}

// whyCannotSimulate returns the reason why no simulation can be started, or "" if one can.
func (rc *runController) whyCannotSimulate() i18n.Text {
	if rc.kind() == live.Simulation {
		return "a simulation is already open"
	}
	return rc.jobs.whyBusy()
}

// startTitle returns the title of the F5 action, and the reason if it is disabled.
func (rc *runController) startTitle() (title, off i18n.Text) {
	switch {
	case rc.jobs.current != nil:
		return "Run the application", rc.jobs.whyBusy()
	case rc.branchesOnStart():
		return "Continue from this moment", ""
	case rc.run == nil, rc.attached, rc.canMoveOnFromSimulation():
		return "Run the application", ""
	case rc.inLocalLab() && len(rc.snap.Dirty) > 0:
		return "Save and apply changes", ""
	case rc.mayDiffer():
		return "Apply changes", ""
	case rc.sim.Paused():
		return "Continue", ""
	}

	return "Apply changes", "everything is up to date"
}

// stopAction returns the action that cancels a job or ends the run.
func (rc *runController) stopAction(noRunOff i18n.Text) pane.Action {
	switch {
	case rc.jobs.current != nil:
		return newAction("run.stop", "shift+f5", i18n.Textf("Cancel: %s", rc.jobs.current.title), "", rc.cancelOrStop)
	case rc.past.traceOnly:
		return newAction("run.stop", "shift+f5", "Close the trace", "", rc.cancelOrStop)
	case len(rc.branches.paused) > 0:
		return newAction("run.stop", "shift+f5", "End this run, return to the one before", noRunOff, rc.cancelOrStop)
	case rc.inEnvironment():
		title := i18n.Textf("Close %s", rc.labConfig.displayName())
		return newAction("run.stop", "shift+f5", title, "", rc.cancelOrStop)
	case rc.kind() == live.Deployment:
		title := i18n.Textf("Undeploy %s", rc.labConfig.displayName())
		return newAction("run.stop", "shift+f5", title, "", rc.cancelOrStop)
	}

	return newAction("run.stop", "shift+f5", "Stop the simulation", noRunOff, rc.cancelOrStop)
}

func (rc *runController) pauseTitle() i18n.Text {
	if rc.sim != nil && rc.sim.Paused() {
		return "Continue"
	}
	return "Pause"
}

// showRun sends the displayed state of the run to all panes.
func (rc *runController) showRun() {
	rc.notifyPanes(pane.Running{View: rc.currentView()})
	rc.updateRequestStatus()
	rc.continueRestart()
}

// applyModelToRun applies the changed files to the run, unless they have severe problems. An environment is never
// updated this way.
func (rc *runController) applyModelToRun() {
	if rc.run == nil || rc.inEnvironment() || !rc.run.View().Behind {
		return
	}

	if err := session.Refusal(rc.snap.Problems); err != nil {
		rc.message.Text = i18n.Textf("%s. The run does not get it yet: %s", rc.message.Text, err)
		return
	}

	rc.proposePlan(consent.Request{})
}
