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
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/sys/procmark"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/agentd/journal"
	"github.com/roboconf/workbench/runtime/agentd/repoint"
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
	// ReadinessPort is open while the programs of the machine are ready, unless it is 0. They keep running for
	// StopDelay after it has closed.
	ReadinessPort int
	StopDelay     time.Duration
	// HostNames are the names under which the machine answers callers while its readiness port is open.
	HostNames []string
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
	// Handover is set on a machine that may become another one. It is nil on other machines.
	Handover *Handover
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
	// Balancer is the command that runs balancing.Serve, without its folder. If it is nil, each replica of a service
	// stays an import of its own.
	Balancer []string
	// NoSync skips fsync. It is meant for many agents in one process.
	NoSync bool
	// Log is the logger. If it is nil, nothing is logged.
	Log *slog.Logger
}

// Run runs an agent until the context is cancelled or the manager resets the agent. The agent then drains (LC-105): it
// finishes the current recipe and says goodbye. The next Run with the same folder continues with the remaining work.
// Run returns an error if the settings are invalid, or if the folder or the disk cannot be used.
func Run(ctx context.Context, c Config) error {
	if err := c.applyDefaults(); err != nil {
		return fmt.Errorf("start the agent: %w", err)
	}

	if err := c.writeConfigFiles(); err != nil {
		// The agent works without these files (PL-80).
		c.Log.Warn("write configuration files", "error", err)
	}

	if found, err := process.Reap(c.processGroupFile(), 0); found || err != nil {
		c.Log.Warn("ended a recipe that an earlier process of this agent left running", "error", err)
	}

	h, recovered, err := openHandler(c)
	if err != nil {
		return fmt.Errorf("start the agent of %s: %w", c.Scope, err)
	}

	return h.serve(ctx, recovered)
}

// applyDefaults validates the settings and fills in the defaults.
func (c *Config) applyDefaults() error {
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
		c.BootID = systemBootID()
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
func (c *Config) pathOf(name string) string { return filepath.Join(c.Dir, name) }

// processGroupFile returns the path of the file that records the process group of the running recipe.
func (c *Config) processGroupFile() string { return c.pathOf("running") }

// agentConfig returns the configuration of the state machine.
func (c *Config) agentConfig() agent.Config {
	agentCfg := agent.Config{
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
			agentCfg.Installers = append(agentCfg.Installers, name)
		}

		slices.Sort(agentCfg.Installers)
		if agentCfg.Installers == nil {
			// An empty list would mean that every installer is served.
			agentCfg.Installers = []string{plugin.Reserved}
		}
	}

	return agentCfg
}

// findPlugin returns the plugin that serves an installer.
func (c *Config) findPlugin(installer string) (plugin.Plugin, bool) {
	if p, ok := c.Plugins.Find(installer); ok {
		return p, true
	}
	return c.Any, c.Any != nil
}

