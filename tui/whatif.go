package tui

import (
	"context"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/simulator/weak"
	"github.com/roboconf/workbench/simulator/whatif"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/session"
)

// trialFactory returns a function that creates simulations in the displayed state of the run. It replays a simulation,
// and reproduces the states of a lab. The function may take long, and must not be called in the event loop.
func (rs *runs) trials() func() session.World {
	v := rs.current()

	if rs.sim != nil {
		entry := -1
		if v.Past != nil {
			entry = v.Past.Entry
		}
		return rs.sim.Again(rs.branches.fresh, entry)
	}

	ws := rs.ws
	seed := rs.cfg.Seed
	world := rs.cfg.NewWorld
	app := *v.App
	app.Traits = rs.snap.Result.App.Traits // a deployment has no traits

	faults := make([]string, len(v.Faults))
	for i, f := range v.Faults {
		faults[i] = f.Text
	}

	return func() session.World {
		p, _ := profileOf(ws) // the valid lines of a profile are used even if others have errors
		w := world(&app, simulator.Options{Seed: seed, Profile: p})
		whatif.Bring(w, v.Statuses, faults)
		whatif.Steer(w, v.Automation)
		return w
	}
}

// experiment is a change that can be tried in a simulation.
type experiment struct {
	key   string
	title i18n.Text
	off   i18n.Text // the reason why the experiment is impossible
	steps []scenario.Step
	real  func() // applies the change to the run; if nil, the steps are executed
}

// experiments returns the changes that can be tried for an instance.
func (rs *runs) experiments(path string) []experiment {
	v := rs.current()
	s, _ := v.Status(path)

	machine := v.MachineOf(path)
	var unmade i18n.Text
	if at, _ := v.Status(machine); at.State == lifecycle.NotDeployed {
		unmade = "its machine is not deployed"
	}

	stop := manager.Op(manager.Request{Path: path, State: lifecycle.DeployedStopped})
	again := manager.Op(manager.Request{Path: path, State: lifecycle.DeployedStarted})
	if s.Machine {
		stop = manager.StopAll{Path: path}
		again = manager.DeployAndStart{Path: path}
	}

	var stopped i18n.Text
	if !s.Machine {
		stopped = explain.NotStoppable(s.State, false)
	}

	remove := []scenario.Step{scenario.Do{Op: manager.Remove{Path: path}}}
	if s.State != lifecycle.NotDeployed {
		remove = []scenario.Step{
			scenario.Do{Op: manager.UndeployAll{Path: path}},
			scenario.Do{Op: manager.Remove{Path: path, Deferred: true}},
		}
	}

	name, more, alone := rs.another(v, path)
	crash := []scenario.Step{scenario.Break{Fault: fault.Crash{Machine: machine}}}
	return []experiment{
		{"k", i18n.Textf("Machine %s is killed", machine), unmade, crash, nil},
		{
			"t",
			i18n.Textf("%s is stopped", path),
			pane.First(unmade, stopped),
			[]scenario.Step{scenario.Do{Op: stop}},
			nil,
		},
		{
			"s", i18n.Textf("%s is ten times slower, and starts again", path),
			pane.First(unmade, stopped),
			[]scenario.Step{
				scenario.Break{Fault: fault.Slow{Path: path, Factor: 10}},
				scenario.Do{Op: stop},
				scenario.Do{Op: again},
			},
			nil,
		},
		{
			"r",
			i18n.Textf("%s is removed", path),
			"",
			remove,
			func() { rs.edits.deleteInstance(pane.Deletes{Path: path}) },
		},
		{"a", i18n.Textf("There is one more: %s", name), alone, more, func() {
			rs.edits.copyInstance(pane.Copies{Path: path, Name: name})
		}},
	}
}

// addReplicaSteps returns a name for a copy of an instance, and the steps that add the copy with its children. If that
// is impossible, it returns the reason.
func (rs *runs) another(v *live.View, path string) (name string, steps []scenario.Step, alone i18n.Text) {
	name = rs.tree.Free(path)

	declared := model.Find(v.App.Instances, path)
	if declared == nil {
		return name, nil, "no file declares it"
	}

	twin := *declared
	twin.Name = name

	parent := model.Parent(path)
	return name, []scenario.Step{
		scenario.Do{Op: manager.Add{Parent: parent, Instance: &twin}},
		scenario.Do{Op: manager.DeployAndStart{Path: parent + "/" + name}},
	}, ""
}

