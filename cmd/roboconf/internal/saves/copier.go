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

// copier keeps a stream to each container, and knows which saves that has got.
type copier struct {
	lab       Lab
	stale     atomic.Bool // the machines may have changed
	machines  []*machine
	changing  bool                 // see Lab.Machines
	handled   int                  // the last save of the last round that reached the machines
	compilers map[string]*compiler // by image
}

type machine struct {
	Machine
	conn Container
	err  error // why conn is nil
	has  int   // the last save that it has got; 0 if it may have any files
	seen int   // the last save whose mounted files its programs have read

	programs []patch.Program // nil unless it has the source of a recipe
	owed     bool            // it gets what it lacks also without another save
}

// round brings the containers up to a save, and collects what happened.
type round struct {
	present.Save
	pending
	routes      []*route.Route
	built, last int
	since       func(save int, of *route.Route) []change
	report      func(present.Save)
	overtaken   func() bool // reports whether the next save waits
}

// answerLimit is how long a container may take for what needs no program. It may be paused.
const answerLimit = 10 * time.Second

func each[T any](list []T, f func(T)) {
	var work sync.WaitGroup
	for _, item := range list {
		work.Go(func() { f(item) })
	}
	work.Wait()
}

// begin follows a build.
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
		_ = m.conn.Close() // nothing is under way
	}
	m.conn = nil
	m.has = 0
}

func (m *machine) lost() bool { return m.conn != nil && m.conn.Err() != nil }

// refresh lists the machines if they may have changed, and connects to new ones.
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

// refreshFor is refresh. If a job will run, it also waits for the end of a rollout, which may stop its database.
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

// migrates reports whether a machine has a job that the round may run.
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

// play does the least that makes the saves of a round visible.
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
		return // a save that has failed is tried again with the next one
	}

	tasks = slices.DeleteFunc(tasks, func(t *task) bool { return !c.compile(ctx, r, t) })
	if !r.Rebuild {
		c.run(ctx, r, tasks)
	}
}

// run copies, then migrates, then restarts.
func (c *copier) run(ctx context.Context, r *round, tasks []*task) {
	each(c.machines, func(m *machine) { m.copy(ctx, r.last, tasks) })

	for _, t := range tasks { // in turn, because they may share a database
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

func (r *round) needsBuild() bool {
	return slices.ContainsFunc(r.routes, func(of *route.Route) bool {
		return (of.Image == "" && !isRecipe(of)) ||
			slices.ContainsFunc(r.since(r.built, of), func(c change) bool { return c.Rebuild })
	})
}

// tasks returns what the instances lack. It notes those that cannot get it.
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

// compile adds compiled programs to a task that needs them, and reports whether it goes on.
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
	} else if err != nil { // the builder can do what that container cannot
		r.Rebuild = len(r.Files) > 0
	}

	return err == nil
}

// announce says what the round waits for, unless that ends soon.
func (r *round) announce(what i18n.Text) (ended func() bool) {
	return time.AfterFunc(5*time.Second, func() { r.report(present.Save{Note: what}) }).Stop
}

// restart replaces the processes of some tasks at once, while balancers hold the requests.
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
				_ = m.conn.Close() // that ends a hold too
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

// settle waits until importers have the programs that run again, unless one has failed.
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
