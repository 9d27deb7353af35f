package tui

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/tui/consent"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/promote"
)

// Lab is a way to run an application on real machines.
type Lab struct {
	Name, Key string    // such as "processes" and "l"
	Title     i18n.Text // such as "Lab: machines are processes of this host"
	Flags     []string  // the equivalent flags of "roboconf up"
	// Containers is set for a lab whose machines are containers of this host.
	Containers bool
	// Environment is the name of the environment, or "" for a lab on this host.
	Environment string
	// File is the file of the environment, without which it cannot be opened. It is empty if no file is needed.
	File string
	// DriftEvery is the time between two checks for changes that others have made while the lab is open. Zero disables
	// the checks.
	DriftEvery time.Duration
	// Find asks the manager of an environment for its deployment, even if it is on another host. It changes nothing,
	// and may be nil.
	Find func(ctx context.Context, dir string) (d Deployment, deployed bool)
	// Open opens the existing lab of a folder, or creates an empty one. It can take long.
	Open func(ctx context.Context, dir string, progress func(i18n.Text)) (live.Lab, error)
}

// deployCommand returns the arguments of the roboconf command that deploys a folder to the lab.
func (l Lab) deployCommand(dir string) []string {
	if l.Environment != "" {
		return []string{"deploy", "-e", l.Environment, dir}
	}
	return append(append([]string{"up"}, l.Flags...), dir)
}

// displayName returns what messages call the lab: the name of its environment, or "the lab" on this host.
func (l Lab) displayName() i18n.Text { return cmp.Or(i18n.Raw(l.Environment), "the lab") }

// reopenKeys returns the keys that open the lab again.
func (l Lab) reopenKeys() string {
	if l.Environment != "" {
		return "^K 3"
	}
	return "F5"
}

// deploymentRef returns the argument by which commands refer to the open deployment.
func (rc *runController) deploymentRef() string {
	if rc.labConfig.Environment != "" {
		return rc.ws.Dir() + "@" + rc.labConfig.Environment
	}
	return rc.ws.Dir()
}

// LabUpdate reports that a lab has a new view, or that it has ended. Listen sends it, and the model then calls Listen
// again.
type LabUpdate struct {
	Lab  live.Lab
	Over bool
}

// Listen returns a command that waits for the next update of a lab. Updates that arrive within one frame are combined.
func Listen(lab live.Lab) tea.Cmd {
	return func() tea.Msg {
		_, open := <-lab.News()
		if open {
			<-time.After(frameInterval)
		}
		return LabUpdate{Lab: lab, Over: !open}
	}
}

// openLab opens a lab for the files of the application, and shows the plan.
func (rc *runController) openLab(l Lab) {
	rc.withOpenLab(l, func() { rc.proposePlan(consent.Request{}) })
}

// isOpen reports whether l is the lab that is currently open.
func (rc *runController) isOpen(l Lab) bool {
	return rc.lab != nil && rc.labConfig.Name == l.Name && rc.labConfig.Environment == l.Environment
}

// withOpenLab opens a lab if necessary, and calls then once it is open. Another open lab is closed first, and keeps
// running.
func (rc *runController) withOpenLab(l Lab, then func()) {
	opened := func() {
		rc.attached = false
		if rc.layout.lens != Promote {
			rc.showLens(Run)
		}
		then()
	}

	if rc.isOpen(l) {
		opened()
		return
	}

	rc.closeLab(func() {
		dir := rc.ws.Dir()
		rc.openLabWith(l, func(ctx context.Context, progress func(i18n.Text)) (live.Lab, error) {
			return l.Open(ctx, dir, progress)
		}, opened)
	})
}

// openLabWith opens a lab by calling open, then calls opened. If a server has to be created or changed for that, it
// asks the user first.
func (rc *runController) openLabWith(
	l Lab, open func(context.Context, func(i18n.Text)) (live.Lab, error), opened func(),
) {
	ws := rc.ws
	var lab live.Lab

	title := i18n.Textf("opening %s", l.displayName())
	rc.jobs.start(title, func(ctx context.Context, progress func(i18n.Text)) (err error) {
		lab, err = open(ctx, progress)
		return err
	}, func(err error) {
		switch server, asks := errors.AsType[*live.UnpreparedError](err); {
		case asks && rc.ws == ws:
			question := pane.Confirm{Title: i18n.Textf("Prepare the server of %s?", l.displayName())}
			question.Lines = planline.Texts(live.Plan{Steps: server.Plan}.Lines(nil))
			rc.confirmForRun(question, func() { rc.openLabWith(l, server.Open, opened) })
		case err != nil:
			rc.showFailure(title, err)
		case rc.ws != ws:
			rc.discardLab(lab)
		default:
			rc.adoptLab(lab, l)
			opened()
		}
	})
}

// adoptLab makes a lab that was just opened the current run, in place of a simulation or a trace.
func (rc *runController) adoptLab(lab live.Lab, l Lab) {
	rc.clearRun()
	rc.run = lab
	rc.lab = lab
	rc.labConfig = l
	rc.message = pane.ShowStatus{}
	rc.promoteState = deploymentStateOf(lab.View())
	rc.reportedRelease = lab.View().Rollout.Release
	rc.lastOpen = &l.Environment
	rc.setSnapshot(rc.snap)
	rc.queueCmd(rc.cfg.WaitForUpdate(lab))
	rc.showOpenLab()
	rc.handleLabSaves() // the first build must know whether live reload is on
	rc.indexProjectFiles()
	rc.fetchDrift()
	rc.fetchBackups()
	rc.watchDrift(lab, nil)
}

