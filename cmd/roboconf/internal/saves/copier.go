package saves

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/build/route"
	"github.com/roboconf/workbench/runtime/patch"
)

// copier keeps a connection to each container, and knows which saves each container has received.
type copier struct {
	lab         Lab
	isStale     atomic.Bool // the machines may have changed
	machines    []*machine
	inRollout   bool                 // a rollout is under way; see Lab.Machines
	handledSave int                  // the last save of the last round that reached the machines
	compilers   map[string]*compiler // by image
}

// machine is a container of the lab, with the state of its synchronization.
type machine struct {
	Machine
	conn         Container
	err          error // why conn is nil
	receivedSave int   // the last save that it has received; 0 if its files are unknown
	seenSave     int   // the last save whose mounted files its programs have read

	programs  []patch.Program // nil unless it has the source of a recipe
	needsSync bool            // it gets the files that it lacks, even without another save
}

// round is one pass that updates the containers to a save, and collects what happened.
type round struct {
	present.Save
	pendingSaves
	routes []*route.Route
	// builtSave is the last save that the images contain, and lastSave is the save to which this round updates.
	builtSave, lastSave int
	// changesSince returns the changes after a save that affect a route.
	changesSince func(save int, rt *route.Route) []change
	report       func(present.Save)
	// isOvertaken reports whether the next save, or an overdue build, is waiting.
	isOvertaken func() bool
}

// answerTimeout is how long a container may take for a request that runs no program. The container may be paused.
const answerTimeout = 10 * time.Second

// forEachParallel calls f for all items concurrently, and waits for the calls to return.
func forEachParallel[T any](list []T, f func(T)) {
	var work sync.WaitGroup
	for _, item := range list {
		work.Go(func() { f(item) })
	}
	work.Wait()
}

// resetAfterBuild marks all machines for synchronization after a build, and starts the compilers that the routes need.
// It closes the compilers that are outdated or no longer needed.
func (c *copier) resetAfterBuild(ctx context.Context, routes []*route.Route) {
	for _, m := range c.machines {
		m.needsSync = true
		if m.programs == nil {
			m.receivedSave = 0
		}
	}

	before := c.compilers
	c.compilers = map[string]*compiler{}
	for _, r := range routes {
		if r.Flow == nil || c.compilers[r.Image] != nil {
			continue
		}

		if kept := before[r.Image]; kept != nil && kept.lastSave == 0 {
			c.compilers[r.Image] = kept
			delete(before, r.Image)
		} else if stage, ok := r.Flow.Compiler(); ok {
			c.compilers[r.Image] = startCompiler(ctx, c.lab, r.Component, stage)
		}
	}

	for _, old := range before {
		old.close()
	}
}

func (c *copier) close() {
	c.resetAfterBuild(context.Background(), nil)
	forEachParallel(c.machines, (*machine).close)
	c.lab.Close()
}

func (m *machine) close() {
	if m.conn != nil {
		_ = m.conn.Close() // no request is in progress
	}
	m.conn = nil
	m.receivedSave = 0
}

// isConnectionLost reports whether the connection to the container has failed.
func (m *machine) isConnectionLost() bool { return m.conn != nil && m.conn.Err() != nil }

