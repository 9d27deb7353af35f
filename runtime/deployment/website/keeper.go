package website

import (
	"context"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/internal/codec/jsonfile"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/platform/ingress"
)

const (
	siteCheckInterval = time.Minute
	siteRetryDelay    = 15 * time.Minute // Let's Encrypt allows five failures an hour.
	routeRetryDelay   = 3 * time.Second
)

// Application is what a Keeper needs from a deployed application.
type Application interface {
	// Site returns the part of the proxy that belongs to the application, or nil if it has no proxy.
	Site() ingress.Site
	// State returns the last known state of the application.
	State() api.App
	// Wait waits until the state meets a condition.
	Wait(ctx context.Context, condition func(api.App) bool) error
}

// Keeper keeps the site and the routes of one application in the proxy. It runs in the process of the manager.
//
// Invariants:
//   - The site and the file of the Store change together, under one lock. The proxy changes first, so the file has no
//     settings that the proxy has refused.
//   - A repair uses the stored settings. Only Apply uses the settings of the environment, unless none are stored.
type Keeper struct {
	app      Application
	store    Store
	progress func(i18n.Text)
	log      *slog.Logger
	created  time.Time

	mu     sync.Mutex // mu is held while the site and its file change.
	router ingress.Router
	// isMaintenanceInSync is set if the proxy has got the stored maintenance. It is guarded by mu.
	isMaintenanceInSync bool

	health    atomic.Pointer[Health]
	lastStart time.Time // lastStart is when observe last called Site.Start. It is guarded by mu.
	// hasStartFailed is set if that call left the proxy down. It is guarded by mu.
	hasStartFailed bool

	// checkedRollout is the ID of the last rollout that warnOfMissingPage has checked.
	checkedRollout atomic.Int64
	// checkedEntrance is the ID of the last rollout that checkEntrance has checked.
	checkedEntrance atomic.Int64
	// replacements counts the calls of HoldDuring that have not returned.
	replacements atomic.Int32
}

// NewKeeper returns the keeper of an application. progress receives warnings for users.
func NewKeeper(app Application, store Store, progress func(i18n.Text), log *slog.Logger) *Keeper {
	k := &Keeper{app: app, store: store, progress: progress, log: log, created: time.Now()}

	current, _ := store.read() // A repair reports the error.
	k.health.Store(&current.Health)

	return k
}

func (k *Keeper) backends() []ingress.Backend { return ingress.Backends(k.app.State()) }

// warmUp is how long after its start a manager may still have the states from before a reboot. Programs start without
// it, so they may already be serving.
const warmUp = time.Minute

func (k *Keeper) state() ingress.State {
	state := ingress.StateOf(k.app.State())
	state.MayBeStale = time.Since(k.created) < warmUp
	state.Deploying = state.Deploying || k.replacements.Load() > 0

	return state
}

// Apply gives the proxy the settings of the environment. A plan calls it before its first step, so that a refused
// certificate changes nothing.
func (k *Keeper) Apply(ctx context.Context) error {
	k.mu.Lock()
	defer k.mu.Unlock()

	if err := k.app.Site().Upgrade(ctx); err != nil {
		return err
	}

	if err := k.serve(ctx, k.store.wantedKeys()); err != nil {
		return err
	}

	k.refreshHealth(ctx)
	return nil
}

// serve sets up the site with the given values of ingress.SiteKeys, and stores them. The caller holds the lock.
func (k *Keeper) serve(ctx context.Context, keys map[string]string) error {
	settings, err := ingress.Read(keys)
	if err != nil {
		return err
	}

	if err := k.app.Site().Serve(ctx, settings); err != nil {
		return err
	}

	if settings.NeedsCurrentProxy() {
		if err := requireCurrentProxy(ctx, k.app.Site()); err != nil {
			return err
		}
	}

	if err := k.restoreMaintenance(ctx); err != nil {
		return err
	}

	server := k.store.ServerName()
	next := servedSite{Version: servedFormat, Keys: keys, URL: settings.URL(server), Server: server}
	next.Health = k.Health()
	if err := jsonfile.Write(k.store.File, next); err != nil {
		return err
	}

	k.router.Forget() // The proxy may be a new one.
	return k.router.Update(ctx, k.app.Site(), k.state)
}

