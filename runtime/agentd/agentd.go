// Package agentd runs an agent as a process.
//
// It connects the state machine of package agent to a bus, a journal on disk, a store of files and plugins. There are
// no global variables, so one process can run a thousand agents.
package agentd

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/sys/procmark"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/agentd/journal"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/eventloop"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/files"
	"github.com/roboconf/workbench/runtime/plugin/mock"
	"github.com/roboconf/workbench/runtime/plugin/process"
	"github.com/roboconf/workbench/runtime/plugin/program"
	"github.com/roboconf/workbench/runtime/plugin/script"
	"github.com/roboconf/workbench/runtime/plugin/service"
)

// Config contains the identity of an agent, its settings and its dependencies.
type Config struct {
	// Domain is the namespace of the agent's manager. The default is "default".
	Domain string
	// App is the name of the application, and Scope is the path of the agent's scoped instance.
	App, Scope string
	// Address is the address of the machine, which heartbeats announce. FindAddress determines it if the user gives
	// none.
	Address string
	// Dir is the agent's folder, which is created if necessary. It holds the journal, the stored files, the directories
	// of instances and the logs.
	Dir string
	// Version is the version of the agent program.
	Version string
	// BootID changes when the machine reboots. If it is empty, it is read from the system.
	BootID string
	// Bus opens the connection to the broker.
	Bus bus.Opener
	// Plugins serve installers. Any, which may be nil, serves all other installers (LC-12, PL-6).
	Plugins plugin.Registry
	Any     plugin.Plugin
	// Services simulates the processes of services. If it is nil, the processes really run, unless a mock serves the
	// scripts.
	Services *mock.Services
	// SharedHost means that the machine shares the operating system of the user's host, so the agent installs no
	// packages and creates no accounts.
	SharedHost bool
	// Machine is the ID with which the target marks the processes of the machine. It may be empty.
	Machine string
	Setup   Setup

	// Heartbeat is the interval between two heartbeats (LC-90). The default is 60 s.
	Heartbeat time.Duration
	// ResyncGrace is how long restored imports may stay unconfirmed (LC-104). The default is two heartbeat intervals.
	ResyncGrace      time.Duration
	Cascade          agent.Cascade
	OnReboot         agent.OnReboot
	ScriptsOnRestart bool
	// MaxRecipeBytes limits the total size of the files of one request (MS-65). The default is 3 GiB.
	MaxRecipeBytes int64
	// Timeout is the time limit of a recipe that has no limit of its own (PL-70). The default is 15 min.
	Timeout time.Duration
	// Drain is how long a recipe may continue after a shutdown request before it is cancelled. The default is 60 s.
	Drain time.Duration
	// EndsWithMachine makes a shutdown stop the instances, because the whole machine stops with the agent.
	EndsWithMachine bool
	// Probes enables the probes of started instances (AU-4). ProbeEvery is the interval of probes that set none, and
	// defaults to probe.Every.
	Probes     bool
	ProbeEvery time.Duration
	// DeleteAnywhere allows probes to delete files outside their instance's directory and the temporary folders (AU-7).
	DeleteAnywhere bool
	// Environ is the environment of recipes, as "KEY=value" entries (PL-35). The default is OwnEnviron.
	Environ []string
	// Programs, Peers, Held and Console apply to a machine that runs an image. See service.Options.
	Programs map[string]string
	Peers    []string
	Held     program.HeldPorts
	Console  string
	// Secrets are masked in the output of recipes (PL-72).
	Secrets []string
	// RunAs maps the lower-case name of an installer to the user that runs its recipes (PL-73).
	RunAs map[string]string
	// Turn, if not nil, is locked while a recipe runs. Agents that share a machine within one process share this lock
	// (LC-136).
	Turn sync.Locker
	// Switch returns the opener for another broker (MS-90), or nil if the agent already uses that broker (MS-41). If
	// Switch is nil, the agent cannot change its broker.
	Switch func(kind string, settings map[string]string) (bus.Opener, error)
	// Switched is called once the agent uses another broker, before the manager is notified. It must save the settings,
	// because the previous broker may stop afterwards. It may be nil.
	Switched func(kind string, settings map[string]string)
	// Inject is a folder with templates of configuration files (PL-80). It may be empty.
	Inject string
	// Own is the absolute path of the agent's configuration file, which templates must not replace. It may be empty.
	Own string
	// Level is the log level that log.level messages change. It is nil if the level is fixed.
	Level *slog.LevelVar
	// Reset makes the agent undeploy everything and delete its state (LC-106), like the manager's agent.reset.
	Reset bool
	// Sessions lets roboconf exec and roboconf forward reach the instances. It requires the running executable to be
	// the program of package launch.
	Sessions bool
	// NoSync skips fsync. It is meant for many agents in one process.
	NoSync bool
	// Log is the logger. If it is nil, nothing is logged.
	Log *slog.Logger
}

