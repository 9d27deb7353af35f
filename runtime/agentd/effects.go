package agentd

import (
	"context"
	"errors"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/agentd/balancing"
	"github.com/roboconf/workbench/runtime/agentd/journal"
	"github.com/roboconf/workbench/runtime/agentd/repoint"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/eventloop"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/patch"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/files"
)

type messageEnvelope = message.Envelope

// effectHandler executes the effects of the agent's state machine.
type effectHandler struct {
	// keepTempDir recreates the temporary folder if necessary. It is called before each recipe.
	keepTempDir func() error

	cfg        Config
	journal    *journal.Journal
	blobs      *files.Blobs
	machine    *journaledAgent
	loop       *eventloop.Loop
	bus        bus.Bus
	outboxFull atomic.Bool // whether the outbox of the bus has reached its limit
	online     atomic.Bool // whether the broker is connected
	mayLeave   atomic.Bool // whether the manager has answered askToLeave
	readiness  readiness
	upstreams  repoint.Watcher
	blocked    atomic.Bool        // whether the broker refuses messages
	stop       context.CancelFunc // stops the event loop
	wg         sync.WaitGroup     // all goroutines of the agent

	// Only the goroutine of the event loop uses the following fields.
	steps         []journal.Step
	subscriptions bus.Subscriptions
	released      bool
	backlog       []fsm.Publish  // messages that did not fit into the outbox of the bus, in order
	lastStartedID uint64         // ID of the last recipe that was started
	runs          chan agent.Run // passes recipes to the goroutine that runs them; capacity 1

	mu sync.Mutex
	// deliveries holds the messages that have not been acknowledged yet.
	deliveries map[*messageEnvelope]bus.Delivery
	// runningID is the ID of the running recipe, or 0 if there is none.
	runningID uint64
	// cancel cancels the running recipe. It is nil until the recipe goroutine has started the recipe.
	cancel context.CancelCauseFunc
	// cancelCause is the reason for a cancellation that arrived before the recipe started.
	cancelCause error
	// respawns holds a channel for each respawning instance, by path. The channel is closed when the respawn finishes.
	respawns map[string]<-chan struct{}
	// handover belongs to the last change of the broker.
	handover brokerHandover

	betweenRecipes chan func()           // passes functions to the goroutine that runs recipes
	usageQueries   chan *messageEnvelope // capacity 1

	conflicts chan struct{} // receives a value for each bus.ErrConflict; capacity 1

	// recipeMu is held by a recipe until its result is posted, and by a restart for patches.
	recipeMu sync.Mutex
	// patches is nil if the machine accepts no patches.
	patches *patch.Server

	disk     *taskQueue // reads and writes files
	probes   *probeRunner
	services plugin.Supervisor
	balancer *balancing.Keeper
	setup    setupState
	secrets  secretClient
}

// journaledAgent wraps the state machine, and collects the data about each step that the journal needs.
type journaledAgent struct {
	agent  *agent.Agent
	counts []agent.Counts // message counters before each step of the batch
	// imageRequested means that a journal.TakeImage was posted, and its image has not been written yet.
	imageRequested bool
}

// compactJournal is an internal effect: write an image to the journal.
type compactJournal struct{ image *agent.Journal }

// retryPublish is an internal event: the bus may accept messages again.
type retryPublish struct{}

// Step applies an event to the agent. It rounds the time to what the journal can store.
func (j *journaledAgent) Step(now time.Time, ev fsm.Event) []fsm.Effect {
	j.counts = append(j.counts, j.agent.Counts())

	switch ev := ev.(type) {
	case viewRequest:
		ev.view <- j.agent.ViewOf(ev.path)
		return nil
	case programsQuery:
		ev <- j.agent.Programs(now)
		return nil
	case poolsOpened:
		return nil
	case journal.TakeImage:
		return []fsm.Effect{compactJournal{image: j.agent.Image()}}
	case retryPublish:
		return []fsm.Effect{retryPublish{}}
	}

	return j.agent.Step(now.Round(0).UTC(), ev)
}

// Record writes steps to disk, then acknowledges their messages (MS-74).
func (h *effectHandler) Record(steps []eventloop.Step) error {
	clear(h.steps)

	h.steps = h.steps[:0]
	acks := 0
	for k := range steps {
		s := &steps[k]
		if s.Event == nil {
			continue // These are the initial effects, for which no event was applied.
		}

		step := journal.Step{
			At:      s.At.Round(0),
			Event:   s.Event,
			Saves:   s.Saves,
			Counts:  h.machine.counts[len(h.steps)],
			Effects: s.Effects,
		}

		if d, ok := s.Event.(fsm.Delivered); ok {
			step.Raw = h.rawMessage(d.Msg)
			acks++
		}

		switch s.Event.(type) {
		case retryPublish, programsQuery, viewRequest, poolsOpened:
			step.Event = agent.Output{} // The journal leaves this event out.
		}

		h.steps = append(h.steps, step)
	}

	h.machine.counts = h.machine.counts[:0]
	h.balancer.Follow(h.machine.agent.LatestViews)

	if h.cfg.EndsWithMachine {
		h.showReadiness(h.machine.agent.IsServing())
	}

	if h.cfg.runsImageInCluster() {
		h.upstreams.SetExporters(exportersOf(h.machine.agent.RemoteImports()))
	}

	if err := h.journal.Record(h.steps, h.earlyUpdate(steps)); err != nil {
		return err
	}

	if acks > 0 {
		h.acknowledgeBatch()
	}
	if h.journal.Heavy(h.machine.agent.Idle()) && !h.markImageRequested() {
		h.loop.Post(journal.TakeImage{})
	}

	return h.journal.Done()
}

