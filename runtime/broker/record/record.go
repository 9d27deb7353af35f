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

func (w *writer) putUvarint(n uint64) { *w = binary.AppendUvarint(*w, n) }
func (w *writer) putString(s string) {
	w.putUvarint(uint64(len(s)))
	*w = append(*w, s...)
}

func (w *writer) putBytes(b []byte) {
	w.putUvarint(uint64(len(b)))
	*w = append(*w, b...)
}
func (w *writer) putKind(k byte)        { *w = append(*w, k) }
func (w *writer) putTable(t wire.Table) { w.putBytes(t.Append(nil)) }

func (w *writer) putBool(b bool) {
	if b {
		w.putUvarint(1)
	} else {
		w.putUvarint(0)
	}
}

// Append appends a record, which must be one of the types of this package.
func Append(dst []byte, rec any) []byte {
	w := writer(dst)
	switch r := rec.(type) {
	case Exchange:
		w.putKind(kindExchange)
		w.putString(r.Name)
		w.putString(r.Kind)
		w.putBool(r.AutoDelete)
		w.putBool(r.Internal)
		w.putString(r.Alternate)

	case ExchangeGone:
		w.putKind(kindExchangeGone)
		w.putString(r.Name)

	case Queue:
		w.putKind(kindQueue)
		w.putUvarint(r.Number)
		w.putString(r.Name)
		w.putBool(r.AutoDelete)
		w.putTable(r.Arguments)

	case QueueGone:
		w.putKind(kindQueueGone)
		w.putUvarint(r.Number)

	case Binding:
		w.putBinding(r)

	case User:
		if r.Topic == "" {
			w.putKind(kindUser)
		} else {
			w.putKind(kindUserOfTopic)
			w.putString(r.Topic)
			w.putString(r.Keys)
		}

		w.putString(r.Name)
		w.putBytes(r.Salt)
		w.putBytes(r.Hash)
		w.putString(r.Configure)
		w.putString(r.Write)
		w.putString(r.Read)

	case UserGone:
		w.putKind(kindUserGone)
		w.putString(r.Name)

	case *Message:
		w.putMessage(r)

	case Removed:
		return AppendRemoved(w, r)

	case Delivered:
		return AppendDelivered(w, r)

	case Returned:
		w.putKind(kindReturned)
		w.putUvarint(r.Queue)
		w.putUvarint(r.Pos)
		w.putUvarint(uint64(r.Returns))

	default:
		panic(fmt.Sprintf("no record has the type %T", rec))
	}

	return w
}

// AppendRemoved appends a Removed record. It needs no allocation, because it is called for each message.
func AppendRemoved(dst []byte, r Removed) []byte {
	w := writer(dst)
	w.putKind(kindRemoved)
	w.putUvarint(r.Queue)
	w.putUvarint(r.Pos)
	return w
}

// AppendDelivered appends a Delivered record without an allocation.
func AppendDelivered(dst []byte, r Delivered) []byte {
	w := writer(dst)
	w.putKind(kindDelivered)
	w.putUvarint(r.Queue)
	w.putUvarint(r.Pos)
	return w
}

func (w *writer) putBinding(r Binding) {
	if r.Gone {
		w.putKind(kindBindingGone)
	} else {
		w.putKind(kindBinding)
	}

	w.putString(r.Source)
	w.putString(r.Destination)
	w.putString(r.Key)
	w.putBool(r.ToExchange)
	w.putTable(r.Arguments)
}

func (w *writer) putMessage(r *Message) {
	w.putKind(kindMessage)
	w.putString(r.Exchange)
	w.putString(r.Key)
	w.putBytes(r.Properties)
	w.putUvarint(uint64(len(r.Refs)))

	for _, f := range r.Refs {
		w.putUvarint(f.Queue)
		w.putUvarint(f.Pos)
		w.putUvarint(uint64(f.Expires))
		w.putUvarint(uint64(f.Returns))
		w.putBool(f.Delivered)
	}

	w.putBytes(r.Body)
}

// errShort means that a record is incomplete.
var errShort = errors.New("an incomplete record")

// reader reads the fields of a record. After an error, which stays in err, it returns zero values.
type reader struct {
	buf []byte
	err error
}

func (r *reader) readUvarint() uint64 {
	n, size := binary.Uvarint(r.buf)
	if size <= 0 {
		r.buf = nil
		r.err = errShort
		return 0
	}

	r.buf = r.buf[size:]
	return n
}

func (r *reader) readBytes() []byte {
	n := r.readUvarint()
	if r.err != nil || n > uint64(len(r.buf)) {
		r.buf = nil
		r.err = errShort
		return nil
	}

	b := r.buf[:n:n]
	r.buf = r.buf[n:]
	return b
}

func (r *reader) readString() string { return string(r.readBytes()) }

func (r *reader) readBool() bool { return r.readUvarint() != 0 }

func (r *reader) readTable() wire.Table {
	raw := r.readBytes()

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
	rec := r.readRecord(raw[0])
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

// readRecord decodes the fields of a record of the given kind, and returns it as a value such as Exchange, Queue or
// *Message. It returns nil for an unknown kind. Decoding errors are left in r.err.
func (r *reader) readRecord(kind byte) any {
	switch kind {
	case kindExchange:
		return Exchange{
			Name:       r.readString(),
			Kind:       r.readString(),
			AutoDelete: r.readBool(),
			Internal:   r.readBool(),
			Alternate:  r.readString(),
		}
	case kindExchangeGone:
		return ExchangeGone{r.readString()}
	case kindQueue:
		return Queue{Number: r.readUvarint(), Name: r.readString(), AutoDelete: r.readBool(), Arguments: r.readTable()}
	case kindQueueGone:
		return QueueGone{r.readUvarint()}
	case kindBinding, kindBindingGone:
		return Binding{
			kind == kindBindingGone, r.readString(), r.readString(), r.readString(), r.readBool(), r.readTable(),
		}
	case kindUser:
		return r.readUser("", "")
	case kindUserOfTopic:
		topic := r.readString()
		keys := r.readString()
		return r.readUser(topic, keys)
	case kindUserGone:
		return UserGone{r.readString()}
	case kindMessage:
		return r.readMessage()
	case kindRemoved:
		return Removed{r.readUvarint(), r.readUvarint()}
	case kindDelivered:
		return Delivered{r.readUvarint(), r.readUvarint()}
	case kindReturned:
		return Returned{r.readUvarint(), r.readUvarint(), int(uint32(r.readUvarint()))}
	}

	return nil
}

func (r *reader) readUser(topic, keys string) User {
	return User{
		r.readString(), r.readBytes(), r.readBytes(), r.readString(), r.readString(), r.readString(), topic, keys,
	}
}

// readMessage decodes a message with its references to queues. It sets r.err and returns nil if the number of
// references exceeds the remaining bytes.
func (r *reader) readMessage() *Message {
	m := &Message{Exchange: r.readString(), Key: r.readString(), Properties: r.readBytes()}

	n := r.readUvarint()
	if n > uint64(len(r.buf)) {
		r.err = errShort
		return nil
	}

	for range n {
		m.Refs = append(m.Refs, Ref{
			r.readUvarint(), r.readUvarint(), int64(r.readUvarint()), int(uint32(r.readUvarint())), r.readBool(),
		})
	}

	m.Body = r.readBytes()
	return m
}