// openHandler loads the state of a previous process and creates the effect handler.
func openHandler(c Config) (*effectHandler, journal.Recovered, error) {
	j, recovered, err := journal.Open(c.pathOf("journal"), c.BootID, journal.Options{NoSync: c.NoSync})
	if err != nil {
		return nil, recovered, err
	}

	previous := recovered.Config
	isOtherAgent := previous.App != c.App || previous.Scope != c.Scope || previous.Domain != c.Domain
	if recovered.Memory != nil && c.succeeds(previous) {
		if err := c.forgetPreviousIdentity(j); err != nil {
			return nil, recovered, fmt.Errorf("continue as the agent of %s: %w", c.Scope, err)
		}
		return openHandler(c)
	}

	if recovered.Memory != nil && isOtherAgent {
		err := fmt.Errorf("%s belongs to the agent of %s in %s, domain %s: use another folder",
			c.Dir, previous.Scope, previous.App, previous.Domain)
		return nil, recovered, errors.Join(err, j.Close())
	}

	blobs, err := files.OpenBlobs(c.pathOf("blobs"), 0)
	if err != nil {
		return nil, recovered, errors.Join(err, j.Close())
	}

	agentCfg := c.agentConfig()
	agentCfg.Epoch = message.NextEpoch(recovered.Config.Epoch, agentCfg.Epoch)

	a := agent.New(agentCfg, recovered.Memory)
	if err := j.Begin(agentCfg, a, c.BootID, recovered); err != nil {
		return nil, recovered, errors.Join(err, j.Close())
	}

	if recovered.Torn > 0 {
		c.Log.Warn("ignored an incomplete record at the end of the journal: its messages were not acknowledged",
			"bytes", recovered.Torn)
	}

	h := &effectHandler{
		cfg:            c,
		journal:        j,
		blobs:          blobs,
		machine:        &journaledAgent{agent: a},
		deliveries:     map[*messageEnvelope]bus.Delivery{},
		disk:           newTaskQueue(),
		runs:           make(chan agent.Run, 1),
		keepTempDir:    tempDirKeeper(c.Environ),
		setup:          setupState{deadline: time.Now().Add(deviceTimeout)},
		conflicts:      make(chan struct{}, 1),
		betweenRecipes: make(chan func()),
		usageQueries:   make(chan *message.Envelope, 1),
	}

	h.secrets.store, err = openSecretStore(c.pathOf(secretsFile))
	if err != nil {
		c.Log.Warn("read the secrets of an earlier process: the manager is asked again", "error", err)
	}

	h.probes = &probeRunner{taskQueue: newTaskQueue(), h: h}
	h.loop = eventloop.New(h.machine, h, eventloop.Options{Start: a.Start})
	h.services = h.newSupervisor()
	h.balancer = h.newBalancer()

	return h, recovered, nil
}

// runsImageInCluster reports whether the machine is a container of a cluster that runs the image of a component.
func (c *Config) runsImageInCluster() bool { return c.EndsWithMachine && len(c.Programs) > 0 }

// newSupervisor returns the supervisor that runs or simulates the processes of services.
func (h *effectHandler) newSupervisor() plugin.Supervisor {
	c := &h.cfg
	scripts, _ := c.findPlugin(script.Name)
	if _, simulated := scripts.(*mock.Plugin); simulated || c.Services != nil {
		return cmp.Or(c.Services, &mock.Services{}).Supervisor(h.loop.Post)
	}

	return service.New(service.Options{
		Dir:         c.Dir,
		Boot:        c.BootID,
		Address:     c.Address,
		Mark:        procmark.Machine(cmp.Or(c.Machine, c.Dir)),
		SharedHost:  c.SharedHost,
		Post:        h.loop.Post,
		BeforeReady: h.announceImage,
		Programs:    c.Programs,
		Environ:     c.Environ,
		Peers:       c.Peers,
		Held:        c.Held,
		Console:     c.Console,
		Detached:    c.Handover.takeServices(),
		Online:      func() bool { return h.online.Load() && !h.blocked.Load() && !h.outboxFull.Load() },
	})
}