// handleLabUpdate handles a new view of the open lab, or the end of its connection.
func (rc *runController) handleLabUpdate(n LabUpdate) {
	if n.Lab != rc.lab {
		return
	}

	if n.Over {
		if rc.jobs.current == nil {
			ended := rc.labConfig
			rc.setDeployed(ended, false)
			if reason := rc.lab.View().Pace; ended.Environment == "" {
				rc.endRun(i18n.Textf("%s is over: %s", ended.displayName(), reason))
			} else { // a restore or a newer program also stops the manager
				rc.endRun(i18n.Textf("the connection to %s has ended: %s", ended.displayName(), reason))
			}
			rc.findDeployments(&ended.Environment) // the machines may have outlived their manager
		}

		return
	}

	rc.run.Compare(rc.snap.Result.App)
	rc.showRun()
	rc.jobs.updateBuildProgress(rc.run.View())
	rc.handleLabSaves()
	rc.showServerQuestion()
	rc.refreshReleasesIfChanged(rc.run.View())
	rc.queueCmd(rc.cfg.WaitForUpdate(rc.lab))
}

// endRun removes the run after it has ended, and shows the reason.
func (rc *runController) endRun(reason i18n.Text) {
	rc.clearRun()
	rc.showRun()
	rc.panes["promote"].Update(promote.Closed{})

	if rc.layout.lens == Run {
		rc.showLens(Design)
	}
	if rc.layout.lens == Promote {
		rc.runPreflight()
	}

	rc.message = pane.ShowStatus{Text: reason}
}

// showFailure shows the complete error of a job in a window, because the solution is at the end of the message.
func (rc *runController) showFailure(what i18n.Text, err error) {
	rc.dispatch(pane.Read{Title: i18n.Textf("Not done: %s", what), Text: i18n.FromError(err)})
}

// openShell opens a shell on a machine, or the shell or client of an instance. The shell has the terminal until it
// exits.
func (rc *runController) openShell(path string) {
	if rc.lab == nil {
		rc.message = pane.ShowStatus{Text: pane.NothingRuns}
		return
	}

	command, path := rc.run.View().ShellOf(path)
	cmd, err := rc.lab.Shell(path)
	if err != nil {
		rc.message = errorStatus(err)
		return
	}

	rc.recordCommand("opened a shell", command, "-C", rc.deploymentRef(), path)

	rc.queueCmd(rc.cfg.Exec(cmd, func(err error) tea.Msg {
		return callbackMsg(func() {
			rc.message = pane.ShowStatus{Text: i18n.Textf("back from %s", path)}
			if err != nil {
				rc.message.Text = i18n.Textf("back from %s: the shell ended with %s", path, err)
			}
		})
	}))
}

// browseInstance opens the address of an instance in the browser, or lets the user choose between several.
func (rc *runController) browseInstance(b pane.Browse) {
	if rc.browseApplication(b) {
		return
	}

	path := b.Path
	var options []pane.Action
	for i, address := range rc.run.View().Served(path) {
		url := "http://" + address
		options = append(options,
			newAction(fmt.Sprintf("browse.%d", i), "", i18n.Raw(url), "", func() { rc.openInBrowser(url) }))
	}

	switch len(options) {
	case 0:
		rc.message = pane.ShowStatus{Text: i18n.Textf("%s exports no port", path)}
	case 1:
		rc.dispatchAll(options[0].Do())
	default:
		rc.dispatch(pane.Choose{Title: i18n.Textf("Open what %s serves", path), Options: options})
	}
}

// openInBrowser opens an address in the browser and shows it in the status bar.
func (rc *runController) openInBrowser(url string) {
	rc.message = pane.ShowStatus{Text: i18n.Raw(url)}

	if rc.cfg.Browse == nil {
		return
	}

	rc.queueCmd(func() tea.Msg {
		err := rc.cfg.Browse(url)
		return callbackMsg(func() {
			if err != nil {
				rc.message = errorStatus(err)
			}
		})
	})
}

// recordStepCommand adds the command for an operation or a fault to the Commands pane. For a simulation, it adds a
// command with the whole scenario.
func (rc *runController) recordStepCommand(command string, step scenario.Step) {
	if rc.kind() == live.Simulation {
		rc.recordScenarioCommand(scenario.Describe(step))
		return
	}
	words := append([]string{command, "-C", rc.deploymentRef()}, strings.Fields(step.String())...)
	rc.recordCommand(i18n.Textf("asked for: %s", scenario.Describe(step)), words...)
}

// recordScenarioCommand adds the command that repeats the whole simulation to the Commands pane. lastRequest describes
// the latest request.
func (rc *runController) recordScenarioCommand(lastRequest i18n.Text) {
	var lines []string
	for _, step := range rc.sim.Story() {
		lines = append(lines, step.String())
	}

	const command = `printf '%%s\n' %s | roboconf sim --seed %d --scenario - %s`
	rc.recordShellLine(i18n.Textf("simulated: %s", lastRequest),
		fmt.Sprintf(command, shellword.Join(lines...), rc.cfg.Seed, shellword.File(rc.ws.Dir())))
}

// showLogs shows the output of an instance.
func (rc *runController) showLogs(r pane.ReadLog) {
	rc.panes["logs"].Update(r)
	rc.focusPane("logs")
	if rc.kind() == live.Deployment {
		rc.recordCommand("read what was printed", "logs", "-C", rc.deploymentRef(), r.Path)
	}
}
