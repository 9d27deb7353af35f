package remote

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/environment"
)

// tunnel is the connection to a gateway on the host.
type tunnel struct {
	*client.Client
	conn net.Conn
	wait func() error
}

// close stops the gateway, and returns its error. t may be nil.
func (t *tunnel) close() error {
	if t == nil {
		return nil
	}
	_ = t.conn.Close() // closing a pipe does not fail
	return t.wait()
}

// Client returns a client whose requests go through the tunnel. Before each request, the host is given what the request
// needs: this program, the files, and access to the other hosts.
func (r *Application) Client() *client.Client {
	caller := api.Caller{Protected: r.env.Protected, Folder: folderID(r.Dir)}
	return &client.Client{Transport: r.followMove(r.guardMoves(r.send)), Caller: caller}
}

// send is the client's Transport. It answers a request locally or prepares the host and forwards the request.
// Afterwards it does the follow-up work on the host, such as uninstalling after a removal.
func (r *Application) send(ctx context.Context, request client.Request, take client.Take) error {
	if done, err := r.answerWithoutPod(ctx, request, take); done {
		return err
	}

	if _, plans := request.Parameters.(*api.PlanQuery); plans {
		take = r.withReview(ctx, take)
	}

	if done, err := r.answerBeforeServer(ctx, request, take); done {
		return err
	}

	if request.Path == api.GetStatus.Path {
		take = r.withExpiry(take)
	}

	t, err := r.prepareHost(ctx, request)
	if err == nil {
		err = t.Transport(ctx, request, take)
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	absent := errors.Is(err, api.ErrNoDeployment)
	if absent {
		err = r.notDeployedError()
	}

	if errors.Is(err, api.ErrUntrusted) && api.Arg(err, "environment") != "" {
		err = i18n.Errorf("%w; to allow that, run %s", err, r.CommandLine("trust add"))
	}

	// This exact value comes from the transport, and not from a response of the gateway.
	if e, ok := errors.AsType[*api.Error](err); ok && e == api.ErrEnded && t != nil {
		r.tunnelBroken = true
		return i18n.Errorf("ask %s: %w: %v", r.conn, client.ErrConnection, cmp.Or(t.close(), io.EOF))
	}

	switch q := request.Parameters.(type) {
	case *api.RemovalRequest:
		if reason := r.layoutChangeReason(); absent && reason != "" {
			err = api.ErrRefused.Errorf("%s", reason)
		}

		if (err == nil || absent) && r.Machine != nil {
			return cmp.Or(r.removeMachine(ctx, q.Volumes, !absent), err)
		} else if (err == nil || absent) && !r.firstPushPending {
			return cmp.Or(r.uninstall(ctx, q.Volumes), err)
		}

	case *api.RestoreRequest:
		if err == nil {
			return r.conn.Link(ctx, r.program, r.sudoPassword())
		}

	case *api.MoveRequest:
		if err == nil && q.Step == api.MoveLeave { // After a reboot, an older program would not know of the move.
			return r.conn.Link(ctx, r.program, r.sudoPassword())
		}

		r.firstPushPending = r.firstPushPending && q.Step != api.MoveErase

	case *api.ApplyRequest:
		if err == nil {
			r.survey = nil
			r.firstPushPending = false
		}

	case *api.ManagerRequest:
		r.firstPushPending = r.survey != nil && !q.Keep
		if err == nil && q.Approval != (api.Approval{}) {
			return r.conn.Link(ctx, r.program, r.sudoPassword())
		}
	}

	return err
}

// notDeployedError returns api.ErrNoDeployment with advice that names the user's folder, which the gateway does not
// know.
func (r *Application) notDeployedError() error {
	return api.ErrNoDeployment.Errorf("%s is not deployed in %s. Deploy it with `%s`.",
		r.name, r.env.Name, environment.PushCommand(r.Dir, r.env.Name))
}

// prepareHost gives the host what a request needs, and returns the tunnel. It may also complete the request's
// parameters. A request that only reads changes nothing of a deployment.
func (r *Application) prepareHost(ctx context.Context, request client.Request) (*tunnel, error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	plan, plans := request.Parameters.(*api.PlanQuery)
	manager, manages := request.Parameters.(*api.ManagerRequest)

	if q, removes := request.Parameters.(*api.RemovalRequest); removes {
		q.Images = r.env.OneServer() && !r.firstPushPending
	}

	lent := r.lent && r.tunnel == nil
	if r.tunnel == nil {
		if err := r.ensurePod(ctx, lent || (manages && !manager.Known), manages && !manager.Keep); err != nil {
			return nil, err
		}
	}

	err := r.openTunnel(ctx, lent || plans || (manages && !manager.Known))
	switch _, applies := request.Parameters.(*api.ApplyRequest); {
	case err != nil:
	case lent:
		err = r.sendFiles(ctx, r.tunnel.Client)
	case plans && !plan.Back:
		err = r.sendFiles(ctx, r.tunnel.Client)
		// The manager only reuses a plan whose query equals that of the request that applies it.
		plan.Unadmitted = !r.admitted && len(r.targetsNeedingAccess()) > 0
	case manages && !manager.Known && (!manager.Keep || r.isNotDeployed(ctx)):
		err = r.sendFiles(ctx, r.tunnel.Client)
		if err == nil {
			err = r.admitManager(ctx)
		}
	case applies:
		err = r.admitManager(ctx)
		if err == nil {
			err = r.conn.Link(ctx, r.program, r.sudoPassword())
		}
	}

	return r.tunnel, err
}

// openTunnel starts the gateway on the host, unless it is already running. If the host has no program and installs is
// not set, it returns api.ErrNoDeployment instead of installing one.
func (r *Application) openTunnel(ctx context.Context, installs bool) (err error) {
	if r.tunnel != nil {
		return nil
	}

	if !r.stateIsFresh {
		r.state, err = r.conn.Inspect(ctx, r.remoteName())
		if err != nil {
			return err
		}
	}

	r.stateIsFresh = false

	if r.state.Program == "" && !installs {
		return api.ErrNoDeployment
	}

	if err := r.ensureProgram(ctx); err != nil {
		return err
	}

	if (r.env.OneServer() && installs) || r.Machine != nil { // a machine may have another address after each start
		if address := r.ssh.resolvedAddress(ctx); address != r.state.Address {
			if _, err := r.conn.callScript(ctx, nil, "address", address); err != nil {
				return err
			}
		}
	}

	conn, wait, err := r.conn.Dial(r.program, r.Serve, r.remoteSourceDir()+"@"+r.env.DeployedName())
	if err == nil {
		r.tunnel = &tunnel{&client.Client{Transport: client.Over(conn)}, conn, wait}
	}

	return err
}

// isNotDeployed reports whether the gateway says that the application is not deployed. It is false if the gateway does
// not answer.
func (r *Application) isNotDeployed(ctx context.Context) bool {
	_, err := client.Get(ctx, r.tunnel.Client, api.GetApplications, api.None{})
	return errors.Is(err, api.ErrNoDeployment)
}

// Lend temporarily gives the host the application's files, for requests that need no deployment. If admit is set, it
// also gives the manager access to the other hosts. takeBack removes all of that again if nothing is deployed,
// and no move has begun to arrive.
func (r *Application) Lend(ctx context.Context, admit bool) (takeBack func(context.Context) error, err error) {
	stage, err := r.detectStage(ctx)
	if err != nil {
		return nil, err
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	r.lent = r.Pod != nil && r.tunnel == nil
	if !r.lent && stage != stageNotCreated { // a request may not need the pod
		if err := r.openTunnel(ctx, true); err != nil {
			return nil, err
		}

		if err = r.sendFiles(ctx, r.tunnel.Client); err == nil && admit {
			err = r.admitManager(ctx)
		}
	}

	return func(ctx context.Context) error {
		r.mu.Lock()
		defer r.mu.Unlock()

		if r.tunnel == nil || !r.isNotDeployed(ctx) || r.mayAwaitMove(ctx) {
			return nil
		}

		return r.uninstall(ctx, false)
	}, err
}
