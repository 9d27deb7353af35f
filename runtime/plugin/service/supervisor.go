// Package service runs the processes of services.
//
// A service outlives the agent: its output goes to a file, and a record lets the next agent process adopt it. The
// package reports what the process does to the state machine of package agent, which decides what follows. On its own,
// it only stops a program that stays unhealthy.
package service

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/procmark"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/files"
	"github.com/roboconf/workbench/runtime/plugin/packages"
	"github.com/roboconf/workbench/runtime/plugin/process"
	"github.com/roboconf/workbench/runtime/plugin/program"
	"github.com/roboconf/workbench/runtime/plugin/relay"
	"github.com/roboconf/workbench/runtime/plugin/script"
	"github.com/roboconf/workbench/runtime/plugin/settings"
)

// These are the defaults of timeout.start and timeout.stop for the process of a service.
const (
	startTimeout = 2 * time.Minute
	stopTimeout  = 10 * time.Second
)

// Options configure a Supervisor.
type Options struct {
	Dir     string // the folder of the agent
	Boot    string // changes when the machine reboots
	Address string // the address of the machine
	Mark    procmark.Mark
	// SharedHost means that the machine uses the system of the user's host, which gets no packages and no accounts.
	SharedHost bool
	// Programs maps each name from program.Variable to its encoded program. Environ has the other variables of the
	// machine.
	Programs map[string]string
	Environ  []string
	// Peers are the names that must resolve before the program of an image starts for the first time.
	Peers []string
	Held  program.HeldPorts
	// Console is the path of a named pipe whose text is added to the output of an image, or "".
	Console string
	// Post gets the events. It must not block.
	Post func(fsm.Event)
	// BeforeReady is called when the program of an image has become ready, and delays the report of that. It may be
	// nil.
	BeforeReady func(context.Context)
	// Online reports whether output can be sent. While it cannot, the output waits in its file.
	Online func() bool
	// Every is the time between the checks of a service that has been ready. Zero means 2 s.
	Every time.Duration
	// Detached is what the previous supervisor of this process has left running, or nil.
	Detached *Detached
}

// Supervisor implements plugin.Supervisor with real processes.
type Supervisor struct {
	options Options
	// overflows is the result of listenOverflows at the end of the last drain.
	overflows atomic.Int64
	// publishedGate holds the requests at the published ports.
	publishedGate relay.Gate

	mu          sync.Mutex
	watched     map[string]*service     // by path
	detached    []*service              // from Options.Detached, until an instance claims them
	webHints    map[string]webHints     // by path
	localRelays map[uint16]*relay.Relay // see program.Program.Localhost

	publishedRelays map[uint16]*relay.Relay // see Options.Held

	unhealthyRestarts sync.Map // an *atomic.Int32 for each path; see watchdog
}

// New returns a supervisor that watches no service yet.
func New(o Options) *Supervisor {
	o.Every = cmp.Or(o.Every, 2*time.Second)

	s := &Supervisor{
		options:     o,
		watched:     map[string]*service{},
		webHints:    map[string]webHints{},
		localRelays: map[uint16]*relay.Relay{},
	}

	s.publishedRelays = map[uint16]*relay.Relay{}
	s.publishedGate.Expected = s.mayListen
	s.overflows.Store(listenOverflows())

	if o.Detached != nil {
		s.detached = o.Detached.services
		s.localRelays = o.Detached.localRelays
	}

	return s
}

// serviceFolder returns the folder with the record and the output of a service.
func (s *Supervisor) serviceFolder(path string) string {
	return filepath.Join(s.options.Dir, "services", files.EncodePath(path))
}

// unhealthyRestartsOf returns the counter of the restarts that the watchdog of an instance has made.
func (s *Supervisor) unhealthyRestartsOf(path string) *atomic.Int32 {
	counter, _ := s.unhealthyRestarts.LoadOrStore(path, new(atomic.Int32))
	return counter.(*atomic.Int32)
}

