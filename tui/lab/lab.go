// Package lab shows a deployment to the terminal.
package lab

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"os/exec"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/operation"
	"github.com/roboconf/workbench/runtime/plan/deployed"
	"github.com/roboconf/workbench/simulator/trace"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/workflow"
)

// Run is a deployment that the terminal shows. It has a copy of the manager's state, so that no method on the
// terminal's event loop waits for the manager. View, Compare, Propose, Accept, Confirm, Do, Break and End may only be
// called on that loop.
type Run struct {
	client       *client.Client
	workflow     *workflow.Workflow
	deployment   Deployment
	status       api.Status // the status when the run was opened
	startTime    time.Time
	cancel       context.CancelFunc
	goroutines   sync.WaitGroup
	requests     chan func(context.Context) error // from the event loop, executed in order
	stateChanged chan struct{}                    // has a value after state was replaced
	afterEnd     func(func()) (stop func() bool)  // calls a function when the run ends
	finishOnce   sync.Once
	session      workflow.Saves // nil in an environment
	// tunnel opens the tunnel to the console on its first call. The tunnel is closed when the run ends.
	tunnel func() (*client.Tunnel, error)
	// failedAt has the time of the last failure in the timeline, by path. Only followEvents uses it.
	failedAt map[string]time.Time

	measuring  atomic.Bool   // see Measure
	measureNow chan struct{} // has a value after measuring has changed

	mu              sync.Mutex
	news            chan struct{}
	endReason       i18n.Text                  // why the run is over; "" while it is not
	progress        i18n.Text                  // the last message about a step that takes time
	isBuilding      bool                       // progress belongs to a build of images
	builds          map[string]live.BuildState // never changed in place
	entries         []trace.Entry
	lines           []live.Line
	saves           []present.Save
	machines        map[string]live.Machine
	usage           api.Usage
	gate            api.Gate
	state           api.View
	question        *live.Question // the server's last question
	isManagerSilent bool           // the manager does not answer, so state may be outdated
	change          Change         // what the environment changed in the model at the last plan
	hasChanged      bool           // something has changed since the last View
	// unapplied are the upgrades that the saved files need. They are valid as long as the manager has the files of
	// unappliedTo.
	unapplied   map[string]message.Upgrade
	unappliedTo api.App

	// Only the event loop uses these fields.
	trace         trace.Trace
	log           live.Log
	reasons       map[string]i18n.Text
	view          *live.View
	isBehind      bool
	confirmedName string // see Confirm
}

var _ live.Lab = (*Run)(nil)

// Deployment is the connection to a deployment that a run shows.
type Deployment struct {
	Workflow   *workflow.Workflow
	Disconnect func() error
	Manager    api.ManagerRequest
	Shell      []string // the command line of roboconf shell, up to the path
	OverSSH    bool     // a browser needs a tunnel to the manager
	// CloudServer means that the deployment has a server in a cloud, which is removed with it.
	CloudServer bool
	// NameSources adds the source files of images to the changes of releases; it may be nil.
	NameSources func(context.Context, []api.Release)
	// SourceDiffers reports whether the source of the images, as of the last plan, differs from the source of a
	// release; it may be nil.
	SourceDiffers func(context.Context, api.Origin) bool
	// InDevelopment returns the components that run in development mode; it may be nil.
	InDevelopment func() []string
	// Changes reads what the environment changes in the model; nil on this host.
	Changes func() Change
	// Reopen opens the deployment again, with another manager.
	Reopen func(ctx context.Context, q api.ManagerRequest, progress func(i18n.Text)) (live.Lab, error)
}

// Open connects to the deployment of an application, and starts its manager if necessary. It changes nothing in the
// application.
func Open(ctx context.Context, d Deployment, progress func(i18n.Text)) (*Run, error) {
	r := &Run{
		client:       d.Workflow.Client,
		workflow:     d.Workflow,
		deployment:   d,
		startTime:    time.Now(),
		reasons:      map[string]i18n.Text{},
		news:         make(chan struct{}, 1),
		requests:     make(chan func(context.Context) error, 256),
		stateChanged: make(chan struct{}, 1),
		failedAt:     map[string]time.Time{},
		measureNow:   make(chan struct{}, 1),
	}

	_, err := r.client.Manage(ctx, d.Manager, func(text i18n.Text) {
		r.reportProgress(text)
		if progress != nil {
			progress(text)
		}
	})

	if err == nil {
		r.status, err = r.client.Status(ctx)
	}

	if err != nil {
		return nil, errors.Join(err, d.Disconnect())
	}

	if d.Changes != nil {
		r.change = d.Changes()
	}

	following, cancel := context.WithCancel(context.WithoutCancel(ctx))
	r.cancel = cancel
	r.afterEnd = func(f func()) func() bool { return context.AfterFunc(following, f) }
	r.tunnel = sync.OnceValues(func() (*client.Tunnel, error) { return r.client.OpenTunnel(following) })

	opened := make(chan error, 1)
	r.goroutines.Go(func() { r.followEvents(following, opened) })
	select {
	case err = <-opened:
	case <-ctx.Done():
		err = ctx.Err()
	}

	if err != nil {
		cancel()
		r.Wait()
		return nil, errors.Join(err, d.Disconnect())
	}

	if r.workflow.Destination.IsLab() {
		r.session = r.workflow.Project.WatchSaves(following, r.recordSave)
		r.goroutines.Go(func() {
			<-following.Done()
			r.session.Close()
		})
	}

	r.goroutines.Go(func() { r.runRequests(following) })
	r.goroutines.Go(func() { r.pingManager(following) })
	r.goroutines.Go(func() { r.pollUsage(following) })
	r.goroutines.Go(func() { r.refreshEverySecond(following) })

	return r, nil
}

