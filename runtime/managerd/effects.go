package managerd

import (
	"context"
	"errors"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/eventloop"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
)

// effectHandler executes the effects of the state machine. The event loop calls it.
type effectHandler struct{ m *Manager }

// Record writes the steps to the journal, publishes the new state, and then acknowledges the messages that the steps
// handled (MS-74). The journal comes first so that no acknowledged message is lost.
func (h effectHandler) Record(steps []eventloop.Step) error {
	m := h.m
	m.targetsChanged = m.targetsChanged || slices.ContainsFunc(steps, affectsTargets)
	if err := m.commitSteps(steps); err != nil {
		return err
	}

	for _, s := range steps {
		if passed, ok := s.Event.(syncEvent); ok {
			close(passed)
		}

		if d, ok := s.Event.(fsm.Delivered); ok {
			m.mu.Lock()
			ack := m.acks[d.Msg]
			delete(m.acks, d.Msg)
			m.mu.Unlock()
			if ack != nil {
				ack()
			}
		}
	}

	return nil
}

// commitSteps stores the steps, updates the snapshots and publishes the feed events under one lock, so that the three
// always agree; see Snapshot.
func (m *Manager) commitSteps(steps []eventloop.Step) error {
	m.commitMu.Lock()
	defer m.commitMu.Unlock()

	if err := m.store.recordSteps(steps); err != nil {
		return err
	}

	m.updateViews()

	for _, s := range steps {
		for _, e := range s.Effects {
			m.publishNotification(e)
		}
	}

	return nil
}

// Do executes one effect, or hands it to the component that executes it. Notifications are not handled here, because
// Record has already published them.
func (h effectHandler) Do(ctx context.Context, e fsm.Effect) {
	m := h.m
	switch e := e.(type) {
	case fsm.Publish:
		m.publishInOrder(ctx, e)
	case fsm.Bind:
		m.subscriptions.Bind(m.bus, e.To)
	case fsm.Unbind:
		m.subscriptions.Unbind(m.bus, e.To)
	case manager.Answer:
		m.deliverAnswer(e)
	case manager.CreateMachine:
		m.machines.create(ctx, e.Machine)
	case manager.TerminateMachine:
		m.machines.terminate(ctx, e)
	case manager.QueryMachine:
		m.machines.query(ctx, e.Machine)
	case manager.Supply:
		m.startSupplyingFiles(ctx, e)
	case manager.DropApplication:
		m.deleteBrokerObjects(ctx, e.App)
	case manager.Notify:
		m.startSendingAlarms(ctx, e)
	case manager.Outside:
		m.startInstruction(ctx, e)
	}
}

// publish sends a message over the bus. If the outbox is full, the message goes back to the state machine as
// undeliverable, which stores it and sends it later (LC-83).
func (m *Manager) publish(p fsm.Publish) {
	err := m.publishOnBus(p)
	var cannot *message.Error
	switch {
	case err == nil || errors.Is(err, bus.ErrClosed):
	case errors.As(err, &cannot):
		m.log.Error("a message is invalid and cannot be sent", "type",
			p.Msg.Type, "app", p.To.App, "instance", p.To.Path, "error", err)
	default:
		m.log.Warn("the outbox is full", "type", p.Msg.Type, "app", p.To.App, "instance", p.To.Path)
		m.loop.Post(fsm.Returned(p))
	}
}

// deliverAnswer passes the result of an operation to the caller of Do that waits for it.
func (m *Manager) deliverAnswer(a manager.Answer) {
	m.mu.Lock()
	waits := m.answers[a.ID]
	delete(m.answers, a.ID)
	m.mu.Unlock()

	if waits != nil {
		waits <- a.Errors // the channel has a buffer
	}
}

// startSupplyingFiles reads the files that an agent requested in the background, and posts them to the event loop in
// chunks (MS-65).
func (m *Manager) startSupplyingFiles(ctx context.Context, s manager.Supply) {
	m.work.Go(func() {
		for _, digest := range s.Items {
			if ctx.Err() != nil {
				return
			}

			if err := m.postFileChunks(s, digest); err != nil {
				m.log.Warn("an agent requested a file that does not exist",
					"app", s.App, "instance", s.Path, "error", err)
				m.loop.Post(manager.Chunk{
					App:  s.App,
					Path: s.Path,
					Data: &message.BlobChunk{SHA256: digest, Missing: true},
				})
			}
		}
	})
}

