package simulator

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/runtime/bus/memory"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/message"
)

// The names of the timers with which agents send heartbeats, and with which the manager counts them.
const (
	heartbeatTimer = "heartbeat"
	checkTimer     = "check"
)

// repeats is what Options.SkipsRepeats needs to know about a client.
type repeats struct {
	// isQuiet means that the heartbeats are left out. The first of them was due at quietSince.
	isQuiet    bool
	quietSince time.Duration
	// askedAt is the value of World.handled when the broker last got a binding or a request for exports from it.
	askedAt   int
	published []publishedExports
}

// publishedExports is the last publication of an instance to a target.
type publishedExports struct {
	to   message.Target
	body *message.ImportAdd
	at   int // the value of World.handled
}

// skipHeartbeats stops the heartbeats of a healthy agent, and reports whether it has done so. The manager assumes them
// until resumeHeartbeats.
func (w *World) skipHeartbeats(c *client) bool {
	if !w.options.SkipsRepeats || c.agent == nil || c.previous != nil || c.successor != nil {
		return false
	}

	l := &c.link
	isSound := l.open && l.drop == 0 && l.delay+l.jitter == 0 && l.rate == 0
	if !isSound || !w.manager.AssumeHeartbeats(w.app, c.path, c.machine.epoch) {
		return false
	}

	c.repeats.isQuiet = true
	c.repeats.quietSince = w.now

	return true
}

// resumeHeartbeats continues the heartbeats of an agent in their earlier rhythm. It must be called when anything could
// delay or prevent them.
func (w *World) resumeHeartbeats(c *client) {
	if !c.repeats.isQuiet {
		return
	}

	c.repeats.isQuiet = false
	sinceLast := (w.now - c.repeats.quietSince) % w.options.Heartbeat

	missed := 0
	if w.lastCheck > w.now-sinceLast {
		missed = 1
	}

	w.manager.CountHeartbeats(w.app, c.path, missed)

	if c.stateMachine != nil {
		w.setTimer(c, fsm.Wait{Timer: heartbeatTimer, After: w.options.Heartbeat - sinceLast})
	}
}

// route appends a message to the queues that are bound to its target, and returns these. With Options.SkipsRepeats,
// exports that are published again only go to the importers that have asked since their last publication.
func (w *World) route(from *client, p outgoing) []memory.Queue {
	if !w.options.SkipsRepeats {
		return w.broker.Publish(p.to, p.msg)
	}

	switch body := p.msg.Body.(type) {
	case *message.ImportRequest:
		from.repeats.askedAt = w.handled

	case *message.ImportAdd:
		if last, isRepeat := from.repeats.record(publishedExports{p.to, body, w.handled}); isRepeat {
			hasAsked := func(q memory.Queue) bool { return w.ownerOf(q).repeats.askedAt >= last }
			return w.broker.PublishIf(p.to, p.msg, hasAsked)
		}
	}

	routed := w.broker.Publish(p.to, p.msg)
	if p.to.Kind == message.ToAgent && len(routed) > 0 {
		w.resumeHeartbeats(w.ownerOf(routed[0])) // the manager may wait for one after its message
	}

	return routed
}

// record stores a publication. If it repeats the previous one, it returns when that took place.
func (r *repeats) record(p publishedExports) (last int, isRepeat bool) {
	at := slices.IndexFunc(r.published, func(old publishedExports) bool {
		return old.to == p.to && old.body.Path == p.body.Path
	})
	if at < 0 {
		r.published = append(r.published, p)
		return 0, false
	}

	previous := r.published[at]
	r.published[at] = p

	return previous.at, previous.body == p.body
}

func (w *World) ownerOf(q memory.Queue) *client { return w.clients[w.queueOwners[q-1]] }
