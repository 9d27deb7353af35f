package removal

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// Grace is how long recipes and machines may make no progress while everything is undeployed.
// Docker gives containers as long to stop.
const Grace = 10 * time.Second

// In an environment, stop and undeploy recipes get more time, because a database may write its data without any output.
const (
	environmentGrace   = 5 * time.Minute // replaces Grace while such a recipe runs
	environmentTimeout = time.Hour       // replaces LabTimeout
)

// proxyGrace replaces Grace while a stop may be waiting for the requests of a proxy, which changes no state. It is
// longer than the timeouts of ingress.Router.
const proxyGrace = time.Minute

// hintAfter is how long a removal waits before it tells the user what it is waiting for.
const hintAfter = 1500 * time.Millisecond

// LabTimeout limits how long undeploying a lab may take, even with progress.
const LabTimeout = 2 * time.Minute

// Timeout returns how long undeploying an environment may take, even with progress. An empty name stands for a lab.
func Timeout(environment string) time.Duration {
	if environment != "" {
		return environmentTimeout
	}
	return LabTimeout
}

// Manager is what an Undeployment needs of a managerd.Manager.
type Manager interface {
	App(name string) (api.App, bool)
	Wait(ctx context.Context, app string, condition func(api.App) bool) error
	Do(ctx context.Context, app string, op manager.Op) (id string, err error)
	Shutdown(ctx context.Context, app string) error
	CancelCreations(app string)
	Delete(ctx context.Context, app string) error
}

// Undeployment removes one application through its manager.
//
// Invariants:
//   - Software is undeployed before its machines end, because machines that are processes leave nothing that could be
//     undeployed later (LC-82 step 3).
//   - The manager forgets the application only when nothing of it is deployed.
//   - Each wait ends after a time without progress. Remains finds what is left then.
type Undeployment struct {
	App         string
	Environment string // "" for a lab
	Manager     Manager
	State       *State
	Grace       time.Duration // If it is zero, the constant Grace applies.
	HasProxy    bool          // The application runs on one server, behind its proxy.
	HasServers  bool          // The machines are servers in a cloud.
	// Connect waits until agents can be reached. It is nil if recipes are simulated, and so need not be undone.
	Connect func(context.Context) error
	// Output follows what recipes print, which counts as progress.
	Output   func() (lines <-chan api.LogLine, stop func())
	Progress Progress
}

// Run undeploys everything, and returns whether that succeeded. If not, the caller must remove the rest by force.
func (u Undeployment) Run(ctx context.Context) (done bool) {
	err := u.undeploySoftware(ctx)
	if err == nil {
		err = u.EndMachines(ctx)
	}
	if err != nil {
		u.Progress.Report(i18n.Textf("graceful shutdown failed: %v; forcing removal", err))
	}

	return err == nil
}

func (u Undeployment) statuses() []manager.Status {
	app, _ := u.Manager.App(u.App)
	return app.Statuses
}

// EndMachines removes the machines of the application, then deletes the application from the manager.
func (u Undeployment) EndMachines(ctx context.Context) error {
	if u.HasServers {
		u.Progress.Report("deleting the servers")
	} else {
		u.Progress.Report("cleaning up")
	}

	if err := u.Manager.Shutdown(ctx, u.App); err != nil {
		return err
	}

	u.Manager.CancelCreations(u.App) // Whatever remains of an abandoned machine is found by its label.

	if err := u.awaitProgress(ctx,
		func(st manager.Status) bool { return st.State != lifecycle.NotDeployed }); err != nil {
		return err
	}

	return u.Manager.Delete(ctx, u.App)
}

// undeploySoftware undeploys the instances on machines whose agents answer, because only an agent can run recipes.
func (u Undeployment) undeploySoftware(ctx context.Context) error {
	if u.Connect == nil {
		return nil
	}

	if err := u.Connect(ctx); err != nil {
		return err
	}

	app, _ := u.Manager.App(u.App)
	isConnected := map[string]bool{}
	silent := []string(nil)
	for _, st := range app.Statuses {
		isConnected[st.Path] = st.Machine && st.State == lifecycle.DeployedStarted
		if st.Machine && st.State == lifecycle.Problem {
			silent = append(silent, st.Path)
		}
	}

	if len(silent) > 0 {
		u.Progress.Report(i18n.Textf("no response from %s; skipping the cleanup scripts there",
			serviceNames(app, silent)))
	}

	var tops []string
	for _, st := range app.Statuses {
		if !st.Machine && isConnected[st.Path[:strings.LastIndexByte(st.Path, '/')]] &&
			st.State != lifecycle.NotDeployed {
			tops = append(tops, st.Path)
		}
	}

	if len(tops) == 0 {
		return nil
	}

	// Canceling kills running recipes, so that a hanging start does not delay the removal.
	for _, id := range u.State.takeOperations() {
		_, _ = u.Manager.Do(ctx, u.App, manager.Cancel{ID: id}) // Most have finished, which is an error here.
	}

	u.Progress.Report(i18n.Textf("stopping %s", serviceNames(app, tops)))

	if _, err := u.Manager.Do(ctx, u.App, manager.UndeployAll{Software: true}); err != nil {
		return err
	}

	err := u.awaitProgress(ctx, func(st manager.Status) bool { return isUndeployPending(app, tops, st) })

	for _, st := range u.statuses() {
		name := serviceNames(app, []string{st.Path})

		switch f := newFailure(app, st); {
		case isStoppingOrUndeploying(st):
			u.Progress(uncleanReport(name, st.Path, "its recipe took too long"))
		case f != nil && (f.Operation == lifecycle.Stop.String() || f.Operation == lifecycle.Undeploy.String()):
			u.Progress(uncleanReport(name, st.Path, i18n.Textf("%s", f)))
		}
	}

	return err
}