func (s *Supervisor) findService(path string) *service {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.watched[path]
}

// Run executes one operation on an instance. Depending on the operation, it installs packages, prepares the account and
// the folders, renders the templates, runs the recipe with p, and starts, updates or stops the service. The state of
// the service is not reported until Resume.
func (s *Supervisor) Run(ctx context.Context, p plugin.Plugin, c *plugin.Call) plugin.Result {
	c.Environ = s.envWithListenAddresses(c)

	if svc := s.findService(c.View.Path); svc != nil {
		svc.pauseReports()
	}

	if c.Op == lifecycle.Stop || c.Op == lifecycle.Undeploy {
		s.unhealthyRestarts.Delete(c.View.Path)
		return s.runStop(ctx, p, c)
	}

	if c.Op == lifecycle.Deploy {
		if r := (packages.System{Shared: s.options.SharedHost}).Install(ctx, c); r.Failed() {
			return locateAtKey(r, c, "packages")
		}
	}

	if r := s.prepareInstance(ctx, c); r.Failed() {
		return r
	}

	switch c.Op {
	case lifecycle.Start:
		return s.runStart(ctx, p, c)
	case lifecycle.Update:
		return s.runUpdate(ctx, p, c)
	}

	return runRecipe(ctx, p, c)
}

// hasScript reports whether the operation has a script.
func hasScript(c *plugin.Call) bool {
	return strings.EqualFold(c.View.Installer, script.Name) && script.File(c.Dir, c.Op) != ""
}

// runRecipe runs the operation with the plugin. A service needs no script, so it gets no warning without one.
func runRecipe(ctx context.Context, p plugin.Plugin, c *plugin.Call) plugin.Result {
	if p := c.View.Policy; (p.Service() || p.Image) &&
		strings.EqualFold(c.View.Installer, script.Name) && !hasScript(c) {
		return plugin.Result{}
	}

	r := p.Run(ctx, c)
	if c.View.Policy.User != "" && (c.Op == lifecycle.Deploy || c.Op == lifecycle.Start) && !r.Failed() {
		return plugin.ResultOf(process.Own(c.DataDir, c.View.Policy.User)) // the script ran as the agent
	}

	return r
}

// runStart stops a previous process of the instance, renders its templates and runs its recipe. It then starts the
// service, or runs the job. A process that was handed over to the instance keeps running instead.
func (s *Supervisor) runStart(ctx context.Context, p plugin.Plugin, c *plugin.Call) plugin.Result {
	if s.continueHandedOver(c) {
		return plugin.Result{}
	}

	if err := s.stopService(ctx, c.View.Path, c); err != nil {
		return plugin.ResultOf(err)
	}

	spec, r := s.renderConfig(c)
	if !r.Failed() {
		r = runRecipe(ctx, p, c)
	}

	if r.Failed() || (!c.View.Policy.Service() && spec.image == nil) {
		return r
	}

	if err := spec.convertData(ctx); err != nil {
		return plugin.ResultOf(err)
	}

	if spec.image != nil {
		s.awaitPeers(ctx, c)
	}

	if c.View.Policy.Job {
		return s.runJob(ctx, c, spec)
	}

	_, r = s.startAndWatch(ctx, spec, 0)
	return r
}

// runUpdate renders the templates and runs the recipe. Unless the recipe has an update script, it then reloads the
// running service, or restarts it if its configuration has changed.
func (s *Supervisor) runUpdate(ctx context.Context, p plugin.Plugin, c *plugin.Call) plugin.Result {
	svc := s.findService(c.View.Path)
	if svc != nil && svc.tail != nil { // must happen before a rendered file has the secret of a new import
		svc.tail.addSecrets(c.Secrets)
	}

	spec, r := s.renderConfig(c)
	if !r.Failed() {
		r = runRecipe(ctx, p, c)
	}

	if r.Failed() || svc == nil || svc.hasExited() { // the next start has the new values
		return r
	}

	switch {
	case hasScript(c):
	case c.View.Policy.Reload != "":
		r = svc.reload(ctx, c, spec)
		if r.Failed() {
			return locateAtKey(r, c, "reload")
		}
	case spec.digest != svc.record.Digest && c.NoRestart:
		return plugin.Result{NeedsRestart: true}
	case spec.digest != svc.record.Digest:
		return s.restartForUpdate(ctx, c, svc, spec)
	default:
		return r
	}

	return plugin.ResultOf(svc.recordAppliedSpec(spec))
}

