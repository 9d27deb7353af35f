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
func (l Lab) command(dir string) []string {
	if l.Environment != "" {
		return []string{"push", "--to", l.Environment, dir}
	}
	return append(append([]string{"up"}, l.Flags...), dir)
}

// displayName returns what messages call the lab: the name of its environment, or "the lab" on this host.
func (l Lab) where() i18n.Text { return cmp.Or(i18n.Raw(l.Environment), "the lab") }

// reopenKeys returns the keys that open the lab again.
func (l Lab) again() string {
	if l.Environment != "" {
		return "^K 3"
	}
	return "F5"
}

// deploymentRef returns the argument by which commands refer to the open deployment.
func (rs *runs) deployed() string {
	if rs.option.Environment != "" {
		return rs.ws.Dir() + "@" + rs.option.Environment
	}
	return rs.ws.Dir()
}

// News reports that a lab has a new view, or that it has ended. Listen sends it, and the model then calls Listen
// again.
type News struct {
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
		return News{Lab: lab, Over: !open}
	}
}

// openLab opens a lab for the files of the application, and shows the plan.
func (rs *runs) openLab(l Lab) { rs.inLab(l, func() { rs.propose(consent.Request{}) }) }

// isOpen reports whether l is the lab that is currently open.
func (rs *runs) isOpen(l Lab) bool {
	return rs.lab != nil && rs.option.Name == l.Name && rs.option.Environment == l.Environment
}

// withOpenLab opens a lab if necessary, and calls then once it is open. Another open lab is closed first, and keeps
// running.
func (rs *runs) inLab(l Lab, then func()) {
	opened := func() {
		rs.attached = false
		if rs.layout.lens != Promote {
			rs.lens(Run, "instances")
		}
		then()
	}

	if rs.isOpen(l) {
		opened()
		return
	}

	rs.closeLab(func() {
		dir := rs.ws.Dir()
		rs.openWith(l, func(ctx context.Context, progress func(i18n.Text)) (live.Lab, error) {
			return l.Open(ctx, dir, progress)
		}, opened)
	})
}

// openLabWith opens a lab by calling open, then calls opened. If a server has to be created or changed for that, it
// asks the user first.
func (rs *runs) openWith(l Lab, open func(context.Context, func(i18n.Text)) (live.Lab, error), opened func()) {
	ws := rs.ws
	var lab live.Lab
	rs.jobs.work(i18n.Textf("opening %s", l.where()), func(ctx context.Context, progress func(i18n.Text)) (err error) {
		lab, err = open(ctx, progress)
		return err
	}, func(err error) {
		switch server, asks := errors.AsType[*live.Unprepared](err); {
		case asks && rs.ws == ws:
			question := pane.Confirm{Title: i18n.Textf("Prepare the server of %s?", l.where())}
			question.Lines = planline.Texts(live.Plan{Steps: server.Plan}.Lines(nil))
			rs.confirm(question, func() { rs.openWith(l, server.Open, opened) })
		case err != nil:
			rs.failed(i18n.Textf("opening %s", l.where()), err)
		case rs.ws != ws:
			rs.discard(lab)
		default:
			rs.adopt(lab, l)
			opened()
		}
	})
}

// adoptLab makes a lab that was just opened the current run, in place of a simulation or a trace.
func (rs *runs) adopt(lab live.Lab, l Lab) {
	rs.clear()
	rs.run = lab
	rs.lab = lab
	rs.option = l
	rs.message = pane.ShowStatus{}
	rs.state = deploymentStateOf(lab.View())
	rs.lastOpen = &l.Environment
	rs.refresh(rs.snap)
	rs.later(rs.cfg.WaitForUpdate(lab))
	rs.showOpen()
	rs.followProject()
	rs.fetchDrift()
	rs.fetchBackups()
	rs.watchDrift(lab, nil)
}

// handleLabUpdate handles a new view of the open lab, or the end of its connection.
func (rs *runs) labUpdated(n News) {
	if n.Lab != rs.lab {
		return
	}

	if n.Over {
		if rs.jobs.job == nil {
			ended := rs.option
			rs.noteDeployed(ended, false)
			if reason := rs.lab.View().Pace; ended.Environment == "" {
				rs.runEnded(i18n.Textf("%s is over: %s", ended.where(), reason))
			} else { // a restore or a newer program also stops the manager
				rs.runEnded(i18n.Textf("the connection to %s has ended: %s", ended.where(), reason))
			}
			rs.findDeployments(&ended.Environment) // the machines may have outlived their manager
		}

		return
	}

	rs.run.Compare(rs.snap.Result.App)
	rs.showRun()
	rs.jobs.followBuild(rs.run.View())
	rs.followSaves()
	rs.askForServer()
	rs.followReleases(rs.run.View())
	rs.later(rs.cfg.WaitForUpdate(rs.lab))
}

