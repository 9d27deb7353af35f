// Package lab shows a deployment to the terminal.
package lab

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/manager/operation"
	"github.com/roboconf/workbench/simulator/trace"
	"github.com/roboconf/workbench/tui/live"
)

// Run is a deployment that the terminal shows. Another process may manage it: the run has a copy of its state, so no method of the terminal's event
// loop waits for that process. View, Compare, Propose, Accept, Do, Break belong to the event loop.
type Run struct {
	folder   deployment.Record
	release  func() error // ends what Manager started in this process
	machines infrastructure
	shell    []string
	in       Environment
	began    time.Time
	cancel   context.CancelFunc
	work     sync.WaitGroup
	requests chan func(context.Context) error // of the event loop, executed in order
	copied   chan struct{}                    // has a value after state was replaced
	ending   sync.Once

	mu       sync.Mutex
	news     chan struct{}
	over     string // why the run is over; "" while it is not
	progress string // the last text about something that takes time
	entries  []trace.Entry
	lines    []live.Line
	facts    map[string]live.Machine
	state    deployment.View
	silent   bool              // the manager does not answer, so state may be outdated
	exports  map[string]string // of the environment, when the last plan was made
	fresh    bool              // something waits for the next View

	// These belong to the event loop.
	trace   trace.Trace
	log     live.Log
	reasons map[string]string
	view    *live.View
	behind  bool
}

var _ live.Lab = (*Run)(nil)

// Manager makes sure that a process manages a deployment. leave ends what it started in this process.
type Manager func(ctx context.Context, progress func(string)) (f deployment.Record, leave func() error, err error)

// Environment is what a run in an environment has in addition. The last three are for managers on another host.
type Environment struct {
	Foresee func(ctx context.Context, now deployment.View) []string // simulates a plan
	Exports func() map[string]string                                // reads the values that it gives to variables
	Preview func(context.Context) (Pending, error)                  // makes a plan, and changes nothing
	// Restart opens the deployment again, after its manager got this program and the targets of the files.
	Restart func(ctx context.Context, progress func(string)) (live.Lab, error)

	Name  string                                                 // of the deployment, for other commands
	Files func(ctx context.Context, progress func(string)) error // gives the manager the files
	Down  func(ctx context.Context, progress func(string)) error // removes the deployment
}

// In says that the run is in an environment. It is called right after Open.
func (r *Run) In(e Environment) { r.in = e }

// Open connects to the deployment of an application. It changes nothing of the application. shell is the program of roboconf shell, with its first
// arguments.
func Open(ctx context.Context, manage Manager, progress func(string), shell ...string) (*Run, error) {
	r := &Run{
		shell: shell, began: time.Now(), news: make(chan struct{}, 1), requests: make(chan func(context.Context) error, 256), reasons: map[string]string{},
		copied: make(chan struct{}, 1),
	}
	f, leave, err := manage(ctx, func(text string) {
		r.report(text)
		if progress != nil {
			progress(text)
		}
	})
	if err != nil {
		return nil, err
	}
	r.folder, r.release, r.machines = f, leave, infrastructureOf(f)
	revision, err := r.loadHistory(ctx)
	if err != nil {
		return nil, errors.Join(err, leave())
	}
	ctx, r.cancel = context.WithCancel(context.WithoutCancel(ctx))
	first := make(chan struct{})
	r.work.Go(func() { r.followState(ctx, first) })
	r.work.Go(func() { r.followEvents(ctx, revision) })
	for _, follow := range []func(context.Context){r.operate, r.followOutput, r.followMachines, r.followManager} {
		r.work.Go(func() { follow(ctx) })
	}
	<-first
	return r, nil
}

// View returns the deployment as it is now.
func (r *Run) View() *live.View {
	r.mu.Lock()
	entries, lines, machines, fresh, pace, state := r.entries, r.lines, r.facts, r.fresh, r.over, r.state
	silent := r.silent
	r.entries, r.lines, r.fresh = nil, nil, false
	r.mu.Unlock()
	if r.view != nil && !fresh {
		return r.view
	}
	if silent {
		state.App = state.App.Stored()
	}
	r.learn(entries)
	for _, l := range lines {
		r.log.Add(l)
	}
	given := &model.Application{Graph: state.App.Graph, Instances: state.App.Instances, Scripts: state.App.Automation.Scripts}
	given.Descriptor.Name = r.folder.Name
	if given.Graph == nil {
		given.Graph = model.NewGraph(nil, nil)
	}
	if pace == "" {
		pace = r.pace(state.App.Statuses)
	}
	var faults []live.Fault
	for _, f := range state.Faults {
		faults = append(faults, live.Fault{Text: f.Fault, Ends: f.Ends})
	}
	r.view = &live.View{
		Faults: faults, Silent: silent,
		Place: "LAB", Real: r.folder.Recipes == deployment.Run, Now: time.Since(r.began), Pace: pace, App: given,
		Statuses: state.App.Statuses, Automation: state.App.Automation, Reasons: r.reasons,
		Trace: &r.trace, Len: r.trace.Len(), Log: &r.log, Printed: r.log.End(), Machines: machines, Behind: r.behind,
	}
	return r.view
}

