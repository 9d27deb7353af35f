package managerd

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/eventloop"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/store"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/target"
)

// withDefaults returns the configuration with defaults for its unset fields.
func (c Config) withDefaults() Config {
	if c.Domain == "" {
		c.Domain = "default"
	}

	if c.Workers <= 0 {
		c.Workers = 8
		// The engine has its own queue, and a container that waits for a node occupies a worker.
		if c.Restarts {
			c.Workers = 32
		}
	}

	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.Now == nil {
		c.Now = time.Now
	}

	return c
}

// stateMachineConfig returns the configuration of the state machine.
func (c Config) stateMachineConfig() manager.Config {
	return manager.Config{
		Domain:     c.Domain,
		Epoch:      randomUUID(),
		CheckEvery: c.CheckEvery,
		Tolerated:  c.Tolerated,
		Boot:       c.Boot,
		Adopt:      c.Adopt,
		Takeover:   c.Takeover,
		Restarts:   c.Restarts,
		Heals:      c.Heals,
	}
}

// randomUUID returns a random version 4 UUID. It is used as the epoch that identifies this process in every message,
// and as a correlation id.
func randomUUID() string {
	var b [16]byte
	_, _ = rand.Read(b[:]) // never fails
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	h := hex.EncodeToString(b[:])
	return h[:8] + "-" + h[8:12] + "-" + h[12:16] + "-" + h[16:20] + "-" + h[20:]
}

// Open starts a manager, which runs until Close is called. It restores the state of the previous process (LC-111,
// LC-112). The broker need not be available. Open fails if the configuration is wrong, the folder is unusable, or
// another manager uses the folder (MG-3).
func Open(ctx context.Context, c Config) (*Manager, error) {
	c = c.withDefaults()
	if c.Bus == nil {
		return nil, i18n.Errorf("open a manager: Config.Bus is missing")
	}

	if err := os.MkdirAll(c.Dir, 0o700); err != nil {
		return nil, i18n.Errorf("open a manager: make its folder: %w", err)
	}

	j, restored, err := openJournal(c)
	if err != nil {
		return nil, i18n.Errorf("open a manager: %w", err)
	}

	m, err := startManager(ctx, c, j, restored)
	if err != nil {
		return nil, i18n.Errorf("open a manager: %w", errors.Join(err, j.Close()))
	}

	return m, nil
}

// startManager creates the components of a manager, connects them and starts them.
func startManager(ctx context.Context, c Config, j *journal, restored fsm.Event) (*Manager, error) {
	m := &Manager{
		cfg:              c,
		log:              c.Log,
		store:            j,
		feed:             feed.New(initialRevision(c.Now()), feed.Ring),
		ids:              message.NewIDs("operations of "+randomUUID(), 0),
		ended:            make(chan struct{}),
		viewsChanged:     make(chan struct{}),
		answers:          map[string]chan []error{},
		acks:             map[*message.Envelope]func(){},
		views:            map[string]App{},
		exportedVersions: map[string]uint64{},
		exports:          make(chan exportBatch, 1),
		leaveRequests:    make(chan *message.Envelope, maxLeaveRequests),
		secretRequests:   make(chan *message.Envelope, maxSecretRequests),
		backlog:          backlog{opened: c.Now().Truncate(time.Millisecond)},
	}

	seed, err := readOrCreateSeed(c.Dir)
	if err != nil {
		return nil, err
	}

	m.executed, err = readExecutedLog(c.Dir)
	if err != nil {
		return nil, err
	}

	m.templates, err = template.Open(filepath.Join(c.Dir, "application-templates"))
	if err != nil {
		return nil, err
	}

	if _, err := j.Sweep(m.neededBlobs()); err != nil {
		c.Log.Warn("sweep", "error", err)
	}

	m.loop = eventloop.New(queryableMachine{j.state}, effectHandler{m}, eventloop.Options{
		Start: j.state.Start,
		Now:   c.Now,
	})
	if restored != nil {
		m.loop.Post(restored) // before any event of the bus
	}

	if err = m.openBus(); err != nil {
		return nil, i18n.Errorf("reach the broker: %w", err)
	}

	m.machines = m.newMachineWorkers(seed)
	m.findExistingCopies()
	m.startGoroutines()

	if err := m.reconcileTemplates(ctx); err != nil {
		m.stopGoroutines()
		return nil, errors.Join(err, m.bus.Close(ctx))
	}

	return m, nil
}