// refreshMachines lists the machines if they may have changed, and connects to the new and the disconnected machines.
func (c *copier) refreshMachines(ctx context.Context) error {
	unknown := func(m *machine) bool {
		return m.isConnectionLost() ||
			(m.conn == nil && !errors.Is(m.err, patch.ErrOlderAgent))
	}
	if !c.isStale.Swap(false) && len(c.machines) > 0 && !slices.ContainsFunc(c.machines, unknown) {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()

	list, changing, err := c.lab.Machines(ctx)
	if err != nil {
		c.isStale.Store(true)
		return err
	}

	before := c.machines
	c.machines = nil
	c.inRollout = changing
	for _, found := range list {
		m := &machine{seenSave: c.handledSave}
		if at := slices.IndexFunc(before, func(m *machine) bool { return m.Container == found.Container }); at >= 0 {
			m = before[at]
			before = slices.Delete(before, at, at+1)
		}
		m.Machine = found
		c.machines = append(c.machines, m)
	}

	forEachParallel(before, (*machine).close)

	forEachParallel(c.machines, func(m *machine) {
		if unknown(m) {
			m.close()
			m.conn, m.err = c.lab.Open(ctx, m.Container)
		}
	})

	return nil
}

// refreshForRound calls refreshMachines. If the round will run a job, it also waits until a running rollout has
// finished, because the rollout may stop the database of the job.
func (c *copier) refreshForRound(ctx context.Context, r *round) error {
	if err := c.refreshMachines(ctx); err != nil || !slices.ContainsFunc(c.machines, r.mayRunJobOn) {
		return err
	}

	defer r.announceIfSlow("the migration waits for the end of the rollout")()

	for tick := time.Tick(labChangeDelay); ; <-tick {
		c.isStale.Store(true)
		if err := cmp.Or(c.refreshMachines(ctx), ctx.Err()); err != nil || !c.inRollout {
			return err
		}
	}
}

// mayRunJobOn reports whether a machine has a job that the round may run.
func (r *round) mayRunJobOn(m *machine) bool {
	return slices.ContainsFunc(r.routes, func(rt *route.Route) bool {
		return slices.ContainsFunc(m.Instances, func(i Instance) bool {
			return i.Job &&
				i.Component == rt.Component
		}) &&
			(r.migrate ||
				slices.ContainsFunc(r.changesSince(max(m.receivedSave, r.builtSave), rt),
					func(c change) bool { return c.Migrate }))
	})
}

// playRound does the least work that makes the saves of a round visible in the lab, and records the outcome in r. It
// sets r.Rebuild if the saves need a build.
func (c *copier) playRound(ctx context.Context, r *round) {
	asked := len(r.Files) > 0 || r.migrate

	if r.needsBuild() {
		r.Rebuild = asked
		return
	}

	if err := c.refreshForRound(ctx, r); err != nil {
		if asked {
			r.Problems = append(r.Problems, i18n.FromError(err))
		}
		return
	}

	c.findPrograms(ctx, r.routes)
	c.handledSave = r.lastSave

	tasks := c.planTasks(r)
	if r.Rebuild ||
		(!asked && !slices.ContainsFunc(tasks, func(t *task) bool {
			return t.machine.receivedSave == 0 ||
				t.machine.needsSync
		})) {
		return // a save that has failed is tried again with the next save
	}

	tasks = slices.DeleteFunc(tasks, func(t *task) bool { return !c.compileForTask(ctx, r, t) })
	if !r.Rebuild {
		c.runTasks(ctx, r, tasks)
	}
}

// runTasks copies the files, then runs the migration jobs, then restarts the programs. It records the outcome in r.
func (c *copier) runTasks(ctx context.Context, r *round, tasks []*task) {
	forEachParallel(c.machines, func(m *machine) { m.copyFiles(ctx, r.lastSave, tasks) })

	for _, t := range tasks { // one after another, because they may share a database
		if t.Job && t.err == nil && (t.restarts || r.migrate) {
			ended := r.announceIfSlow(i18n.Textf("saves wait for the job %s", t.Path))
			t.outcome, t.err = t.machine.conn.Restart(ctx, t.Path)
			ended()
		}
	}

	c.restartPrograms(ctx, r,
		slices.DeleteFunc(slices.Clone(tasks), func(t *task) bool { return t.Job || !t.restarts }))

	for _, t := range tasks {
		t.addToReport(&r.Save)
	}

	if len(r.Problems) == 0 {
		r.Note = i18n.Join("; ", r.Note, migrationHint(r.Files, tasks), setupHint(tasks))
	}
}

// needsBuild reports whether an image is missing, or a change since the last build requires a new one.
func (r *round) needsBuild() bool {
	return slices.ContainsFunc(r.routes, func(rt *route.Route) bool {
		return (rt.Image == "" && !isRecipe(rt)) ||
			slices.ContainsFunc(r.changesSince(r.builtSave, rt), func(c change) bool { return c.Rebuild })
	})
}

// planTasks returns a task for each instance that lacks changes. For instances that cannot receive them now, it records
// in r that they wait, have failed or need a build.
func (c *copier) planTasks(r *round) (tasks []*task) {
	for _, rt := range r.routes {
		concerned := len(r.changesSince(r.handledSave, rt)) > 0
		for _, m := range c.machines {
			for _, i := range m.Instances {
				switch wanted := concerned || (r.migrate && i.Job); {
				case i.Component != rt.Component || len(rt.Sources) == 0:
				case isRecipe(rt):
					if t := c.recipeTask(r, m, i, rt, wanted); t != nil {
						tasks = append(tasks, t)
					}
				case m.Image == rt.Image && m.conn != nil:
					t := &task{
						Instance:     i,
						machine:      m,
						route:        rt,
						changes:      r.changesSince(m.receivedSave, rt),
						newAfterSave: m.seenSave,
					}
					t.ignoreJobOutput()
					if len(t.changes) > 0 || m.receivedSave == 0 || wanted {
						tasks = append(tasks, t)
					}
				case !wanted:
				case c.inRollout || r.inBuild:
					r.Add(present.Waits, i.Path)
				case m.Image != rt.Image || errors.Is(m.err, patch.ErrOlderAgent):
					r.Rebuild = true
				default:
					r.Fail("%s did not get it: %s", i.Path, m.err)
				}
			}
		}
	}

	return tasks
}

// compileForTask adds the compiled programs to a task that needs them, and returns whether the task can continue. A
// failure is recorded in r.
func (c *copier) compileForTask(ctx context.Context, r *round, t *task) bool {
	if !slices.ContainsFunc(t.changes, func(c change) bool { return c.Compiled != nil && c.save > r.builtSave }) {
		return true
	}

	defer r.announceIfSlow(i18n.Textf("compiling %s", t.Component))()

	var err error
	compiler := c.compilers[t.route.Image]
	t.programs, err = compiler.compile(ctx, r.lastSave, r.changesSince(cmp.Or(compiler.lastSave, r.builtSave), t.route))
	if failed, ok := errors.AsType[*docker.ScriptError](err); ok {
		// go build names each package in a line that begins with #.
		errs := slices.DeleteFunc(splitLines(failed.Output), func(line string) bool { return line[0] == '#' })
		r.Fail("not compiled: %s", strings.Join(errs[:min(1, len(errs))], ""))
		if len(errs) > 1 {
			r.Output = errs
		}
	} else if err != nil { // a full build can do what the compiler's container cannot
		r.Rebuild = len(r.Files) > 0
	}

	return err == nil
}

// announceIfSlow tells the user what the round is waiting for, unless the returned function is called within five
// seconds.
func (r *round) announceIfSlow(what i18n.Text) (stop func() bool) {
	return time.AfterFunc(5*time.Second, func() { r.report(present.Save{Note: what}) }).Stop
}

// restartPrograms restarts the processes of the tasks in parallel, while the load balancers hold back requests. It then
// waits until the programs are ready, or the next save arrives.
func (c *copier) restartPrograms(ctx context.Context, r *round, tasks []*task) {
	if len(tasks) == 0 {
		return
	}

	balancers := func(call func(Container, context.Context) error) {
		ctx, cancel := context.WithTimeout(ctx, answerTimeout)
		defer cancel()

		var once sync.Once
		forEachParallel(c.machines, func(m *machine) {
			if m.conn == nil {
				return
			}

			if err := call(m.conn, ctx); err != nil {
				_ = m.conn.Close() // this also releases the requests
				once.Do(func() { r.Note = i18n.Textf("%s may not have held requests: %s", m.Path, err) })
			}
		})
	}

	balancers(Container.Hold)

	forEachParallel(tasks, func(t *task) {
		var err error
		t.outcome, err = t.machine.conn.Restart(ctx, t.Path)
		t.err = cmp.Or(t.err, err)
	})

	balancers(Container.Release)

	for _, t := range tasks {
		if t.outcome.GaveUp {
			r.Note = i18n.Textf("gave up on a request that %s did not answer in time; timeout.stop gives it longer",
				t.Component)
			break
		}

		if t.outcome.Killed {
			r.Note = i18n.Textf("%s did not end in time and was killed; timeout.stop gives it longer", t.Component)
		}
	}

	revived := slices.ContainsFunc(tasks, func(t *task) bool { return t.outcome.Revived || t.Failed || t.Starting })
	settling, stop := context.WithCancel(ctx)
	defer stop()

	go func() { // the check of a program may wait at a breakpoint
		defer stop()
		for tick := time.Tick(time.Second); settling.Err() == nil; {
			<-tick
			if r.isOvertaken() {
				return
			}
		}
	}()

	forEachParallel(tasks, func(t *task) {
		if t.err != nil || t.outcome.Failed() || t.outcome.State == patch.Idle {
			return
		}

		defer r.announceIfSlow(i18n.Textf("%s was restarted, and is not ready yet", t.Path))()

		t.outcome, t.err = t.machine.conn.Settled(settling, t.Path)
		if t.err != nil && settling.Err() != nil {
			t.outcome = patch.Outcome{State: patch.Unready, Cause: "did not answer before the next save"}
			t.err = nil
		}
	})

	if revived {
		c.awaitImporters(settling, tasks)
	}
}

// awaitImporters waits until the importers use the restarted programs again. It returns immediately if one of the
// programs has failed.
func (c *copier) awaitImporters(ctx context.Context, tasks []*task) {
	var ready []string
	for _, t := range tasks {
		if t.outcome.Failed() {
			return
		} else if t.err == nil && t.outcome.State != patch.Idle {
			ready = append(ready, t.Path)
		}
	}

	c.lab.Settle(ctx, ready)
}
