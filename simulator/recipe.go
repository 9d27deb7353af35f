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

// runCounter counts the runs of one recipe of an instance, or of one target operation.
type runCounter struct {
	count    int32 // runs so far
	failNext int32 // number of upcoming runs that must fail
}

// drawOutcome draws the duration and the result of the next run. Each run has its own random source, so that its result
// does not depend on other runs.
func (w *World) drawOutcome(t *runCounter, path, name string, r profile.Rule) (took time.Duration, fails bool) {
	t.count++
	random := newRNG(w.options.Seed+uint64(t.count)<<32, name, path)
	took = random.durationBetween(r.Min, r.Max)
	fails = random.happens(r.Rate) || int(t.count) <= r.First
	w.audit.profileFailed = w.audit.profileFailed || fails
	fails = fails || t.failNext > 0
	t.failNext = max(t.failNext-1, 0)

	return took, fails
}

// runningRecipe is the recipe that an agent is running. Its id is 0 if there is none.
type runningRecipe struct {
	id    uint64
	path  string
	op    lifecycle.Operation
	began time.Duration
	rule  profile.Rule
	fails bool

	imports      []agent.Imports // the imports that the recipe received
	needsRestart bool            // see agent.Ended
}

// beginRecipe simulates the start of a recipe.
func (w *World) beginRecipe(c *client, r agent.Run) {
	i := w.prepareInstance(c, r)

	if r.CopyOnly { // Copying files takes no time.
		c.run = runningRecipe{id: r.ID, path: r.View.Path, op: r.Op, began: w.now, imports: i.applied}
		w.scheduleRecipeEnd(c, 0)
		return
	}

	run, took := w.drawRun(c, i, r)
	text := describeChange(r)
	s := c.machine.findService(run.path)
	updatesProcess := r.Op == lifecycle.Update && !run.fails && s.alive()
	switch {
	case !updatesProcess || !i.needsRestart(r):
		// The recipe does not replace a process.
	case r.NoRestart:
		run.needsRestart = true
		took = 0
	default:
		took = w.restartService(c, i, r.View)
		text = i18n.Join("; ", text, "its process restarts")
	}

	w.noteBegin(run, took, text)

	if r.Op == lifecycle.Start && i.Service {
		w.spawnService(c, run, took)
		run.fails = false
		took = 0
	}

	c.run = run
	w.scheduleRecipeEnd(c, took)
}