// Kind returns live.Deployment.
func (r *Run) Kind() live.Kind { return live.Deployment }

// Busy reports whether an instance is between two states. It may only be called on the event loop.
func (r *Run) Busy() bool { return r.View().Moving() }

// View returns the current view of the deployment. It moves the queued entries and lines into the trace and the log,
// and returns the previous view if nothing has changed.
func (r *Run) View() *live.View {
	r.mu.Lock()
	entries := r.entries
	lines := r.lines
	machines := r.machines
	fresh := r.hasChanged
	pace := r.endReason
	state := r.state
	silent := r.isManagerSilent
	question := r.question
	usage := r.usage
	gate := r.gate
	builds := r.builds
	building := r.isBuilding

	if fresh || r.view == nil {
		state.App.Statuses = r.statusesWithUnapplied(state.App)
	}

	r.entries = nil
	r.lines = nil
	r.hasChanged = false
	r.mu.Unlock()

	if r.view != nil && !fresh {
		return r.view
	}

	if silent {
		state.App = state.App.Stored()
		state.App.Automation = state.App.Automation.Stored()
	}

	r.appendToTrace(entries)

	for _, l := range lines {
		r.log.Add(l)
	}

	given := &model.Application{
		Graph:     state.App.Graph,
		Instances: state.App.Instances,
		Scripts:   state.App.Automation.Scripts,
	}

	given.Descriptor.Name = r.status.Name

	if given.Graph == nil {
		given.Graph = model.NewGraph(nil, nil)
	}
	if pace == "" {
		pace = r.paceText(state.App.Statuses)
	}

	var faults []live.Fault
	for _, f := range state.Faults {
		faults = append(faults, live.Fault{Text: f.Fault, Ends: f.Ends})
	}

	r.view = &live.View{
		Faults:      faults,
		Silent:      silent,
		Question:    question,
		Time:        time.Now(),
		Rollout:     state.App.Rollout,
		Barrier:     state.App.Barrier,
		Usage:       usage,
		Gate:        gate,
		CloudServer: r.deployment.CloudServer,
		Builds:      builds,
		Building:    building,
		Place:       "LAB",
		Real:        r.status.Recipes == api.Run,
		Now:         time.Since(r.startTime),
		Pace:        pace,
		App:         given,
		Statuses:    state.App.Statuses,
		Automation:  state.App.Automation,
		Reasons:     r.reasons,
		Trace:       &r.trace,
		Len:         r.trace.Len(),
		Log:         &r.log,
		Printed:     r.log.End(),
		Machines:    machines,
		Behind:      r.isBehind,
	}

	return r.view
}

// paceText returns what the user is waiting for while machines are created or images are built. Otherwise it says
// whether the recipes are only simulated.
func (r *Run) paceText(statuses []manager.Status) i18n.Text {
	r.mu.Lock()
	defer r.mu.Unlock()

	creating := slices.ContainsFunc(statuses, func(s manager.Status) bool {
		return s.Machine &&
			s.State == lifecycle.Deploying
	})

	switch {
	case (creating || r.isBuilding) && r.progress != "":
		return r.progress
	case r.status.Recipes == api.Simulated:
		return "pretended"
	}

	return ""
}

// currentState returns the local copy of the manager's state.
func (r *Run) currentState() api.View {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.state
}

// Change returns an application as it runs in an environment.
type Change func(*model.Application) *model.Application

// Compare records whether the deployment differs from want, which is the newest model in the editor. The next view
// shows the result.
func (r *Run) Compare(want *model.Application) {
	r.mu.Lock()
	change := r.change
	r.mu.Unlock()

	if change != nil {
		want = change(want)
	}

	app := r.currentState().App
	if behind := deployed.IsBehind(app, withVariablesOf(app.Graph, want)); behind != r.isBehind {
		r.isBehind = behind
		r.view = nil
	}
}

// withVariablesOf returns the edited model with the variables of the deployed graph. These variables come from settings
// and builds, so no model in the editor has them.
func withVariablesOf(deployedGraph *model.Graph, edited *model.Application) *model.Application {
	if deployedGraph == nil || edited.Graph == nil {
		return edited
	}

	var policies map[string]model.Policy
	for name, p := range deployedGraph.Policies() {
		if own := edited.Graph.Policy(name); p.Variables != "" && own.Variables == "" {
			if policies == nil {
				policies = maps.Collect(maps.All(edited.Graph.Policies()))
			}
			own.Variables = p.Variables
			policies[name] = own
		}
	}

	if policies == nil {
		return edited
	}

	with := *edited
	with.Graph = edited.Graph.WithPolicies(policies)
	return &with
}

