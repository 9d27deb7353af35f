package broker

import (
	"fmt"
	"slices"
	"strings"

	"github.com/roboconf/workbench/runtime/broker/journal"
	"github.com/roboconf/workbench/runtime/broker/record"
	"github.com/roboconf/workbench/runtime/broker/route"
)

// disk stores the durable data of a broker. Its methods append to the journal in the order of decisions, under the
// broker's lock.
//
// Messages stay in memory too. Each message knows the segment that contains it. When old segments contain little live
// data, that data is written again at the end and the segments are deleted. So the journal is at most twice the size of
// the live data, plus a few segments.
type disk struct {
	log        *journal.Log
	segSize    int64
	snapshot   func() [][]byte
	live       map[uint64]*liveList  // by segment
	liveBytes  int64                 // the total size of the records of live messages
	startBatch map[uint64]uint64     // by segment, the batch after which its start is on disk
	waiting    map[uint64][]*channel // channels with unsent confirmations, by batch
	rotated    chan struct{}         // signals that a segment was started; capacity 1
	buf        []byte
}

// liveList is a circular list of the live messages in one segment. A message is live as long as it is in a queue.
type liveList struct {
	root message
	n    int
}

func newLiveList() *liveList {
	l := &liveList{}
	l.root.next, l.root.prev = &l.root, &l.root
	return l
}

// trackLive records that a live message is stored in a segment, in a record of the given size.
func (d *disk) trackLive(m *message, segment uint64, size int) {
	l := d.live[segment]
	if l == nil {
		l = newLiveList()
		d.live[segment] = l
	}

	m.segment = segment
	m.recordSize = size
	m.next = &l.root
	m.prev = l.root.prev
	m.prev.next, m.next.prev = m, m
	l.n++
	d.liveBytes += int64(size)
}

// untrackLive removes a message from the live messages of its segment.
func (d *disk) untrackLive(m *message) {
	m.prev.next, m.next.prev = m.next, m.prev
	m.prev = nil
	m.next = nil
	d.liveBytes -= int64(m.recordSize)

	l := d.live[m.segment]
	l.n--
	if l.n == 0 {
		delete(d.live, m.segment)
	}
}

// appendRecord appends the record in d.buf to the journal, and starts a new segment if the current one is full.
func (d *disk) appendRecord(wait bool) journal.Location {
	at := d.log.Append(d.buf, wait)

	if d.log.Full() {
		d.log.Rotate(d.snapshot())
		segments := d.log.Segments()
		d.startBatch[segments[len(segments)-1].Number] = d.log.Batch()
		select {
		case d.rotated <- struct{}{}:
		default:
		}
	}

	return at
}

// storeDefinition stores a change of exchanges, queues, bindings or users. It returns the batch to wait for.
func (d *disk) storeDefinition(rec any) uint64 {
	d.buf = record.Append(d.buf[:0], rec)
	return d.appendRecord(true).Batch
}

// storeMessage stores a message with its queue positions. It returns the batch to wait for.
func (d *disk) storeMessage(m *message, refs []record.Ref) uint64 {
	d.buf = record.Append(d.buf[:0], &record.Message{
		Exchange:   m.exchange,
		Key:        m.key,
		Properties: m.props,
		Body:       m.body,
		Refs:       refs,
	})

	size := len(d.buf)
	at := d.appendRecord(true)
	d.trackLive(m, at.Segment, size)

	if cap(d.buf) > 1<<20 {
		d.buf = nil
	}

	return at.Batch
}

func (d *disk) storeRemoval(q *mailbox, e *entry) {
	d.buf = record.AppendRemoved(d.buf[:0], record.Removed{Queue: q.number, Pos: e.Pos})
	d.appendRecord(false)
}

func (d *disk) storeDelivery(q *mailbox, e *entry) {
	d.buf = record.AppendDelivered(d.buf[:0], record.Delivered{Queue: q.number, Pos: e.Pos})
	d.appendRecord(false)
}

func (d *disk) storeRequeue(q *mailbox, e *entry) {
	d.buf = record.Append(d.buf[:0], record.Returned{Queue: q.number, Pos: e.Pos, Returns: e.Returns})
	d.appendRecord(false)
}

// confirmLater makes a channel send its confirmations when a batch is on disk.
func (d *disk) confirmLater(batch uint64, ch *channel) {
	if ch.awaitedBatch == batch {
		return
	}
	ch.awaitedBatch = batch
	d.waiting[batch] = append(d.waiting[batch], ch)
}

// onBatchSynced is called by the journal when a batch is on disk. It sends the confirmations that waited for it.
func (b *Broker) onBatchSynced(batch uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()

	for waited, channels := range b.disk.waiting {
		if waited > batch {
			continue
		}

		for _, ch := range channels {
			ch.sendConfirms()
		}

		delete(b.disk.waiting, waited)
	}
}

// onDiskTrouble is called by the journal with an error when it cannot write, and with nil when it can write again.
// Publishers are blocked in between.
func (b *Broker) onDiskTrouble(err error) {
	b.mu.Lock()
	defer b.mu.Unlock()

	b.diskError = ""
	if err != nil {
		b.diskError = "the disk cannot be written: " + err.Error()
	}

	b.updateBlocking()
}