// pace returns what the user waits for while machines are created, otherwise what is special about this run.
func (r *Run) pace(statuses []manager.Status) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	creating := slices.ContainsFunc(statuses, func(s manager.Status) bool { return s.Machine && s.State == lifecycle.Deploying })
	switch {
	case creating && r.progress != "":
		return r.progress
	case r.folder.Recipes == deployment.Simulated:
		return "pretended"
	}
	return ""
}

// current returns the copy of the state.
func (r *Run) current() deployment.View {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.state
}

// Compare notes the newest text.
func (r *Run) Compare(want *model.Application) {
	r.mu.Lock()
	exports := r.exports
	r.mu.Unlock()
	want, _ = want.WithValues(exports) // the checker reports unknown names
	if behind := r.current().Behind(want); behind != r.behind {
		r.behind, r.view = behind, nil
	}
}

// Do requests an operation.
func (r *Run) Do(op manager.Op) {
	r.note(trace.Entry{Kind: trace.Operation, Text: operation.Words(op)})
	r.request(operation.Words(op), func(ctx context.Context) error { return deployment.Operate(ctx, r.folder, op) })
}

// Break injects a fault. It is noted when it has happened, see followEvents.
func (r *Run) Break(f fault.Fault) error {
	r.request(f.Fault(), func(ctx context.Context) error { return deployment.Break(ctx, r.folder, f) })
	return nil
}

// Externals returns what the application imports from others.
func (r *Run) Externals(ctx context.Context) ([]live.External, error) {
	all, err := deployment.Externals(ctx, r.folder)
	list := make([]live.External, len(all))
	for i, e := range all {
		list[i] = live.External{Prefix: e.Prefix, Bound: e.Bound, Others: e.Others}
	}
	return list, err
}

// request lets do run after the earlier requests.
func (r *Run) request(words string, do func(context.Context) error) {
	select {
	case r.requests <- do:
	default:
		r.note(trace.Entry{Kind: trace.Operation, Text: words + ": refused, too much waits already", Problem: true})
	}
}

// operate executes requests, one after the other.
func (r *Run) operate(ctx context.Context) {
	for {
		select {
		case do := <-r.requests:
			if err := do(ctx); err != nil && ctx.Err() == nil {
				r.note(trace.Entry{Kind: trace.Operation, Text: "refused: " + err.Error(), Problem: true})
			}
		case <-ctx.Done():
			return
		}
	}
}

// Shell returns the program that opens a shell on a machine: roboconf shell.
func (r *Run) Shell(path string) (*exec.Cmd, error) {
	if status, there := r.current().App.Status(path); !there || !status.Machine || status.Gen == 0 {
		return nil, errors.New(path + " is no machine that runs")
	}
	command := append(slices.Clone(r.shell), "--site", cmp.Or(r.in.Name, r.folder.Reference()), path)
	return exec.Command(command[0], command[1:]...), nil // no context: it ends when the user leaves it
}

// End removes the deployment.
func (r *Run) End() live.Work {
	return func(ctx context.Context, progress func(string)) (err error) {
		var unclean live.Unclean
		tell := func(text string) {
			if line, is := strings.CutPrefix(text, deployment.Unclean); is {
				unclean = append(unclean, line)
			}
			progress(text)
		}
		r.end("it was taken down", func() {
			if r.in.Down != nil {
				err = r.in.Down(ctx, tell)
				return
			}
			_, err = r.folder.OnHost().Down(ctx, r.folder.Reference(), slog.New(slog.DiscardHandler), tell)
		})
		if err == nil && unclean != nil {
			return unclean
		}
		return err
	}
}

// Leave disconnects from the deployment, which keeps running.
func (r *Run) Leave() live.Work {
	return func(context.Context, func(string)) (err error) {
		r.end("it was left", func() { err = r.release() })
		return err
	}
}

// end does the last thing, once. Later callers wait for it.
func (r *Run) end(why string, last func()) {
	r.ending.Do(func() {
		last()
		r.cancel()
		r.mu.Lock()
		r.over, r.fresh = why, true
		close(r.news)
		r.mu.Unlock()
	})
}

// Wait waits for everything that follows the deployment, after its end.
func (r *Run) Wait() { r.work.Wait() }

// News has a value when there is another view.
func (r *Run) News() <-chan struct{} { return r.news }
