package tui

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/promote"
)

// Lab is a way to run an application on real machines.
type Lab struct {
	Name, Key string   // "processes", "l"
	Title     string   // "Lab: machines are processes of this host"
	Flags     []string // equivalent flags of roboconf up
	// Environment is the name of the environment; "" for this host.
	Environment string
	// File is that of the environment, without which it cannot be opened; "" if it needs none.
	File string
	// DriftEvery is the pause between two looks at what others changed while it is open; 0 for none.
	DriftEvery time.Duration
	// Open opens the existing lab of a folder, or creates an empty one. It can take long.
	Open func(ctx context.Context, dir string, progress func(string)) (live.Lab, error)
}

// command returns the command of roboconf that brings a folder to the lab.
func (l Lab) command(dir string) []string {
	if l.Environment != "" {
		return []string{"push", "--to", l.Environment, dir}
	}
	return append(append([]string{"up"}, l.Flags...), dir)
}

// where names the place in messages: the environment, or the lab of this host.
func (l Lab) where() string { return cmp.Or(l.Environment, "the lab") }

// again names the keys that open it again.
func (l Lab) again() string {
	if l.Environment != "" {
		return "^K 3"
	}
	return "F5"
}

// deployed returns the name of the deployment for other commands.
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

// Listen waits for the next notices of a lab. Those that arrive within one frame are combined.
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
func (rs *runs) openLab(l Lab) { rs.inLab(l, func() { rs.propose(consent{}) }) }

// isOpen reports whether a lab is the open one.
func (rs *runs) isOpen(l Lab) bool {
	return rs.lab != nil && rs.option.Name == l.Name && rs.option.Environment == l.Environment
}

// inLab calls then once a lab is open. Another open lab is closed first, and keeps running.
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
		ws := rs.ws
		var lab live.Lab
		rs.jobs.work("opening "+l.where(), func(ctx context.Context, progress func(string)) (err error) {
			lab, err = l.Open(ctx, ws.Dir(), progress)
			return err
		}, func(err error) {
			switch {
			case err != nil:
				rs.failed("opening "+l.where(), err)
			case rs.ws != ws:
				rs.discard(lab)
			default:
				rs.adopt(lab, l)
				opened()
			}
		})
	})
}

// restartThenAccept opens the lab again with a restarted manager, then executes a plan. If that is out of date, the
// manager stays as it is, and the new plan is shown.
func (rs *runs) restartThenAccept(p live.Plan, typed string) {
	l, restarted, outdated := rs.option, rs.option, false
	restarted.Open = func(ctx context.Context, dir string, progress func(string)) (live.Lab, error) {
		lab, err := p.Restart(api.WithConfirmation(ctx, typed), progress)
		if outdated = errors.Is(err, live.ErrOtherPlan); outdated {
			return l.Open(ctx, dir, progress)
		}
		return lab, err
	}
	rs.closeLab(func() {
		rs.inLab(restarted, func() {
			if rs.option = l; outdated {
				rs.proposeAgain(p, false)
			} else {
				rs.apply(p, typed)
			}
		})
	})
}

// adopt makes an opened lab the run, in place of a simulation or a trace.
func (rs *runs) adopt(lab live.Lab, l Lab) {
	rs.clear()
	rs.run, rs.lab, rs.option, rs.message = lab, lab, l, pane.Tell{}
	rs.refresh(rs.snap)
	rs.later(rs.cfg.WaitForUpdate(lab))
	rs.showOpen()
	rs.lookForDrift()
	rs.watchDrift(lab, nil)
}

// labUpdated handles a new view of the lab.
func (rs *runs) labUpdated(n News) {
	if n.Lab != rs.lab {
		return
	}
	if n.Over {
		if rs.jobs.job == nil {
			ended := rs.option
			rs.noteDeployed(ended, false)
			rs.runEnded(ended.where() + " is over: " + rs.lab.View().Pace)
			rs.findDeployments(ended.Environment) // its machines may have outlived its manager
		}
		return
	}
	rs.run.Compare(rs.snap.Result.App)
	rs.showRun()
	rs.askForServer()
	rs.followReleases(rs.run.View())
	rs.later(rs.cfg.WaitForUpdate(rs.lab))
}

// runEnded removes the run after its end.
func (rs *runs) runEnded(why string) {
	rs.clear()
	rs.showRun()
	rs.panes["promote"].Update(promote.Closed{})
	if rs.layout.lens == Run {
		rs.lens(Design, "editor")
	}
	if rs.layout.lens == Promote {
		rs.runPreflight()
	}
	rs.message = pane.Tell{Text: why}
}