// earlyUpdate returns a function that starts an update while the disk syncs, because other instances are waiting for
// the update. This is safe because an update may run again after a power failure (PL-74). It returns nil if the steps
// contain no update.
func (h *effectHandler) earlyUpdate(steps []eventloop.Step) func() {
	for k := range steps {
		for _, e := range steps[k].Effects {
			if r, ok := e.(agent.Run); ok && r.Op == lifecycle.Update {
				return func() {
					h.submitRecipe(r)
					// Yield, because otherwise the recipe's goroutine would wait for this processor, which the sync
					// blocks.
					runtime.Gosched()
				}
			}
		}
	}

	return nil
}

// markImageRequested records that an image is requested, and reports whether one had already been requested.
func (h *effectHandler) markImageRequested() bool {
	if h.machine.imageRequested {
		return true
	}
	h.machine.imageRequested = true
	return false
}

// rawMessage returns the wire form of a message that has not been acknowledged yet.
func (h *effectHandler) rawMessage(m *messageEnvelope) []byte {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.deliveries[m].Raw
}

// acknowledgeBatch acknowledges the messages of the recorded steps to the broker.
func (h *effectHandler) acknowledgeBatch() {
	for k := range h.steps {
		d, ok := h.steps[k].Event.(fsm.Delivered)
		if !ok {
			continue
		}

		h.mu.Lock()
		delivery, known := h.deliveries[d.Msg]
		delete(h.deliveries, d.Msg)
		h.mu.Unlock()

		if known {
			delivery.Ack()
		}
	}
}

// Do executes an effect, or passes it to the goroutine that executes it.
func (h *effectHandler) Do(ctx context.Context, e fsm.Effect) {
	switch e := e.(type) {
	case fsm.Publish:
		h.publish(e)
	case fsm.Bind:
		h.subscriptions.Bind(h.bus, e.To)
	case fsm.Unbind:
		h.subscriptions.Unbind(h.bus, e.To)
	case agent.Run:
		h.submitRecipe(e)
	case agent.Cancel:
		h.cancelRun(e.ID)
	case agent.Exit:
		h.released = e.Released
		h.stop()
	default:
		h.doRare(ctx, e)
	}
}

// doRare executes the less frequent effects.
func (h *effectHandler) doRare(ctx context.Context, e fsm.Effect) {
	switch e := e.(type) {
	case compactJournal:
		h.machine.imageRequested = false
		if err := h.journal.Compact(e.image); err != nil {
			h.cfg.Log.Error("compact the journal", "error", err) // The previous journal remains in use.
		}
	case retryPublish:
		h.sendBacklog()
	case agent.Disconnect:
		h.disconnect(ctx)
	case agent.Adopt:
		h.services.Adopt(h.newCall(agent.Run{Op: lifecycle.Start, View: e.View}))
	case agent.Respawn:
		h.respawn(ctx, e)
	case agent.CheckFiles:
		h.disk.add(func(context.Context) { h.checkFiles(e) })
	case agent.StoreChunk:
		h.disk.add(func(context.Context) { h.storeChunk(e) })
	case agent.WriteProbes:
		h.disk.add(func(context.Context) { h.writeProbes(e) })
	case agent.RunScripts:
		h.disk.add(func(ctx context.Context) { h.runScripts(ctx, e) })
	case agent.SetLogLevel:
		h.setLevel(e)
	case agent.GatherLogs:
		h.disk.add(func(context.Context) { h.gatherLogs(e) })
	case agent.Monitor:
		h.probes.add(func(context.Context) { h.probes.handleMonitor(e) })
	case agent.ReadProbes:
		h.probes.add(func(context.Context) { h.probes.answerQuery(e) })
	case agent.SwitchBus:
		h.wg.Go(func() { h.switchBroker(ctx, e) })
	default:
		h.cfg.Log.Error("unknown effect", "effect", e)
	}
}

// publish sends a message to the bus. If the outbox of the bus is full, the message waits in the backlog, and the
// journal contains it too (MS-72). A status in the backlog is replaced by a newer status of the same instance.
func (h *effectHandler) publish(p fsm.Publish) {
	if len(h.backlog) == 0 {
		err := h.bus.Publish(p.To, p.Msg)
		if err == nil {
			return
		}

		if errors.Is(err, bus.ErrFull) {
			h.outboxFull.Store(true)
		} else {
			h.cfg.Log.Error("cannot send a message", "type", p.Msg.Type, "error", err)
			return
		}
	}

	if !agent.Lasting(p.Msg.Body) {
		return // The message would be stale by the time it is sent.
	}

	if status, ok := p.Msg.Body.(*message.InstanceChanged); ok {
		for k, old := range h.backlog {
			if b, ok := old.Msg.Body.(*message.InstanceChanged); ok && b.Path == status.Path {
				h.backlog = append(h.backlog[:k], h.backlog[k+1:]...)
				break
			}
		}
	}

	h.backlog = append(h.backlog, p)
}

// sendBacklog publishes the waiting messages in order, until the outbox of the bus is full again.
func (h *effectHandler) sendBacklog() {
	for k, p := range h.backlog {
		if err := h.bus.Publish(p.To, p.Msg); errors.Is(err, bus.ErrFull) {
			h.outboxFull.Store(true)
			h.backlog = h.backlog[k:]
			return
		} else if err != nil {
			h.cfg.Log.Error("cannot send a message", "type", p.Msg.Type, "error", err)
		}
	}

	h.backlog = nil
}
