// Package service runs the processes of services.
//
// A service outlives the agent: its output goes to a file, and a record lets the next agent process adopt it. The
// package decides nothing. It reports what the process does to the state machine of package agent.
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
	// Online reports whether output can be sent. While it cannot, the output waits in its file.
	Online func() bool
	// Every is the time between the checks of a service that has been ready. Zero means 2 s.
	Every time.Duration
}

// Supervisor implements plugin.Supervisor with real processes.
type Supervisor struct {
	o Options
	// overflows is the result of listenOverflows at the end of the last drain.
	overflows atomic.Int64
	// publishedGate holds the requests at the published ports.
	visitors relay.Gate

	mu      sync.Mutex
	watched map[string]*service     // by path
	webs    map[string]webMemory    // by path
	local   map[uint16]*relay.Relay // see program.Program.Localhost

	published map[uint16]*relay.Relay // see Options.Held
}

// New returns a supervisor that watches no service yet.
func New(o Options) *Supervisor {
	o.Every = cmp.Or(o.Every, 2*time.Second)

	s := &Supervisor{
		o:       o,
		watched: map[string]*service{},
		webs:    map[string]webMemory{},
		local:   map[uint16]*relay.Relay{},
	}

	s.published = map[uint16]*relay.Relay{}
	s.visitors.Expected = s.mayListen
	s.overflows.Store(listenOverflows())

	return s
}

// serviceFolder returns the folder with the record and the output of a service.
func (s *Supervisor) folder(path string) string {
	return filepath.Join(s.o.Dir, "services", files.EncodePath(path))
}

func (s *Supervisor) find(path string) *service {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.watched[path]
}

// Run executes one operation on an instance. Depending on the operation, it installs packages, prepares the account and
// the folders, renders the templates, runs the recipe with p, and starts, updates or stops the service. The state of
// the service is not reported until Resume.
func (s *Supervisor) Run(ctx context.Context, p plugin.Plugin, c *plugin.Call) plugin.Result {
	c.Environ = s.withListen(c)

	if v := s.find(c.View.Path); v != nil {
		v.hold()
	}

	if c.Op == lifecycle.Stop || c.Op == lifecycle.Undeploy {
		return s.stop(ctx, p, c)
	}

	if c.Op == lifecycle.Deploy {
		if r := (packages.System{Shared: s.o.SharedHost}).Install(ctx, c); r.Failed() {
			return at(r, c, "packages")
		}
	}

	if r := s.prepare(ctx, c); r.Failed() {
		return r
	}

	switch c.Op {
	case lifecycle.Start:
		return s.start(ctx, p, c)
	case lifecycle.Update:
		return s.update(ctx, p, c)
	}

	return recipe(ctx, p, c)
}

// hasScript reports whether the operation has a script.
func hasScript(c *plugin.Call) bool {
	return strings.EqualFold(c.View.Installer, script.Name) && script.File(c.Dir, c.Op) != ""
}

// runRecipe runs the operation with the plugin. A service needs no script, so it gets no warning without one.
func recipe(ctx context.Context, p plugin.Plugin, c *plugin.Call) plugin.Result {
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
// service, or runs the job.
func (s *Supervisor) start(ctx context.Context, p plugin.Plugin, c *plugin.Call) plugin.Result {
	if err := s.end(ctx, c.View.Path, c); err != nil {
		return plugin.ResultOf(err)
	}

	want, r := s.configure(c)
	if !r.Failed() {
		r = recipe(ctx, p, c)
	}

	if r.Failed() || (!c.View.Policy.Service() && want.image == nil) {
		return r
	}

	if want.image != nil {
		s.awaitPeers(ctx, c)
	}

	if c.View.Policy.Job {
		return s.runJob(ctx, c, want)
	}

	_, r = s.spawn(ctx, want, 0)
	return r
}

// runUpdate renders the templates and runs the recipe. Unless the recipe has an update script, it then reloads the
// running service, or restarts it if its configuration has changed.
func (s *Supervisor) update(ctx context.Context, p plugin.Plugin, c *plugin.Call) plugin.Result {
	v := s.find(c.View.Path)
	if v != nil && v.tail != nil { // must happen before a rendered file has the secret of a new import
		v.tail.mask(c.Secrets)
	}

	want, r := s.configure(c)
	if !r.Failed() {
		r = recipe(ctx, p, c)
	}

	if r.Failed() || v == nil || v.exited() { // the next start has the new values
		return r
	}

	switch {
	case hasScript(c):
	case c.View.Policy.Reload != "":
		r = v.reload(ctx, c, want)
		if r.Failed() {
			return at(r, c, "reload")
		}
	case want.digest != v.record.Digest && c.NoRestart:
		return plugin.Result{NeedsRestart: true}
	case want.digest != v.record.Digest:
		return s.restart(ctx, c, v, want)
	default:
		return r
	}

	return plugin.ResultOf(v.applied(want))
}

// restartForUpdate replaces the process of a service during an update.
func (s *Supervisor) restart(ctx context.Context, c *plugin.Call, old *service, want command) plugin.Result {
	c.Print("restarting, because the environment or a rendered file has changed")

	if err := s.end(ctx, c.View.Path, c); err != nil {
		return plugin.ResultOf(err)
	}

	v, r := s.spawn(context.WithoutCancel(ctx), want, old.reported)
	if r.Failed() {
		s.watch(gone(s, c.View.Path, r))
		return r
	}

	if c.Change != nil && !c.Drained { // a drained instance gets requests again when this returns
		if err := v.awaitCheck(ctx, c); err != nil && ctx.Err() == nil && !v.exited() {
			v.notYet(err)
			return plugin.Result{}
		}
	}

	return v.awaitReady(ctx)
}

// runStop runs the stop or undeploy recipe, and stops the services of the instance and of its descendants.
func (s *Supervisor) stop(ctx context.Context, p plugin.Plugin, c *plugin.Call) plugin.Result {
	var err error
	if c.Op == lifecycle.Undeploy {
		err = s.endBelow(ctx, c.View.Path, c)
	}

	_ = s.makeFolders(c) // An agent of an earlier release may not have created the folders.
	r := recipe(ctx, p, c)
	if c.Op == lifecycle.Stop && (c.View.Policy.Service() || !r.Failed()) {
		if r.Failed() {
			c.Print("the stop script failed (" + r.Error + "); ending the service anyway")
		}
		r = plugin.Result{}
		err = s.endBelow(ctx, c.View.Path, c)
	}

	if err != nil {
		return plugin.ResultOf(err)
	}

	return r
}

// stopServicesBelow stops the services of an instance and of its descendants, the deepest first. The path "" stands for
// all instances.
func (s *Supervisor) endBelow(ctx context.Context, path string, c *plugin.Call) (err error) {
	for _, below := range s.recorded(path) {
		err = errors.Join(err, s.end(ctx, below, c))
	}
	return errors.Join(err, s.end(ctx, path, c))
}

// stopService stops the service of an instance, if it has one, and removes its record. The processes get their grace
// period even after the deadline of the context, which a stop script may have used up. Only a cancellation kills them
// immediately.
func (s *Supervisor) end(ctx context.Context, path string, c *plugin.Call) error {
	if path == "" {
		return nil
	}

	v := s.forget(path)
	if v == nil {
		v = s.load(path, command{call: c})
		if v == nil {
			return nil
		}
	}

	defer v.release()

	patient, kill := context.WithCancel(context.WithoutCancel(ctx))
	defer kill()
	defer context.AfterFunc(ctx, func() {
		if errors.Is(ctx.Err(), context.Canceled) {
			kill()
		}
	})()

	how := v.record.stopping()
	killed, err := v.stop(patient, how)
	if err != nil {
		return i18n.Errorf("stop the service of %s: %w", path, err)
	}

	if killed && patient.Err() == nil {
		c.Print(fmt.Sprintf("killed %s, which had not ended %v after %s (timeout.stop)", path, how.grace, how.signal))
	}

	return v.removeRecord()
}

// watch adds a service and starts its checks. The service reports nothing before Resume.
func (s *Supervisor) watch(v *service) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.watched[v.path] = v
	v.begin()
}