// Confirm sets the name of the environment that the next calls of Do, Break, Resolve and End send as confirmation.
func (r *Run) Confirm(typed string) { r.confirmedName = typed }

// Do adds an operation to the timeline, and sends it to the manager in the background.
func (r *Run) Do(op manager.Op) {
	r.queueEntry(trace.Entry{Kind: trace.Operation, Words: operation.Text(op)})
	r.enqueueRequest(operation.Text(op), func(ctx context.Context) error { return r.client.Operate(ctx, op) })
}

// Break injects a fault in the background, and always returns nil. The fault appears in the timeline when it has
// happened, see handleUpdate.
func (r *Run) Break(f fault.Fault) error {
	r.enqueueRequest(fault.Words(f), func(ctx context.Context) error {
		return client.Post(ctx, r.client, api.PostFault, api.FaultRequest{Fault: f.Fault()})
	})
	return nil
}

// Externals returns what the application imports from others.
func (r *Run) Externals(ctx context.Context) ([]live.External, error) {
	all, err := client.Get(ctx, r.client, api.GetExternals, api.None{})
	list := make([]live.External, len(all))
	for i, e := range all {
		list[i] = live.External{Prefix: e.Prefix, Bound: e.Bound, Others: e.Others}
	}

	return list, err
}

// enqueueRequest queues do to run after the earlier requests. If the server wants a confirmation, the next view has a
// question. If the queue is full, the request is refused in the timeline.
func (r *Run) enqueueRequest(words i18n.Text, do func(context.Context) error) {
	confirmed := r.confirmedName
	send := func(ctx context.Context) error {
		err := do(api.WithConfirmation(ctx, confirmed))
		if errors.Is(err, api.ErrConfirm) {
			r.setQuestion(&live.Question{
				Words: words,
				Name:  api.Arg(err, "environment"),
				Retry: func() { r.enqueueRequest(words, do) },
			})
		}

		return err
	}

	select {
	case r.requests <- send:
	default:
		r.queueEntry(trace.Entry{
			Kind:    trace.Operation,
			Words:   i18n.Textf("%s: refused, too much waits already", words),
			Problem: true,
		})
	}
}

// setQuestion stores a question for the next view.
func (r *Run) setQuestion(q *live.Question) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.question = q
	r.markChanged()
}

// runRequests executes the queued requests one after another, and adds their errors to the timeline.
func (r *Run) runRequests(ctx context.Context) {
	for {
		select {
		case do := <-r.requests:
			if err := do(ctx); err != nil && ctx.Err() == nil {
				r.queueEntry(trace.Entry{Kind: trace.Operation, Words: i18n.Textf("refused: %s", err), Problem: true})
			}
		case <-ctx.Done():
			return
		}
	}
}

// Shell returns the program that opens a shell on a machine or in an instance.
func (r *Run) Shell(path string) (*exec.Cmd, error) {
	view := r.View()
	machine := view.MachineOf(path)
	if status, there := r.currentState().App.Status(machine); !there || !status.Machine || status.Gen == 0 {
		return nil, i18n.Errorf(i18n.Textf("%s is no machine that runs", cmp.Or(machine, path)))
	}

	verb, path := view.ShellOf(path)
	command := slices.Concat(r.deployment.Shell[:1], []string{verb}, r.deployment.Shell[2:], []string{path})
	return exec.Command(command[0], command[1:]...), nil // no context, because it runs until the user leaves it
}

// End returns the work that removes the deployment and ends the run.
func (r *Run) End() live.Work {
	confirmed := r.confirmedName
	return func(ctx context.Context, progress func(i18n.Text)) (err error) {
		var removal api.Removal
		r.finish("it was taken down", func() {
			removal, err = r.client.Remove(api.WithConfirmation(ctx, confirmed), api.RemovalRequest{}, progress)
			err = errors.Join(err, r.deployment.Disconnect())
		})

		if err == nil && removal.Unclean != nil {
			return live.UncleanError(removal.Unclean)
		}

		return err
	}
}

// Leave returns the work that disconnects from the deployment, which keeps running.
func (r *Run) Leave() live.Work {
	return func(context.Context, func(i18n.Text)) (err error) {
		r.finish("it was left", func() { err = r.deployment.Disconnect() })
		return err
	}
}

// finish calls cleanup, stops the goroutines of the run, and closes the channel of News. Only the first call has an
// effect; later callers wait for it.
func (r *Run) finish(reason i18n.Text, cleanup func()) {
	r.finishOnce.Do(func() {
		cleanup()
		r.cancel()

		r.mu.Lock()
		r.endReason = reason
		r.hasChanged = true
		close(r.news)
		r.mu.Unlock()
	})
}

// Wait waits for the goroutines that follow the deployment. They return after the run has ended.
func (r *Run) Wait() { r.goroutines.Wait() }

// News returns a channel that has a value when there is a new view. It is closed when the run ends.
func (r *Run) News() <-chan struct{} { return r.news }