// newMachineWorkers returns the workers that create and terminate machines, set up from the manager's configuration. It
// starts no goroutine. Config.Workers limits the concurrent creations and the concurrent terminations separately.
func (m *Manager) newMachineWorkers(seed []byte) *machineWorkers {
	c := m.cfg
	return &machineWorkers{
		domain:          c.Domain,
		targets:         c.Targets,
		broker:          brokerAccess{c.Broker, c.Accounts},
		route:           c.Route,
		agentSettings:   c.Agent,
		invite:          c.Invite,
		seed:            seed,
		secret:          c.Secret,
		permit:          c.Permit,
		origin:          c.Origin,
		scriptsOf:       m.scriptsOf,
		options:         target.Options{Limits: c.Limits},
		log:             c.Log,
		post:            m.loop.Post,
		deleteQueue:     m.bus.DeleteAgent,
		isBrokerFailing: m.isBrokerFailing,
		isAgentSilent:   m.isAgentSilent,
		createSlots:     make(chan struct{}, c.Workers),
		terminateSlots:  make(chan struct{}, c.Workers),
		jobs:            map[target.Key]*machineJob{},
		clearHost:       m.clearHost,
		console:         c.Console,
		propertiesOf:    m.propertiesOf,
		restarts:        c.Restarts,
	}
}

// propertiesOf returns the properties that the handler of a machine gets, with unresolved references. It returns nil if
// the machine is unknown or Config.Permit is not set.
func (m *Manager) propertiesOf(key target.Key) map[string]string {
	app, _ := m.App(key.App)
	st, exists := app.Status(key.Scope)
	if !exists || m.cfg.Permit == nil {
		return nil
	}

	properties, _ := m.cfg.Permit(manager.Machine{ // the creation reports what is refused
		App:        key.App,
		Path:       st.Path,
		Component:  st.Component,
		MachineID:  st.MachineID,
		Properties: app.Requested[st.Path],
	})

	return properties
}

// isAgentSilent reports whether the agent of a machine has missed heartbeats, or has not sent its first one.
func (m *Manager) isAgentSilent(machine manager.Machine) bool {
	app, _ := m.App(machine.App)
	st, _ := app.Status(machine.Path)
	return st.Gen == machine.Gen && (st.State == lifecycle.Problem || st.State == lifecycle.Deploying || st.Unknown)
}

// initialRevision returns a revision that is higher than all revisions of previous processes, so that a subscriber with
// an old revision notices that it has missed events (MG-73).
func initialRevision(now time.Time) uint64 { return uint64(now.UnixMicro()) }

// startGoroutines starts the event loop and the background goroutines. They stop on Close, or when the event loop
// fails.
func (m *Manager) startGoroutines() {
	m.initViews()
	ctx, stop := context.WithCancel(context.Background()) // for the lifetime of the manager
	m.stop = stop
	m.startReports(ctx)

	m.work.Go(func() {
		defer close(m.ended)
		defer stop()

		m.endCause = m.loop.Run(ctx)
		if m.endCause != nil {
			m.log.Error("the manager stops because it cannot store its state", "error", m.endCause)
		}
	})

	m.work.Go(func() { m.runExporter(ctx) })
	m.work.Go(func() { m.serveSecrets(ctx) })
	m.work.Go(func() { m.serveLeaveRequests(ctx) })
}

