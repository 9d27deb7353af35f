package broker

import (
	"math"
	"strconv"
	"time"

	"github.com/roboconf/workbench/runtime/broker/queue"
	"github.com/roboconf/workbench/runtime/broker/wire"
)

// message is a published message. It does not change once it is in a queue, because several queues share it.
type message struct {
	exchange, key string
	props         []byte // encoded
	body          []byte
	persistent    bool
	ttl           int64 // nanoseconds; negative for no limit

	refs int // number of queue positions

	// These fields describe the message on disk: its segment, the size of its record, the positions stored with it, and
	// its neighbours in the liveList of the segment.
	segment    uint64
	recordSize int
	positions  []queuePosition
	prev, next *message
}

// queuePosition is the position of a message in a queue.
type queuePosition struct {
	queue *mailbox
	entry *entry
}

type entry = queue.Entry[*message]

// messageOverhead is the estimated memory of a message besides its content.
const messageOverhead = 256

func (m *message) memoryCost() int64 {
	return int64(len(m.body)+len(m.props)+len(m.key)) + messageOverhead
}

// newMessage creates a message, and parses the properties that the broker needs.
func newMessage(exchange, key string, props, body []byte) (*message, error) {
	digest, err := wire.Scan(props)
	if err != nil {
		return nil, err
	}

	m := &message{exchange: exchange, key: key, props: props, body: body, persistent: digest.Persistent, ttl: -1}
	if digest.HasExpiration {
		ms, err := strconv.ParseUint(string(digest.Expiration), 10, 32)
		if err != nil {
			return nil, wire.Errorf(wire.PreconditionFailed,
				"invalid expiration '%s': it is a number of milliseconds, below 2^32", digest.Expiration)
		}
		m.ttl = int64(ms) * int64(time.Millisecond)
	}

	return m, nil
}

// headers returns the decoded headers. Decoding cannot fail for an accepted message.
func (m *message) headers() wire.Table {
	p, err := wire.DecodeProperties(m.props)
	if err != nil {
		return nil
	}
	return p.Headers
}

// expiryTime returns the time at which the message expires if it arrives now, or 0 for never.
func (m *message) expiryTime(now int64) int64 {
	if m.ttl < 0 || now > math.MaxInt64-m.ttl {
		return 0
	}
	return now + m.ttl
}
