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
type latest[T any] struct {
	at   time.Duration
	list []T
}

func (l *latest[T]) add(now time.Duration, one T) {
	if l.at != now {
		clear(l.list) // Otherwise the messages of the busiest instant would stay in memory.
		l.at = now
		l.list = l.list[:0]
	}
	l.list = append(l.list, one)
}

// injectBrokerFault injects a fault of the broker itself.
func (w *World) breakBroker(f fault.Fault) error {
	switch f := f.(type) {
	case fault.StartBroker:
		if !w.stopped {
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
			away = w.clients[0].link.luck.between(profile.Restart.Min, profile.Restart.Max)
		}

		w.at(w.clients[0], onBroker, away.Round(grain), w.outage)
	}

	return nil
}

// stopBroker stops the broker. Its queues are durable (MS-70), so they and their messages still exist when it starts
// again.
func (w *World) stopBroker(f fault.Fault) error {
	if w.stopped {
		return i18n.Errorf(i18n.Textf("%s: the broker is stopped already; broker start ends that", f.Fault()))
	}

	w.stopped = true
	w.outage++
	w.everywhere(w.orphan)

	return nil
}

// startBroker lets all clients connect to the broker again.
func (w *World) startBroker() {
	w.stopped = false
	w.note(trace.Entry{Kind: trace.Note, Words: "the broker runs again"})
	w.everywhere(func(c *client) {
		if !w.severed(c) {
			w.heal(c)
		}
	})
}

// disconnectFromStoppedBroker closes the connection of a client because the broker has stopped. The client notices
// immediately, unless its link is cut.
func (w *World) orphan(c *client) {
	l := &c.link
	switch {
	case c.mind == nil:
		w.reopen(c) // The last messages of the exited process wait for the broker.
	case w.severed(c):
		l.stale = l.connected
	case l.connected:
		w.lost(c, "the broker ended")
	}
}

// dropSession ends the session between a client and the broker, although messages may still be in transit.
func (w *World) lost(c *client, reason string) {
	c.link.connected = false
	c.link.stale = false
	w.reopen(c)
	w.unanswered(c)
	w.step(c, fsm.Lost{Reason: reason})
}

// resendUnconfirmed repeats the most recent messages if their confirmation was still in transit. A client sends
// unconfirmed messages again (MS-72), and the broker delivers unacknowledged messages again (MS-74).
func (w *World) unanswered(c *client) {
	l := &c.link
	if sent := l.sent; len(sent.list) > 0 && sent.at+w.latency(l) > w.now {
		l.out = append(append([]posted(nil), sent.list...), l.out[l.head:]...)
		l.head = 0
	}

	if heard := l.heard; len(heard.list) > 0 && heard.at+w.latency(l) > w.now {
		w.broker.Return(c.queue, heard.list)
	}

	l.sent.list = nil
	l.heard.list = nil
}

// recordConfirmed records a message that the broker has accepted from a client.
func (w *World) confirmed(l *link, p posted) {
	if !beats(p.msg) {
		p.again = true
		l.sent.add(w.now, p)
	}
}

// recordAcknowledged records a message that a client has accepted from the broker.
func (w *World) acknowledged(l *link, m *message.Envelope) {
	if !beats(m) {
		l.heard.add(w.now, m)
	}
}

// noteManagerConnected starts the period in which the manager waits for agents to reconnect. It does nothing if the
// client is an agent.
func (w *World) met(c *client) {
	if c.box == nil {
		w.waits = w.now + manager.Returning
	}
}
