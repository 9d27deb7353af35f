package server

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"github.com/roboconf/workbench/docs/reference"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/deployment/updates"
	"github.com/roboconf/workbench/runtime/managerd/store"
	"github.com/roboconf/workbench/runtime/operation"
	"github.com/roboconf/workbench/server/picture"
)

// Program describes this executable to gateways and managers.
type Program struct {
	Version string
	// Options has the settings that all deployments of this host share: the root folder, platforms, brokers, agent,
	// secrets and trust.
	Options deployment.Options
	// Manage is the command that calls RunManager.
	Manage []string
	// Copies is the folder that holds copies of applications whose originals are on other hosts.
	Copies string
}

// Committed returns the time of the commit that this program was built from, or zero if it is unknown. It tells which
// of two programs with the same API version is newer.
var Committed = sync.OnceValue(func() (at time.Time) {
	if info, known := debug.ReadBuildInfo(); known {
		for _, s := range info.Settings {
			if s.Key == "vcs.time" { // see debug.BuildSetting
				at, _ = time.Parse(time.RFC3339, s.Value)
			}
		}
	}

	return at
})

// buildTime returns the modification time of this program's executable. Clients with version 1 of the API use it to
// decide whether to replace a manager.
var buildTime = sync.OnceValue(func() time.Time {
	self, _ := os.Executable() // if this fails, Stat fails too
	info, err := os.Stat(self)
	if err != nil {
		return time.Time{}
	}

	return info.ModTime().UTC().Truncate(time.Second)
})

// managerServer answers API requests for the deployment that this process manages.
type managerServer struct {
	firstApp     *deployment.Running
	program      Program
	isBackground bool // the process runs only the manager
	onTCP        bool // see tcpHandler
	shared       *sharedViews
	site         *lazySite
}

// sharedViews holds what a manager computes once for all its readers.
type sharedViews struct {
	pictures picture.Cache
	tracker  updates.Tracker
}

// Handler returns the HTTP handler of the manager of d. version is the program version that the manager reports.
func Handler(d *deployment.Running, version string) http.Handler {
	m := managerServer{firstApp: d, program: Program{Version: version}}
	return m.withSite(slog.New(slog.DiscardHandler))
}

// ServeHTTP routes a request to the application that its path names, or to the first application if it names none.
func (m managerServer) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	name, path := api.SplitPath(req.URL)
	req = req.Clone(req.Context())
	req.URL.Path = path
	req.URL.RawPath = ""

	d, err := m.firstApp.Of(cmp.Or(name, m.firstApp.Current().Stored.Name))
	if g, _ := api.GrantOf(req.Context()); g.Application != "" && errors.Is(err, api.ErrNoApplication) {
		err = api.ErrNoApplication.With("name", name) // does not reveal the names of the other applications
	}

	if err != nil {
		newResponseWriter(w, req).writeError(err)
		return
	}

	u, _ := m.program.uploadStoreFor(d.Source, func() (deployment.Handle, error) { return d.Current(), nil })
	m.newRouter(managedApp{d, u, &m.shared.tracker}).ServeHTTP(w, req)
}

// managedApp is one application that this process manages. Its methods answer the requests about that application.
type managedApp struct {
	*deployment.Running
	uploads uploadStore
	tracker *updates.Tracker
}

// addPlanRoutes adds the routes for uploading files, and for making, applying and following plans.
func (d managedApp) addPlanRoutes(r router) {
	addUploadRoutes(r, func() (uploadStore, error) {
		return d.uploads, nil
	}, func(uploadStore, string) error { return nil })
	addReply(r, api.GetPlan, d.handlePlan)
	addReply(r, api.GetRehearsal, func(ctx context.Context, q api.RehearsalQuery) (api.Rehearsal, error) {
		return rehearse(ctx, d.Proposed(), q)
	})
	addReply(r, api.GetDiff, d.handleDiff)
	addStream(r, api.PostApply, d.handleApply)
	addReply(r, api.GetGate, func(ctx context.Context, _ api.None) (api.Gate, error) { return d.Gate(ctx), nil })
	addStream(r, api.GetRollout, d.handleRollout)
	addReply(r, api.PostFailure, d.handleFailure)
	addReply(r, api.GetRequested, func(context.Context, api.None) (map[string]map[string]string, error) {
		return d.Present().Requested, nil
	})
}