// Run runs an agent until the context is cancelled or the manager resets the agent. The agent then drains (LC-105): it
// finishes the current recipe and says goodbye. The next Run with the same folder continues with the remaining work.
// Run returns an error if the settings are invalid, or if the folder or the disk cannot be used.
func Run(ctx context.Context, c Config) error {
	if err := c.complete(); err != nil {
		return fmt.Errorf("start the agent: %w", err)
	}

	if err := c.inject(); err != nil {
		// The agent works without these files (PL-80).
		c.Log.Warn("write configuration files", "error", err)
	}

	if found, err := process.Reap(c.group(), 0); found || err != nil {
		c.Log.Warn("ended a recipe that an earlier process of this agent left running", "error", err)
	}

	h, left, err := open(c)
	if err != nil {
		return fmt.Errorf("start the agent of %s: %w", c.Scope, err)
	}

	return h.serve(ctx, left)
}

// applyDefaults validates the settings and fills in the defaults.
func (c *Config) complete() error {
	switch {
	case c.App == "" || c.Scope == "":
		return errors.New("the identity is missing: set the application and the path of a scoped instance")
	case c.Scope[0] != '/' || strings.HasSuffix(c.Scope, "/"):
		return fmt.Errorf("%q is not the path of an instance, such as /vm", c.Scope)
	case c.Dir == "":
		return errors.New("the folder of the agent is missing")
	case c.Bus == nil:
		return errors.New("the broker is missing")
	}

	if c.Domain == "" {
		c.Domain = "default"
	}
	if c.BootID == "" {
		c.BootID = systemBoot()
	}
	if c.Timeout <= 0 {
		c.Timeout = 15 * time.Minute
	}
	if c.Drain <= 0 {
		c.Drain = time.Minute
	}

	if c.Environ == nil {
		c.Environ = OwnEnviron()
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}

	c.Log = c.Log.With("app", c.App, "instance", c.Scope)
	dir, err := filepath.Abs(c.Dir)
	c.Dir = dir

	return err
}

// Prefix is the prefix of the environment variables that hold the agent's settings.
const Prefix = "ROBOCONF_AGENT_"

// OwnEnviron returns the environment of the process without the settings of the agent, because they contain secrets
// (PL-35).
func OwnEnviron() []string {
	return slices.DeleteFunc(os.Environ(), func(s string) bool { return strings.HasPrefix(s, Prefix) })
}

// pathOf returns the path of a file in the agent's folder.
func (c *Config) path(name string) string { return filepath.Join(c.Dir, name) }

// processGroupFile returns the path of the file that records the process group of the running recipe.
func (c *Config) group() string { return c.path("running") }

// agentConfig returns the configuration of the state machine.
func (c *Config) agentConfig() agent.Config {
	m := agent.Config{
		Domain:           c.Domain,
		App:              c.App,
		Scope:            c.Scope,
		Address:          c.Address,
		Epoch:            rand.Text(),
		BootID:           c.BootID,
		Version:          c.Version,
		Heartbeat:        c.Heartbeat,
		ResyncGrace:      c.ResyncGrace,
		Cascade:          c.Cascade,
		OnReboot:         c.OnReboot,
		Transfer:         true,
		MaxRecipeBytes:   c.MaxRecipeBytes,
		ScriptsOnRestart: c.ScriptsOnRestart,
		Probes:           c.Probes,
		EndsWithMachine:  c.EndsWithMachine,
	}

	if c.Any == nil {
		for name := range c.Plugins {
			m.Installers = append(m.Installers, name)
		}

		slices.Sort(m.Installers)
		if m.Installers == nil {
			// An empty list would mean that every installer is served.
			m.Installers = []string{plugin.Reserved}
		}
	}

	return m
}