// reconcileTemplates repairs the effects of a crash: it registers stored templates that the state machine does not
// know, and unregisters templates whose files are missing.
func (m *Manager) reconcileTemplates(ctx context.Context) error {
	known := m.registeredTemplates()
	for _, t := range m.templates.All() {
		id := manager.TemplateID(t.ID)
		switch {
		case t.Damaged != nil:
			m.log.Error("a template is damaged", "template", t.ID.String(), "error", t.Damaged)
		case !slices.Contains(known, id):
			if err := m.registerTemplate(ctx, t, ""); err != nil {
				m.log.Error("a template cannot be used", "template", t.ID.String(), "error", err)
			}
		}

		known = slices.DeleteFunc(known, func(k manager.TemplateID) bool { return k == id })
	}

	for _, id := range known { // the crash came before the files were in place (MG-11)
		if _, err := m.Do(ctx, "", manager.DeleteTemplate{ID: id, Targets: true}); err != nil {
			m.log.Error("the files of a template are gone; load it again", "template", id.String(), "error", err)
			continue
		}
		m.log.Warn("a template was loaded only in part; load it again", "template", id.String())
	}

	return ctx.Err()
}

// registeredTemplates returns the templates that the state machine knew when it was restored.
func (m *Manager) registeredTemplates() []manager.TemplateID { return m.restoredTemplates }

// neededBlobs returns the digests of the files that applications or templates still use, and also sets
// m.restoredTemplates. It reads the state machine, so it must be called before the event loop starts.
func (m *Manager) neededBlobs() map[string]bool {
	m.restoredTemplates = m.store.state.Templates()
	needed := m.store.state.UsedFileDigests()
	for _, t := range m.templates.All() {
		for _, r := range t.Recipes {
			for _, f := range r.Files {
				needed[f.SHA256] = true
			}
		}
	}

	return needed
}

// scriptsOf returns the folder with the scripts of a machine's target, or "" if there are none. The folder is in the
// template that contains the target.
func (m *Manager) scriptsOf(machine manager.Machine) string {
	if m.cfg.NoScripts {
		return ""
	}

	for _, t := range m.templates.All() {
		for _, found := range t.Targets {
			if found.ID == machine.Target && found.Scripts != "" {
				return filepath.Join(t.Dir, filepath.FromSlash(found.Scripts))
			}
		}
	}

	return ""
}

// Close stops the manager (LC-110): first the timers and workers, and then the bus, which sends its remaining messages
// for as long as ctx allows. Machines and agents keep running. The next process repeats interrupted work.
func (m *Manager) Close(ctx context.Context) error {
	if !m.closed.CompareAndSwap(false, true) {
		return nil
	}

	m.stopGoroutines()
	var err error
	if m.isBrokerUnavailable() {
		err = m.closeDisconnectedBus(ctx)
	} else {
		err = m.bus.Close(ctx)
	}

	return errors.Join(err, m.store.close(), m.endCause)
}

// Ended returns a channel that is closed when the manager stops. That also happens without Close if the manager cannot
// store its state; Close then returns the reason.
func (m *Manager) Ended() <-chan struct{} { return m.ended }

// closeDisconnectedBus closes a bus that is not connected to its broker. Unsent messages are not an error, because the
// next process sends them again.
func (m *Manager) closeDisconnectedBus(ctx context.Context) error {
	short, cancel := context.WithTimeout(ctx, unavailableBrokerTimeout)
	defer cancel()
	if err := m.bus.Close(short); ctx.Err() != nil || !errors.Is(err, context.DeadlineExceeded) {
		return err
	}

	return nil
}

// unavailableBrokerTimeout limits how long the manager waits for an unavailable broker when it closes or cleans up.
const unavailableBrokerTimeout = time.Second

// isBrokerUnavailable reports whether the bus is not ready.
func (m *Manager) isBrokerUnavailable() bool { return m.bus.State().Status != bus.Ready }

// isBrokerFailing is like isBrokerUnavailable, but is false during the first connection attempt.
func (m *Manager) isBrokerFailing() bool {
	return m.isBrokerUnavailable() && m.bus.State().Reason != ""
}

// stopGoroutines stops all goroutines, writes the last readable copies and reports, and closes the feed.
func (m *Manager) stopGoroutines() {
	m.stop()
	m.work.Wait() // event loop, readable copies, file transfers
	m.machines.wait()
	m.exportRemaining()

	if m.reports.Output != "" {
		m.WriteReports()
	}

	m.feed.Close()
}

// History returns recorded events, the newest first (MG-73).
func (m *Manager) History(q store.Query) ([]store.Record, error) { return m.store.History(q) }
