package remote

import (
	"cmp"
	"context"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

// Pod is a host in a cluster that only exists for a manager.
type Pod interface {
	Runner
	// Exists reports whether it is installed.
	Exists(ctx context.Context) (bool, error)
	// Install creates it, or brings it in line with the environment. Then it runs.
	Install(ctx context.Context, progress func(i18n.Text)) error
	// Await waits until it runs.
	Await(ctx context.Context, progress func(i18n.Text)) error
	// Unused reports whether it does not run, and has no machines.
	Unused(ctx context.Context) (bool, error)
	// Remove removes it. The next one finds the files again if they are kept.
	Remove(ctx context.Context, keepFiles bool, progress func(i18n.Text)) error
}

// withoutPod answers a request unless that needs the pod. While there is none, Options.StandIn answers those that only
// look at the cluster, so that a plan creates nothing.
func (r *Application) withoutPod(ctx context.Context, request client.Request, take client.Take) (done bool, err error) {
	r.mu.Lock()
	exists := r.Pod == nil || r.tunnel != nil
	lent := r.lent
	r.mu.Unlock()

	if !exists {
		if exists, err = r.Pod.Exists(ctx); err != nil {
			return true, err
		}
	}

	_, removes := request.Parameters.(*api.RemovalRequest)
	if removes && !exists {
		r.Progress(i18n.Textf("%s does not exist; a deployment in another namespace or cluster is not found",
			r.Pod.String()))
	}

	if removes && exists && r.Pod != nil {
		// Only a gateway can ask for the confirmation of a protected environment, so the files stay.
		if unused, err := r.Pod.Unused(ctx); err != nil {
			return true, err
		} else if unused {
			return true, cmp.Or(r.Pod.Remove(ctx, true, r.Progress), r.notDeployed())
		}
	}

	if exists {
		return false, nil
	}
	if request.Traits&api.AnyHost != 0 {
		return true, r.standIn.Transport(ctx, request, take)
	}

	switch q, manages := request.Parameters.(*api.ManagerRequest); {
	case lent:
		return false, nil
	case !manages || q.Known:
		return true, r.notDeployed()
	case !q.Keep && q.Approval == (api.Approval{}):
		return true, api.ErrRestart.With(api.ArgInstalls, "true")
	}

	return false, nil
}

// openPod makes sure that the pod runs, if there should be one. Only a push updates one that exists.
func (r *Application) openPod(ctx context.Context, installs, updates bool) error {
	if r.Pod == nil {
		return nil
	}

	if installs && !updates {
		exists, err := r.Pod.Exists(ctx)
		installs = !exists && err == nil // Await reports an error
	}

	if installs {
		if err := r.Pod.Install(ctx, r.Progress); err != nil {
			return err
		}
	}

	return r.Pod.Await(ctx, r.Progress)
}

// removePod removes the pod unless it manages other applications. Its files stay while they have passwords for data
// that is kept or secrets that a user has set, and unless all is set, also for permissions and the keys of sealed
// values.
func (r *Application) removePod(ctx context.Context, all bool) error {
	has, err := r.conn.call(ctx, nil, "holds")
	if err != nil || has["deployments"] != "" {
		return err
	}

	if err := r.conn.Uninstall(ctx, r.folder(), nil); err != nil {
		return err
	}

	_ = r.tunnel.close() // it has answered
	r.tunnel = nil
	keep := has["generated"] != "" || has["typed"] != "" || (has["secrets"] != "" && !all)

	return r.Pod.Remove(ctx, keep, r.Progress)
}