// newRouter returns a router with all routes of a manager for one application.
func (m managerServer) newRouter(d managedApp) router {
	r := router{}
	addRecordRoutes(r, func() (deployment.View, error) { return d.Running, nil })
	m.addSiteRoutes(r, d)
	addReply(r, api.GetStatus, func(context.Context, api.None) (api.Status, error) { return m.readStatus(d), nil })
	addReply(r, api.GetOpenAPI, func(context.Context, api.None) (api.Bytes, error) {
		return []byte(reference.OpenAPI), nil
	})
	r[api.GetEvents.String()] = d.serveEvents
	addStream(r, api.GetHistory, func(_ context.Context, q api.HistoryQuery, send func(api.Record) error) error {
		return sendHistory(q, d.Manager().History, send)
	})
	addStream(r, api.GetLogs, d.ReadLog)
	addReply(r, api.GetOutput, func(_ context.Context, q api.OutputQuery) ([]string, error) {
		return append([]string{}, d.LastOutput(q.Path, q.Op)...), nil
	})
	addReply(r, api.GetWhy, func(_ context.Context, q api.PathQuery) (api.Explanation, error) {
		return d.Explain(q.Path)
	})
	addReply(r, api.GetPicture, func(context.Context, api.None) (api.Picture, error) {
		return m.shared.pictures.Of(d.Name, d.Manager().App), nil
	})
	addReply(r, api.GetExternals, func(context.Context, api.None) ([]api.External, error) { return d.Externals(), nil })
	addReply(r, api.GetUsage, d.handleUsage)
	addReply(r, api.GetStarted, d.handleStarted)
	addReply(r, api.GetResult, d.handleResult)
	addStream(r, api.GetAttend, d.handleAttend)
	d.addConsoleRoutes(r)
	d.addBackupRoutes(r)
	m.addMoveRoutes(r, d)
	m.addMaintenanceRoutes(r, d)
	d.addPlanRoutes(r)

	addAction(r, api.PostOperation, d.handleOperation)
	addAction(r, api.PostFault, d.handleFault)
	addAction(r, api.PostMaintenance, d.handleMaintenance)
	addStream(r, api.GetRequests, d.ReadRequests)
	addAction(r, api.PostGenerated, d.handleGenerated)
	addAction(r, api.PostDrift, func(ctx context.Context, q api.DriftRequest) error {
		if err := checkDrift(ctx, d.Current().Record, q); err != nil {
			return err
		}
		return d.ResolveDrift(ctx, q)
	})
	addReply(r, api.PostLostHost, func(ctx context.Context, q api.LostHostRequest) (api.LostHost, error) {
		return giveUpHost(ctx, d.Running, q)
	})
	addReply(r, api.PostLetters, d.Brokers().Letters)
	addAction(r, api.PostApplication, d.handleJoin)
	addStream(r, api.PostBroker, d.handleBrokerSwitch)
	addStream(r, api.PostDown, d.handleDown)
	addAction(r, api.PostLeave, func(ctx context.Context, _ api.None) error {
		d.RequestLeave()
		<-ctx.Done()
		return nil
	})
	if m.onTCP {
		m.addTCPRoutes(r, d)
	}
	return r
}

// readStatus returns the status of an application, with the version and the socket of this manager.
func (m managerServer) readStatus(d managedApp) api.Status {
	st := d.Status()
	st.API = api.Version
	st.Version = m.program.Version
	st.Background = m.isBackground
	st.Committed, st.Built = Committed(), buildTime()
	st.Socket, _ = d.Current().Socket() // the manager recreates the socket if its path is unreadable

	return st
}

// addRecordRoutes adds the routes that managers and gateways answer in the same way, from the deployment's record.
func addRecordRoutes(r router, find func() (deployment.View, error)) {
	addReply(r, api.GetApplications, withFound(find, func(ctx context.Context, view deployment.View, _ api.None) (
		list []api.Application, _ error,
	) {
		for _, a := range view.Current().Applications() {
			if g, _ := api.GrantOf(ctx); g.Application == "" || g.Application == a.Name {
				list = append(list, api.Application{Name: a.Name, Source: a.Source})
			}
		}
		return list, nil
	}))

	addReply(r, api.GetReleases, withFound(find, func(ctx context.Context, view deployment.View, _ api.None) (
		[]api.Release, error,
	) {
		app, err := view.App(ctx)
		if err != nil {
			return nil, err
		}
		return view.ReleaseStore().Describe(app)
	}))

	addReply(r, api.GetDrifts, withFound(find, func(
		ctx context.Context, view deployment.View, _ api.None,
	) ([]api.Drift, error) {
		list, err := view.Drifts(ctx)
		return append([]api.Drift{}, list...), err
	}))

	addStream(r, api.PostShell, func(ctx context.Context, q api.ShellRequest, send func(api.ShellOutput) error) error {
		view, err := find()
		if err != nil {
			return err
		}
		return runShell(ctx, view.Current(), q, send)
	})
}

// withFound returns a handler that calls find, and passes the deployment that was found to answer.
func withFound[D, Q, V any](
	find func() (D, error), answer func(context.Context, D, Q) (V, error),
) func(context.Context, Q) (V, error) {
	return func(ctx context.Context, q Q) (none V, err error) {
		f, err := find()
		if err != nil {
			return none, err
		}
		return answer(ctx, f, q)
	}
}