// restartForUpdate replaces the process of a service during an update.
func (s *Supervisor) restartForUpdate(
	ctx context.Context, c *plugin.Call, old *service, spec commandSpec,
) plugin.Result {
	c.Print("restarting, because the environment or a rendered file has changed")

	if err := s.stopService(ctx, c.View.Path, c); err != nil {
		return plugin.ResultOf(err)
	}

	svc, r := s.startAndWatch(context.WithoutCancel(ctx), spec, old.reported)
	if r.Failed() {
		s.watch(newExitedService(s, c.View.Path, r))
		return r
	}

	if c.Change != nil && !c.Drained { // a drained instance gets requests again when this returns
		if err := svc.awaitCheck(ctx, c); err != nil && ctx.Err() == nil && !svc.hasExited() {
			svc.markUnreadyIfStarting(err)
			return plugin.Result{}
		}
	}

	return svc.awaitReady(ctx)
}

// runStop runs the stop or undeploy recipe, and stops the services of the instance and of its descendants.
func (s *Supervisor) runStop(ctx context.Context, p plugin.Plugin, c *plugin.Call) plugin.Result {
	var err error
	if c.Op == lifecycle.Undeploy {
		err = s.stopServicesBelow(ctx, c.View.Path, c)
	}

	_ = s.makeFolders(c) // An agent of an earlier release may not have created the folders.
	r := runRecipe(ctx, p, c)
	if c.Op == lifecycle.Stop && (c.View.Policy.Service() || !r.Failed()) {
		if r.Failed() {
			c.Print("the stop script failed (" + r.Error + "); ending the service anyway")
		}
		r = plugin.Result{}
		err = s.stopServicesBelow(ctx, c.View.Path, c)
	}

	if err != nil {
		return plugin.ResultOf(err)
	}

	return r
}

// stopServicesBelow stops the services of an instance and of its descendants, the deepest first. The path "" stands for
// all instances.
func (s *Supervisor) stopServicesBelow(ctx context.Context, path string, c *plugin.Call) (err error) {
	for _, below := range s.recordedPathsBelow(path) {
		err = errors.Join(err, s.stopService(ctx, below, c))
	}
	return errors.Join(err, s.stopService(ctx, path, c))
}

// stopService stops the service of an instance, if it has one, and removes its record. The processes get their grace
// period even after the deadline of the context, which a stop script may have used up. Only a cancellation kills them
// immediately.
func (s *Supervisor) stopService(ctx context.Context, path string, c *plugin.Call) error {
	if path == "" {
		return nil
	}

	svc := s.unwatch(path)
	if svc == nil {
		svc = s.loadService(path, commandSpec{call: c})
		if svc == nil {
			return nil
		}
	}

	defer svc.release()

	graceCtx, kill := context.WithCancel(context.WithoutCancel(ctx))
	defer kill()
	defer context.AfterFunc(ctx, func() {
		if errors.Is(ctx.Err(), context.Canceled) {
			kill()
		}
	})()

	opts := svc.record.stopOptions()
	killed, err := svc.stop(graceCtx, opts)
	if err != nil {
		return i18n.Errorf("stop the service of %s: %w", path, err)
	}

	if killed && graceCtx.Err() == nil {
		c.Print(fmt.Sprintf("killed %s, which had not ended %v after %s (timeout.stop)", path, opts.grace, opts.signal))
	}

	return svc.removeRecord()
}