// unwatch removes a service, stops its checks and returns it. It returns nil if the service is not watched.
func (s *Supervisor) forget(path string) *service {
	s.mu.Lock()
	v := s.watched[path]
	delete(s.watched, path)
	s.mu.Unlock()

	if v != nil {
		v.hold()
		v.endChecks()
		s.mu.Lock()
		defer s.mu.Unlock()
		if v.web.memory != (webMemory{}) {
			s.webs[path] = v.web.memory
		}
	}

	return v
}

// webHintsFor returns what the previous process of an instance has revealed about its web port.
func (s *Supervisor) memoryOf(path string) webMemory {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.webs[path]
}

// Resume lets the service of an instance report its state again.
func (s *Supervisor) Resume(path string) {
	if v := s.find(path); v != nil {
		v.resume()
	}
}

// Adopt watches the service that an earlier agent process started, and reports its state. The service counts as exited
// if its process is gone, or if it has to listen on another address now.
func (s *Supervisor) Adopt(c *plugin.Call) {
	path := c.View.Path
	if v := s.forget(path); v != nil {
		v.release()
	}

	want, _ := s.command(c) // the start has reported any error; without an environment, an exec check fails
	v := s.load(path, want)
	if v == nil {
		v = gone(s, path, plugin.Fail("its process is gone"))
	} else if v.moved = !slices.Equal(v.record.Listen, want.listenVariables()); v.moved {
		v.set(exit(path, plugin.Fail("it has to listen on another address")))
	}

	s.watch(v)
	v.resume()
}

// Close stops watching the services, and closes the relays. If end is set, it stops all services first.
func (s *Supervisor) Close(end bool) (err error) {
	if end {
		err = s.endBelow(context.Background(), "", &plugin.Call{})
	}

	for path := range s.watched {
		s.forget(path).release()
	}

	last, cancel := context.WithTimeout(context.Background(), requestTime)
	for _, r := range s.published {
		r.Close(last)
	}

	cancel()

	for _, r := range s.local {
		r.Close(last)
	}

	return err
}

// Remove deletes what the agent keeps for an undeployed instance, but not its data.
func Remove(dir, path string) error {
	s := Supervisor{o: Options{Dir: dir}}
	return errors.Join(os.RemoveAll(s.folder(path)), files.Remove(files.ConfigDir(dir, path)))
}

// locateAtKey sets the location of a failure to the line of a key in the settings of the recipe, unless the failure
// already has a location.
func at(r plugin.Result, c *plugin.Call, key string) plugin.Result {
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
func limit(dir string, op lifecycle.Operation, otherwise time.Duration) time.Duration {
	d, _, _ := settings.Timeout(dir, op) // the operation reports an invalid value
	return cmp.Or(d, otherwise)
}

// exitedState returns the state of a service that has exited with a result.
func exit(path string, r plugin.Result) agent.ServiceChanged {
	return agent.ServiceChanged{
		Path:     path,
		State:    agent.ServiceExited,
		ExitCode: r.ExitCode,
		Error:    r.Reason(),
		Cause:    r.Cause,
	}
}
