// Package record encodes the data that a broker stores on disk.
//
// A record consists of a byte for its kind and its fields. Numbers have a variable length; strings have a length
// prefix.
package record

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/roboconf/workbench/runtime/broker/wire"
)

// These are the kinds of records. The numbers are in stored data, so they must never be reused.
const (
	kindExchange = iota + 1
	kindExchangeGone
	kindQueue
	kindQueueGone
	kindBinding
	kindBindingGone
	kindUser
	kindUserGone
	kindMessage
	kindRemoved
	kindDelivered
	kindReturned
	kindUserOfTopic // a User with Topic
)

// Exchange stores a durable exchange.
type Exchange struct {
	Name, Kind           string
	AutoDelete, Internal bool
	Alternate            string
}

// ExchangeGone stores the deletion of an exchange with its bindings.
type ExchangeGone struct{ Name string }

// Queue stores a durable queue. A Number is never used again.
type Queue struct {
	Number     uint64
	Name       string
	AutoDelete bool
	Arguments  wire.Table
}

// QueueGone stores the deletion of a queue with its messages and bindings.
type QueueGone struct{ Number uint64 }

// Binding stores a binding between durable objects, or its deletion if Gone is set.
type Binding struct {
	Gone                     bool
	Source, Destination, Key string
	ToExchange               bool
	Arguments                wire.Table
}

// User stores a user with its permissions. Hash is the hash of Salt and the password.
type User struct {
	Name                   string
	Salt, Hash             []byte
	Configure, Write, Read string
	Topic, Keys            string
}

// UserGone stores the deletion of a user.
type UserGone struct{ Name string }

// Message stores a message with its queue positions. It may be stored again in a later segment.
type Message struct {
	Exchange, Key string
	Properties    []byte // as encoded by AMQP
	Body          []byte
	Refs          []Ref
}

// Ref is a position in a queue.
type Ref struct {
	Queue, Pos uint64
	Expires    int64 // nanoseconds since 1970; 0 for never
	Returns    int
	Delivered  bool
}

// Removed stores the removal of a message from a queue. Delivered stores its first delivery, and Returned how often it
// was requeued.
type (
	Removed   struct{ Queue, Pos uint64 }
	Delivered struct{ Queue, Pos uint64 }
	Returned  struct {
		Queue, Pos uint64
		Returns    int
	}
)

// writer appends the fields of a record to a buffer.
type writer []byte

func (w *writer) num(n uint64) { *w = binary.AppendUvarint(*w, n) }
func (w *writer) str(s string) {
	w.num(uint64(len(s)))
	*w = append(*w, s...)
}

func (w *writer) bytes(b []byte) {
	w.num(uint64(len(b)))
	*w = append(*w, b...)
}
func (w *writer) kind(k byte)      { *w = append(*w, k) }
func (w *writer) tab(t wire.Table) { w.bytes(t.Append(nil)) }

func (w *writer) flag(b bool) {
	if b {
		w.num(1)
	} else {
		w.num(0)
	}
}

// Append appends a record, which must be one of the types of this package.
func Append(dst []byte, rec any) []byte {
	w := writer(dst)
	switch r := rec.(type) {
	case Exchange:
		w.kind(kindExchange)
		w.str(r.Name)
		w.str(r.Kind)
		w.flag(r.AutoDelete)
		w.flag(r.Internal)
		w.str(r.Alternate)

	case ExchangeGone:
		w.kind(kindExchangeGone)
		w.str(r.Name)

	case Queue:
		w.kind(kindQueue)
		w.num(r.Number)
		w.str(r.Name)
		w.flag(r.AutoDelete)
		w.tab(r.Arguments)

	case QueueGone:
		w.kind(kindQueueGone)
		w.num(r.Number)

	case Binding:
		w.binding(r)

	case User:
		if r.Topic == "" {
			w.kind(kindUser)
		} else {
			w.kind(kindUserOfTopic)
			w.str(r.Topic)
			w.str(r.Keys)
		}

		w.str(r.Name)
		w.bytes(r.Salt)
		w.bytes(r.Hash)
		w.str(r.Configure)
		w.str(r.Write)
		w.str(r.Read)

	case UserGone:
		w.kind(kindUserGone)
		w.str(r.Name)

	case *Message:
		w.message(r)

	case Removed:
		return AppendRemoved(w, r)

	case Delivered:
		return AppendDelivered(w, r)

	case Returned:
		w.kind(kindReturned)
		w.num(r.Queue)
		w.num(r.Pos)
		w.num(uint64(r.Returns))

	default:
		panic(fmt.Sprintf("no record has the type %T", rec))
	}

	return w
}