// repair sets up the site again as it was served, with the current files of the user's certificate.
func (k *Keeper) repair(ctx context.Context) error {
	k.mu.Lock()
	defer k.mu.Unlock()

	current, err := k.store.read()
	if err != nil || k.backends() == nil {
		return err
	}

	if current.Version == 0 { // The manager was restored on another server.
		current.Keys = k.store.wantedKeys()
	}

	return k.serve(ctx, current.Keys)
}

// Remove takes the application out of the proxy, if it is there.
func (k *Keeper) Remove(ctx context.Context) error {
	k.mu.Lock()
	defer k.mu.Unlock()

	site := k.app.Site()
	if site == nil || k.store.URL() == "" {
		return nil
	}

	if err := site.Remove(ctx); err != nil {
		return err
	}

	k.health.Store(&Health{})
	if err := k.store.writeMaintenance(storedMaintenance{}); err != nil {
		return err
	}

	return os.Remove(k.store.File)
}

// Withdraw lets the requests that depend on an instance finish before that instance stops.
func (k *Keeper) Withdraw(ctx context.Context, path string) {
	if err := k.router.Withdraw(ctx, k.app.Site(), k.state, path); err != nil {
		k.log.Warn("take an instance out of the proxy", "instance", path, "error", err)
	}
}

// Leave lets the requests that depend on a machine finish before its cluster moves it. Later requests go to its
// replicas, or wait for its return.
func (k *Keeper) Leave(ctx context.Context, machine string) {
	site := k.app.Site()
	if site == nil || k.store.URL() == "" {
		return
	}

	if err := k.router.Leave(ctx, site, k.state, machine); err != nil {
		k.log.Warn("take a machine out of the proxy", "machine", machine, "error", err)
	}
}

// HoldFor makes requests wait while a deployment restarts an instance that they need through other services.
func (k *Keeper) HoldFor(ctx context.Context, path string) {
	site := k.app.Site()
	if site == nil || k.store.URL() == "" {
		return
	}

	if err := k.router.HoldFor(ctx, site, k.state, path); err != nil {
		k.log.Warn("hold requests in the proxy", "instance", path, "error", err)
	}
}

// HoldDuring calls replace, which stops a machine and asks for its start, and then settle if there is a proxy. The
// requests that need the machine wait meanwhile, as they do during a rollout.
func (k *Keeper) HoldDuring(ctx context.Context, machine string, replace func() error, settle func()) error {
	k.replacements.Add(1)
	defer k.replacements.Add(-1)

	k.HoldFor(ctx, machine)

	if err := replace(); err != nil || k.app.Site() == nil {
		return err
	}

	settle()

	return nil
}

// Run repairs the site, updates its routes and checks its health until ctx is canceled. Without a proxy, it returns
// immediately.
func (k *Keeper) Run(ctx context.Context) {
	if k.app.Site() == nil {
		return
	}

	var loops sync.WaitGroup
	loops.Go(func() { repeat(ctx, k.repairOnce) })
	loops.Go(func() { repeat(ctx, k.updateRoutesOnce) })
	loops.Go(func() { repeat(ctx, k.checkHealthOnce) })
	loops.Wait()
}

// repeat calls step until ctx is canceled. Each call returns the delay before the next one.
func repeat(ctx context.Context, step func(context.Context) time.Duration) {
	var delay time.Duration
	for ctx.Err() == nil && retry.Sleep(ctx, delay) == nil {
		delay = step(ctx)
	}
}

// repairOnce repairs the site, and returns the delay before the next repair.
func (k *Keeper) repairOnce(ctx context.Context) time.Duration {
	if err := k.repair(ctx); err != nil && ctx.Err() == nil {
		k.log.Warn("keep the site in the proxy", "error", err)
		k.progress(i18n.FromError(err))

		// A user's own certificate needs no authority, and should be served soon after its files are fixed.
		if current, _ := k.store.read(); current.Keys[targetkeys.TLSCertificate] == "" {
			return siteRetryDelay
		}
	}

	return siteCheckInterval
}

// updateRoutesOnce updates the routes, then waits up to a second for the application to change. It returns the delay
// before the next update.
func (k *Keeper) updateRoutesOnce(ctx context.Context) time.Duration {
	version := k.app.State().Version

	if k.store.URL() != "" {
		if err := k.router.Update(ctx, k.app.Site(), k.state); err != nil {
			k.log.Warn("update the routes of the proxy", "error", err)
			return routeRetryDelay
		}
	}

	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()

	// A timeout is no failure, because routes also change with time.
	_ = k.app.Wait(ctx, func(app api.App) bool { return app.Version != version })

	return time.Second / 50
}
