package simulator

import (
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/simulator/profile"
	"github.com/roboconf/workbench/simulator/property"
	"github.com/roboconf/workbench/simulator/trace"
)

// tally counts the runs of one recipe of an instance, or of one act of a target.
type tally struct {
	count int32 // runs so far
	fail  int32 // number of next runs that must fail
}

// draw returns the duration and the result of the next run. Each run has its own random source, so that its result
// does not depend on other runs.
func (w *World) draw(t *tally, path, what string, r profile.Rule) (took time.Duration, fails bool) {
	t.count++
	c := luck(w.options.Seed+uint64(t.count)<<32, what, path)
	took = c.between(r.Min, r.Max)
	fails = c.hits(r.Rate) || int(t.count) <= r.First
	w.audit.unlucky = w.audit.unlucky || fails
	fails = fails || t.fail > 0
	t.fail = max(t.fail-1, 0)

	return took, fails
}

// running is the recipe that an agent runs; id 0 means none.
type running struct {
	id    uint64
	path  string
	op    lifecycle.Operation
	began time.Duration
	rule  profile.Rule
	fails bool

	imports      []agent.Imports // those that it got
	needsRestart bool            // see agent.Ended
}

// begin simulates the start of a recipe.
func (w *World) begin(c *client, r agent.Run) {
	i := w.runner(c, r)

	if r.CopyOnly { // it takes no time
		c.run = running{id: r.ID, path: r.View.Path, op: r.Op, began: w.now, imports: i.applied}
		w.endIn(c, 0)
		return
	}

	run, took := w.drawRun(c, i, r)
	text := about(r)
	s := c.box.service(run.path)
	switch {
	case r.Op != lifecycle.Update || run.fails || !s.alive() || !i.needsRestart(r):
	case r.NoRestart:
		run.needsRestart = true
		took = 0
	default:
		took = w.restart(c, i, r.View)
		text = i18n.Join("; ", text, "its process restarts")
	}

	w.noteBegin(run, took, text)

	if r.Op == lifecycle.Start && i.Service {
		w.spawn(c, run, took)
		run.fails = false
		took = 0
	}

	c.run = run
	w.endIn(c, took)
}

// runner returns the instance of a recipe, with the files and the imports that it has from now on.
func (w *World) runner(c *client, r agent.Run) *instance {
	i := w.knownTo(c, r.View.Path)
	if i == nil {
		i = &instance{} // an agent may have an instance that the manager removed
	}

	starts := r.Op == lifecycle.Start && !r.CopyOnly
	if starts || r.Replace {
		i.traits = w.traits[r.View.Component]
	}
	if starts {
		i.applied = r.View.Imports
	}

	return i
}

// drawRun checks that a recipe may run, and draws its result and its duration.
func (w *World) drawRun(c *client, i *instance, r agent.Run) (run running, took time.Duration) {
	w.readiness(r)
	w.checkProcess(c, r)
	w.checkValues(i, r)
	run = running{id: r.ID, path: r.View.Path, op: r.Op, began: w.now, imports: r.View.Imports}
	run.rule = w.options.Profile.Recipe(run.path, w.kindsOf(r.View.Component), r.Op)
	took, run.fails = w.draw(&i.recipes[r.Op], run.path, r.Op.String(), run.rule)

	return run, w.slowed(c, i, took)
}

// slowed returns a duration of a recipe with the faults of its instance and its machine.
func (w *World) slowed(c *client, i *instance, took time.Duration) time.Duration {
	slow := max(1, i.slow)
	if m := w.knownTo(c, c.path); m != nil && m.slow > 1 && m != i {
		slow *= m.slow
	}

	if slow > 1 {
		took = time.Duration(float64(took) * slow).Round(grain)
	}

	return took
}

func (w *World) noteBegin(r running, took time.Duration, text i18n.Text) {
	if took > 0 {
		w.note(trace.Entry{Kind: trace.Recipe, Path: r.path, From: r.op.String(), To: trace.Began, Words: text})
	}
}

// endIn schedules the end of the recipe of an agent.
func (w *World) endIn(c *client, took time.Duration) {
	w.at(c, onEnded, took, c.run.id<<16|uint64(c.box.starts)&0xffff)
}