// sendHistory sends the history records that match a query, oldest first. read must return them newest first.
func sendHistory(
	q api.HistoryQuery, read func(store.Query) ([]store.Record, error), send func(api.Record) error,
) error {
	if q.Limit < 0 {
		return api.ErrBadRequest.Errorf("read the history: the limit is negative")
	}

	all, err := read(store.Query{Limit: cmp.Or(q.Limit, math.MaxInt), Before: q.Before})
	markFailedRepairs(all)
	for _, r := range slices.Backward(all) {
		if err == nil {
			err = send(api.Record(r))
		}
	}

	return err
}

// handleUsage answers api.GetUsage with the resource usage that the agents measure.
func (d managedApp) handleUsage(ctx context.Context, _ api.None) (api.Usage, error) {
	return d.Manager().Usage(ctx, d.Name), nil
}

// handleStarted answers api.GetStarted: it waits until all instances are started. The result is false if the deployment
// is stuck.
func (d managedApp) handleStarted(ctx context.Context, _ api.None) (bool, error) {
	err := d.Started(ctx)
	d.Manager().WriteReports() // the client reads the reports next
	if errors.Is(err, api.ErrStuck) {
		return false, nil
	}

	return true, err
}

// handleResult answers api.GetResult: it waits for the state changes that a command requested, and returns the requests
// that are still unfulfilled. With q.Now, it does not wait.
func (d managedApp) handleResult(ctx context.Context, q api.ResultQuery) ([]string, error) {
	found, err := d.Manager().History(store.Query{App: d.Name, Operation: q.Operation, Limit: math.MaxInt})
	if err != nil {
		return nil, err
	}
	if q.Operation == "" || len(found) == 0 {
		return nil, i18n.Errorf("wait for the result of a command: %w", api.ErrNoOperation)
	}

	var records []api.Record
	for _, r := range slices.Backward(found) {
		records = append(records, api.Record(r))
	}

	if q.Now {
		app, _ := d.Manager().App(d.Name)
		return deployment.OpenRequests(records, q.Operation, app), nil
	}

	return d.AwaitRequests(ctx, records, q.Operation)
}

// handleAttend answers api.GetAttend: it registers the client as attached until the client disconnects or the
// application is removed. The value sent says whether the client is the first one.
func (d managedApp) handleAttend(ctx context.Context, _ api.None, send func(bool) error) error {
	first, detach := d.Attach()
	defer detach()
	if err := send(first); err != nil {
		return err
	}

	select {
	case <-d.Removal().Finished():
	case <-ctx.Done():
	}

	return nil
}

// handleOperation answers api.PostOperation: it checks the operation, executes it and logs it as an action.
func (d managedApp) handleOperation(ctx context.Context, q api.OperationRequest) error {
	op, err := checkOperation(ctx, d.Current().Record, q)
	if err != nil {
		return err
	}
	return d.Audit(ctx, operation.Words(op), func() error { return d.Do(ctx, op) })
}

// handleFault answers api.PostFault: it checks the fault, injects it and logs it as an action.
func (d managedApp) handleFault(ctx context.Context, q api.FaultRequest) error {
	f, err := checkFault(ctx, d.Current().Record, q)
	if err != nil {
		return err
	}
	return d.Audit(ctx, "fault "+q.Fault, func() error { return d.Break(ctx, f) })
}

// handleJoin answers api.PostApplication: it adds an application to the deployment, either from uploaded files or from
// a folder on the manager's host.
func (d managedApp) handleJoin(ctx context.Context, q api.JoinRequest) error {
	if (q.Files == "") == (q.Source == "") {
		return api.ErrBadRequest.Errorf("add an application: give either source or files")
	}

	if q.Files != "" {
		dir, err := d.uploadedFolder(ctx, q.Files, true)
		if err != nil {
			return err
		}
		return d.JoinUploaded(ctx, dir)
	}

	if err := api.Require(ctx, api.Admin); err != nil {
		return i18n.Errorf("add a folder of the host of the manager: %w", err)
	}

	if !filepath.IsAbs(q.Source) { // the manager does not know the working directory of its client
		return api.ErrBadRequest.Errorf("add the application of %q: give the absolute path of its folder", q.Source)
	}

	return d.Join(q.Source)
}

// handleBrokerSwitch answers api.PostBroker: it moves the deployment to another broker.
func (d managedApp) handleBrokerSwitch(ctx context.Context, q api.BrokerRequest, send func(api.Report) error) error {
	choice := brokers.Choice(q.Broker)
	return d.Audit(ctx, "use the broker "+string(choice.Redacted()), func() error {
		// The switch continues if the client disconnects.
		progress := func(text i18n.Text) { _ = send(api.Report{Text: text}) }
		return d.Brokers().Switch(ctx, choice, progress)
	})
}

// handleDown answers api.PostDown: it checks the confirmation and removes the application.
func (d managedApp) handleDown(ctx context.Context, _ api.None, send func(api.Report) error) error {
	if err := checkRemoval(ctx, d.Running, false); err != nil {
		return err
	}
	return d.RequestDown(ctx, func(r api.Report) { _ = send(r) }) // the removal continues without the client
}