// findPlugin returns the plugin that serves an installer.
func (c *Config) find(installer string) (plugin.Plugin, bool) {
	if p, ok := c.Plugins.Find(installer); ok {
		return p, true
	}
	return c.Any, c.Any != nil
}

// openHandler loads the state of a previous process and creates the effect handler.
func open(c Config) (*effectHandler, journal.Recovered, error) {
	j, left, err := journal.Open(c.path("journal"), c.BootID, journal.Options{NoSync: c.NoSync})
	if err != nil {
		return nil, left, err
	}

	o := left.Config
	isOtherAgent := o.App != c.App || o.Scope != c.Scope || o.Domain != c.Domain
	if left.Memory != nil && isOtherAgent {
		err := fmt.Errorf("%s belongs to the agent of %s in %s, domain %s: use another folder",
			c.Dir, o.Scope, o.App, o.Domain)
		return nil, left, errors.Join(err, j.Close())
	}

	blobs, err := files.OpenBlobs(c.path("blobs"), 0)
	if err != nil {
		return nil, left, errors.Join(err, j.Close())
	}

	m := c.agentConfig()
	m.Epoch = message.NextEpoch(left.Config.Epoch, m.Epoch)

	a := agent.New(m, left.Memory)
	if err := j.Begin(m, a, c.BootID, left); err != nil {
		return nil, left, errors.Join(err, j.Close())
	}

	if left.Torn > 0 {
		c.Log.Warn("ignored an incomplete record at the end of the journal: its messages were not acknowledged",
			"bytes", left.Torn)
	}

	h := &effectHandler{
		c:              c,
		journal:        j,
		blobs:          blobs,
		watched:        &journaledAgent{a: a},
		deliveries:     map[*messageEnvelope]bus.Delivery{},
		disk:           newTasks(),
		runs:           make(chan agent.Run, 1),
		keepTempDir:    tempDirKeeper(c.Environ),
		setup:          setupState{deadline: time.Now().Add(deviceTimeout)},
		conflicts:      make(chan struct{}, 1),
		betweenRecipes: make(chan func()),
		usageQueries:   make(chan *message.Envelope, 1),
	}

	h.secrets.kept, err = readSecrets(c.path(secretsFile))
	if err != nil {
		c.Log.Warn("read the secrets of an earlier process: the manager is asked again", "error", err)
	}

	h.probes = &probes{tasks: newTasks(), h: h}
	h.loop = eventloop.New(h.watched, h, eventloop.Options{Start: a.Start})
	h.services = h.supervisor()

	return h, left, nil
}

// newSupervisor returns the supervisor that runs or simulates the processes of services.
func (h *effectHandler) supervisor() plugin.Supervisor {
	c := &h.c
	scripts, _ := c.find(script.Name)
	if _, simulated := scripts.(*mock.Plugin); simulated || c.Services != nil {
		return cmp.Or(c.Services, &mock.Services{}).Supervisor(h.loop.Post)
	}

	return service.New(service.Options{
		Dir:        c.Dir,
		Boot:       c.BootID,
		Address:    c.Address,
		Mark:       procmark.Machine(cmp.Or(c.Machine, c.Dir)),
		SharedHost: c.SharedHost,
		Post:       h.loop.Post,
		Programs:   c.Programs,
		Environ:    c.Environ,
		Peers:      c.Peers,
		Held:       c.Held,
		Console:    c.Console,
		Online:     func() bool { return h.online.Load() && !h.blocked.Load() && !h.full.Load() },
	})
}

