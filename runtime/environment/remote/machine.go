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

// Machine is the one server of an environment in a cloud.
type Machine interface {
	// Find returns the zero value if Create has not completed it. It changes nothing.
	Find(ctx context.Context) (RunningMachine, error)
	// Review says what it costs, and what Create would do. It changes nothing.
	Review(ctx context.Context) (MachineReview, error)
	// Create creates it with its data volume, or brings its firewall and labels in line with the environment. Then SSH
	// reaches an account with sudo. It may be repeated.
	Create(ctx context.Context, progress func(i18n.Text)) (RunningMachine, error)
	// Remove removes it, also if it is incomplete. The next one finds the data volume again, unless that goes too.
	Remove(ctx context.Context, volume bool, progress func(i18n.Text)) error
	// Left returns its id, or else what it has left in its cloud. It changes nothing.
	Left(ctx context.Context) (machine string, left []target.Leftover, err error)
}

// RunningMachine says how SSH reaches a Machine, and until when.
type RunningMachine struct {
	environment.Host
	Expires time.Time // zero for never
}

// withExpiry returns a function that adds the end of the machine to a status, because only its cloud knows that.
func (r *Application) withExpiry(take client.Take) client.Take {
	r.mu.Lock()
	defer r.mu.Unlock()

	end := r.expires
	if end.IsZero() {
		return take
	}

	return changing(take, func(st *api.Status) error {
		st.Expires = end
		return nil
	})
}

// ErrMachineOff is in the error of Machine.Find for a complete server that does not run. Create starts it.
var ErrMachineOff = i18n.Errorf("the server does not run")

// MachineReview is what a plan says about a Machine.
type MachineReview struct {
	Lines    []planline.Line
	Blockers []i18n.Text // why it would be refused
	Expenses *api.Expenses
}

// addTo puts the review before the lines of a plan.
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

// removeUnusedMachine removes the machine when no gateway has asked for the confirmation.
func (r *Application) removeUnusedMachine(ctx context.Context, volume bool) error {
	action := i18n.Text("remove the server")
	if volume {
		action = "remove the server and its data"
	}

	if err := api.CallerOf(ctx).Confirm(r.env.Name, action); err != nil {
		return err
	}

	return r.Machine.Remove(ctx, volume, r.Progress)
}

// removeSilentMachine removes a machine that has no gateway. One that is off or lost may have a protected deployment,
// so that needs the name of the environment.
func (r *Application) removeSilentMachine(ctx context.Context, volume, lost bool, take client.Take) error {
	r.mu.Lock()
	defer r.mu.Unlock()

	if !lost && r.off == nil && !r.state.Deployed {
		return cmp.Or(r.removeUnusedMachine(ctx, volume), r.notDeployed())
	}

	caller := api.CallerOf(ctx)
	caller.Interactive = true
	if err := r.removeUnusedMachine(api.WithCaller(ctx, caller), volume); err != nil {
		return err
	}

	removed := api.Removal{Application: api.Application{Name: r.name, Source: r.Dir}, Environment: r.env.Name}
	return pass(api.RemovalPart{Removed: &removed}, take)
}

// removeMachine removes the machine after the application. confirmed is set if a gateway has removed that. The machine
// stays for other applications, and after a first push that was refused, because a new one has another address.
func (r *Application) removeMachine(ctx context.Context, volume, confirmed bool) error {
	has, err := r.conn.call(ctx, nil, "holds")
	if err != nil {
		return err
	}

	if has["deployments"] != "" || r.unapplied {
		r.Progress(i18n.Textf("the server %s stays, and costs money; once nothing runs there, %s removes it",
			r.conn.String(), r.CommandLine("destroy")))
		return nil
	}

	_ = r.tunnel.close() // it has answered
	r.tunnel = nil
	r.stage = unseen

	if !confirmed {
		return r.removeUnusedMachine(ctx, volume)
	}

	return r.Machine.Remove(ctx, volume, r.Progress)
}
