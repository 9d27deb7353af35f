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
	lab       Lab
	stale     atomic.Bool // the machines may have changed
	machines  []*machine
	changing  bool                 // a rollout is under way; see Lab.Machines
	handled   int                  // the last save of the last round that reached the machines
	compilers map[string]*compiler // by image
}

// machine is a container of the lab, with the state of its synchronization.
type machine struct {
	Machine
	conn Container
	err  error // why conn is nil
	has  int   // the last save that it has received; 0 if its files are unknown
	seen int   // the last save whose mounted files its programs have read

	programs []patch.Program // nil unless it has the source of a recipe
	owed     bool            // it gets the files that it lacks, even without another save
}

// round is one pass that updates the containers to a save, and collects what happened.
type round struct {
	present.Save
	pending
	routes []*route.Route
	// builtSave is the last save that the images contain, and lastSave is the save to which this round updates.
	built, last int
	// changesSince returns the changes after a save that affect a route.
	since  func(save int, of *route.Route) []change
	report func(present.Save)
	// isOvertaken reports whether the next save is waiting.
	overtaken func() bool
}

// answerTimeout is how long a container may take for a request that runs no program. The container may be paused.
const answerLimit = 10 * time.Second

// forEachParallel calls f for all items concurrently, and waits for the calls to return.
func each[T any](list []T, f func(T)) {
	var work sync.WaitGroup
	for _, item := range list {
		work.Go(func() { f(item) })
	}
	work.Wait()
}