// failed shows the complete error of a lab in a window, because the solution is at its end.
func (rs *runs) failed(what string, err error) {
	rs.do(pane.Read{Title: "Not done: " + what, Text: rs.look.SayWhole(properties.Message(err, rs.cfg.Language))})
}

// losses lists what would be lost with an instance, or with the whole lab if path is "": machines, or instances if
// there is no machine among them.
func (rs *runs) losses(path string) []string {
	var machines, others []string
	for _, s := range rs.run.View().Statuses {
		switch {
		case s.State == lifecycle.NotDeployed, s.Path != path && !strings.HasPrefix(s.Path, path+"/"):
		case s.Machine:
			machines = append(machines, s.Path)
		default:
			others = append(others, s.Path)
		}
	}
	ends, text := machines, fmt.Sprintf("%s, with %s:", count(len(machines), "machine will be removed", "machines will be removed"), count(len(others), "instance", "instances"))
	switch {
	case len(machines) == 0:
		ends, text = others, count(len(others), "instance ends:", "instances end:")
	case len(others) == 0:
		text = count(len(machines), "machine will be removed:", "machines will be removed:")
	}
	if len(ends) == 0 {
		return []string{"No machine runs."}
	}
	const most = 8
	if more := len(ends) - most; more > 1 {
		ends = append(ends[:most], fmt.Sprintf("%d more", more))
	}
	return append([]string{text}, indented(ends)...)
}

func count(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}

// shell opens a shell on the machine of an instance. It uses the terminal until it ends.
func (rs *runs) shell(path string) {
	if rs.lab == nil {
		rs.message = pane.Tell{Text: pane.NothingRuns}
		return
	}
	machine := rs.run.View().MachineOf(path)
	cmd, err := rs.lab.Shell(machine)
	if err != nil {
		rs.message = pane.Tell{Text: err.Error(), Problem: true}
		return
	}
	rs.ran("opened a shell", "shell", "--site", rs.deployed(), machine)
	rs.later(rs.cfg.Exec(cmd, func(err error) tea.Msg {
		return outcome(func() {
			rs.message = pane.Tell{Text: "back from " + machine}
			if err != nil {
				rs.message.Text += ": the shell ended with " + err.Error()
			}
		})
	}))
}

// browse opens the address of an instance in the browser, or lets the user choose between several.
func (rs *runs) browse(path string) {
	var options []pane.Action
	for i, address := range rs.run.View().Served(path) {
		url := "http://" + address
		options = append(options, act(fmt.Sprintf("browse.%d", i), "", url, "", func() { rs.visit(url) }))
	}
	switch len(options) {
	case 0:
		rs.message = pane.Tell{Text: path + " exports no port"}
	case 1:
		rs.doAll(options[0].Do())
	default:
		rs.do(pane.Choose{Title: "Open what " + path + " serves", Options: options})
	}
}

// visit opens an address in the browser and shows it in the status bar.
func (rs *runs) visit(url string) {
	rs.message = pane.Tell{Text: url}
	if rs.cfg.Browse == nil {
		return
	}
	rs.later(func() tea.Msg {
		err := rs.cfg.Browse(url)
		return outcome(func() {
			if err != nil {
				rs.message = pane.Tell{Text: err.Error(), Problem: true}
			}
		})
	})
}

// ranStep adds an operation or a fault to the Commands pane, as the words of a command. For a simulation, it adds a
// command with the whole scenario.
func (rs *runs) ranStep(command, line string) {
	if rs.kind() == live.Simulation {
		rs.noteScenario(line)
		return
	}
	rs.ran("asked for: "+line, append([]string{command, "--site", rs.deployed()}, strings.Fields(line)...)...)
}

// noteScenario adds the command that repeats the whole simulation. last describes the latest request.
func (rs *runs) noteScenario(last string) {
	var lines []string
	for _, step := range rs.sim.Story() {
		lines = append(lines, step.String())
	}
	rs.note("simulated: "+last, "printf '%s\\n' "+shellword.Join(lines...)+" | roboconf sim --seed "+fmt.Sprint(rs.cfg.Seed)+" --scenario - "+shellword.File(rs.ws.Dir()))
}

// readLog shows the output of an instance.
func (rs *runs) readLog(r pane.ReadLog) {
	rs.panes["logs"].Update(r)
	rs.focus("logs")
	if rs.kind() == live.Deployment {
		rs.ran("read what was printed", "logs", "--site", rs.deployed(), r.Path)
	}
}