// watch adds a service and starts its checks. The service reports nothing before Resume.
func (s *Supervisor) watch(svc *service) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.watched[svc.path] = svc
	svc.startMonitoring()
}

// unwatch removes a service, stops its checks and returns it. It returns nil if the service is not watched.
func (s *Supervisor) unwatch(path string) *service {
	s.mu.Lock()
	svc := s.watched[path]
	delete(s.watched, path)
	s.mu.Unlock()

	if svc != nil {
		svc.pauseReports()
		svc.stopChecks()
		s.mu.Lock()
		defer s.mu.Unlock()
		if svc.web.hints != (webHints{}) {
			s.webHints[path] = svc.web.hints
		}
	}

	return svc
}

// webHintsFor returns what the previous process of an instance has revealed about its web port.
func (s *Supervisor) webHintsFor(path string) webHints {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.webHints[path]
}

// Resume lets the service of an instance report its state again.
func (s *Supervisor) Resume(path string) {
	if svc := s.findService(path); svc != nil {
		svc.resumeReports()
	}
}

// Adopt watches the service that an earlier agent process started, and reports its state. The service counts as exited
// if its process is gone, or if it has to listen on another address now.
func (s *Supervisor) Adopt(c *plugin.Call) {
	path := c.View.Path
	if svc := s.unwatch(path); svc != nil {
		svc.release()
	}

	spec, _ := s.buildSpec(c) // the start has reported any error; without an environment, an exec check fails
	svc := s.loadService(path, spec)
	if svc == nil {
		svc = newExitedService(s, path, plugin.Fail("its process is gone"))
	} else if svc.addressChanged = !slices.Equal(svc.record.Listen, spec.listenVariables()); svc.addressChanged {
		svc.setState(exitedState(path, plugin.Fail("it has to listen on another address")))
	}

	s.watch(svc)
	svc.resumeReports()
}

// Close stops watching the services, and closes the relays. If end is set, it stops all services first.
func (s *Supervisor) Close(end bool) (err error) {
	if end {
		err = s.stopServicesBelow(context.Background(), "", &plugin.Call{})
	}

	for path := range s.watched {
		s.unwatch(path).release()
	}

	for _, svc := range s.detached {
		svc.release()
	}

	last, cancel := context.WithTimeout(context.Background(), quickRequestTime)
	for _, r := range s.publishedRelays {
		r.Close(last)
	}

	cancel()

	for _, r := range s.localRelays {
		r.Close(last)
	}

	return err
}

// Remove deletes what the agent keeps for an undeployed instance, but not its data.
func Remove(dir, path string) error {
	s := Supervisor{options: Options{Dir: dir}}
	return errors.Join(os.RemoveAll(s.serviceFolder(path)), files.Remove(files.ConfigDir(dir, path)))
}

// locateAtKey sets the location of a failure to the line of a key in the settings of the recipe, unless the failure
// already has a location.
func locateAtKey(r plugin.Result, c *plugin.Call, key string) plugin.Result {
	if r.Cause.File != "" {
		return r
	}

	if line := settings.Line(c.Dir, key); line > 0 {
		r.Cause.File = settings.File
		r.Cause.Line = line
	}

	return r
}

// recipeTimeout returns the time limit that the recipe in dir sets for an operation, or fallback.
func recipeTimeout(dir string, op lifecycle.Operation, fallback time.Duration) time.Duration {
	d, _, _ := settings.Timeout(dir, op) // the operation reports an invalid value
	return cmp.Or(d, fallback)
}

// exitedState returns the state of a service that has exited with a result.
func exitedState(path string, r plugin.Result) agent.ServiceChanged {
	return agent.ServiceChanged{
		Path:     path,
		State:    agent.ServiceExited,
		ExitCode: r.ExitCode,
		Error:    r.Reason(),
		Cause:    r.Cause,
	}
}
