package reconnect

import (
	"time"

	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/message"
)

// outbox holds a client's unfinished requests to the broker, in the order of the calls: messages, bindings and
// deletions. It has no lock and no clock, because Client guards it. An entry is removed when the broker has answered
// it, not when it is sent (MS-72).
type outbox struct {
	limit, byteLimit int
	head, tail       *entry
	cursor           *entry // no entry before it can be sent now
	last             uint64 // the sequence number of the newest entry
	lastPublished    uint64 // the sequence number of the newest publication
	// lastSuspect is the sequence number of the newest entry that the broker may have rejected. Entries up to it are
	// sent one at a time.
	suspect uint64

	count, bytes int // the number and the size of the messages
	flying       int // messages and dead letters that were sent and not answered

	bound  map[message.Target]bool   // bindings that exist at the broker or were requested
	counts map[message.Target]int    // the number of Bind calls without an Unbind (MS-11)
	turns  map[message.Target]*entry // the newest bind or unbind that was not sent
	states map[stateKey]*entry       // the newest waiting instance.changed of each instance
	parked map[message.Target]*pause // targets that currently accept no messages
}

// entry is one request.
type entry struct {
	prev, next *entry
	order      uint64
	kind       entryKind
	state      entryState
	to         message.Target
	msg        *message.Envelope
	body       []byte
	instead    []*message.Envelope // the older instance.changed messages that this one replaces
	returned   bool                // the broker has returned the message since it was last sent
	told       bool                // the listener has been told about the first return
	dead       *DeadLetter
	act        *act
}

type entryKind uint8

const (
	publication entryKind = iota
	binding
	unbinding
	deadLetter
	removal
)

type entryState uint8

const (
	waiting entryState = iota
	flying
	held // its target is paused
)

// stateKey identifies the instance of an instance.changed.
type stateKey struct {
	to   message.Target
	path string
}

// targetPause suspends sending to a target that accepts no messages. After the pause, a single message is sent as a
// probe. The others only follow once it has arrived, so that the order is kept.
type pause struct {
	until time.Time
	tries int
	probe *entry // the message that is sent first
}

// maxInFlight limits the number of unconfirmed messages. After a lost connection they are sent again, and receivers
// must still remember their ids (MS-60).
const window = 1024

func newOutbox(limit, bytes int) outbox {
	return outbox{
		limit:     limit,
		byteLimit: bytes,
		bound:     map[message.Target]bool{},
		counts:    map[message.Target]int{},
		turns:     map[message.Target]*entry{},
		states:    map[stateKey]*entry{},
		parked:    map[message.Target]*pause{},
	}
}

// publish appends a message, or returns bus.ErrFull. While the client is offline, an instance.changed message replaces
// an older one for the same instance.
func (o *outbox) publish(to message.Target, msg *message.Envelope, body []byte, offline bool) error {
	key, isState := stateOf(to, msg)

	old := o.states[key]
	replaces := isState && offline && old != nil && old.state != flying
	count := o.count
	bytes := o.bytes
	if replaces {
		count--
		bytes -= len(old.body)
	}

	if count >= o.limit || bytes+len(body) > o.byteLimit {
		return bus.ErrFull
	}

	e := &entry{kind: publication, to: to, msg: msg, body: body}
	if replaces {
		o.replace(old, e)
	}

	o.count++
	o.bytes += len(body)
	o.push(e)
	o.lastPublished = e.order

	if isState {
		o.states[key] = e
	}

	return nil
}

// stateKeyOf returns the key of the instance whose complete state a message contains. The result is false for any
// message other than instance.changed.
func stateOf(to message.Target, msg *message.Envelope) (stateKey, bool) {
	if msg == nil {
		return stateKey{}, false
	}

	if changed, ok := msg.Body.(*message.InstanceChanged); ok {
		return stateKey{to, changed.Path}, true
	}

	return stateKey{}, false
}

// supersede removes the entry old, and records its messages in the entry by, which confirms them later.
func (o *outbox) replace(old, by *entry) {
	by.instead = append(append(by.instead, old.instead...), old.msg)
	o.remove(old)
}

// bind counts a subscription. Only the first bind and the last unbind of a target create entries (MS-11).
func (o *outbox) bind(to message.Target) {
	o.counts[to]++
	if o.counts[to] == 1 {
		o.turn(binding, to)
	}
}

func (o *outbox) unbind(to message.Target) {
	switch n := o.counts[to]; {
	case n == 1:
		delete(o.counts, to)
		o.turn(unbinding, to)
	case n > 1:
		o.counts[to] = n - 1
	}
}

// queueBindingChange appends a bind or unbind entry. If the opposite entry for the target is still unsent, and no
// message was published after it, the two cancel out instead. Bind and unbind alternate for each target, so the result
// is the same.
func (o *outbox) turn(kind entryKind, to message.Target) {
	if e := o.turns[to]; e != nil && e.order > o.lastPublished {
		o.remove(e)
		return
	}

	e := &entry{kind: kind, to: to}
	o.turns[to] = e
	o.push(e)
}

func (o *outbox) push(e *entry) {
	o.last++
	e.order = o.last
	e.prev = o.tail

	if o.tail == nil {
		o.head = e
	} else {
		o.tail.next = e
	}

	o.tail = e

	if o.cursor == nil {
		o.cursor = e
	}
}

