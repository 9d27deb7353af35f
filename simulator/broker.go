package simulator

import (
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/simulator/profile"
	"github.com/roboconf/workbench/simulator/trace"
)

// recentMessages holds the messages that one side accepted at the most recent instant. Their confirmations may still be
// in transit.
type recentMessages[T any] struct {
	at   time.Duration
	list []T
}

func (l *recentMessages[T]) add(now time.Duration, item T) {
	if l.at != now {
		clear(l.list) // Otherwise the messages of the busiest instant would stay in memory.
		l.at = now
		l.list = l.list[:0]
	}
	l.list = append(l.list, item)
}

// injectBrokerFault injects a fault of the broker itself.
func (w *World) injectBrokerFault(f fault.Fault) error {
	switch f := f.(type) {
	case fault.StartBroker:
		if !w.brokerStopped {
			return i18n.Errorf("broker start: the broker runs already")
		}
		w.startBroker()

	case fault.StopBroker:
		return w.stopBroker(f)

	case fault.RestartBroker:
		if err := w.stopBroker(f); err != nil {
			return err
		}

		away := f.Away
		if away == 0 {
			away = w.clients[0].link.rng.durationBetween(profile.Restart.Min, profile.Restart.Max)
		}

		w.scheduleEvent(w.clients[0], onBrokerStart, away.Round(timeResolution), w.outageGen)
	}

	return nil
}

// stopBroker stops the broker. Its queues are durable (MS-70), so they and their messages still exist when it starts
// again.
func (w *World) stopBroker(f fault.Fault) error {
	if w.brokerStopped {
		return i18n.Errorf(i18n.Textf("%s: the broker is stopped already; broker start ends that", f.Fault()))
	}

	w.brokerStopped = true
	w.outageGen++
	w.forEachClient(w.disconnectFromStoppedBroker)

	return nil
}

// startBroker lets all clients connect to the broker again.
func (w *World) startBroker() {
	w.brokerStopped = false
	w.addTrace(trace.Entry{Kind: trace.Note, Words: "the broker runs again"})
	w.forEachClient(func(c *client) {
		if !w.isPartitioned(c) {
			w.restoreLink(c)
		}
	})
}

// disconnectFromStoppedBroker closes the connection of a client because the broker has stopped. The client notices
// immediately, unless its link is cut.
func (w *World) disconnectFromStoppedBroker(c *client) {
	l := &c.link
	switch {
	case c.stateMachine == nil:
		w.refreshLink(c) // The last messages of the exited process wait for the broker.
	case w.isPartitioned(c):
		l.stale = l.connected
	case l.connected:
		w.dropSession(c, "the broker ended")
	}
}

// dropSession ends the session between a client and the broker, although messages may still be in transit.
func (w *World) dropSession(c *client, reason string) {
	c.link.connected = false
	c.link.stale = false
	w.refreshLink(c)
	w.resendUnconfirmed(c)
	w.stepClient(c, fsm.Lost{Reason: reason})
}

// resendUnconfirmed repeats the most recent messages if their confirmation was still in transit. A client sends
// unconfirmed messages again (MS-72), and the broker delivers unacknowledged messages again (MS-74).
func (w *World) resendUnconfirmed(c *client) {
	l := &c.link
	if sent := l.sent; len(sent.list) > 0 && sent.at+w.drawLatency(l) > w.now {
		l.out = append(append([]outgoing(nil), sent.list...), l.out[l.head:]...)
		l.head = 0
	}

	if heard := l.received; len(heard.list) > 0 && heard.at+w.drawLatency(l) > w.now {
		w.broker.Return(c.queue, heard.list)
	}

	l.sent.list = nil
	l.received.list = nil
}

// recordConfirmed records a message that the broker has accepted from a client.
func (w *World) recordConfirmed(l *link, p outgoing) {
	if !isPeriodicMessage(p.msg) {
		p.isDuplicate = true
		l.sent.add(w.now, p)
	}
}

// recordAcknowledged records a message that a client has accepted from the broker.
func (w *World) recordAcknowledged(l *link, m *message.Envelope) {
	if !isPeriodicMessage(m) {
		l.received.add(w.now, m)
	}
}

// noteManagerConnected starts the period in which the manager waits for agents to reconnect. It does nothing if the
// client is an agent.
func (w *World) noteManagerConnected(c *client) {
	if c.machine == nil {
		w.reconnectDeadline = w.now + manager.Returning
	}
}