// endRun removes the run after it has ended, and shows the reason.
func (rs *runs) runEnded(reason i18n.Text) {
	rs.clear()
	rs.showRun()
	rs.panes["promote"].Update(promote.Closed{})

	if rs.layout.lens == Run {
		rs.lens(Design, "editor")
	}
	if rs.layout.lens == Promote {
		rs.runPreflight()
	}

	rs.message = pane.ShowStatus{Text: reason}
}

// showFailure shows the complete error of a job in a window, because the solution is at the end of the message.
func (rs *runs) failed(what i18n.Text, err error) {
	rs.do(pane.Read{Title: i18n.Textf("Not done: %s", what), Text: i18n.FromError(err)})
}

// openShell opens a shell on a machine, or the shell or client of an instance. The shell has the terminal until it
// exits.
func (rs *runs) shell(path string) {
	if rs.lab == nil {
		rs.message = pane.ShowStatus{Text: pane.NothingRuns}
		return
	}

	command, path := rs.run.View().ShellOf(path)
	cmd, err := rs.lab.Shell(path)
	if err != nil {
		rs.message = problem(err)
		return
	}

	rs.ran("opened a shell", command, "--site", rs.deployed(), path)

	rs.later(rs.cfg.Exec(cmd, func(err error) tea.Msg {
		return outcome(func() {
			rs.message = pane.ShowStatus{Text: i18n.Textf("back from %s", path)}
			if err != nil {
				rs.message.Text = i18n.Textf("back from %s: the shell ended with %s", path, err)
			}
		})
	}))
}

// browse opens the address of an instance in the browser, or lets the user choose between several.
func (rs *runs) browse(b pane.Browse) {
	if rs.browseApplication(b) {
		return
	}

	path := b.Path
	var options []pane.Action
	for i, address := range rs.run.View().Served(path) {
		url := "http://" + address
		options = append(options, act(fmt.Sprintf("browse.%d", i), "", i18n.Raw(url), "", func() { rs.visit(url) }))
	}

	switch len(options) {
	case 0:
		rs.message = pane.ShowStatus{Text: i18n.Textf("%s exports no port", path)}
	case 1:
		rs.doAll(options[0].Do())
	default:
		rs.do(pane.Choose{Title: i18n.Textf("Open what %s serves", path), Options: options})
	}
}

// visit opens an address in the browser and shows it in the status bar.
func (rs *runs) visit(url string) {
	rs.message = pane.ShowStatus{Text: i18n.Raw(url)}

	if rs.cfg.Browse == nil {
		return
	}

	rs.later(func() tea.Msg {
		err := rs.cfg.Browse(url)
		return outcome(func() {
			if err != nil {
				rs.message = problem(err)
			}
		})
	})
}

// recordStepCommand adds the command for an operation or a fault to the Commands pane. For a simulation, it adds a
// command with the whole scenario.
func (rs *runs) ranStep(command string, step scenario.Step) {
	if rs.kind() == live.Simulation {
		rs.noteScenario(scenario.Describe(step))
		return
	}
	words := append([]string{command, "--site", rs.deployed()}, strings.Fields(step.String())...)
	rs.ran(i18n.Textf("asked for: %s", scenario.Describe(step)), words...)
}

// recordScenarioCommand adds the command that repeats the whole simulation to the Commands pane. lastRequest describes
// the latest request.
func (rs *runs) noteScenario(last i18n.Text) {
	var lines []string
	for _, step := range rs.sim.Story() {
		lines = append(lines, step.String())
	}

	const command = `printf '%%s\n' %s | roboconf sim --seed %d --scenario - %s`
	rs.note(i18n.Textf("simulated: %s", last),
		fmt.Sprintf(command, shellword.Join(lines...), rs.cfg.Seed, shellword.File(rs.ws.Dir())))
}

// readLog shows the output of an instance.
func (rs *runs) readLog(r pane.ReadLog) {
	rs.panes["logs"].Update(r)
	rs.focus("logs")
	if rs.kind() == live.Deployment {
		rs.ran("read what was printed", "logs", "--site", rs.deployed(), r.Path)
	}
}
