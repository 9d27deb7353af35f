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

// Config contains the identity of an agent and everything that it works with.
type Config struct {
	Domain     string // "default" when empty
	App, Scope string // the application, the path of the scoped instance
	// Address is the address of the machine, announced by heartbeats. FindAddress determines it if the user gives
	// none.
	Address string
	// Dir is the folder of the agent, created if necessary: journal, files, directories of instances, logs.
	Dir     string
	Version string // of the program
	BootID  string // changes when the machine reboots; read from the system when ""
	// Bus opens the connection to the broker.
	Bus bus.Opener
	// Plugins serve installers. Any serves all other installers, nil for none (LC-12, PL-6).
	Plugins plugin.Registry
	Any     plugin.Plugin
	// Services simulates the processes of services. When nil, they really run, unless a mock serves the scripts.
	Services *mock.Services
	// SharedHost means that the machine uses the system of the user's host, which gets no packages and no accounts.
	SharedHost bool
	// Machine is the id with which the target marks the processes of the machine; "" for none.
	Machine string
	Setup   Setup

	Heartbeat        time.Duration // 60 s when zero (LC-90)
	ResyncGrace      time.Duration // two heartbeats when zero (LC-104)
	Cascade          agent.Cascade
	OnReboot         agent.OnReboot
	ScriptsOnRestart bool
	MaxRecipeBytes   int64         // of the files of one request; 3 GiB when zero (MS-65)
	Timeout          time.Duration // time limit of a recipe without its own; 15 min when zero (PL-70)
	// Drain is how long a recipe may continue after a shutdown request. Then it is cancelled. 60 s when zero.
	Drain time.Duration
	// EndsWithMachine makes a shutdown stop the instances, because the whole machine ends.
	EndsWithMachine bool
	// Probes runs the probes of started instances, every ProbeEvery if they do not say it; probe.Every when zero
	// (AU-4).
	Probes     bool
	ProbeEvery time.Duration
	// DeleteAnywhere allows probes to delete files outside of the directory of their instance and of temporary folders
	// (AU-7).
	DeleteAnywhere bool
	// Environ is the environment of recipes, as "KEY=value" (PL-35). When nil, it is OwnEnviron.
	Environ []string
	// Programs, Peers, Held and Console are for a machine that runs an image, see service.Options.
	Programs map[string]string
	Peers    []string
	Held     program.HeldPorts
	Console  string
	// Secrets are masked in the output of recipes (PL-72).
	Secrets []string
	RunAs   map[string]string // the user that runs the recipes of an installer, by installer in lower case (PL-73)
	// Turn is locked while a recipe runs. Agents that share a machine within one process share it (LC-136). Nil for
	// none.
	Turn sync.Locker
	// Switch returns the opener for another broker (MS-90), or nil if the agent already uses that one (MS-41). If
	// Switch is nil, the agent cannot change its broker.
	Switch func(kind string, settings map[string]string) (bus.Opener, error)
	// Switched is called when the agent uses another broker, before the manager is notified. It must save the
	// settings, because the old broker may end afterwards. It may be nil.
	Switched func(kind string, settings map[string]string)
	// Inject is a folder with templates of configuration files (PL-80); "" for none.
	Inject string
	// Own is the absolute path of the agent's configuration file, which templates must not replace; "" for none.
	Own string
	// Level is changed by log.level messages; nil if the level is fixed.
	Level *slog.LevelVar
	// Reset makes the agent undeploy everything and delete its state (LC-106), like the manager's agent.reset.
	Reset bool
	// Sessions lets roboconf exec and forward reach the instances. This program must be that of package launch.
	Sessions bool
	// NoSync skips fsync. It is meant for many agents in one process.
	NoSync bool
	Log    *slog.Logger // nil for no log
}

// Run runs an agent until the context ends or the manager resets it. Then it drains (LC-105): it finishes the current
// recipe and says goodbye. The next Run with the same folder continues with the remaining work. Run returns errors of
// the settings, the folder and the disk.
func Run(ctx context.Context, c Config) error {
	if err := c.complete(); err != nil {
		return fmt.Errorf("start the agent: %w", err)
	}

	if err := c.inject(); err != nil {
		c.Log.Warn("write configuration files", "error", err) // PL-80: the agent works without these files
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

// complete checks the settings and fills in what was left out.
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

// Prefix is the prefix of the agent's settings in an environment.
const Prefix = "ROBOCONF_AGENT_"

// OwnEnviron returns the environment of the process without the settings of the agent, because they contain secrets
// (PL-35).
func OwnEnviron() []string {
	return slices.DeleteFunc(os.Environ(), func(s string) bool { return strings.HasPrefix(s, Prefix) })
}

func (c *Config) path(name string) string { return filepath.Join(c.Dir, name) }
func (c *Config) group() string           { return c.path("running") }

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
			m.Installers = []string{plugin.Reserved} // an empty list would mean that every installer is served
		}
	}

	return m
}

// find returns the plugin of an installer.
func (c *Config) find(installer string) (plugin.Plugin, bool) {
	if p, ok := c.Plugins.Find(installer); ok {
		return p, true
	}
	return c.Any, c.Any != nil
}

// open loads the state of an earlier process and creates the effect handler.
func open(c Config) (*effectHandler, journal.Recovered, error) {
	j, left, err := journal.Open(c.path("journal"), c.BootID, journal.Options{NoSync: c.NoSync})
	if err != nil {
		return nil, left, err
	}

	if o := left.Config; left.Memory != nil && (o.App != c.App || o.Scope != c.Scope || o.Domain != c.Domain) {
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

// supervisor returns what runs the processes of services.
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

// serve runs the agent until it ends.
func (h *effectHandler) serve(ctx context.Context, left journal.Recovered) (err error) {
	work, stop := context.WithCancel(context.WithoutCancel(ctx))
	h.stop = stop
	defer func() {
		stop()
		h.all.Wait()
		err = errors.Join(err, h.services.Close(h.released), h.shutDown())
	}()

	defer h.serveSessions()()

	for _, m := range left.Inbox { // before new messages from the bus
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

// resetItself returns the message that the manager would send to recycle the machine (TG-41, "@reset@").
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

// drain requests the shutdown when ctx ends, and cancels a recipe that takes too long.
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

// flushLimit limits the time to send the last messages. awayLimit replaces it without a connection to the broker,
// because the next process sends them anyway.
const (
	flushLimit = 5 * time.Second
	awayLimit  = 500 * time.Millisecond
)

// shutDown sends the last messages and releases all resources.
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
	for name := range strings.FieldsSeq("blobs instances services config data logs running journal patch user-data " +
		secretsFile) {
		err = errors.Join(err, os.RemoveAll(h.c.path(name)))
	}

	return err
}
