package server

import (
	"cmp"
	"context"
	"errors"
	"net"
	"sync"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/datacopy"
	"github.com/roboconf/workbench/runtime/operation"
)

// Gateway answers API requests for one application of this host, whether or not the application is deployed, and
// whether or not a manager is running.
type Gateway struct {
	Program
	// Reference identifies the application, in the form that deployment.Host.Find takes. For a first deployment it must
	// be a folder.
	Reference string
	// Folder is set if Reference is always a folder. Reference is then never treated as the name of an application,
	// because an application in another folder may have that name.
	Folder bool
	// Waiting is a process that was started in advance, and becomes the first manager that is needed. It may be nil.
	Waiting *Process

	moveReceiver datacopy.Receiver // see deployment.Arrival

	mu                      sync.Mutex
	lastLocalPlan           deployment.Plan // the last plan that was made without the manager
	uploadDigest, uploadDir string          // see lastUpload
	stopManagers            []func() error  // stop the managers that run in this process
	releaseHold             func()          // see holdManager
}

// Connect serves the gateway in this process, and returns a client for it. disconnect cancels the client's requests and
// stops the gateway.
func (g *Gateway) Connect() (c *client.Client, disconnect func() error) {
	near, far := net.Pipe()
	ended := make(chan error, 1)
	go func() { ended <- g.Serve(far) }()
	return &client.Client{Transport: client.Over(near)}, sync.OnceValue(func() error {
		_ = near.Close() // closing a pipe does not fail
		return <-ended
	})
}

// Serve answers the requests on a connection until the connection is closed; see client.Over. It then stops the
// managers that run in this process, and returns their errors.
func (g *Gateway) Serve(conn net.Conn) (err error) {
	serveHTTP2(conn, g.newRouter())
	g.replaceHold(nil)
	_ = g.moveReceiver.Close(context.Background()) // A stage also ends with this process.

	if g.Waiting != nil {
		g.Waiting.Release()
	}

	for _, leave := range g.stopManagers {
		err = errors.Join(err, leave())
	}

	return err
}

// findDeployment returns the deployment that g.Reference identifies.
func (g *Gateway) findDeployment() (deployment.Handle, error) {
	if g.Folder {
		return g.Options.Host().FindFolder(deployment.SplitReference(g.Reference))
	}
	return g.Options.Host().Find(g.Reference)
}

// clientFiles returns the folder with the client's version of the application's files, and the name of the environment.
// The folder is the last upload if there is one.
func (g *Gateway) clientFiles() (dir, environment string) {
	dir, environment = deployment.SplitReference(g.Reference)
	_, draft := g.lastUpload()
	return cmp.Or(draft, dir), environment
}

// lastUpload returns the digest and the folder of the files that the client uploaded last. Both are "" if there is no
// upload.
func (g *Gateway) lastUpload() (digest, dir string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.uploadDigest, g.uploadDir
}

// findUploadStore returns the upload store of the gateway's application.
func (g *Gateway) findUploadStore() (uploadStore, error) {
	source, _ := deployment.SplitReference(g.Reference)
	return g.uploadStoreFor(source, g.findDeployment)
}

// recordUpload remembers a complete upload as the client's files. If nothing is deployed yet, the upload is installed
// as the application's folder instead, because nothing depends on the previous files.
func (g *Gateway) recordUpload(u uploadStore, digest string) error {
	dir, err := u.folderFor(digest)
	if _, findErr := g.findDeployment(); err == nil && errors.Is(findErr, api.ErrNoDeployment) {
		err = u.installAsSource(dir)
		digest = ""
		dir = ""
	}

	g.mu.Lock()
	defer g.mu.Unlock()

	g.uploadDigest = digest
	g.uploadDir = dir
	return err
}