// resetAfterBuild marks all machines for synchronization after a build, and starts the compilers that the routes need.
// It closes the compilers that are outdated or no longer needed.
func (c *copier) begin(ctx context.Context, routes []*route.Route) {
	for _, m := range c.machines {
		m.owed = true
		if m.programs == nil {
			m.has = 0
		}
	}

	before := c.compilers
	c.compilers = map[string]*compiler{}
	for _, r := range routes {
		if r.Flow == nil || c.compilers[r.Image] != nil {
			continue
		}

		if kept := before[r.Image]; kept != nil && kept.has == 0 {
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
	c.begin(context.Background(), nil)
	each(c.machines, (*machine).close)
	c.lab.Close()
}

func (m *machine) close() {
	if m.conn != nil {
		_ = m.conn.Close() // no request is in progress
	}
	m.conn = nil
	m.has = 0
}

// isConnectionLost reports whether the connection to the container has failed.
func (m *machine) lost() bool { return m.conn != nil && m.conn.Err() != nil }

// refreshMachines lists the machines if they may have changed, and connects to the new and the disconnected machines.
func (c *copier) refresh(ctx context.Context) error {
	unknown := func(m *machine) bool { return m.lost() || (m.conn == nil && !errors.Is(m.err, patch.ErrOlderAgent)) }
	if !c.stale.Swap(false) && len(c.machines) > 0 && !slices.ContainsFunc(c.machines, unknown) {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, answerLimit)
	defer cancel()

	list, changing, err := c.lab.Machines(ctx)
	if err != nil {
		c.stale.Store(true)
		return err
	}

	before := c.machines
	c.machines = nil
	c.changing = changing
	for _, found := range list {
		m := &machine{seen: c.handled}
		if at := slices.IndexFunc(before, func(m *machine) bool { return m.Container == found.Container }); at >= 0 {
			m = before[at]
			before = slices.Delete(before, at, at+1)
		}
		m.Machine = found
		c.machines = append(c.machines, m)
	}

	each(before, (*machine).close)

	each(c.machines, func(m *machine) {
		if unknown(m) {
			m.close()
			m.conn, m.err = c.lab.Open(ctx, m.Container)
		}
	})

	return nil
}

// refreshForRound calls refreshMachines. If the round will run a job, it also waits until a running rollout has
// finished, because the rollout may stop the database of the job.
func (c *copier) refreshFor(ctx context.Context, r *round) error {
	if err := c.refresh(ctx); err != nil || !slices.ContainsFunc(c.machines, r.migrates) {
		return err
	}

	defer r.announce("the migration waits for the end of the rollout")()

	for tick := time.Tick(gathered); ; <-tick {
		c.stale.Store(true)
		if err := cmp.Or(c.refresh(ctx), ctx.Err()); err != nil || !c.changing {
			return err
		}
	}
}

// mayRunJobOn reports whether a machine has a job that the round may run.
func (r *round) migrates(m *machine) bool {
	return slices.ContainsFunc(r.routes, func(of *route.Route) bool {
		return slices.ContainsFunc(m.Instances, func(i Instance) bool {
			return i.Job &&
				i.Component == of.Component
		}) &&
			(r.migrate ||
				slices.ContainsFunc(r.since(max(m.has, r.built), of), func(c change) bool { return c.Migrate }))
	})
}

// playRound does the least work that makes the saves of a round visible in the lab, and records the outcome in r. It
// sets r.Rebuild if the saves need a build.
func (c *copier) play(ctx context.Context, r *round) {
	asked := len(r.Files) > 0 || r.migrate

	if r.needsBuild() {
		r.Rebuild = asked
		return
	}

	if err := c.refreshFor(ctx, r); err != nil {
		if asked {
			r.Problems = append(r.Problems, i18n.FromError(err))
		}
		return
	}

	c.findPrograms(ctx, r.routes)
	c.handled = r.last

	tasks := c.tasks(r)
	if r.Rebuild ||
		(!asked && !slices.ContainsFunc(tasks, func(t *task) bool { return t.machine.has == 0 || t.machine.owed })) {
		return // a save that has failed is tried again with the next save
	}

	tasks = slices.DeleteFunc(tasks, func(t *task) bool { return !c.compile(ctx, r, t) })
	if !r.Rebuild {
		c.run(ctx, r, tasks)
	}
}

// runTasks copies the files, then runs the migration jobs, then restarts the programs. It records the outcome in r.
func (c *copier) run(ctx context.Context, r *round, tasks []*task) {
	each(c.machines, func(m *machine) { m.copy(ctx, r.last, tasks) })

	for _, t := range tasks { // one after another, because they may share a database
		if t.Job && t.err == nil && (t.restarts || r.migrate) {
			ended := r.announce(i18n.Textf("saves wait for the job %s", t.Path))
			t.outcome, t.err = t.machine.conn.Restart(ctx, t.Path)
			ended()
		}
	}

	c.restart(ctx, r, slices.DeleteFunc(slices.Clone(tasks), func(t *task) bool { return t.Job || !t.restarts }))

	for _, t := range tasks {
		t.report(&r.Save)
	}

	if len(r.Problems) == 0 {
		r.Note = i18n.Join("; ", r.Note, migrationHint(r.Files, tasks), setupHint(tasks))
	}
}

// needsBuild reports whether an image is missing, or a change since the last build requires a new one.
func (r *round) needsBuild() bool {
	return slices.ContainsFunc(r.routes, func(of *route.Route) bool {
		return (of.Image == "" && !isRecipe(of)) ||
			slices.ContainsFunc(r.since(r.built, of), func(c change) bool { return c.Rebuild })
	})
}

// planTasks returns a task for each instance that lacks changes. For instances that cannot receive them now, it records
// in r that they wait, have failed or need a build.
func (c *copier) tasks(r *round) (tasks []*task) {
	for _, of := range r.routes {
		concerned := len(r.since(r.after, of)) > 0
		for _, m := range c.machines {
			for _, i := range m.Instances {
				switch wanted := concerned || (r.migrate && i.Job); {
				case i.Component != of.Component || len(of.Sources) == 0:
				case isRecipe(of):
					if t := c.recipeTask(r, m, i, of, wanted); t != nil {
						tasks = append(tasks, t)
					}
				case m.Image == of.Image && m.conn != nil:
					t := &task{Instance: i, machine: m, route: of, changes: r.since(m.has, of), after: m.seen}
					t.ignoreOutput()
					if len(t.changes) > 0 || m.has == 0 || wanted {
						tasks = append(tasks, t)
					}
				case !wanted:
				case c.changing || r.inBuild:
					r.Add(present.Waits, i.Path)
				case m.Image != of.Image || errors.Is(m.err, patch.ErrOlderAgent):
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
func (c *copier) compile(ctx context.Context, r *round, t *task) bool {
	if !slices.ContainsFunc(t.changes, func(c change) bool { return c.Compiled != nil && c.save > r.built }) {
		return true
	}

	defer r.announce(i18n.Textf("compiling %s", t.Component))()

	var err error
	compiler := c.compilers[t.route.Image]
	t.programs, err = compiler.run(ctx, r.last, r.since(cmp.Or(compiler.has, r.built), t.route))
	if failed, ok := errors.AsType[*docker.ScriptError](err); ok {
		// go build names each package in a line that begins with #.
		errs := slices.DeleteFunc(lines(failed.Output), func(line string) bool { return line[0] == '#' })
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
func (r *round) announce(what i18n.Text) (ended func() bool) {
	return time.AfterFunc(5*time.Second, func() { r.report(present.Save{Note: what}) }).Stop
}

// restartPrograms restarts the processes of the tasks in parallel, while the load balancers hold back requests. It then
// waits until the programs are ready, or the next save arrives.
func (c *copier) restart(ctx context.Context, r *round, tasks []*task) {
	if len(tasks) == 0 {
		return
	}

	balancers := func(call func(Container, context.Context) error) {
		ctx, cancel := context.WithTimeout(ctx, answerLimit)
		defer cancel()

		var once sync.Once
		each(c.machines, func(m *machine) {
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

	each(tasks, func(t *task) {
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
			if r.overtaken() {
				return
			}
		}
	}()

	each(tasks, func(t *task) {
		if t.err != nil || t.outcome.Failed() || t.outcome.State == patch.Idle {
			return
		}

		defer r.announce(i18n.Textf("%s was restarted, and is not ready yet", t.Path))()

		t.outcome, t.err = t.machine.conn.Settled(settling, t.Path)
		if t.err != nil && settling.Err() != nil {
			t.outcome = patch.Outcome{State: patch.Unready, Cause: "did not answer before the next save"}
			t.err = nil
		}
	})

	if revived {
		c.settle(settling, tasks)
	}
}

// awaitImporters waits until the importers use the restarted programs again. It returns immediately if one of the
// programs has failed.
func (c *copier) settle(ctx context.Context, tasks []*task) {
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
