package remote

import (
	"cmp"
	"context"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/target"
)

// Machine is the server of a one-server environment in a cloud.
type Machine interface {
	// Find returns the running machine, or the zero value if Create has not completed it. It changes nothing.
	Find(ctx context.Context) (RunningMachine, error)
	// Review says what the machine costs, and what Create would do. It changes nothing.
	Review(ctx context.Context) (MachineReview, error)
	// Create creates the machine with its data volume, or updates its firewall and labels to match the environment.
	// Afterwards, SSH reaches an account that can use sudo. Create is idempotent.
	Create(ctx context.Context, progress func(i18n.Text)) (RunningMachine, error)
	// Remove removes the machine, even if it is incomplete. The data volume is kept for the next machine, unless volume
	// is set.
	Remove(ctx context.Context, volume bool, progress func(i18n.Text)) error
	// Left returns the id of the machine or, if there is none, the resources that it has left in its cloud. It changes
	// nothing.
	Left(ctx context.Context) (machine string, left []target.Leftover, err error)
}

// RunningMachine says how SSH reaches a Machine, and until when.
type RunningMachine struct {
	environment.Host
	Expires time.Time // zero for never
}

// withExpiry wraps take so that the machine's expiry is added to a status, because only the cloud knows it.
func (r *Application) withExpiry(take client.Take) client.Take {
	r.mu.Lock()
	defer r.mu.Unlock()

	end := r.expires
	if end.IsZero() {
		return take
	}

	return withChange(take, func(st *api.Status) error {
		st.Expires = end
		return nil
	})
}

// ErrMachineOff is wrapped by the error of Machine.Find for a complete server that is not running. Create starts such a
// server.
var ErrMachineOff = i18n.Errorf("the server does not run")

// MachineReview is what a plan says about a Machine.
type MachineReview struct {
	Lines    []planline.Line
	Blockers []i18n.Text // why the plan would be refused
	Expenses *api.Expenses
}

// addTo inserts the review before the lines of a plan, and adds its steps, blockers and expenses to the plan.
func (m MachineReview) addTo(p *api.Plan) {
	var lines []planline.Line
	for _, reason := range m.Blockers {
		lines = append(lines, planline.Refusalf(reason))
	}

	for _, l := range m.Lines {
		lines = append(lines, l)
		if l.IsStep() {
			p.Doable++
			p.Empty = false
		}
	}

	p.SetLines(append(lines, p.Lines...))
	p.Blockers = append(p.Blockers, m.Blockers...)
	p.Expenses = cmp.Or(m.Expenses, p.Expenses)
}

// confirmAndRemoveMachine checks the caller's confirmation and removes the machine. It is used when no gateway has
// checked the confirmation.
func (r *Application) confirmAndRemoveMachine(ctx context.Context, volume bool) error {
	action := i18n.Text("remove the server")
	if volume {
		action = "remove the server and its data"
	}

	if err := api.CallerOf(ctx).Confirm(r.env.Name, action); err != nil {
		return err
	}

	return r.Machine.Remove(ctx, volume, r.Progress)
}

// removeSilentMachine removes a machine on which no gateway can run. A machine that is off or lost may hold a protected
// deployment, so removing it requires the name of the environment.
func (r *Application) removeSilentMachine(ctx context.Context, volume, lost bool, take client.Take) error {
	r.mu.Lock()
	defer r.mu.Unlock()

	if !lost && r.machineOffErr == nil && !r.state.Deployed {
		return cmp.Or(r.confirmAndRemoveMachine(ctx, volume), r.notDeployedError())
	}

	caller := api.CallerOf(ctx)
	caller.Interactive = true
	if err := r.confirmAndRemoveMachine(api.WithCaller(ctx, caller), volume); err != nil {
		return err
	}

	removed := api.Removal{Application: api.Application{Name: r.name, Source: r.Dir}, Environment: r.env.Name}
	return sendValue(api.RemovalPart{Removed: &removed}, take)
}

// removeMachine removes the machine after the application has been removed. confirmed is set if a gateway removed the
// application. The machine is kept if it has other applications, and after a refused first push, because a new machine
// would have another address.
func (r *Application) removeMachine(ctx context.Context, volume, confirmed bool) error {
	has, err := r.conn.callScript(ctx, nil, "holds")
	if err != nil {
		return err
	}

	if has["deployments"] != "" || r.firstPushPending {
		r.Progress(i18n.Textf("the server %s stays, and costs money; once nothing runs there, %s removes it",
			r.conn.String(), r.CommandLine("destroy")))
		return nil
	}

	_ = r.tunnel.close() // the gateway has already answered
	r.tunnel = nil
	r.stage = stageUnknown

	if !confirmed {
		return r.confirmAndRemoveMachine(ctx, volume)
	}

	return r.Machine.Remove(ctx, volume, r.Progress)
}
