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
	lastSeq          uint64 // the sequence number of the newest entry
	lastPublished    uint64 // the sequence number of the newest publication
	// lastSuspect is the sequence number of the newest entry that the broker may have rejected. Entries up to it are
	// sent one at a time.
	lastSuspect uint64

	count, bytes int // the number and the size of the messages
	inFlight     int // messages and dead letters that were sent and not answered

	bound          map[message.Target]bool         // bindings that exist at the broker or were requested
	bindCounts     map[message.Target]int          // the number of Bind calls without an Unbind (MS-11)
	unsentBindings map[message.Target]*entry       // the newest bind or unbind that was not sent
	latestStates   map[stateKey]*entry             // the newest waiting instance.changed of each instance
	paused         map[message.Target]*targetPause // targets that currently accept no messages
}

// entry is one request.
type entry struct {
	prev, next     *entry
	seq            uint64
	kind           entryKind
	state          entryState
	to             message.Target
	msg            *message.Envelope
	body           []byte
	superseded     []*message.Envelope // the older instance.changed messages that this one replaces
	returned       bool                // the broker has returned the message since it was last sent
	returnReported bool                // the listener has been told about the first return
	dead           *DeadLetter
	deletion       *deletion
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
	entryWaiting entryState = iota
	entryInFlight
	entryHeld // its target is paused
)

// stateKey identifies the instance of an instance.changed.
type stateKey struct {
	to   message.Target
	path string
}

// targetPause suspends sending to a target that accepts no messages. After the pause, a single message is sent as a
// probe. The others only follow once it has arrived, so that the order is kept.
type targetPause struct {
	until time.Time
	tries int
	probe *entry // the message that is sent first
}

// maxInFlight limits the number of unconfirmed messages. After a lost connection they are sent again, and receivers
// must still remember their ids (MS-60).
const maxInFlight = 1024

func newOutbox(limit, bytes int) outbox {
	return outbox{
		limit:          limit,
		byteLimit:      bytes,
		bound:          map[message.Target]bool{},
		bindCounts:     map[message.Target]int{},
		unsentBindings: map[message.Target]*entry{},
		latestStates:   map[stateKey]*entry{},
		paused:         map[message.Target]*targetPause{},
	}
}

// publish appends a message, or returns bus.ErrFull. While the client is offline, an instance.changed message replaces
// an older one for the same instance.
func (o *outbox) publish(to message.Target, msg *message.Envelope, body []byte, offline bool) error {
	key, isState := stateKeyOf(to, msg)

	old := o.latestStates[key]
	replaces := isState && offline && old != nil && old.state != entryInFlight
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
		o.supersede(old, e)
	}

	o.count++
	o.bytes += len(body)
	o.push(e)
	o.lastPublished = e.seq

	if isState {
		o.latestStates[key] = e
	}

	return nil
}

// stateKeyOf returns the key of the instance whose complete state a message contains. The result is false for any
// message other than instance.changed.
func stateKeyOf(to message.Target, msg *message.Envelope) (stateKey, bool) {
	if msg == nil {
		return stateKey{}, false
	}

	if changed, ok := msg.Body.(*message.InstanceChanged); ok {
		return stateKey{to, changed.Path}, true
	}

	return stateKey{}, false
}

// supersede removes the entry old, and records its messages in the entry by, which confirms them later.
func (o *outbox) supersede(old, by *entry) {
	by.superseded = append(append(by.superseded, old.superseded...), old.msg)
	o.remove(old)
}

// bind counts a subscription. Only the first bind and the last unbind of a target create entries (MS-11).
func (o *outbox) bind(to message.Target) {
	o.bindCounts[to]++
	if o.bindCounts[to] == 1 {
		o.queueBindingChange(binding, to)
	}
}

func (o *outbox) unbind(to message.Target) {
	switch n := o.bindCounts[to]; {
	case n == 1:
		delete(o.bindCounts, to)
		o.queueBindingChange(unbinding, to)
	case n > 1:
		o.bindCounts[to] = n - 1
	}
}

// queueBindingChange appends a bind or unbind entry. If the opposite entry for the target is still unsent, and no
// message was published after it, the two cancel out instead. Bind and unbind alternate for each target, so the result
// is the same.
func (o *outbox) queueBindingChange(kind entryKind, to message.Target) {
	if e := o.unsentBindings[to]; e != nil && e.seq > o.lastPublished {
		o.remove(e)
		return
	}

	e := &entry{kind: kind, to: to}
	o.unsentBindings[to] = e
	o.push(e)
}

