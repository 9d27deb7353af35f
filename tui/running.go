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
type runs struct {
	*shared
	prefs *preferences
	jobs  *jobs
	texts *texts
	edits *edits

	// run is the open run, or nil.
	run live.Run
	// sim is set if the run is a simulation, and controls its time.
	sim *session.Session
	// lab is set if the run is a deployment, and controls its connection.
	lab live.Lab
	// labConfig is the configuration with which lab was opened.
	option Lab
	// attached is true if lab was found running, and the user has not chosen it since.
	attached bool
	// past is the past state that is shown.
	past pastView
	// branches contains all runs of the simulation.
	branches branches
	// remedySearch is the last search for a remedy, or nil.
	search *remedySearch
	// request is the request whose result the status bar waits for, or nil.
	request *request
	// lastQuestion is the last question of the server that was shown.
	asked *live.Question

	// pendingRebuild is a save in the project that the next reload builds.
	rebuilt present.Save
	// lag says whether a lab that was opened without a plan is behind the files.
	lag lag
	// reloadDue is the cause of the reload that starts as soon as possible.
	reloadDue reloadCause
	// reloadNote is the last message about a waiting reload.
	reloadNote i18n.Text
	// promoteState is the state of the deployment for which the Promote pane has its plan and releases.
	state deploymentState
	// planQuery is the computation that the Promote pane waits for, or nil.
	planQuery *planQuery
	// reloadJob is the job of the last reload.
	reloading *job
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
	rechecks bool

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

func (rs *runs) carryOut(intent pane.Intent) bool {
	switch i := intent.(type) {
	case pane.Operate:
		rs.operate(i.Op)
	case pane.OperateAll:
		rs.operate(i.Ops...)
	case pane.RestartInTurn:
		rs.restartInTurn(i)
	case pane.Break:
		rs.injectFault(i)
	case pane.Load:
		rs.setLoad(i.Load)
	case pane.ReadLog:
		rs.readLog(i)
	case pane.Browse:
		rs.browse(i)
	case pane.Shell:
		rs.shell(i.Path)
	case pane.Explain:
		rs.explain(i.Path)
	case pane.ShowCause:
		rs.showCause(i.Path)
	case pane.Travel:
		rs.goToMoment(i.Entry)
	case pane.Compare:
		rs.compare(i)
	case promote.RefreshDestinations:
		rs.replan()
	case promote.Go:
		rs.promote(i)
	case promote.Back:
		rs.atDestination(i.DestinationID, func() { rs.proposeInLab(consent.Request{Back: true, Release: i.Release}) })
	case promote.Open:
		rs.openDestination(i.DestinationID)
	case promote.Replan:
		rs.fetchPlan()
	case promote.Compare:
		rs.fetchDiff(int(i))
	case promote.Destroy:
		rs.atDestination(i.DestinationID, rs.destroy)
	case promote.Edit:
		rs.editEnvironment(string(i))
	case promote.FetchPrices:
		rs.fetchPrices(string(i))
	case promote.Clean:
		rs.offerCleanup(string(i), true)
	case promote.Remove:
		rs.removeEnvironment(string(i))
	case promote.ShowBackupKey:
		rs.showBackupKey()
	case promote.Resolve:
		rs.resolveDrift(i)
	default:
		return false
	}

	return true
}

func (rs *runs) forget() {
	rs.clear()
	rs.sources = nil
	rs.deployedIn = nil
	rs.rollouts = map[string]manager.RolloutStatus{}
	rs.lastOpen = nil
}

// kind returns the kind of the open run.
func (rs *runs) kind() live.Kind { return live.KindOf(rs.run) }

// clear removes the open run.
func (rs *runs) clear() {
	rs.run = nil
	rs.sim = nil
	rs.lab = nil
	rs.option = Lab{}
	rs.past = pastView{}
	rs.branches = branches{}
	rs.attached = false
	rs.request = nil
	rs.restart = nil
	rs.reloadDue = noReload
	rs.lag = noLag
	rs.observed = course.Real{}
	rs.drop(rs.planDialog)
}

// initialSpeed is the speed of a new simulation. At this speed, deploying a small application takes a few seconds.
const firstSpeed session.Speed = 5

// startOrApply handles F5. Depending on the state, it starts a run, applies the changes, or continues from the past.
func (rs *runs) start() {
	switch {
	case rs.branchesOnStart():
		rs.goOn()
	case rs.run == nil, rs.choosesFirst():
		rs.begin()
	case rs.mayDiffer():
		rs.propose(consent.Request{})
	default:
		rs.sim.Pause(false)
		rs.showRun()
	}
}

// branchesOnStart reports whether F5 continues from the past moment that is shown.
func (rs *runs) branchesOnStart() bool {
	return rs.past.view != nil && rs.kind().Lacks(live.Branch) == ""
}

// mayDiffer reports whether the run may differ from the files. For a deployment, only a plan can tell.
func (rs *runs) mayDiffer() bool { return rs.kind() == live.Deployment || rs.run.View().Behind }

// offersChoiceOnStart reports whether F5 offers the plan of the open lab among the other runs, instead of showing it
// immediately.
func (rs *runs) choosesFirst() bool { return rs.attached || rs.inEnvironment() }

// checkModel reports whether the model can be run. If not, it shows the problems, using refusalFormat with a %s for
// them.
func (rs *runs) checkModel(refusal i18n.Text) bool {
	err := session.Refusal(rs.snap.Problems)
	if err != nil {
		rs.message = pane.ShowStatus{Text: i18n.Textf(refusal, err), Problem: true}
		rs.focus("problems")
	}
	return err == nil
}

// chooseRun lets the user choose between a simulation, the labs and the open environment. The default is the open run,
// then the deployed lab, then the last choice. If there are no labs, it starts a simulation.
func (rs *runs) begin() {
	switch {
	case !rs.checkModel("cannot run: %s"):
		return
	case len(rs.cfg.Labs) == 0 && rs.kind() != live.Deployment:
		rs.simulate()
		return
	}

	if rs.cfg.PrepareLab != nil && rs.kind() != live.Deployment {
		rs.later(func() tea.Msg {
			rs.cfg.PrepareLab()
			return nil
		})
	}

	c := pane.Choose{
		Title: i18n.Textf("Run %s", rs.snap.Result.App.Descriptor.Name),
		Again: "f5",
		Options: []pane.Action{
			act("run.simulate", "s", "Simulation: virtual time, nothing is made", "", rs.chooseSimulation),
		},
	}

	usual := rs.cfg.Preferences["run"]
	if at := slices.IndexFunc(rs.deployedIn, func(l Lab) bool { return l.Environment == "" }); at >= 0 {
		usual = rs.deployedIn[at].Name
	}

	for i, l := range rs.cfg.Labs {
		c.Options = append(c.Options, act("run."+l.Name, l.Key, l.Title, rs.labOff(l), func() {
			rs.prefs.keep("run", l.Name)
			c := consent.Request{Saved: rs.unsaved(), Chosen: true}
			rs.texts.savedAll(func() { rs.inLab(l, func() { rs.propose(c) }) })
		}))

		if l.Name == usual {
			c.At = i + 1
		}
	}

	if rs.kind() == live.Deployment {
		c.Lines = []i18n.Text{i18n.Textf("%s keeps running if you choose another run.", rs.option.where())}
	}

	if slices.ContainsFunc(rs.cfg.Labs, func(l Lab) bool { return rs.labOff(l) != "" }) {
		c.Lines = append(c.Lines, "For another kind of lab, destroy this one first: open it in Promote, then x.")
		rs.forgetRemovedLab()
	}

	if len(rs.snap.Dirty) > 0 && len(rs.cfg.Labs) > 0 {
		c.Lines = append(c.Lines, "Choosing a lab saves your unsaved text.")
	}

	if l := rs.option; rs.choosesFirst() {
		if !rs.attached || !rs.inEnvironment() { // never preselect an environment that the user has not chosen
			c.At = len(c.Options)
		}
		title := i18n.Textf("Show the plan for %s", l.where())
		c.Options = append(c.Options, rs.labOption("run.plan", "e", title, func() { rs.openLab(l) }))
	}

	rs.do(c)
}

// chooseSimulation starts a simulation. An open lab is closed first, and keeps running.
func (rs *runs) chooseSimulation() {
	if rs.checkModel("cannot run: %s") {
		rs.prefs.keep("run", "simulation")
		rs.closeLab(rs.simulate)
	}
}

// startSimulation reads the profile of the project in the background, then starts a simulation.
func (rs *runs) simulate() {
	ws := rs.ws
	rs.later(func() tea.Msg {
		o, err := simulationOptions(rs.cfg, ws)
		return outcome(func() {
			switch {
			case rs.ws != ws:
				// The user has opened another application in the meantime.
			case rs.attached: // a lab was attached in the meantime
				rs.closeLab(rs.simulate)
			case rs.run == nil:
				rs.launch(o, err)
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
func (rs *runs) launch(o simulator.Options, mistakes error) {
	if err := session.Refusal(rs.snap.Problems); err != nil {
		return // an error was introduced in the meantime
	}

	rs.clear()
	app := rs.snap.Result.App
	rs.branches = branches{name: "from the beginning", fresh: func() session.World {
		return rs.cfg.NewWorld(app, o)
	}}
	rs.sim = session.New(rs.branches.fresh(), app, firstSpeed)
	rs.run = rs.sim

	if rs.layout.lesson { // exercises are about machines
		rs.tree.ShowMachines(true)
	}

	rs.run.Do(manager.DeployAndStart{})
	rs.ran("simulated the application", "sim", "--seed", fmt.Sprint(rs.cfg.Seed), rs.ws.Dir())
	rs.lens(Run, "instances")
	rs.showRun()

	if mistakes != nil {
		rs.message = pane.ShowStatus{Text: firstLine(mistakes), Problem: true}
	}
}

// firstProfileError returns the text of the first profile error in err, or the text of err if it contains none.
func firstLine(err error) i18n.Text {
	var first *profile.Error
	if errors.As(err, &first) {
		return i18n.FromError(first)
	}
	return i18n.FromError(err)
}

// cancelOrStop cancels the current job if there is one, and otherwise ends the run. For a lab, it asks first.
func (rs *runs) stop() {
	switch {
	case rs.jobs.job != nil:
		rs.jobs.job.cancel()
		rs.message = pane.ShowStatus{Text: i18n.Textf("%s: cancelling", rs.jobs.job.what)}
	case rs.kind() == live.Deployment:
		rs.askToEnd()
	case rs.past.record:
		rs.runEnded("the trace is closed")
	case rs.endBranch():
		// The previous branch of the simulation continues.
	default:
		rs.runEnded("the simulation has ended; F5 starts a new one")
	}
}

// changeSpeed makes the simulation faster or slower by a number of levels.
func (rs *runs) pace(by int) {
	rs.sim.SetSpeed(rs.sim.Next(by))
	rs.showRun()
	rs.message = pane.ShowStatus{Text: i18n.Textf("speed %s", rs.sim.Speed().String())}
}

// operate requests operations, in order. Undeploying needs a confirmation in every run.
func (rs *runs) operate(ops ...manager.Op) {
	steps := make([]scenario.Step, len(ops))
	for i, op := range ops {
		steps[i] = scenario.Do{Op: op}
	}

	if !rs.changeable(steps...) {
		return
	}

	do := func() { rs.perform(steps) }

	var paths []string
	var losses []i18n.Text
	for _, op := range ops {
		if path, ok := consent.Undeployed(op); ok {
			paths = append(paths, cmp.Or(path, "/"))
			losses = append(losses, consent.Losses(rs.run.View(), path)...)
		}
	}

	if paths != nil && !rs.inEnvironment() {
		rs.confirm(pane.Confirm{Title: i18n.Textf("Undeploy %s?", strings.Join(paths, ", ")), Lines: losses}, do)
		return
	}

	rs.confirmSteps(steps, do)
}

// injectFault injects a fault into the run, or ends one.
func (rs *runs) injectFault(b pane.Break) {
	if steps := []scenario.Step{scenario.Break{Fault: b.Fault}}; rs.changeable(steps...) {
		rs.confirmSteps(steps, func() { rs.perform(steps) })
	}
}

// checkChangeable reports whether steps can be executed in the present of the run. If not, it shows the reason, or
// offers to change the past.
func (rs *runs) changeable(steps ...scenario.Step) bool {
	if rs.current() == nil {
		rs.message = pane.ShowStatus{Text: pane.NothingRuns}
		return false
	}
	return len(steps) > 0 && !rs.changePast(steps...)
}

// runActions returns the actions that start, control and stop the run.
func (rs *runs) runActions() []pane.Action {
	var none, still i18n.Text
	if rs.run == nil {
		none = pane.NothingRuns
	}

	virtual := cmp.Or(none, rs.kind().Lacks(live.Pause))
	if rs.past.view != nil {
		virtual = pane.First(virtual, "time is paused while you look at the past")
	}

	still = virtual
	if rs.sim != nil && !rs.sim.Paused() {
		still = "pause first"
	}

	title, off := rs.startTitle()
	unbindable := cmp.Or(rs.kind().Lacks(live.Bind), rs.jobs.busy())

	var reason i18n.Text
	if rs.current() == nil {
		reason = pane.NothingRuns
	}
	if reason == "" && rs.sel.Instance == "" {
		reason = "no instance is selected"
	}

	return []pane.Action{
		act("run.start", "f5", title, off, rs.start),
		act("run.simulate", "", "Simulate the application", rs.simulateOff(), rs.chooseSimulation),
		rs.stopAction(none),
		act("run.pause", "", rs.pauseTitle(), virtual, func() {
			rs.sim.Pause(!rs.sim.Paused())
			rs.showRun()
		}),
		act("run.step", "", "Next event", still, func() {
			rs.sim.Step()
			rs.showRun()
		}),
		act("run.faster", "", "Faster", virtual, func() { rs.pace(1) }),
		act("run.slower", "", "Slower", virtual, func() { rs.pace(-1) }),
		actionWithIntent("run.broker", "", "Faults of the broker", none, pane.BreakBroker()),
		actionWithIntent("run.operation", "", "Ask the manager for any operation", none, rs.askOperation()),
		act("run.bind", "", "Bind to other applications", unbindable, rs.bind),
		actionWithIntent("run.why", "", "Explain its state", reason, pane.Explain{Path: rs.sel.Instance}),
		rs.consoleAction(),
	}
}

// simulateOff explains why no simulation can be started; "" if one can.
func (rs *runs) simulateOff() i18n.Text {
	if rs.kind() == live.Simulation {
		return "a simulation is already open"
	}
	return rs.jobs.busy()
}

// startTitle returns the title of the F5 action, and the reason if it is disabled.
func (rs *runs) startTitle() (title, off i18n.Text) {
	switch {
	case rs.jobs.job != nil:
		return "Run the application", rs.jobs.busy()
	case rs.branchesOnStart():
		return "Go on from this moment", ""
	case rs.run == nil, rs.attached:
		return "Run the application", ""
	case rs.inLocalLab() && len(rs.snap.Dirty) > 0:
		return "Save and apply changes", ""
	case rs.mayDiffer():
		return "Apply changes", ""
	case rs.sim.Paused():
		return "Go on", ""
	}

	return "Apply changes", "everything is up to date"
}

// stopAction returns the action that cancels a job or ends the run.
func (rs *runs) stopAction(none i18n.Text) pane.Action {
	switch {
	case rs.jobs.job != nil:
		return act("run.stop", "shift+f5", i18n.Textf("Cancel: %s", rs.jobs.job.what), "", rs.stop)
	case rs.past.record:
		return act("run.stop", "shift+f5", "Close the trace", "", rs.stop)
	case len(rs.branches.rest) > 0:
		return act("run.stop", "shift+f5", "End this run, return to the one before", none, rs.stop)
	case rs.inEnvironment():
		return act("run.stop", "shift+f5", i18n.Textf("Close %s", rs.option.where()), "", rs.stop)
	case rs.kind() == live.Deployment:
		return act("run.stop", "shift+f5", i18n.Textf("Undeploy %s", rs.option.where()), "", rs.stop)
	}

	return act("run.stop", "shift+f5", "Stop the simulation", none, rs.stop)
}

func (rs *runs) pauseTitle() i18n.Text {
	if rs.sim != nil && rs.sim.Paused() {
		return "Go on"
	}
	return "Pause"
}

// showRun sends the displayed state of the run to all panes.
func (rs *runs) showRun() {
	rs.notify(pane.Running{View: rs.current()})
	rs.followRequest()
	rs.followRestart()
}

// applyModelToRun applies the changed files to the run, unless they have severe problems. An environment is never
// updated this way.
func (rs *runs) followText() {
	if rs.run == nil || rs.inEnvironment() || !rs.run.View().Behind {
		return
	}

	if err := session.Refusal(rs.snap.Problems); err != nil {
		rs.message.Text = i18n.Textf("%s. The run does not get it yet: %s", rs.message.Text, err)
		return
	}

	rs.propose(consent.Request{})
}