// definitionRecords returns the records of all durable objects.
func (b *Broker) definitionRecords() [][]byte {
	var out [][]byte
	add := func(rec any) { out = append(out, record.Append(nil, rec)) }
	for _, a := range valuesSortedByKey(b.users) {
		if a.onDisk {
			add(a.toRecord())
		}
	}

	for _, x := range b.router.Exchanges() {
		if x.Settings.Durable && !isPredeclared(x.Name) {
			add(exchangeRecord(x))
		}
	}

	for _, q := range valuesSortedByKey(b.queues) {
		if q.onDisk {
			add(q.toRecord())
		}
	}

	for _, x := range b.router.Exchanges() {
		for _, to := range x.Bindings() {
			if b.isDurableBinding(*to) {
				add(bindingRecord(*to, false))
			}
		}
	}

	return out
}

func valuesSortedByKey[V any](m map[string]V) []V {
	names := make([]string, 0, len(m))
	for name := range m {
		names = append(names, name)
	}

	slices.SortFunc(names, strings.Compare)
	out := make([]V, 0, len(m))
	for _, name := range names {
		out = append(out, m[name])
	}

	return out
}

func exchangeRecord(x *route.Exchange) record.Exchange {
	s := x.Settings
	return record.Exchange{
		Name:       x.Name,
		Kind:       s.Kind,
		AutoDelete: s.AutoDelete,
		Internal:   s.Internal,
		Alternate:  s.Alternate,
	}
}

func bindingRecord(to route.Binding, gone bool) record.Binding {
	return record.Binding{
		Gone:        gone,
		Source:      to.Source,
		Destination: to.Destination,
		Key:         to.Key,
		ToExchange:  to.ToExchange,
		Arguments:   to.Arguments,
	}
}

// isDurableBinding reports whether a binding connects durable objects.
func (b *Broker) isDurableBinding(to route.Binding) bool {
	source := b.router.Exchange(to.Source)
	if source == nil || !source.Settings.Durable {
		return false
	}

	if to.ToExchange {
		x := b.router.Exchange(to.Destination)
		return x != nil && x.Settings.Durable
	}

	q := b.queues[to.Destination]
	return q != nil && q.onDisk
}

// runCompaction deletes old segments until the broker is closed.
func (b *Broker) runCompaction() {
	for {
		for b.compactOldestSegment() {
		}

		select {
		case <-b.closing:
			return
		case <-b.disk.rotated:
		}
	}
}

// compactOldestSegment deletes the oldest segment if it contains no live messages. If the journal is much larger than
// the live data, it first writes the live messages of that segment again. It returns false when there is nothing to do.
func (b *Broker) compactOldestSegment() bool {
	d := b.disk

	b.mu.Lock()
	segments := d.log.Segments()
	oldest := segments[0].Number
	if len(segments) == 1 {
		b.mu.Unlock()
		return false
	}

	total := int64(0)
	for _, s := range segments {
		total += s.Bytes
	}

	batch := d.startBatch[segments[1].Number]

	alive := d.live[oldest]
	if alive != nil && total <= 2*d.liveBytes+4*d.segSize {
		b.mu.Unlock()
		return false
	}

	for alive != nil && alive.n > 0 {
		batch = b.rewriteMessages(alive, 256)
		b.mu.Unlock() // lets other goroutines use the lock
		b.mu.Lock()
	}
	b.mu.Unlock()

	if err := b.waitForBatchOrClose(batch); err != nil {
		return false
	}

	if err := d.log.Drop(oldest); err != nil {
		b.log.Error("cannot delete an old segment of the journal", "err", err)
		return false
	}

	b.mu.Lock()
	delete(d.startBatch, oldest)
	b.mu.Unlock()

	return true
}

// rewriteMessages writes up to limit live messages of a segment again at the end of the journal. It returns the batch
// to wait for.
func (b *Broker) rewriteMessages(alive *liveList, limit int) (batch uint64) {
	for range min(limit, alive.n) {
		m := alive.root.next
		refs := make([]record.Ref, 0, len(m.positions))
		for _, p := range m.positions {
			refs = append(refs, newRef(p.queue, p.entry))
		}
		b.disk.untrackLive(m)
		batch = b.disk.storeMessage(m, refs)
	}

	return batch
}

func newRef(q *mailbox, e *entry) record.Ref {
	return record.Ref{Queue: q.number, Pos: e.Pos, Expires: e.Expires, Returns: e.Returns, Delivered: e.Delivered}
}

// openDisk replays the journal and opens it for writing.
func (b *Broker) openDisk() error {
	d := &disk{
		live:       map[uint64]*liveList{},
		startBatch: map[uint64]uint64{},
		waiting:    map[uint64][]*channel{},
		rotated:    make(chan struct{}, 1),
		snapshot:   b.definitionRecords,
		segSize:    segmentSize,
	}

	b.disk = d
	r := &restorer{b: b, entries: map[uint64]map[uint64]*entry{}, byNumber: map[uint64]*mailbox{}}
	log, err := journal.Open(b.cfg.Dir, journal.Options{
		SegmentSize: segmentSize,
		Synced:      b.onBatchSynced,
		Trouble:     b.onDiskTrouble,
		Log:         b.log,
	}, func(segment uint64, raw []byte) error {
		rec, err := record.Decode(raw)
		if err != nil {
			return fmt.Errorf("%w; if a newer version of the broker wrote it, use another folder", err)
		}

		r.apply(segment, rec, len(raw))
		return nil
	})
	if err != nil {
		b.disk = nil
		return err
	}

	d.log = log
	r.fillQueues()
	return nil
}

// segmentSize is the size of a journal segment in bytes.
const segmentSize = 8 << 20