// isUndeployPending reports whether the undeployment of the instances in tops is still waiting for an instance. Their
// descendants count too, because the last change of a child may be reported after the change of its parent.
func isUndeployPending(earlier api.App, tops []string, st manager.Status) bool {
	if slices.Contains(tops, st.Path) {
		return st.State != lifecycle.NotDeployed && !hasUndeployFailed(earlier, st)
	}
	return isStoppingOrUndeploying(st) &&
		slices.ContainsFunc(tops, func(top string) bool { return strings.HasPrefix(st.Path, top+"/") })
}

// newFailure returns the failure of an instance, or nil if it already had that failure in the earlier state.
func newFailure(earlier api.App, st manager.Status) *lifecycle.Failure {
	if was, _ := earlier.Status(st.Path); st.Failure != nil &&
		was.Failure != nil && was.Failure.Time.Equal(st.Failure.Time) {
		return nil
	}
	return st.Failure
}

// hasUndeployFailed reports whether an undeploy recipe, or the removal of a machine, has failed since the earlier
// state. Such a failure is not retried.
func hasUndeployFailed(earlier api.App, st manager.Status) bool {
	f := newFailure(earlier, st)
	return f != nil && !st.State.Transitive() &&
		(f.Operation == lifecycle.Undeploy.String() || f.Operation == manager.EndMachine)
}

// isStoppingOrUndeploying reports whether a recipe is stopping or undeploying an instance.
func isStoppingOrUndeploying(st manager.Status) bool {
	return !st.Machine && (st.State == lifecycle.Stopping || st.State == lifecycle.Undeploying)
}

// graceOf returns how long the instances may make no progress before they are removed by force.
func (u Undeployment) graceOf(all []manager.Status, usual time.Duration) time.Duration {
	runs := func(st manager.Status) bool { return isStoppingOrUndeploying(st) && st.Unreachable == nil }
	if u.Environment != "" && slices.ContainsFunc(all, runs) {
		return max(usual, environmentGrace)
	}

	serves := func(st manager.Status) bool {
		return !st.Machine && st.State == lifecycle.DeployedStarted && st.Unreachable == nil
	}
	if u.HasProxy && slices.ContainsFunc(all, serves) {
		return max(usual, proxyGrace)
	}

	return usual
}

// awaitProgress waits until no instance is pending. It gives up if no state changes and no recipe prints anything for
// the grace period. After a moment, it tells the user what it is waiting for.
func (u Undeployment) awaitProgress(ctx context.Context, pending func(manager.Status) bool) error {
	usual := cmp.Or(u.Grace, Grace)
	var grace atomic.Int64
	grace.Store(int64(usual))
	within, cancel := context.WithCancel(ctx)
	defer cancel()

	force := time.AfterFunc(usual, cancel)
	defer force.Stop()

	hint := time.AfterFunc(hintAfter, func() {
		app, _ := u.Manager.App(u.App)
		u.Progress.Report(i18n.Textf("waiting for %s to stop; it will be killed after %s without progress",
			serviceNames(app, u.pendingPaths(pending)), time.Duration(grace.Load())))
	})

	defer hint.Stop()

	lines, stop := u.Output()
	defer stop()

	go func() { // It exits when stop is called.
		for range lines {
			force.Reset(time.Duration(grace.Load()))
		}
	}()

	err := u.Manager.Wait(within, u.App, func(a api.App) bool {
		grace.Store(int64(u.graceOf(a.Statuses, usual)))
		force.Reset(time.Duration(grace.Load()))
		return !slices.ContainsFunc(a.Statuses, pending)
	})

	if within.Err() != nil {
		app, _ := u.Manager.App(u.App)
		return i18n.Errorf("timed out waiting for %s", serviceNames(app, u.pendingPaths(pending)))
	}

	return err
}

// pendingPaths returns the paths of the instances that the removal is waiting for.
func (u Undeployment) pendingPaths(pending func(manager.Status) bool) (paths []string) {
	all := u.statuses()
	busy := slices.ContainsFunc(all, func(st manager.Status) bool { return st.State.Transitive() })
	for _, st := range all {
		// An agent does one thing at a time, so the other instances only wait for the busy ones.
		if st.State.Transitive() || (!busy && pending(st)) {
			paths = append(paths, st.Path)
		}
	}

	return paths
}

// serviceNames returns a short list of the services at some paths. A machine stands for the services on it.
func serviceNames(app api.App, paths []string) string {
	if app.Graph == nil { // the manager has already forgotten the application
		return api.Few(paths)
	}

	all := services.Of(&model.Application{Graph: app.Graph, Instances: app.Instances})

	var names []string
	for _, path := range paths {
		for _, name := range all.NamesAt(path) {
			if !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}

	return api.Few(names)
}