// newRouter returns a router with all routes of a gateway.
func (g *Gateway) newRouter() router {
	r := router{}
	addRecordRoutes(r, func() (deployment.View, error) { return g.findDeployment() })
	g.addHostRoutes(r)
	g.addSiteRoutes(r)
	g.addBackupRoutes(r)
	g.addMoveRoutes(r)
	addReply(r, api.GetStatus, g.handleStatus)
	addForward(r, g, api.GetHistory, func(f deployment.Handle, q api.HistoryQuery, send func(api.Record) error) error {
		return sendHistory(q, f.StoredHistory, send)
	})
	addReply(r, api.GetWhy, withFound(g.findDeployment, explainInstance))
	addStream(r, api.GetLogs, g.handleLogs)
	addReply(r, api.GetOutput, withFound(g.findDeployment, func(
		_ context.Context, f deployment.Handle, q api.OutputQuery,
	) ([]string, error) {
		return append([]string{}, f.LastOutput(q.Path, q.Op)...), nil
	}))
	addForward(r, g, api.GetEvents, sendStoredState)
	addForward(r, g, api.GetExternals, nil)
	addForward(r, g, api.GetUsage, nil)
	addForward(r, g, api.GetStarted, nil)
	addForward(r, g, api.GetAttend, nil)
	addForward(r, g, api.GetBackup, nil)
	addReply(r, api.GetResult, withFound(g.findDeployment, askCommandResult))

	addUploadRoutes(r, g.findUploadStore, g.recordUpload)
	addReply(r, api.GetPlan, g.handlePlan)
	addReply(r, api.GetRehearsal, g.handleRehearsal)
	addReply(r, api.GetDiff, g.handleDiff)
	addStream(r, api.PostApply, g.handleApply)
	addForward(r, g, api.GetGate, nil)
	addForward(r, g, api.GetRollout, nil)
	addForward(r, g, api.PostFailure, nil)

	addReply(r, api.PostLetters, withFound(g.findDeployment, askDeadLetters))
	addAction(r, api.PostOperation, g.handleOperation)
	addAction(r, api.PostFault, g.handleFault)
	addAction(r, api.PostMaintenance, g.handleMaintenance)
	addStream(r, api.GetRequests, g.handleRequests)
	addForward(r, g, api.PostGenerated, nil)
	addAction(r, api.PostDrift, g.handleDrift)
	addReply(r, api.PostLostHost, g.handleLostHost)

	addStream(r, api.PostManager, g.handleManager)
	addStream(r, api.PostRemoval, g.handleRemoval)
	addAction(r, api.GetPing, func(ctx context.Context, _ api.None) error {
		f, err := g.findDeployment()
		if err != nil {
			return err
		}
		return f.Ping(ctx)
	})
	addReply(r, api.GetExit, func(ctx context.Context, _ api.None) (removed bool, err error) {
		f, err := g.findDeployment()
		if err == nil {
			return f.WaitExit(ctx)
		}
		if errors.Is(err, api.ErrNoDeployment) {
			return len(g.findLostApps(ctx).Of(g.Reference)) == 0, nil
		}
		return false, err
	})
	return r
}

// addForward adds a route that is forwarded to the manager. If no manager is running, fromStore answers instead, while
// the deployment is locked. If fromStore is nil, the request then fails with an error that says how to start a manager.
func addForward[Q, V any](
	r router, g *Gateway, route api.Route[Q, V], fromStore func(deployment.Handle, Q, func(V) error) error,
) {
	addStream(r, route, func(ctx context.Context, q Q, send func(V) error) error {
		f, err := g.findDeployment()
		if err != nil {
			return err
		}

		var read func() error
		if fromStore != nil {
			read = func() error { return fromStore(f, q, send) }
		}

		return f.AskOrRead(ctx, func(c *client.Client) error { return client.Stream(ctx, c, route, q, send) }, read)
	})
}

// askManager sends a request to the manager and returns the single value of the response. If no manager is running, it
// returns the result of fromStore; see addForward.
func askManager[Q, V any](
	ctx context.Context, f deployment.Handle, route api.Route[Q, V], q Q, fromStore func() (V, error),
) (V, error) {
	var value V
	var read func() error
	if fromStore != nil {
		read = func() (err error) {
			value, err = fromStore()
			return err
		}
	}

	err := f.AskOrRead(ctx, func(c *client.Client) (err error) {
		value, err = client.Get(ctx, c, route, q)
		return err
	}, read)

	return value, err
}

