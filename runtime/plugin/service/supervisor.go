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

// The defaults of timeout.start and timeout.stop for the process of a service.
const (
	startTimeout = 2 * time.Minute
	stopTimeout  = 10 * time.Second
)

// Options configure a Supervisor.
type Options struct {
	Dir     string // the folder of the agent
	Boot    string // changes when the machine reboots
	Address string // of the machine
	Mark    procmark.Mark
	// SharedHost means that the machine uses the system of the user's host, which gets no packages and no accounts.
	SharedHost bool
	// Programs are the values of program.Variable, by its name. Environ has the other variables of the machine.
	Programs map[string]string
	Environ  []string
	// Peers are the names that must resolve before the program of an image starts for the first time.
	Peers []string
	Held  program.HeldPorts
	// Console is a named pipe whose text is added to the output of an image; "" for none.
	Console string
	// Post gets the events. It must not block.
	Post func(fsm.Event)
	// Online reports whether output can be sent. Otherwise it waits in its file.
	Online func() bool
	// Every is the time between the checks of a service that has been ready; 2 s when zero.
	Every time.Duration
}

// Supervisor implements plugin.Supervisor with real processes.
type Supervisor struct {
	o         Options
	overflows atomic.Int64 // of listen queues, at the end of the last drain
	visitors  relay.Gate   // of the published ports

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

// folder returns where the record and the output of a service are.
func (s *Supervisor) folder(path string) string {
	return filepath.Join(s.o.Dir, "services", files.EncodePath(path))
}

func (s *Supervisor) find(path string) *service {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.watched[path]
}

// Run implements plugin.Supervisor.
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

// recipe runs the operation with the plugin. A service needs no script, so it gets no warning without one.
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

func (s *Supervisor) update(ctx context.Context, p plugin.Plugin, c *plugin.Call) plugin.Result {
	v := s.find(c.View.Path)
	if v != nil && v.tail != nil { // before a rendered file has the secret of a new import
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

// restart replaces the process of a service within an update.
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

	if c.Change != nil && !c.Drained { // a drained one gets requests again when this returns
		if err := v.awaitCheck(ctx, c); err != nil && ctx.Err() == nil && !v.exited() {
			v.notYet(err)
			return plugin.Result{}
		}
	}

	return v.awaitReady(ctx)
}

func (s *Supervisor) stop(ctx context.Context, p plugin.Plugin, c *plugin.Call) plugin.Result {
	var err error
	if c.Op == lifecycle.Undeploy {
		err = s.endBelow(ctx, c.View.Path, c)
	}

	_ = s.makeFolders(c) // for an instance that an agent of an earlier release deployed; it can end without them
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

// endBelow ends the services of an instance and of those below it, the deepest first. "" is above all instances.
func (s *Supervisor) endBelow(ctx context.Context, path string, c *plugin.Call) (err error) {
	for _, below := range s.recorded(path) {
		err = errors.Join(err, s.end(ctx, below, c))
	}
	return errors.Join(err, s.end(ctx, path, c))
}

// end ends the service of an instance, if it has one, and forgets it. The processes get their time also after the
// deadline of the context, which a stop script may have used up. Only a cancellation kills them at once.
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

// watch adds a service. It reports nothing before Resume.
func (s *Supervisor) watch(v *service) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.watched[v.path] = v
	v.begin()
}

// forget removes a service and ends its checks. It returns nil if it is not watched.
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

// memoryOf returns what the last process of an instance has shown about its web port.
func (s *Supervisor) memoryOf(path string) webMemory {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.webs[path]
}

// Resume implements plugin.Supervisor.
func (s *Supervisor) Resume(path string) {
	if v := s.find(path); v != nil {
		v.resume()
	}
}

// Adopt implements plugin.Supervisor.
func (s *Supervisor) Adopt(c *plugin.Call) {
	path := c.View.Path
	if v := s.forget(path); v != nil {
		v.release()
	}

	want, _ := s.command(c) // the start has reported what is wrong; without an environment, an exec check fails
	v := s.load(path, want)
	if v == nil {
		v = gone(s, path, plugin.Fail("its process is gone"))
	} else if v.moved = !slices.Equal(v.record.Listen, want.listenVariables()); v.moved {
		v.set(exit(path, plugin.Fail("it has to listen on another address")))
	}

	s.watch(v)
	v.resume()
}

// Close implements plugin.Supervisor.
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

// at gives a failure without a place that of a key of the recipe.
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

// limit returns a time limit of the recipe, or a default.
func limit(dir string, op lifecycle.Operation, otherwise time.Duration) time.Duration {
	d, _, _ := settings.Timeout(dir, op) // the operation reports a wrong one
	return cmp.Or(d, otherwise)
}

// exit returns the event for a service that has ended.
func exit(path string, r plugin.Result) agent.ServiceChanged {
	return agent.ServiceChanged{
		Path:     path,
		State:    agent.ServiceExited,
		ExitCode: r.ExitCode,
		Error:    r.Reason(),
		Cause:    r.Cause,
	}
}