// remove removes an entry in any state.
func (o *outbox) remove(e *entry) {
	if e.prev == nil {
		o.head = e.next
	} else {
		e.prev.next = e.next
	}

	if e.next == nil {
		o.tail = e.prev
	} else {
		e.next.prev = e.prev
	}

	if o.cursor == e {
		o.cursor = e.next
	}
	if e.state == flying && (e.kind == publication || e.kind == deadLetter) {
		o.flying--
	}

	switch e.kind {
	case publication:
		o.count--
		o.bytes -= len(e.body)

		if key, ok := stateOf(e.to, e.msg); ok && o.states[key] == e {
			delete(o.states, key)
		}

		if p := o.parked[e.to]; p != nil && p.probe == e {
			p.probe = nil
		}

	case binding, unbinding:
		if o.turns[e.to] == e {
			delete(o.turns, e.to)
		}
	}

	e.prev = nil
	e.next = nil
}

// next advances the cursor to the next entry to send and returns it, or nil if nothing can be sent now. It marks the
// messages for paused targets as held. A deletion waits until all earlier entries are answered.
func (o *outbox) next(now time.Time) *entry {
	for e := o.cursor; e != nil; e = e.next {
		o.cursor = e

		switch {
		case e.state == flying:
		case e.kind == publication && o.holds(e, now):
			e.state = held
		case o.flying >= window, o.flying > 0 && (e.kind == removal || e.order <= o.suspect):
			return nil
		default:
			return e
		}
	}

	o.cursor = nil
	return nil
}

// shouldHold returns true if a message must wait because its target is paused. If the pause is over and has no probe
// yet, it makes the message the probe.
func (o *outbox) holds(e *entry, now time.Time) bool {
	if len(o.parked) == 0 {
		return false
	}

	p := o.parked[e.to]
	if p == nil {
		return false
	}

	if p.probe == nil && !now.Before(p.until) {
		p.probe = e
	}

	return p.probe != e
}

// markSent marks an entry as sent, and updates the set of bindings.
func (o *outbox) sent(e *entry) {
	e.state = flying
	e.returned = false

	switch e.kind {
	case publication, deadLetter:
		o.flying++

	case binding, unbinding:
		if o.turns[e.to] == e {
			delete(o.turns, e.to)
		}

		if e.kind == binding {
			o.bound[e.to] = true
		} else {
			delete(o.bound, e.to)
		}
	}
}

// retryLater takes a sent message back, and pauses its target. The pause starts at first, and doubles with each try up
// to longest.
func (o *outbox) again(e *entry, now time.Time, first, longest time.Duration) {
	o.flying--
	e.state = held

	p := o.parked[e.to]
	if p == nil {
		p = &pause{}
		o.parked[e.to] = p
	}

	if (p.probe != nil && p.probe != e) || now.Before(p.until) {
		return // several returned messages cause only one pause
	}

	p.probe = nil
	p.until = now.Add(min(first<<min(p.tries, 10), longest))
	p.tries++
}

// resumeIfProbe cancels the pause of a target if e was its probe, which has now arrived.
func (o *outbox) arrived(e *entry) {
	if p := o.parked[e.to]; p != nil && p.probe == e {
		delete(o.parked, e.to)
		o.release(e.to)
	}
}

// releaseHeld makes the held messages of a target sendable again, in their order.
func (o *outbox) release(to message.Target) {
	for e := o.head; e != nil; e = e.next {
		if e.state == held && e.to == to {
			e.state = waiting
			o.rewind(e)
		}
	}
}

// rewind moves the cursor back to an entry, never forward.
func (o *outbox) rewind(e *entry) {
	if o.cursor == nil || e.order < o.cursor.order {
		o.cursor = e
	}
}

// expirePauses lets the targets whose pause is over try again. It returns the time at which the next pause is over, or
// zero if there is none.
func (o *outbox) ripe(now time.Time) (next time.Time) {
	for to, p := range o.parked {
		switch {
		case p.probe != nil:
		case now.Before(p.until):
			if next.IsZero() || p.until.Before(next) {
				next = p.until
			}
		default:
			if !o.waits(to) {
				delete(o.parked, to)
				continue
			}
			o.rewindTo(to)
		}
	}

	return next
}

func (o *outbox) waits(to message.Target) bool {
	for e := o.head; e != nil; e = e.next {
		if e.state == held && e.to == to {
			return true
		}
	}
	return false
}

func (o *outbox) rewindTo(to message.Target) {
	for e := o.head; e != nil; e = e.next {
		if e.state == held && e.to == to {
			o.rewind(e)
			return
		}
	}
}

// resetAfterLoss resets all unanswered entries after the connection was lost. Dead letters are dropped, because their
// messages will be delivered again. Bindings are created again when the next connection is configured.
func (o *outbox) lost() {
	var after *entry
	for e := o.head; e != nil; e = after {
		after = e.next
		flew := e.state == flying
		switch {
		case e.kind == deadLetter, e.kind == binding && flew:
			o.remove(e)
			continue
		case e.kind == unbinding && flew:
			o.bound[e.to] = true
		}

		e.state = waiting
		e.returned = false

		if key, ok := stateOf(e.to, e.msg); ok {
			if old := o.states[key]; old != nil && old.order < e.order {
				o.replace(old, e)
			}
			o.states[key] = e
		}
	}

	o.flying = 0
	o.cursor = o.head
	clear(o.parked)
}

// identifyRejected returns the message that the broker rejected by closing the connection, if it was the only
// unanswered one. If there were several, it returns nil and has them sent one at a time from now on, so that the next
// rejection identifies the message.
func (o *outbox) refused() *entry {
	var last *entry
	for e := o.head; e != nil; e = e.next {
		if e.state == flying && (e.kind == publication || e.kind == deadLetter) {
			last = e
		}
	}

	if last != nil && o.flying > 1 {
		o.suspect = last.order
		return nil
	}

	return last
}

// isIdle reports whether no message is left that could be sent soon. Messages for paused targets do not count.
func (o *outbox) idle() bool {
	for e := o.head; e != nil; e = e.next {
		if e.kind == publication && e.state != held {
			return false
		}
	}
	return true
}