// postFileChunks posts the requested range of one file to the event loop, in chunks.
func (m *Manager) postFileChunks(s manager.Supply, digest string) error {
	for offset := s.Offset; ; {
		piece, total, err := m.store.Blob(digest, offset, message.MaxChunk)
		if err != nil {
			return err
		}

		m.loop.Post(manager.Chunk{
			App:  s.App,
			Path: s.Path,
			Data: &message.BlobChunk{SHA256: digest, Offset: offset, Total: total, Data: piece},
		})

		offset += int64(len(piece))
		if offset >= total || (s.Length > 0 && offset-s.Offset >= s.Length) {
			return nil
		}

		if len(piece) == 0 {
			return i18n.Errorf("read the file %s: it ends after %d of %d bytes", digest, offset, total)
		}
	}
}

// deleteBrokerObjects deletes the broker objects of a deleted application in the background, if the broker can be
// reached. Close waits for this.
func (m *Manager) deleteBrokerObjects(ctx context.Context, app string) {
	limit := queueTimeout
	if m.isBrokerUnavailable() {
		limit = unavailableBrokerTimeout
	}

	m.work.Go(func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), limit)
		defer cancel()
		if err := m.bus.DeleteApplication(ctx, app); err != nil {
			m.log.Warn("delete the exchange of an application", "app", app, "error", err)
		}
	})
}

// publishNotification forwards an effect that is a notification to the feed, the log or Config.Output (MG-70). It
// ignores other effects.
func (m *Manager) publishNotification(e fsm.Effect) {
	switch e := e.(type) {
	case manager.Changed:
		reason := e.Reason()
		m.feed.Publish(feed.Event{
			What:     feedKindOf(e),
			App:      e.App,
			Path:     e.Path,
			From:     e.From,
			To:       e.To,
			Cause:    reason,
			Failure:  e.Failure,
			Op:       e.ID,
			Why:      e.Why.Kind,
			Reported: e.Said,
		})

		m.log.Debug("instance", "app", e.App, "instance", e.Path,
			"from", e.From.String(), "to", e.To.String(), "cause", reason)

	case manager.Finished:
		m.recordSwitchResult(e)

		m.feed.Publish(feed.Event{
			What:  feed.Finished,
			App:   e.App,
			Path:  e.Path,
			Cause: i18n.Raw(string(e.Outcome)),
			Text:  e.Reason,
			Op:    e.ID,
		})

	case manager.RuleRan:
		m.feed.Publish(feed.Event{What: feed.Ruled, App: e.App, Text: e.Words(), Op: e.ID})

	case manager.Alarm:
		m.publishAlarm(e)

	case manager.CommandEnded:
		m.feed.Publish(feed.Event{
			What:    feed.Executed,
			App:     e.App,
			Cause:   e.Error,
			Text:    e.Words(),
			Op:      e.ID,
			Command: e.Command,
			Origin:  e.Origin.String(),
		})

	case manager.RolloutChanged:
		// An abort needs its own event, because the rollback replaces this state before clients can read it.
		if e.Rollout.State == manager.RolloutAborted {
			m.feed.Publish(feed.Event{
				What:  feed.Aborted,
				App:   e.App,
				Cause: e.Rollout.ReasonText,
				Text:  e.Rollout.Headline(),
				Op:    e.ID,
			})
		}

	case manager.AppChanged:
		m.feed.Publish(feed.Event{What: feed.What(e.Kind.String()), App: e.App, Cause: i18n.Raw(e.Reason), Op: e.ID})

	case manager.TemplateChanged:
		m.feed.Publish(feed.Event{What: feed.What(e.Kind.String()), Template: e.Template.String(), Op: e.ID})

	case manager.TargetChanged:
		m.feed.Publish(feed.Event{What: feed.What(e.Kind.String()), Target: e.Target, Op: e.ID})

	case manager.Output:
		if m.cfg.Output != nil {
			m.cfg.Output(e)
		}

	case manager.TakeoverNote:
		m.feed.Publish(feed.Event{What: feed.Said, App: e.App, Text: e.Text})

	case manager.Ponged:
		m.feed.Publish(feed.Event{What: feed.Said, App: e.App, Machine: e.Machine, Text: i18n.Raw(e.Text), Op: e.Nonce})

	case manager.Probed:
		m.feed.Publish(feed.Event{
			What:    feed.Said,
			App:     e.App,
			Machine: e.Machine,
			Text:    i18n.Raw(e.Event + ": " + e.Info),
		})
	}
}