// whyCannotExperiment returns the reason why no change can be tried, or "" if one can.
func (rs *runs) whatIfOff() i18n.Text {
	switch {
	case rs.current() == nil:
		return pane.NothingRuns
	case rs.sel.Instance == "":
		return "no instance is selected"
	case rs.jobs.busy() != "":
		return rs.jobs.busy()
	}

	if _, there := rs.current().Status(rs.sel.Instance); !there {
		return "the run does not have it"
	}

	return ""
}

// whatIf lets the user choose a change to try for the selected instance.
func (rs *runs) whatIf() {
	c := pane.Choose{
		Title: "What if?",
		Again: "v",
		Lines: []i18n.Text{"It is tried in a simulation first. Nothing happens to the run."},
	}

	for _, s := range rs.experiments(rs.sel.Instance) {
		c.Options = append(c.Options, act("whatif."+s.key, s.key, s.title, s.off, func() { rs.tryExperiment(s) }))
	}

	rs.do(c)
}

// tryExperiment applies a change in a simulation and shows the effect.
func (rs *runs) tryExperiment(s experiment) {
	v := rs.current()

	trial := rs.trials()
	snap := rs.snap
	var with session.World
	var o whatif.Outcome
	rs.jobs.work("trying it in a simulation", func(ctx context.Context, _ func(i18n.Text)) error {
		with = trial()
		o = whatif.Try(trial(), with, s.steps, weak.Guide(snap.FS, snap.Result))
		return ctx.Err()
	}, func(error) { rs.showOutcome(s, v, with, o) })
}

// showOutcome shows the effect of a change and offers to apply it.
func (rs *runs) showOutcome(s experiment, v *live.View, with session.World, o whatif.Outcome) {
	var impossible i18n.Text
	if o.Refused != "" {
		impossible = "it would be rejected"
	}

	run := rs.run
	real := func() {
		switch off := rs.kind().Lacks(live.ChangePast); {
		case rs.run != run:
			// The run has ended while the user was asked.
		case v.Past != nil && off != "":
			rs.message = pane.ShowStatus{Text: off}
		case v.Past != nil:
			rs.past.view = v
			rs.goOn(s.steps...)
		case s.real != nil:
			s.real()
		default:
			rs.confirmSteps(s.steps, func() { rs.perform(s.steps) })
		}
	}

	options := []pane.Action{
		act("whatif.leave", "n", "Leave it", "", func() {}),
		act("whatif.do", "d", "Apply it", impossible, real),
	}

	if rs.sim != nil {
		options = append(options, act("whatif.look", "g", "Go into that simulation; this one is kept", impossible, func() {
			name := i18n.Textf("what if, from %s: %s", pane.Clock(v.Now), s.title)
			rs.addBranch(rs.sim.Branch(with, v.App), name)
		}))
	}

	rs.do(pane.Choose{Title: i18n.Textf("What if? %s", s.title), Lines: rs.outcome(v, o), Options: options})
}

// describeOutcome returns lines that describe the effects of a change.
func (rs *runs) outcome(v *live.View, o whatif.Outcome) []i18n.Text {
	if o.Refused != "" {
		return []i18n.Text{o.Refused}
	}
	if len(o.Effects) == 0 {
		return []i18n.Text{"It has no effect."}
	}

	started := tallyOf(v).started

	summary := i18n.Text("Now %d of %d are started, then %d of %d; it is over after %s.")
	lasts := o.Lasts
	if !o.Settled {
		summary = "Now %d of %d are started, then %d of %d; it still goes on after %s."
		lasts = whatif.Longest
	}

	lines := []i18n.Text{i18n.Textf(summary, started, len(v.Statuses), o.Started, o.Of, span(lasts))}
	lines = append(append(lines, planline.Texts(present.Visitor(o.Visitor))...), "")

	longest := 0
	for _, e := range o.Effects {
		longest = max(longest, cell.Width(e.Path))
	}

	for _, e := range o.Effects {
		sign := pane.StyleOf(rs.th, e.To).Glyph
		lines = append(lines, i18n.Textf("%s %s%s%s",
			sign, e.Path, strings.Repeat(" ", longest-cell.Width(e.Path)+2), e.Text(span)))
	}

	return append(lines, o.Endings()...)
}

// span formats a duration.
func span(d time.Duration) string { return pane.Clock(d) }