// serve starts the agent's goroutines, and runs the event loop until the agent exits.
func (h *effectHandler) serve(ctx context.Context, recovered journal.Recovered) (err error) {
	work, stop := context.WithCancel(context.WithoutCancel(ctx))
	h.stop = stop
	defer func() {
		stop()
		h.wg.Wait()
		if isHandover(ctx) && !h.released {
			h.cfg.Handover.keepServices(h.services)
		}
		err = errors.Join(err, h.services.Close(h.released), h.balancer.Close(h.released), h.shutDown())
	}()

	defer h.serveSessions()()

	for _, m := range recovered.Inbox { // These must precede new messages from the bus.
		h.loop.Post(fsm.Delivered{Msg: m})
	}

	if h.cfg.Reset {
		h.loop.Post(h.resetMessage())
	}

	if !h.machine.agent.IsReplaced() {
		h.bus, err = h.openBus()
		if err != nil {
			return fmt.Errorf("open the bus of %s: %w", h.cfg.Scope, err)
		}

		for _, p := range recovered.Outbox {
			h.publish(fsm.Publish(p))
		}
	}

	if err := h.servePatches(work); err != nil {
		h.cfg.Log.Warn("prepare for live reload", "error", err)
	}

	if h.cfg.ReadinessPort != 0 {
		h.readiness.address = ":" + strconv.Itoa(h.cfg.ReadinessPort)
		h.readiness.stopDelay = h.cfg.StopDelay
		h.readiness.identity = repoint.Identity{Domain: h.cfg.Domain, App: h.cfg.App, HostNames: h.cfg.HostNames}
		h.readiness.adopt(h.cfg.Handover.takeListener())
		defer h.endReadiness(ctx)
	}

	if h.cfg.EndsWithMachine {
		h.wg.Go(func() { h.watchConflicts(work) })
	}

	if h.cfg.runsImageInCluster() {
		container := repoint.ThisContainer(h.readiness.identity, h.cfg.ReadinessPort)
		h.wg.Go(func() { h.upstreams.Run(work, container, h.cfg.Log) })
	}

	h.wg.Go(func() { h.balancer.Run(work) })
	h.wg.Go(func() { h.disk.run(work) })
	h.wg.Go(func() { h.probes.run(work) })
	h.wg.Go(func() { h.serveUsage(work) })
	h.wg.Go(func() { h.runRecipes(work) })
	h.wg.Go(func() { h.drainOnCancel(ctx, work) })
	h.cfg.Log.Info("agent started",
		"domain", h.cfg.Domain, "dir", h.cfg.Dir, "address", h.cfg.Address, "replayed", recovered.Steps)

	if err = h.loop.Run(work); err == nil && h.machine.agent.IsReplaced() {
		err = ErrReplaced
	}

	if err != nil {
		return fmt.Errorf("the agent of %s: %w", h.cfg.Scope, err)
	}

	return nil
}

// resetMessage returns the message that the manager would send to recycle the machine (TG-41, "@reset@").
func (h *effectHandler) resetMessage() fsm.Delivered {
	now := time.Now().UTC()
	ids := message.NewIDs(rand.Text(), 0)
	body := &message.AgentReset{Reason: "requested on the machine"}
	return fsm.Delivered{Msg: &message.Envelope{
		ID:     ids.Next(),
		Type:   body.Type(),
		Time:   now,
		Domain: h.cfg.Domain,
		Body:   body,
		From:   message.From{Kind: message.FromAgent, App: h.cfg.App, Scope: h.cfg.Scope, Epoch: "itself", Seq: 1},
	}}
}

// drainOnCancel requests a shutdown when ctx is cancelled, and then cancels a recipe that takes too long. It returns
// early when work is cancelled.
func (h *effectHandler) drainOnCancel(ctx, work context.Context) {
	select {
	case <-work.Done():
		return
	case <-ctx.Done():
	}

	h.cfg.Log.Info("shutdown requested")

	reason := h.cfg.stopReason(ctx)
	if reason == message.Ended {
		h.askToLeave(work)
	}

	h.loop.Post(agent.Stopping{Reason: reason})
	timeout := time.NewTimer(h.cfg.Drain)
	defer timeout.Stop()

	select {
	case <-work.Done():
	case <-timeout.C:
		h.cfg.Log.Warn("the current recipe takes too long: it is cancelled")
		h.cancelRecipe(errors.New("the agent is shutting down"))
	}
}

// flushTimeout limits the time to send the last messages. offlineFlushTimeout applies instead when the broker is not
// connected, because the next process sends the messages anyway.
const (
	flushTimeout        = 5 * time.Second
	offlineFlushTimeout = 500 * time.Millisecond
)

// shutDown sends the last messages and releases all resources. After a reset, it also deletes the agent's stored state.
func (h *effectHandler) shutDown() error {
	limit := flushTimeout
	if h.bus != nil && h.bus.State().Status != bus.Ready {
		limit = offlineFlushTimeout
	}

	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()

	var err error
	if h.bus != nil {
		err = h.bus.Close(ctx)
	}
	if err != nil {
		h.cfg.Log.Warn("some messages were not sent; the next process sends them", "error", err)
	}

	if !h.released {
		return h.journal.Close()
	}

	err = h.journal.Wipe()
	names := "blobs instances services config data logs running journal patch user-data " + secretsFile
	for name := range strings.FieldsSeq(names) {
		err = errors.Join(err, os.RemoveAll(h.cfg.pathOf(name)))
	}

	return err
}