// serve starts the agent's goroutines, and runs the event loop until the agent exits.
func (h *effectHandler) serve(ctx context.Context, left journal.Recovered) (err error) {
	work, stop := context.WithCancel(context.WithoutCancel(ctx))
	h.stop = stop
	defer func() {
		stop()
		h.all.Wait()
		err = errors.Join(err, h.services.Close(h.released), h.shutDown())
	}()

	defer h.serveSessions()()

	for _, m := range left.Inbox { // These must precede new messages from the bus.
		h.loop.Post(fsm.Delivered{Msg: m})
	}

	if h.c.Reset {
		h.loop.Post(h.resetItself())
	}

	if !h.watched.a.IsReplaced() {
		h.bus, err = h.dial()
		if err != nil {
			return fmt.Errorf("open the bus of %s: %w", h.c.Scope, err)
		}

		for _, p := range left.Outbox {
			h.publish(fsm.Publish(p))
		}
	}

	if err := h.servePatches(work); err != nil {
		h.c.Log.Warn("prepare for live reload", "error", err)
	}

	if h.c.EndsWithMachine {
		h.all.Go(func() { h.watchConflicts(work) })
	}

	h.all.Go(func() { h.disk.run(work) })
	h.all.Go(func() { h.probes.run(work) })
	h.all.Go(func() { h.serveUsage(work) })
	h.all.Go(func() { h.recipes(work) })
	h.all.Go(func() { h.drain(ctx, work) })
	h.c.Log.Info("agent started", "domain", h.c.Domain, "dir", h.c.Dir, "address", h.c.Address, "replayed", left.Steps)

	if err = h.loop.Run(work); err == nil && h.watched.a.IsReplaced() {
		err = ErrReplaced
	}

	if err != nil {
		return fmt.Errorf("the agent of %s: %w", h.c.Scope, err)
	}

	return nil
}

// resetMessage returns the message that the manager would send to recycle the machine (TG-41, "@reset@").
func (h *effectHandler) resetItself() fsm.Delivered {
	now := time.Now().UTC()
	ids := message.NewIDs(rand.Text(), 0)
	body := &message.AgentReset{Reason: "requested on the machine"}
	return fsm.Delivered{Msg: &message.Envelope{
		ID:     ids.Next(),
		Type:   body.Type(),
		Time:   now,
		Domain: h.c.Domain,
		Body:   body,
		From:   message.From{Kind: message.FromAgent, App: h.c.App, Scope: h.c.Scope, Epoch: "itself", Seq: 1},
	}}
}

// drainOnCancel requests a shutdown when ctx is cancelled, and then cancels a recipe that takes too long. It returns
// early when work is cancelled.
func (h *effectHandler) drain(ctx, work context.Context) {
	select {
	case <-work.Done():
		return
	case <-ctx.Done():
	}

	h.c.Log.Info("shutdown requested")
	h.loop.Post(agent.Stopping{Reason: h.c.endReason(ctx)})
	late := time.NewTimer(h.c.Drain)
	defer late.Stop()

	select {
	case <-work.Done():
	case <-late.C:
		h.c.Log.Warn("the current recipe takes too long: it is cancelled")
		h.cancelRecipe(errors.New("the agent is shutting down"))
	}
}

// flushTimeout limits the time to send the last messages. offlineFlushTimeout applies instead when the broker is not
// connected, because the next process sends the messages anyway.
const (
	flushLimit = 5 * time.Second
	awayLimit  = 500 * time.Millisecond
)

// shutDown sends the last messages and releases all resources. After a reset, it also deletes the agent's stored state.
func (h *effectHandler) shutDown() error {
	limit := flushLimit
	if h.bus != nil && h.bus.State().Status != bus.Ready {
		limit = awayLimit
	}

	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()

	var err error
	if h.bus != nil {
		err = h.bus.Close(ctx)
	}
	if err != nil {
		h.c.Log.Warn("some messages were not sent; the next process sends them", "error", err)
	}

	if !h.released {
		return h.journal.Close()
	}

	err = h.journal.Wipe()
	names := "blobs instances services config data logs running journal patch user-data " + secretsFile
	for name := range strings.FieldsSeq(names) {
		err = errors.Join(err, os.RemoveAll(h.c.path(name)))
	}

	return err
}