// checkValues records the values of a start. It checks that updates and the stop get the same ones (LC-63).
func (w *World) checkValues(i *instance, r agent.Run) {
	switch r.Op {
	case lifecycle.Start:
		i.StartedWith = r.View.Exports
		i.Service = r.View.Policy.Service()

	case lifecycle.Update, lifecycle.Stop:
		if b, broken := property.Recipe(&i.Instance, r.View.Exports); broken {
			w.failed(b)
		}

		if r.For != nil && r.Op == lifecycle.Stop {
			if request, ok := r.For.Body.(*message.InstanceRequest); ok && request.KeepExports {
				i.Kept = i.StartedWith
			}
		}
	}
}

// Runs returns the number of times that a recipe has run, including runs of removed instances.
func (w *World) Runs(path string, op lifecycle.Operation) int {
	i := w.known(path) // first, because this updates the list of removed instances
	runs := w.truth.past[runKey{path, op}]
	if i != nil {
		runs += i.recipes[op].count
	}

	return int(runs)
}

// readiness checks that an instance has its imports when it starts (LC-21, LC-50).
func (w *World) readiness(r agent.Run) {
	if r.Op != lifecycle.Start && (r.Op != lifecycle.Update || r.View.Policy.OutlivesImports()) {
		return
	}

	has := func(prefix string) bool {
		for _, i := range r.View.Imports {
			if i.Prefix == prefix {
				return len(i.From) > 0
			}
		}
		return true // the version that the instance keeps does not import it
	}

	if missing := property.Missing(w.graph, r.View.Component, has); len(missing) > 0 {
		w.fail(i18n.Raw("LC-50"), r.View.Path, i18n.Textf("runs %s without %v", r.Op.String(), missing))
	}
}

// about describes the change that causes an update.
func about(r agent.Run) i18n.Text {
	switch {
	case r.Change == nil:
		return ""
	case r.Change.Status == lifecycle.DeployedStopped:
		return i18n.Textf("%s disappeared, from %s", r.Change.Prefix, r.Change.Path)
	}
	return i18n.Textf("%s appeared or changed, from %s", r.Change.Prefix, r.Change.Path)
}

// ended ends the recipe of an agent.
func (w *World) ended(c *client, arg uint64) {
	r := c.run
	if c.mind == nil || r.id != arg>>16 || uint64(c.box.starts)&0xffff != arg&0xffff {
		return
	}

	c.run = running{}

	if r.op == lifecycle.Stop {
		c.box.removeService(r.path)
		w.truth.markBelow(r.path)
	}

	if r.op == lifecycle.Update && !r.fails && !r.needsRestart {
		if i := w.knownTo(c, r.path); i != nil && !i.ignoresUpdates() {
			i.applied = r.imports
			w.truth.show(i)
		}
	}

	exit, reason := r.result()
	w.noteEnd(r, exit, reason)
	w.step(c, agent.Ended{ID: r.id, ExitCode: exit, Error: reason, Took: w.now - r.began, NeedsRestart: r.needsRestart})
}

// result returns the exit code of a recipe, and the reason of a failure.
func (r running) result() (exit int, reason i18n.Text) {
	if !r.fails {
		return 0, ""
	}
	return max(r.rule.Exit, 1), words(r.rule, "the recipe failed, as it was told to")
}

// noteEnd adds the end of a recipe to the trace.
func (w *World) noteEnd(r running, exit int, reason i18n.Text) {
	took := w.now - r.began
	e := trace.Entry{Kind: trace.Recipe, Path: r.path, From: r.op.String(), To: trace.Ended}
	switch {
	case exit != 0:
		e.To = trace.Failed
		e.Problem = true
		e.Words = i18n.Textf("exit code %d after %s: %s", exit, took, reason)
		e.Failed = e.From
		e.Detail = reason
		w.note(e)
	case took > 0:
		e.Words = i18n.Textf("after %s", took.String())
		w.note(e)
	}
}

// cancel ends a recipe early. The state machine gets the same event as for a failure (LC-132).
func (w *World) cancel(c *client, e agent.Cancel) {
	if c.run.id == e.ID {
		if c.run.op == lifecycle.Start {
			c.box.removeService(c.run.path)
		}
		c.run.fails = true
		c.run.rule.Message = "killed"
		c.run.rule.Exit = 137
		w.endIn(c, 0)
	}
}

// kindsOf returns a component and the components that it extends, the nearest first, for profiles.
func (w *World) kindsOf(component string) []string {
	if kinds, ok := w.kinds[component]; ok {
		return kinds
	}

	kinds := []string{component}
	if c := w.graph.Component(component); c != nil {
		kinds = kinds[:0]
		for _, s := range w.graph.Supers(c) {
			kinds = append(kinds, s.Name)
		}
	}

	w.kinds[component] = kinds
	return kinds
}
