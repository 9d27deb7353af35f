package workflow_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/workflow"
	"github.com/roboconf/workbench/workflow/workflowtest"
)

var (
	errDeclined = errors.New("the user has declined")
	errBroken   = errors.New("broken")
)

// world is the project, the user and the manager of a workflow. It keeps one journal of what all three are asked to do.
type world struct {
	t        *testing.T
	project  project
	workflow *workflow.Workflow

	// plans are the plans that the manager makes. Each refusal of an outdated plan moves on to the next one, and the
	// last one is applied.
	plans     []api.Plan
	rehearsal api.Rehearsal
	status    api.Status
	// traffic grows by trafficStep each time that it is read.
	traffic, trafficStep api.Traffic
	// failures has the error of each route that fails. The parts of a response are sent before it.
	failures map[string]error
	// startErrors are the responses to the first requests for a manager.
	startErrors []error
	rollout     []api.ApplyPart
	isStuck     bool // not everything starts
	isEndless   bool // rollouts never end

	// declines names the question that the user declines, as the journal does.
	declines string

	mu       sync.Mutex
	journal  []string
	events   []workflow.Event
	applied  []api.ApplyRequest
	names    []string // the name of the environment that each of these requests has confirmed
	managers []api.ManagerRequest
	reports  []api.FailureReport
	queries  []api.RehearsalQuery
	releases int
}

// project adds the calls that workflowtest.Project does not record.
type project struct {
	workflowtest.Project
	world *world
}

func (p *project) ResendImages(context.Context, []api.PlanImage, workflow.Observer) (bool, error) {
	p.world.note("resend images")
	p.world.plans = p.world.plans[1:]

	return true, nil
}

func (p *project) AdmitToBackups(context.Context, workflow.Observer) { p.world.note("admit") }

// newWorld returns a world with a lab, whose manager makes some plans.
func newWorld(t *testing.T, plans ...api.Plan) *world {
	w := &world{t: t, plans: plans, failures: map[string]error{}}
	w.project.world = w
	w.project.Errors = map[workflowtest.Call]error{}
	w.workflow = &workflow.Workflow{Client: &client.Client{Transport: w.serve}, Project: &w.project}

	return w
}

// update returns a plan that restarts one service, after some edits.
func update(digest string, edits ...func(*api.Plan)) api.Plan {
	p := api.Plan{Digest: digest, Doable: 1, Steps: []api.Step{{Do: "restart", Path: "/web/web", Destroy: true}}}
	for _, edit := range edits {
		edit(&p)
	}

	return p
}

// note adds an entry to the journal, after the calls that the project has got in the meantime.
func (w *world) note(entries ...string) {
	w.mu.Lock()
	defer w.mu.Unlock()

	for _, call := range w.project.TakeCalls() {
		w.journal = append(w.journal, string(call))
	}

	w.journal = append(w.journal, entries...)
}

// expect compares the journal since the last call with a list that is separated by commas.
func (w *world) expect(want string) {
	w.t.Helper()
	w.note()

	w.mu.Lock()
	defer w.mu.Unlock()

	if got := strings.Join(w.journal, ", "); got != want {
		w.t.Errorf("the journal differs:\n got: %s\nwant: %s", got, want)
	}

	w.journal = nil
}

func (w *world) observe(e workflow.Event) {
	switch e := e.(type) {
	case workflow.Planned:
		w.note("show " + e.Proposal.Digest)
	case workflow.PlanOutdated:
		w.note("outdated")
	}

	w.mu.Lock()
	defer w.mu.Unlock()

	w.events = append(w.events, e)
}

// eventsOf returns the events of one type.
func eventsOf[E workflow.Event](w *world) (list []E) {
	w.mu.Lock()
	defer w.mu.Unlock()

	for _, event := range w.events {
		if e, ok := event.(E); ok {
			list = append(list, e)
		}
	}

	return list
}

func (w *world) ask(question string) error {
	w.note(question)
	if question == w.declines {
		return errDeclined
	}

	return nil
}

func (w *world) Approve(_ context.Context, p workflow.Proposal) (workflow.Approval, error) {
	err := w.ask("approve " + p.Digest)
	return workflow.Approval{Confirmed: err == nil}, err
}

func (w *world) Trust(context.Context, workflow.Proposal) error { return w.ask("trust") }

func (w *world) StoreSecrets(_ context.Context, names []string) error {
	return w.ask("store " + strings.Join(names, " "))
}

func (w *world) CopyVolumes(context.Context, workflow.Proposal) (bool, error) {
	return true, w.ask("copy volumes")
}