// AppendRemoved appends a Removed record. It needs no allocation, because it is called for each message.
func AppendRemoved(dst []byte, r Removed) []byte {
	w := writer(dst)
	w.kind(kindRemoved)
	w.num(r.Queue)
	w.num(r.Pos)
	return w
}

// AppendDelivered appends a Delivered record without an allocation.
func AppendDelivered(dst []byte, r Delivered) []byte {
	w := writer(dst)
	w.kind(kindDelivered)
	w.num(r.Queue)
	w.num(r.Pos)
	return w
}

func (w *writer) binding(r Binding) {
	if r.Gone {
		w.kind(kindBindingGone)
	} else {
		w.kind(kindBinding)
	}

	w.str(r.Source)
	w.str(r.Destination)
	w.str(r.Key)
	w.flag(r.ToExchange)
	w.tab(r.Arguments)
}

func (w *writer) message(r *Message) {
	w.kind(kindMessage)
	w.str(r.Exchange)
	w.str(r.Key)
	w.bytes(r.Properties)
	w.num(uint64(len(r.Refs)))

	for _, f := range r.Refs {
		w.num(f.Queue)
		w.num(f.Pos)
		w.num(uint64(f.Expires))
		w.num(uint64(f.Returns))
		w.flag(f.Delivered)
	}

	w.bytes(r.Body)
}

// errShort means that a record is incomplete.
var errShort = errors.New("an incomplete record")

// reader reads the fields of a record. After an error, which stays in err, it returns zero values.
type reader struct {
	buf []byte
	err error
}

func (r *reader) num() uint64 {
	n, size := binary.Uvarint(r.buf)
	if size <= 0 {
		r.buf = nil
		r.err = errShort
		return 0
	}

	r.buf = r.buf[size:]
	return n
}

func (r *reader) bytes() []byte {
	n := r.num()
	if r.err != nil || n > uint64(len(r.buf)) {
		r.buf = nil
		r.err = errShort
		return nil
	}

	b := r.buf[:n:n]
	r.buf = r.buf[n:]
	return b
}

func (r *reader) str() string { return string(r.bytes()) }

func (r *reader) flag() bool { return r.num() != 0 }

func (r *reader) tab() wire.Table {
	raw := r.bytes()

	if r.err != nil {
		return nil
	}

	t, err := wire.DecodeTable(raw)
	if err != nil {
		r.err = err
	}

	return t
}

// Decode decodes a record. The body of a message shares its memory with raw.
func Decode(raw []byte) (any, error) {
	if len(raw) == 0 {
		return nil, errShort
	}

	r := &reader{buf: raw[1:]}
	rec := r.record(raw[0])
	switch {
	case r.err != nil:
		return nil, r.err
	case rec == nil:
		return nil, fmt.Errorf("unknown kind of record %d, probably of a newer version", raw[0])
	case len(r.buf) > 0:
		return nil, fmt.Errorf("%d bytes after a record", len(r.buf))
	}

	return rec, nil
}

func (r *reader) record(kind byte) any {
	switch kind {
	case kindExchange:
		return Exchange{Name: r.str(), Kind: r.str(), AutoDelete: r.flag(), Internal: r.flag(), Alternate: r.str()}
	case kindExchangeGone:
		return ExchangeGone{r.str()}
	case kindQueue:
		return Queue{Number: r.num(), Name: r.str(), AutoDelete: r.flag(), Arguments: r.tab()}
	case kindQueueGone:
		return QueueGone{r.num()}
	case kindBinding, kindBindingGone:
		return Binding{kind == kindBindingGone, r.str(), r.str(), r.str(), r.flag(), r.tab()}
	case kindUser:
		return r.user("", "")
	case kindUserOfTopic:
		topic := r.str()
		keys := r.str()
		return r.user(topic, keys)
	case kindUserGone:
		return UserGone{r.str()}
	case kindMessage:
		return r.message()
	case kindRemoved:
		return Removed{r.num(), r.num()}
	case kindDelivered:
		return Delivered{r.num(), r.num()}
	case kindReturned:
		return Returned{r.num(), r.num(), int(uint32(r.num()))}
	}

	return nil
}

func (r *reader) user(topic, keys string) User {
	return User{r.str(), r.bytes(), r.bytes(), r.str(), r.str(), r.str(), topic, keys}
}

func (r *reader) message() *Message {
	m := &Message{Exchange: r.str(), Key: r.str(), Properties: r.bytes()}

	n := r.num()
	if n > uint64(len(r.buf)) {
		r.err = errShort
		return nil
	}

	for range n {
		m.Refs = append(m.Refs, Ref{r.num(), r.num(), int64(r.num()), int(uint32(r.num())), r.flag()})
	}

	m.Body = r.bytes()
	return m
}
