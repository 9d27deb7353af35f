package remote

import (
	"cmp"
	"context"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

// Pod is a host in a cluster that exists only to run a manager.
type Pod interface {
	Runner
	// Exists reports whether the pod is installed.
	Exists(ctx context.Context) (bool, error)
	// Install creates the pod, or updates it to match the environment, so that it runs.
	Install(ctx context.Context, progress func(i18n.Text)) error
	// Await waits until the pod is running.
	Await(ctx context.Context, progress func(i18n.Text)) error
	// Unused reports whether the pod is not running and has no machines.
	Unused(ctx context.Context) (bool, error)
	// Remove removes the pod. If keepFiles is set, the next pod finds its files again.
	Remove(ctx context.Context, keepFiles bool, progress func(i18n.Text)) error
}

// answerWithoutPod answers a request unless the request needs the pod; done is true if it did. While there is no pod,
// Options.StandIn answers the requests that only inspect the cluster, so that a plan creates nothing.
func (r *Application) answerWithoutPod(
	ctx context.Context, request client.Request, take client.Take,
) (done bool, err error) {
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
		// The files are kept, because only a gateway can ask for the confirmation of a protected environment.
		if unused, err := r.Pod.Unused(ctx); err != nil {
			return true, err
		} else if unused {
			return true, cmp.Or(r.Pod.Remove(ctx, true, r.Progress), r.notDeployedError())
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
		return true, r.notDeployedError()
	case !q.Keep && q.Approval == (api.Approval{}):
		return true, api.ErrRestart.With(api.ArgInstalls, "true")
	}

	return false, nil
}

// ensurePod makes sure that the pod is running, if the environment has one. It creates a missing pod if installs is
// set, and only updates an existing pod if updates is set too, as it is for a push.
func (r *Application) ensurePod(ctx context.Context, installs, updates bool) error {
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

// removePod removes the pod unless it manages other applications. Its files are kept if they hold passwords for
// retained data, secrets that a user has set, or the only copy of the key of backups. Unless all is set, they are also
// kept for permissions, and for the keys of sealed values and of backups.
func (r *Application) removePod(ctx context.Context, all bool) error {
	has, err := r.conn.callScript(ctx, nil, "holds")
	if err != nil || has["deployments"] != "" {
		return err
	}

	if err := r.conn.Uninstall(ctx, r.remoteName(), nil); err != nil {
		return err
	}

	_ = r.tunnel.close() // the gateway has already answered
	r.tunnel = nil
	keep := has["generated"] != "" || has["typed"] != "" || (has["secrets"] != "" && !all)
	keep = keep || has["backup_key"] != "" || (has["backups"] != "" && !all)

	return r.Pod.Remove(ctx, keep, r.Progress)
}