func (o *outbox) push(e *entry) {
	o.lastSeq++
	e.seq = o.lastSeq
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
	if e.state == entryInFlight && (e.kind == publication || e.kind == deadLetter) {
		o.inFlight--
	}

	switch e.kind {
	case publication:
		o.count--
		o.bytes -= len(e.body)

		if key, ok := stateKeyOf(e.to, e.msg); ok && o.latestStates[key] == e {
			delete(o.latestStates, key)
		}

		if p := o.paused[e.to]; p != nil && p.probe == e {
			p.probe = nil
		}

	case binding, unbinding:
		if o.unsentBindings[e.to] == e {
			delete(o.unsentBindings, e.to)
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
		case e.state == entryInFlight:
		case e.kind == publication && o.shouldHold(e, now):
			e.state = entryHeld
		case o.inFlight >= maxInFlight, o.inFlight > 0 && (e.kind == removal || e.seq <= o.lastSuspect):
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
func (o *outbox) shouldHold(e *entry, now time.Time) bool {
	if len(o.paused) == 0 {
		return false
	}

	p := o.paused[e.to]
	if p == nil {
		return false
	}

	if p.probe == nil && !now.Before(p.until) {
		p.probe = e
	}

	return p.probe != e
}

// markSent marks an entry as sent, and updates the set of bindings.
func (o *outbox) markSent(e *entry) {
	e.state = entryInFlight
	e.returned = false

	switch e.kind {
	case publication, deadLetter:
		o.inFlight++

	case binding, unbinding:
		if o.unsentBindings[e.to] == e {
			delete(o.unsentBindings, e.to)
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
func (o *outbox) retryLater(e *entry, now time.Time, first, longest time.Duration) {
	o.inFlight--
	e.state = entryHeld

	p := o.paused[e.to]
	if p == nil {
		p = &targetPause{}
		o.paused[e.to] = p
	}

	if (p.probe != nil && p.probe != e) || now.Before(p.until) {
		return // several returned messages cause only one pause
	}

	p.probe = nil
	p.until = now.Add(min(first<<min(p.tries, 10), longest))
	p.tries++
}

// resumeIfProbe cancels the pause of a target if e was its probe, which has now arrived.
func (o *outbox) resumeIfProbe(e *entry) {
	if p := o.paused[e.to]; p != nil && p.probe == e {
		delete(o.paused, e.to)
		o.releaseHeld(e.to)
	}
}

// releaseHeld makes the held messages of a target sendable again, in their order.
func (o *outbox) releaseHeld(to message.Target) {
	for e := o.head; e != nil; e = e.next {
		if e.state == entryHeld && e.to == to {
			e.state = entryWaiting
			o.rewind(e)
		}
	}
}

// rewind moves the cursor back to an entry, never forward.
func (o *outbox) rewind(e *entry) {
	if o.cursor == nil || e.seq < o.cursor.seq {
		o.cursor = e
	}
}

// expirePauses lets the targets whose pause is over try again. It returns the time at which the next pause is over, or
// zero if there is none.
func (o *outbox) expirePauses(now time.Time) (next time.Time) {
	for to, p := range o.paused {
		switch {
		case p.probe != nil:
		case now.Before(p.until):
			if next.IsZero() || p.until.Before(next) {
				next = p.until
			}
		default:
			if !o.hasHeld(to) {
				delete(o.paused, to)
				continue
			}
			o.rewindToFirstHeld(to)
		}
	}

	return next
}

func (o *outbox) hasHeld(to message.Target) bool {
	for e := o.head; e != nil; e = e.next {
		if e.state == entryHeld && e.to == to {
			return true
		}
	}
	return false
}

func (o *outbox) rewindToFirstHeld(to message.Target) {
	for e := o.head; e != nil; e = e.next {
		if e.state == entryHeld && e.to == to {
			o.rewind(e)
			return
		}
	}
}

// resetAfterLoss resets all unanswered entries after the connection was lost. Dead letters are dropped, because their
// messages will be delivered again. Bindings are created again when the next connection is configured.
func (o *outbox) resetAfterLoss() {
	var after *entry
	for e := o.head; e != nil; e = after {
		after = e.next
		flew := e.state == entryInFlight
		switch {
		case e.kind == deadLetter, e.kind == binding && flew:
			o.remove(e)
			continue
		case e.kind == unbinding && flew:
			o.bound[e.to] = true
		}

		e.state = entryWaiting
		e.returned = false

		if key, ok := stateKeyOf(e.to, e.msg); ok {
			if old := o.latestStates[key]; old != nil && old.seq < e.seq {
				o.supersede(old, e)
			}
			o.latestStates[key] = e
		}
	}

	o.inFlight = 0
	o.cursor = o.head
	clear(o.paused)
}

// identifyRejected returns the message that the broker rejected by closing the connection, if it was the only
// unanswered one. If there were several, it returns nil and has them sent one at a time from now on, so that the next
// rejection identifies the message.
func (o *outbox) identifyRejected() *entry {
	var last *entry
	for e := o.head; e != nil; e = e.next {
		if e.state == entryInFlight && (e.kind == publication || e.kind == deadLetter) {
			last = e
		}
	}

	if last != nil && o.inFlight > 1 {
		o.lastSuspect = last.seq
		return nil
	}

	return last
}

// isIdle reports whether no message is left that could be sent soon. Messages for paused targets do not count.
func (o *outbox) isIdle() bool {
	for e := o.head; e != nil; e = e.next {
		if e.kind == publication && e.state != entryHeld {
			return false
		}
	}
	return true
}