// serve is the transport to the manager.
func (w *world) serve(ctx context.Context, r client.Request, take client.Take) error {
	values, err := w.respond(ctx, r)
	for _, value := range values {
		text, err := json.Marshal(value)
		if err != nil {
			return err
		}

		if err := take(text); err != nil {
			return err
		}
	}

	return errors.Join(err, w.failures[r.Path])
}

func (w *world) respond(ctx context.Context, r client.Request) ([]any, error) {
	switch q := r.Parameters.(type) {
	case *api.PlanQuery:
		return []any{w.plans[0]}, nil

	case *api.RehearsalQuery:
		w.queries = append(w.queries, *q)
		return []any{w.rehearsal}, nil

	case *api.DiffQuery:
		return []any{api.Diff{Files: []api.FileDiff{{Path: "app.py"}}}}, nil

	case *api.EventQuery: // no agent is missing
		return nil, nil

	case *api.ApplyRequest:
		return w.apply(ctx, *q)

	case *api.ManagerRequest:
		return w.startManager(*q)

	case *api.RolloutQuery:
		return w.reportRollout(ctx, *q)

	case *api.FailureReport:
		w.reports = append(w.reports, *q)
		if q.RollBack {
			w.rollout = []api.ApplyPart{stuckPart, rollbackPart, returnedPart}
		}
		return []any{api.FailureResponse{RollsBack: q.RollBack}}, nil

	case *api.RemovalRequest:
		w.note("remove")
		return nil, nil
	}

	switch r.Path {
	case api.GetStatus.Path:
		return []any{w.status}, nil
	case api.GetUsage.Path:
		w.traffic.Requests += w.trafficStep.Requests
		w.traffic.Errors += w.trafficStep.Errors
		return []any{api.Usage{"/web/web": {Traffic: &w.traffic}}}, nil
	case api.GetStarted.Path:
		return []any{!w.isStuck}, nil
	}

	w.t.Errorf("the manager got the unexpected request %s", r)
	return nil, api.ErrNoRoute
}

func (w *world) apply(ctx context.Context, q api.ApplyRequest) ([]any, error) {
	w.note("apply " + q.Shown)
	w.applied = append(w.applied, q)
	w.names = append(w.names, api.CallerOf(ctx).Confirmed)

	if len(w.plans) > 1 {
		w.plans = w.plans[1:]
	}

	p := w.plans[0]
	parts := []any{api.ApplyPart{Plan: &p}}
	if err := p.Is(q.Shown); err != nil || p.Empty {
		return parts, err
	}

	w.releases++
	return append(parts, api.ApplyPart{Release: w.releases}, api.ApplyPart{Revision: 7}), nil
}

func (w *world) startManager(q api.ManagerRequest) ([]any, error) {
	w.note(strings.TrimSpace("start manager " + q.Shown))
	w.managers = append(w.managers, q)

	if len(w.startErrors) == 0 {
		return []any{api.ManagerPart{Started: true}}, nil
	}

	err := w.startErrors[0]
	w.startErrors = w.startErrors[1:]
	if errors.Is(err, api.ErrOtherPlan) && len(w.plans) > 1 {
		w.plans = w.plans[1:]
	}

	return nil, err
}

func (w *world) reportRollout(ctx context.Context, q api.RolloutQuery) (values []any, err error) {
	w.note(fmt.Sprint("follow ", q.Release))

	if w.isEndless {
		<-ctx.Done()
		w.note(fmt.Sprint("leave ", q.Release))
		return nil, ctx.Err()
	}

	for _, part := range w.rollout {
		values = append(values, part)
	}

	return values, nil
}

// change takes a request all the way, as the commands do.
func (w *world) change(q workflow.Request) (workflow.Receipt, error) {
	c, end := w.workflow.Begin(w.t.Context(), q, w, w.observe)
	defer end()

	_ = c.AwaitBuild() // this fixes the order of the journal, and StartManager reports the error

	if err := c.StartManager(w.t.Context(), api.ManagerRequest{}); err != nil {
		return workflow.Receipt{}, err
	}

	return c.Apply(w.t.Context())
}

// everChanging returns more plans than a workflow tries.
func everChanging() (plans []api.Plan) {
	for n := range 2 * workflow.MaxPlans {
		plans = append(plans, update(fmt.Sprint("p", n)))
	}

	return plans
}

func isNew(p *api.Plan)     { p.New = true }
func isSame(p *api.Plan)    { p.Same = true }
func isBlocked(p *api.Plan) { p.Blockers = []i18n.Text{"the port is in use"} }

func isEmpty(p *api.Plan) {
	p.Empty = true
	p.Doable = 0
	p.Steps = nil
}

func removes(p *api.Plan) {
	p.Steps = append(slices.Clone(p.Steps), api.Step{Do: "undeploy", Path: "/worker", Destroy: true})
}
