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
var built = sync.OnceValue(func() time.Time {
	self, _ := os.Executable() // if this fails, Stat fails too
	info, err := os.Stat(self)
	if err != nil {
		return time.Time{}
	}

	return info.ModTime().UTC().Truncate(time.Second)
})

// managerServer answers API requests for the deployment that this process manages.
type managerServer struct {
	first      *deployment.Running
	program    Program
	background bool // the process runs only the manager
	onTCP      bool // see tcpHandler
	shared     *shared
	site       *lazySite
}

// sharedViews holds what a manager computes once for all its readers.
type shared struct {
	pictures picture.Cache
	tracker  updates.Tracker
}

// Handler returns the HTTP handler of the manager of d. version is the program version that the manager reports.
func Handler(d *deployment.Running, version string) http.Handler {
	m := managerServer{first: d, program: Program{Version: version}}
	return m.withSite(slog.New(slog.DiscardHandler))
}

// ServeHTTP routes a request to the application that its path names, or to the first application if it names none.
func (m managerServer) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	name, path := api.SplitPath(req.URL)
	req = req.Clone(req.Context())
	req.URL.Path = path
	req.URL.RawPath = ""

	d, err := m.first.Of(cmp.Or(name, m.first.Current().Stored.Name))
	if g, _ := api.GrantOf(req.Context()); g.Application != "" && errors.Is(err, api.ErrNoApplication) {
		err = api.ErrNoApplication.With("name", name) // does not reveal the names of the other applications
	}

	if err != nil {
		newResponse(w, req).fail(err)
		return
	}

	u, _ := m.program.uploadsOf(d.Source, func() (deployment.Handle, error) { return d.Current(), nil })
	m.routes(managed{d, u, &m.shared.tracker}).ServeHTTP(w, req)
}

// managedApp is one application that this process manages. Its methods answer the requests about that application.
type managed struct {
	*deployment.Running
	uploads uploads
	tracker *updates.Tracker
}

// addPlanRoutes adds the routes for uploading files, and for making, applying and following plans.
func (d managed) planRoutes(r router) {
	uploadRoutes(r, func() (uploads, error) { return d.uploads, nil }, func(uploads, string) error { return nil })
	reply(r, api.GetPlan, d.plan)
	reply(r, api.GetRehearsal, func(ctx context.Context, q api.RehearsalQuery) (api.Rehearsal, error) {
		return rehearse(ctx, d.Proposed(), q)
	})
	reply(r, api.GetDiff, d.diff)
	stream(r, api.PostApply, d.apply)
	reply(r, api.GetGate, func(ctx context.Context, _ api.None) (api.Gate, error) { return d.Gate(ctx), nil })
	stream(r, api.GetRollout, d.rollout)
	reply(r, api.GetRequested, func(context.Context, api.None) (map[string]map[string]string, error) {
		return d.Present().Requested, nil
	})
}

// newRouter returns a router with all routes of a manager for one application.
func (m managerServer) routes(d managed) router {
	r := router{}
	recordRoutes(r, func() (deployment.View, error) { return d.Running, nil })
	m.siteRoutes(r, d)
	reply(r, api.GetStatus, func(context.Context, api.None) (api.Status, error) { return m.status(d), nil })
	reply(r, api.GetOpenAPI, func(context.Context, api.None) (api.Bytes, error) {
		return []byte(reference.OpenAPI), nil
	})
	r[api.GetEvents.String()] = d.serveEvents
	stream(r, api.GetHistory, func(_ context.Context, q api.HistoryQuery, send func(api.Record) error) error {
		return sendHistory(q, d.Manager().History, send)
	})
	stream(r, api.GetLogs, d.ReadLog)
	reply(r, api.GetOutput, func(_ context.Context, q api.OutputQuery) ([]string, error) {
		return append([]string{}, d.LastOutput(q.Path, q.Op)...), nil
	})
	reply(r, api.GetWhy, func(_ context.Context, q api.PathQuery) (api.Explanation, error) { return d.Explain(q.Path) })
	reply(r, api.GetPicture, func(context.Context, api.None) (api.Picture, error) {
		return m.shared.pictures.Of(d.Name, d.Manager().App), nil
	})
	reply(r, api.GetExternals, func(context.Context, api.None) ([]api.External, error) { return d.Externals(), nil })
	reply(r, api.GetUsage, d.usage)
	reply(r, api.GetStarted, d.started)
	reply(r, api.GetResult, d.result)
	stream(r, api.GetAttend, d.attach)
	d.consoleRoutes(r)
	d.backupRoutes(r)
	m.operatingRoutes(r, d)
	d.planRoutes(r)

	accept(r, api.PostOperation, d.operate)
	accept(r, api.PostFault, d.inject)
	accept(r, api.PostDrift, func(ctx context.Context, q api.DriftRequest) error {
		if err := checkDrift(ctx, d.Current().Record, q); err != nil {
			return err
		}
		return d.ResolveDrift(ctx, q)
	})
	reply(r, api.PostLostHost, func(ctx context.Context, q api.LostHostRequest) (api.LostHost, error) {
		return giveUp(ctx, d.Running, q)
	})
	reply(r, api.PostLetters, d.Brokers().Letters)
	accept(r, api.PostApplication, d.join)
	stream(r, api.PostBroker, d.switchBroker)
	stream(r, api.PostDown, d.down)
	accept(r, api.PostLeave, func(ctx context.Context, _ api.None) error {
		d.RequestLeave()
		<-ctx.Done()
		return nil
	})
	if m.onTCP {
		m.networkRoutes(r, d)
	}
	return r
}

