package broker

import (
	"maps"
	"slices"
	"time"

	"github.com/roboconf/workbench/runtime/broker/record"
	"github.com/roboconf/workbench/runtime/broker/route"
)

// restorer rebuilds the state of a broker from its journal.
type restorer struct {
	b        *Broker
	byNumber map[uint64]*mailbox
	entries  map[uint64]map[uint64]*entry // by queue and position
}

// apply replays one record, which has the given size and is stored in segment.
func (r *restorer) apply(segment uint64, rec any, size int) {
	switch rec := rec.(type) {
	case record.User:
		r.restoreUser(rec)

	case record.UserGone:
		delete(r.b.users, rec.Name)

	case record.Exchange:
		r.b.router.Declare(rec.Name, route.Settings{
			Kind:       rec.Kind,
			Durable:    true,
			AutoDelete: rec.AutoDelete,
			Internal:   rec.Internal,
			Alternate:  rec.Alternate,
		})

	case record.ExchangeGone:
		r.b.router.Delete(rec.Name)

	case record.Queue:
		r.restoreQueue(rec)

	case record.QueueGone:
		r.restoreQueueDeletion(rec.Number)

	case record.Binding:
		r.restoreBinding(rec)

	case *record.Message:
		r.restoreMessage(segment, rec, size)

	case record.Removed:
		r.restoreRemoval(rec.Queue, rec.Pos)

	case record.Delivered:
		if e := r.entries[rec.Queue][rec.Pos]; e != nil {
			e.Delivered = true
		}

	case record.Returned:
		if e := r.entries[rec.Queue][rec.Pos]; e != nil {
			e.Delivered = true
			e.Returns = rec.Returns
		}
	}
}

// restoreUser adds a stored user to the broker, and replaces any user of that name. It logs and skips a user whose
// permissions do not compile.
func (r *restorer) restoreUser(rec record.User) {
	a := &account{
		name:        rec.Name,
		salt:        rec.Salt,
		hash:        rec.Hash,
		expressions: [3]string{rec.Configure, rec.Write, rec.Read},
		topic:       rec.Topic,
		keysText:    rec.Keys,
		onDisk:      true,
	}

	if err := a.compilePermissions(); err != nil {
		r.b.log.Error("ignoring a stored user", "err", err)
		return
	}

	r.b.users[rec.Name] = a
}

// restoreQueue adds a stored queue to the broker as an empty durable queue, unless its number has already been
// restored. It logs and skips a queue with invalid arguments, whose number still counts as used.
func (r *restorer) restoreQueue(rec record.Queue) {
	r.b.lastQueueNumber = max(r.b.lastQueueNumber, rec.Number)

	if r.byNumber[rec.Number] != nil {
		return
	}

	decl, err := newDeclaration(rec.Arguments)
	if err != nil {
		r.b.log.Error("ignoring a stored queue", "queue", rec.Name, "err", err)
		return
	}

	decl.durable = true
	decl.autoDelete = rec.AutoDelete

	q := newMailbox(rec.Name, rec.Number, decl)
	q.onDisk = true
	r.byNumber[rec.Number] = q
	r.b.queues[rec.Name] = q
	r.entries[rec.Number] = map[uint64]*entry{}
}

// restoreQueueDeletion removes a restored queue and its messages. It also removes the name and its bindings, unless
// another queue has taken that name.
func (r *restorer) restoreQueueDeletion(number uint64) {
	q := r.byNumber[number]
	if q == nil {
		return
	}

	for pos := range r.entries[number] {
		r.restoreRemoval(number, pos)
	}

	delete(r.byNumber, number)
	delete(r.entries, number)

	if r.b.queues[q.name] == q {
		delete(r.b.queues, q.name)
		r.b.router.Drop(q.name, false)
	}
}

func (r *restorer) restoreBinding(rec record.Binding) {
	to := route.Binding{
		Source:      rec.Source,
		Destination: rec.Destination,
		Key:         rec.Key,
		ToExchange:  rec.ToExchange,
		Arguments:   rec.Arguments,
	}

	if rec.Gone {
		r.b.router.Unbind(to)
	} else {
		r.b.router.Bind(to)
	}
}

// restoreMessage restores a message. Records of messages that were written again are recognised by their positions.
func (r *restorer) restoreMessage(segment uint64, rec *record.Message, size int) {
	m, err := newMessage(rec.Exchange, rec.Key, rec.Properties, slices.Clone(rec.Body))
	if err != nil {
		r.b.log.Error("ignoring a stored message", "exchange", rec.Exchange, "key", rec.Key, "err", err)
		return
	}

	m.props = slices.Clone(m.props)

	for _, f := range rec.Refs {
		q := r.byNumber[f.Queue]
		places := r.entries[f.Queue]
		if q == nil {
			continue
		}

		if old := places[f.Pos]; old != nil {
			// The message was written again, and only the last segment counts.
			r.moveToSegment(old.Msg, segment, size)
			continue
		}

		e := &entry{
			Msg:       m,
			Pos:       f.Pos,
			Size:      int64(len(m.body)),
			Expires:   f.Expires,
			Returns:   f.Returns,
			Delivered: f.Delivered,
		}

		places[f.Pos] = e
		q.ready.Reserve(f.Pos)
		r.b.retain(m)
		m.positions = append(m.positions, queuePosition{q, e})
	}

	if len(m.positions) > 0 {
		r.b.disk.trackLive(m, segment, size)
	}
}

// moveToSegment records that a message has been written again in another segment.
func (r *restorer) moveToSegment(m *message, segment uint64, size int) {
	if m.segment != segment {
		r.b.disk.untrackLive(m)
		r.b.disk.trackLive(m, segment, size)
	}
}

func (r *restorer) restoreRemoval(number, pos uint64) {
	q := r.byNumber[number]
	if q == nil {
		return
	}

	q.ready.Reserve(pos)

	if e := r.entries[number][pos]; e != nil {
		delete(r.entries[number], pos)
		r.b.releaseInMemory(q, e)
	}
}

// fillQueues inserts the restored messages into their queues, in order.
func (r *restorer) fillQueues() {
	now := time.Now().UnixNano()
	for number, places := range r.entries {
		q := r.byNumber[number]
		for _, pos := range slices.Sorted(maps.Keys(places)) {
			q.ready.Restore(places[pos])
		}
		q.lastUsed = now
		r.b.markDirty(q)
	}

	r.b.processDirtyQueues(now)
}