// prepareInstance returns the instance that a recipe runs for, and records the files and imports that it has from now
// on.
func (w *World) prepareInstance(c *client, r agent.Run) *instance {
	i := w.lookupCached(c, r.View.Path)
	if i == nil {
		i = &instance{} // An agent may have an instance that the manager has removed.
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
func (w *World) drawRun(c *client, i *instance, r agent.Run) (run runningRecipe, took time.Duration) {
	w.checkImportsPresent(r)
	w.checkProcess(c, r)
	w.checkValues(i, r)
	run = runningRecipe{id: r.ID, path: r.View.Path, op: r.Op, began: w.now, imports: r.View.Imports}
	run.rule = w.options.Profile.Recipe(run.path, w.typeNamesOf(r.View.Component), r.Op)
	if c.machine.continuesProcess(r) {
		return run, timeResolution // A service must not report before its recipe has ended.
	}

	took, run.fails = w.drawOutcome(&i.recipes[r.Op], run.path, r.Op.String(), run.rule)

	return run, w.applySlowdown(c, i, took)
}

// applySlowdown stretches the duration of a recipe by the slowdown faults of its instance and its machine.
func (w *World) applySlowdown(c *client, i *instance, took time.Duration) time.Duration {
	slow := max(1, i.slowdown)
	if m := w.lookupCached(c, c.path); m != nil && m.slowdown > 1 && m != i {
		slow *= m.slowdown
	}

	if slow > 1 {
		took = time.Duration(float64(took) * slow).Round(timeResolution)
	}

	return took
}

func (w *World) noteBegin(r runningRecipe, took time.Duration, text i18n.Text) {
	if took > 0 {
		w.addTrace(trace.Entry{Kind: trace.Recipe, Path: r.path, From: r.op.String(), To: trace.Began, Words: text})
	}
}

// scheduleRecipeEnd schedules the end of the recipe that an agent is running.
func (w *World) scheduleRecipeEnd(c *client, took time.Duration) {
	w.scheduleEvent(c, onRecipeEnded, took, c.run.id<<16|uint64(c.machine.starts)&0xffff)
}

// checkValues records the values that an instance starts with, and checks that its updates and its stop get the same
// values (LC-63).
func (w *World) checkValues(i *instance, r agent.Run) {
	switch r.Op {
	case lifecycle.Start:
		i.StartedWith = r.View.Exports
		i.Service = r.View.Policy.Service()

	case lifecycle.Update, lifecycle.Stop:
		if b, broken := property.Recipe(&i.Instance, r.View.Exports); broken {
			w.recordViolation(b)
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
	// Look the instance up first, because this updates the run counts of removed instances.
	i := w.lookupInstance(path)
	runs := w.truth.removedRuns[runKey{path, op}]
	if i != nil {
		runs += i.recipes[op].count
	}

	return int(runs)
}

// checkImportsPresent checks that an instance has its mandatory imports when it starts or is updated (LC-21, LC-50).
func (w *World) checkImportsPresent(r agent.Run) {
	updateNeedsImports := r.Op == lifecycle.Update && !r.View.Policy.OutlivesImports()
	if r.Op != lifecycle.Start && !updateNeedsImports {
		return
	}

	has := func(prefix string) bool {
		for _, i := range r.View.Imports {
			if i.Prefix == prefix {
				return len(i.From) > 0
			}
		}
		return true // The version that the instance keeps does not import the prefix.
	}

	if missing := property.Missing(w.graph, r.View.Component, has); len(missing) > 0 {
		w.reportViolation(i18n.Raw("LC-50"), r.View.Path, i18n.Textf("runs %s without %v", r.Op.String(), missing))
	}
}

// describeChange describes the change that causes an update.
func describeChange(r agent.Run) i18n.Text {
	switch {
	case r.Change == nil:
		return ""
	case r.Change.Status == lifecycle.DeployedStopped:
		return i18n.Textf("%s disappeared, from %s", r.Change.Prefix, r.Change.Path)
	}
	return i18n.Textf("%s appeared or changed, from %s", r.Change.Prefix, r.Change.Path)
}

// finishRecipe completes the recipe of an agent, and reports the result to the agent.
func (w *World) finishRecipe(c *client, arg uint64) {
	r := c.run
	if c.stateMachine == nil || r.id != arg>>16 || uint64(c.machine.starts)&0xffff != arg&0xffff {
		return
	}

	c.run = runningRecipe{}

	if r.op == lifecycle.Stop {
		c.machine.removeService(r.path)
		w.truth.markSubtree(r.path)
	}

	if r.op == lifecycle.Update && !r.fails && !r.needsRestart {
		if i := w.lookupCached(c, r.path); i != nil && (!i.ignoresUpdates() || i.onlyReplicasDiffer(r.imports)) {
			i.applied = r.imports
			w.truth.notifyVisitor(i)
		}
	}

	exit, reason := r.result()
	w.noteEnd(r, exit, reason)
	w.stepClient(c, agent.Ended{
		ID:           r.id,
		ExitCode:     exit,
		Error:        reason,
		Took:         w.now - r.began,
		NeedsRestart: r.needsRestart,
	})
}

// result returns the exit code of the recipe, and the reason if it fails.
func (r runningRecipe) result() (exit int, reason i18n.Text) {
	if !r.fails {
		return 0, ""
	}
	return max(r.rule.Exit, 1), failureMessage(r.rule, "the recipe failed, as it was told to")
}

// noteEnd adds the end of a recipe to the trace.
func (w *World) noteEnd(r runningRecipe, exit int, reason i18n.Text) {
	took := w.now - r.began
	e := trace.Entry{Kind: trace.Recipe, Path: r.path, From: r.op.String(), To: trace.Ended}
	switch {
	case exit != 0:
		e.To = trace.Failed
		e.Problem = true
		e.Words = i18n.Textf("exit code %d after %s: %s", exit, took, reason)
		e.Failed = e.From
		e.Detail = reason
		w.addTrace(e)
	case took > 0:
		e.Words = i18n.Textf("after %s", took.String())
		w.addTrace(e)
	}
}

// cancelRecipe kills a recipe. The state machine gets the same event as for a failure (LC-132).
func (w *World) cancelRecipe(c *client, e agent.Cancel) {
	if c.run.id == e.ID {
		if c.run.op == lifecycle.Start {
			c.machine.removeService(c.run.path)
		}
		c.run.fails = true
		c.run.rule.Message = "killed"
		c.run.rule.Exit = 137
		w.scheduleRecipeEnd(c, 0)
	}
}

// typeNamesOf returns the names of a component and of the components that it extends, nearest first. Profiles select
// their rules by these names.
func (w *World) typeNamesOf(component string) []string {
	if kinds, ok := w.typeNames[component]; ok {
		return kinds
	}

	kinds := []string{component}
	if c := w.graph.Component(component); c != nil {
		kinds = kinds[:0]
		for _, s := range w.graph.Supers(c) {
			kinds = append(kinds, s.Name)
		}
	}

	w.typeNames[component] = kinds
	return kinds
}