// readStatus returns the status of an application, with the version and the socket of this manager.
func (m managerServer) status(d managed) api.Status {
	st := d.Status()
	st.API = api.Version
	st.Version = m.program.Version
	st.Background = m.background
	st.Committed, st.Built = Committed(), built()
	st.Socket, _ = d.Current().Socket() // the manager recreates the socket if its path is unreadable

	return st
}

// addRecordRoutes adds the routes that managers and gateways answer in the same way, from the deployment's record.
func recordRoutes(r router, find func() (deployment.View, error)) {
	reply(r, api.GetApplications, with(find, func(ctx context.Context, view deployment.View, _ api.None) (
		list []api.Application, _ error,
	) {
		for _, a := range view.Current().Applications() {
			if g, _ := api.GrantOf(ctx); g.Application == "" || g.Application == a.Name {
				list = append(list, api.Application{Name: a.Name, Source: a.Source})
			}
		}
		return list, nil
	}))

	reply(r, api.GetReleases, with(find, func(ctx context.Context, view deployment.View, _ api.None) (
		[]api.Release, error,
	) {
		app, err := view.App(ctx)
		if err != nil {
			return nil, err
		}
		return view.ReleaseStore().Describe(app)
	}))

	reply(r, api.GetDrifts, with(find, func(
		ctx context.Context, view deployment.View, _ api.None,
	) ([]api.Drift, error) {
		list, err := view.Drifts(ctx)
		return append([]api.Drift{}, list...), err
	}))

	stream(r, api.PostShell, func(ctx context.Context, q api.ShellRequest, send func(api.ShellOutput) error) error {
		view, err := find()
		if err != nil {
			return err
		}
		return shell(ctx, view.Current(), q, send)
	})
}

// withFound returns a handler that calls find, and passes the deployment that was found to answer.
func with[D, Q, V any](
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
func (d managed) usage(ctx context.Context, _ api.None) (api.Usage, error) {
	return d.Manager().Usage(ctx, d.Name), nil
}

// handleStarted answers api.GetStarted: it waits until all instances are started. The result is false if the deployment
// is stuck.
func (d managed) started(ctx context.Context, _ api.None) (bool, error) {
	err := d.Started(ctx)
	d.Manager().WriteReports() // the client reads the reports next
	if errors.Is(err, api.ErrStuck) {
		return false, nil
	}

	return true, err
}

// handleResult answers api.GetResult: it waits for the state changes that a command requested, and returns the requests
// that are still unfulfilled. With q.Now, it does not wait.
func (d managed) result(ctx context.Context, q api.ResultQuery) ([]string, error) {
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
func (d managed) attach(ctx context.Context, _ api.None, send func(bool) error) error {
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
func (d managed) operate(ctx context.Context, q api.OperationRequest) error {
	op, err := checkOperation(ctx, d.Current().Record, q)
	if err != nil {
		return err
	}
	return d.Audit(ctx, operation.Words(op), func() error { return d.Do(ctx, op) })
}

// handleFault answers api.PostFault: it checks the fault, injects it and logs it as an action.
func (d managed) inject(ctx context.Context, q api.FaultRequest) error {
	f, err := checkFault(ctx, d.Current().Record, q)
	if err != nil {
		return err
	}
	return d.Audit(ctx, "fault "+q.Fault, func() error { return d.Break(ctx, f) })
}

// handleJoin answers api.PostApplication: it adds an application to the deployment, either from uploaded files or from
// a folder on the manager's host.
func (d managed) join(ctx context.Context, q api.JoinRequest) error {
	if (q.Files == "") == (q.Source == "") {
		return api.ErrBadRequest.Errorf("add an application: give either source or files")
	}

	if q.Files != "" {
		dir, err := d.uploaded(ctx, q.Files, true)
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
func (d managed) switchBroker(ctx context.Context, q api.BrokerRequest, send func(api.Report) error) error {
	choice := brokers.Choice(q.Broker)
	return d.Audit(ctx, "use the broker "+string(choice.Redacted()), func() error {
		// The switch continues if the client disconnects.
		progress := func(text i18n.Text) { _ = send(api.Report{Text: text}) }
		return d.Brokers().Switch(ctx, choice, progress)
	})
}

// handleDown answers api.PostDown: it checks the confirmation and removes the application.
func (d managed) down(ctx context.Context, _ api.None, send func(api.Report) error) error {
	if err := checkRemoval(ctx, d.Running, false); err != nil {
		return err
	}
	return d.RequestDown(ctx, func(r api.Report) { _ = send(r) }) // the removal continues without the client
}