// readStatus returns the status from the manager, or from the stored files if no manager is running. It adds the
// published ports, which the manager does not know.
func readStatus(ctx context.Context, f deployment.Handle, q api.None) (api.Status, error) {
	st, err := askManager(ctx, f, api.GetStatus, q, f.StoredStatus)
	if err != nil {
		return st, err
	}

	if st.Running && st.API < secretRevisionsVersion {
		f.MarkForOldManager(ctx, st.Instances)
	}

	ports, err := deployment.Published(ctx, f)
	return withPorts(st, ports), err
}

// withPorts adds the published ports, which are given by instance path, to a status. It changes the elements of
// st.Instances in place.
func withPorts(st api.Status, ports map[string]string) api.Status {
	for n := range st.Instances {
		i := &st.Instances[n]
		i.Published = ports[i.Path]
		i.AddPublished(i.Published)
	}
	st.SetEndpoint()
	return st
}

// explainInstance answers api.GetWhy: it explains why an instance is in its state. It uses the stored files if no
// manager is running.
func explainInstance(ctx context.Context, f deployment.Handle, q api.PathQuery) (api.Explanation, error) {
	e, err := askManager(ctx, f, api.GetWhy, q, func() (api.Explanation, error) { return f.ExplainStored(q.Path) })
	if err == nil && e.Component == "" { // this is how version 1 of the API reports an unknown instance
		err = f.NoInstance(q.Path)
	}
	return e, err
}

// askCommandResult answers api.GetResult by asking the manager. If the manager is too old to support q.Now, the open
// requests are computed from its history.
func askCommandResult(ctx context.Context, f deployment.Handle, q api.ResultQuery) ([]string, error) {
	open, err := askManager(ctx, f, api.GetResult, q, nil)
	if !q.Now || !errors.Is(err, api.ErrOldManager) {
		return open, err
	}

	records, err := client.List(ctx, f.Manager(), api.GetHistory, api.HistoryQuery{})
	if err != nil {
		return nil, err
	}

	app, err := f.App(ctx)
	return deployment.OpenRequests(records, q.Operation, app), err
}

// askDeadLetters answers api.PostLetters by asking the manager. If no manager is running, it connects directly to the
// broker, provided that roboconf did not start that broker.
func askDeadLetters(ctx context.Context, f deployment.Handle, q api.LetterRequest) (api.Letters, error) {
	return askManager(ctx, f, api.PostLetters, q, func() (api.Letters, error) { return f.DeadLetters(ctx, q) })
}

// handleOperation answers api.PostOperation: it checks the operation and forwards it to the manager.
func (g *Gateway) handleOperation(ctx context.Context, q api.OperationRequest) error {
	f, err := g.findDeployment()
	if err != nil {
		return err
	}

	op, err := checkOperation(ctx, f.Record, q)
	if err != nil {
		return err
	}

	if _, err = askManager(ctx, f, api.PostOperation, q, nil); errors.Is(err, api.ErrNoManager) {
		err = i18n.Errorf("%s: %w", operation.Words(op), err)
	}

	return err
}

// handleFault answers api.PostFault: it checks the fault and asks the manager to inject it.
func (g *Gateway) handleFault(ctx context.Context, q api.FaultRequest) error {
	f, err := g.findDeployment()
	if err == nil {
		_, err = checkFault(ctx, f.Record, q)
	}

	if err != nil {
		return err
	}

	if _, err = askManager(ctx, f, api.PostFault, q, nil); errors.Is(err, api.ErrNoManager) {
		err = i18n.Errorf("%s: %w", q.Fault, err)
	}

	return err
}

// handleDrift answers api.PostDrift: it checks the confirmation and asks the manager to resolve the drift.
func (g *Gateway) handleDrift(ctx context.Context, q api.DriftRequest) error {
	f, err := g.findDeployment()
	if err == nil {
		err = checkDrift(ctx, f.Record, q)
	}
	if err == nil {
		_, err = askManager(ctx, f, api.PostDrift, q, nil)
	}

	return err
}
