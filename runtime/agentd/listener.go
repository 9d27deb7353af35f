package agentd

import (
	"errors"

	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/message"
)

// listener passes the events of the bus to the event loop.
type listener struct{ h *effectHandler }

func (l listener) Connected() {
	l.h.cfg.Log.Info("connected to the broker")
	l.h.loop.Post(retryPublish{})
	l.h.loop.Post(fsm.Connected{})
	l.h.blocked.Store(false)
	l.h.online.Store(true)
}

func (l listener) Lost(reason error) {
	l.h.cfg.Log.Warn("lost the connection to the broker", "error", reason)
	l.h.online.Store(false)
	l.h.loop.Post(fsm.Lost{Reason: reason.Error()})
}

// Delivered posts a message. Record acknowledges it as soon as the journal contains it (MS-74).
func (l listener) Delivered(d bus.Delivery) {
	if l.h.secrets.consumeMessage(d.Msg) || l.h.consumeUsageQuery(d.Msg) || l.h.consumeLeaveAllow(d.Msg) {
		d.Ack()
		return
	}

	l.h.mu.Lock()
	l.h.deliveries[d.Msg] = d
	l.h.mu.Unlock()

	l.h.loop.Post(fsm.Delivered{Msg: d.Msg})
}

func (l listener) Confirmed(m *message.Envelope) {
	l.h.journal.Confirmed(m)
	if l.h.outboxFull.CompareAndSwap(true, false) {
		l.h.loop.Post(retryPublish{})
	}
}

// Returned only logs the message, because the bus sends it again (MS-72).
func (l listener) Returned(_ message.Target, m *message.Envelope) {
	l.h.cfg.Log.Warn("no queue for a message: it is sent again later", "type", m.Type)
}

func (l listener) Blocked(reason string) {
	l.h.blocked.Store(reason != "")
	if reason == "" {
		l.h.cfg.Log.Info("the broker accepts messages again")
		return
	}
	l.h.cfg.Log.Warn("the broker accepts no messages: they wait in the agent", "reason", reason)
}

func (l listener) Failed(err error) {
	l.h.cfg.Log.Error("cannot use the broker", "error", err)
	if errors.Is(err, bus.ErrConflict) {
		select {
		case l.h.conflicts <- struct{}{}:
		default:
		}
	}
}