// feedKindOf returns the kind of feed event for a change of an instance.
func feedKindOf(e manager.Changed) feed.What {
	switch {
	case e.Created:
		return feed.Created
	case e.Removed:
		return feed.Deleted
	}
	return feed.Changed
}

// busListener converts the callbacks of the bus into events for the state machine.
type busListener struct{ m *Manager }

// Connected tells the state machine that the broker is connected.
func (l busListener) Connected() {
	l.m.backlog.recordConnection(l.m.cfg.Now())
	l.m.loop.Post(fsm.Connected{})
}

// Lost tells the state machine that the connection to the broker was lost.
func (l busListener) Lost(reason error) {
	l.m.log.Warn("the connection to the broker was lost", "error", reason)
	l.m.loop.Post(fsm.Lost{Reason: i18n.FromError(reason).String()})
}

// Delivered posts a received message to the state machine; it is acknowledged once its step is stored. Usage reports,
// requests for secrets and requests to leave bypass the state machine, and stale heartbeats are dropped.
func (l busListener) Delivered(d bus.Delivery) {
	m := l.m
	if m.usage.handleReport(d.Msg) {
		d.Ack()
		return
	}

	if _, ok := d.Msg.Body.(*message.LeaveRequest); ok {
		select {
		case m.leaveRequests <- d.Msg:
		default: // The agent stops after a timeout.
		}
		d.Ack()
		return
	}

	if _, ok := d.Msg.Body.(*message.SecretWant); ok {
		select {
		case m.secretRequests <- d.Msg:
		default:
		}
		d.Ack()
		return
	}

	// Stale heartbeats are dropped, except from an agent that asks for its model. Such an agent has no states to
	// confirm, and should not have to wait for its next heartbeat.
	beat, ok := d.Msg.Body.(*message.AgentHeartbeat)
	if ok && !beat.ModelRequired && m.backlog.contains(d.Msg.Time, m.cfg.Now()) {
		d.Ack()
		return
	}

	m.mu.Lock()
	m.acks[d.Msg] = d.Ack
	m.mu.Unlock()

	m.loop.Post(fsm.Delivered{Msg: d.Msg})
}

// Confirmed does nothing, because the state machine does not track confirmations.
func (l busListener) Confirmed(*message.Envelope) {}

// Returned gives an undeliverable message back to the state machine, unless it is a secret or transient.
func (l busListener) Returned(to message.Target, msg *message.Envelope) {
	// those are requested again
	if _, secret := msg.Body.(*message.SecretGive); !secret && !message.Transient(msg.Body) {
		l.m.loop.Post(fsm.Returned{To: to, Msg: msg})
	}
}

// Blocked reports that the broker has stopped accepting messages or, if reason is "", that it accepts them again.
func (l busListener) Blocked(reason string) {
	if reason != "" {
		l.m.log.Warn("the broker accepts no messages", "reason", reason)
	}
	l.m.loop.Post(fsm.Blocked{Reason: reason})
	l.m.feed.Publish(feed.Event{What: feed.Said, Text: blockedText(reason)})
}

func blockedText(reason string) i18n.Text {
	if reason == "" {
		return "the broker accepts messages again"
	}
	return i18n.Textf("the broker accepts no messages at the moment: %s", reason)
}

// Failed logs and publishes that the broker has refused the manager.
func (l busListener) Failed(err error) {
	l.m.log.Error("the broker refuses the manager", "error", err)
	l.m.feed.Publish(feed.Event{What: feed.Said, Text: i18n.Textf("the broker refuses the manager: %s",
		i18n.FromError(err))})
}
