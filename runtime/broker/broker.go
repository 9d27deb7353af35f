// Package broker implements the embedded AMQP 0-9-1 server, which is used unless another broker is configured.
//
// It supports the features that the packages of the bus need, and rejects others with the error that the protocol
// defines. It knows nothing about agents.
//
// Subpackages make the decisions: wire encodes frames, route finds the queues for a message, queue keeps order and
// limits, record and journal store data on disk. This package handles the connections.
//
// One lock guards all state. It is held only for the microseconds of a decision, never while waiting for a socket or
// a disk. So an operation on several queues is atomic, and there are no deadlocks. Each connection has one goroutine
// that reads and one that writes. Messages that a client does not read stay in its queues.
//
// Clients can see these differences from RabbitMQ: queues of the type quorum are durable queues of this single server
// with a delivery limit. Transactions, streams and message priorities are rejected. Unsupported arguments are
// rejected instead of ignored. There is one virtual host, "/".
package broker

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/runtime/broker/route"
)

// Config holds the settings of a broker.
type Config struct {
	// Dir is the folder for durable queues, their messages, exchanges and bindings. If it is "", everything is kept in
	// memory.
	Dir string
	// TLS, when not nil, is required for every client. With ClientCAs, the common name of a client certificate is a
	// user name (EXTERNAL).
	TLS *tls.Config
	// Users are the initial users. Ensure and Remove change them. There is no default user.
	Users []User
	// MemoryLimit is the size of stored messages in bytes above which publishers are blocked. Zero means 256 MiB.
	MemoryLimit int64
	// Heartbeat is the interval proposed to clients. Zero means 10 s, and a negative value means no heartbeats.
	Heartbeat time.Duration
	// MaxBody is the maximum size of a message. Zero means 16 MiB.
	MaxBody int
	// MaxConnections limits the number of connections. Zero means 8192. An agent uses two connections.
	MaxConnections int
	Log            *slog.Logger // nil disables logging
}

// User is a user with its permissions. Each permission is a regular expression that must match the whole name of a
// queue or an exchange, and "" permits nothing. A user without a password can log in only with a client certificate.
type User struct {
	Name, Password         string
	Configure, Write, Read string
	// Keys limits the routing keys that the user may bind on the topic exchange Topic. It is a regular expression for
	// whole keys. Without Topic there is no limit.
	Topic, Keys string
}

// Status describes the current content of a broker.
type Status struct {
	Connections, Channels int
	Queues                []QueueStatus // sorted by name
	Messages              int           // in queues, waiting or unacknowledged
	Bytes                 int64         // the size of bodies, headers and overhead, once for each message
	// Blocked means that publishers are blocked, because Bytes exceeds the memory limit or the disk cannot be written.
	Blocked bool
	Reason  string // why publishers are blocked
}

// QueueStatus describes the current content of one queue.
type QueueStatus struct {
	Name      string
	Durable   bool
	Ready     int // messages that wait for a consumer
	Unacked   int // messages that were delivered and not acknowledged
	Consumers int
	Bytes     int64 // the size of the bodies, waiting or unacknowledged
}

// ErrClosed is returned after Close.
var ErrClosed = errors.New("the broker is closed")

// Broker is a running server.
type Broker struct {
	cfg Config
	log *slog.Logger

	mu              sync.Mutex
	users           map[string]*account
	usersVersion    uint64 // incremented whenever a user changes
	router          *route.Router
	queues          map[string]*mailbox
	lastQueueNumber uint64 // number of the newest queue
	conns           map[*conn]struct{}
	listeners       map[net.Listener]struct{}
	closed          bool

	dirtyQueues []*mailbox // the queues to process before the lock is released
	alarms      alarms
	storedBytes int64 // the total size of the stored messages
	// blockReason says why publishers are blocked, or is "".
	blockReason string
	isBlocked   atomic.Bool   // true while blockReason is not empty
	diskError   string        // the current error of the disk, or ""
	unblocked   chan struct{} // closed when blockReason becomes empty

	disk        *disk // nil if everything is in memory
	closing     chan struct{}
	connGroup   sync.WaitGroup // the goroutines of the connections
	workerGroup sync.WaitGroup // the goroutines of the broker itself
}

// Open starts a broker and restores the data in its folder. Only one broker at a time can use a folder.
func Open(cfg Config) (*Broker, error) {
	applyDefaults(&cfg)

	b := &Broker{
		cfg:       cfg,
		log:       cfg.Log,
		users:     map[string]*account{},
		router:    route.New(),
		queues:    map[string]*mailbox{},
		conns:     map[*conn]struct{}{},
		listeners: map[net.Listener]struct{}{},
		unblocked: make(chan struct{}),
		closing:   make(chan struct{}),
	}

	b.alarms.changed = make(chan struct{}, 1)

	if cfg.Dir != "" {
		if err := b.openDisk(); err != nil {
			return nil, fmt.Errorf("open the broker: %w", err)
		}
	}

	for _, u := range cfg.Users {
		a, err := newAccount(u)
		if err != nil {
			return nil, errors.Join(fmt.Errorf("open the broker: %w", err), b.Close())
		}
		b.users[u.Name] = a
	}

	b.workerGroup.Go(b.runAlarms)

	if b.disk != nil {
		b.workerGroup.Go(b.runCompaction)
	}

	return b, nil
}

// applyDefaults sets the limits, the heartbeat and the logger of cfg to their defaults where they are zero.
func applyDefaults(cfg *Config) {
	if cfg.MemoryLimit == 0 {
		cfg.MemoryLimit = 256 << 20
	}
	if cfg.Heartbeat == 0 {
		cfg.Heartbeat = 10 * time.Second
	}
	if cfg.MaxBody == 0 {
		cfg.MaxBody = 16 << 20
	}
	if cfg.MaxConnections == 0 {
		cfg.MaxConnections = 8192
	}

	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
}

// Serve accepts connections until the listener or the broker is closed, then returns nil. It may be called for
// several listeners.
func (b *Broker) Serve(l net.Listener) error {
	b.mu.Lock()
	if b.closed {
		b.mu.Unlock()
		return errors.Join(ErrClosed, l.Close())
	}

	b.listeners[l] = struct{}{}
	b.mu.Unlock()
	defer func() {
		b.mu.Lock()
		delete(b.listeners, l)
		b.mu.Unlock()
	}()

	for {
		nc, err := l.Accept()
		switch {
		case err == nil:
			b.serveConn(nc)
		case errors.Is(err, net.ErrClosed):
			return nil
		case !b.pauseAfterAcceptError(err):
			return fmt.Errorf("take connections at %s: %w", l.Addr(), err)
		}
	}
}

// pauseAfterAcceptError waits for a moment after a temporary error such as too many open files. It returns false for
// any other error.
func (b *Broker) pauseAfterAcceptError(err error) bool {
	var temporary interface{ Temporary() bool }
	if !errors.As(err, &temporary) || !temporary.Temporary() {
		return false
	}

	b.log.Warn("cannot accept a connection; trying again", "err", err)
	timer := time.NewTimer(100 * time.Millisecond)
	defer timer.Stop()

	select {
	case <-b.closing:
	case <-timer.C:
	}

	return true
}

// serveConn serves a connection on its own goroutines.
func (b *Broker) serveConn(nc net.Conn) {
	c := newConn(b, nc)

	b.mu.Lock()
	ok := !b.closed && len(b.conns) < b.cfg.MaxConnections
	if ok {
		b.conns[c] = struct{}{}
		b.connGroup.Add(1)
	}
	b.mu.Unlock()

	if !ok {
		b.log.Warn("a connection is refused: there are too many",
			"from", nc.RemoteAddr(), "limit", b.cfg.MaxConnections)
		_ = nc.Close() // nothing was sent, so an error does not matter
		return
	}

	go func() {
		defer b.connGroup.Done()
		c.serve()
	}()
}

// Status returns the current status.
func (b *Broker) Status() Status {
	b.mu.Lock()
	defer b.mu.Unlock()

	s := Status{Connections: len(b.conns), Bytes: b.storedBytes, Blocked: b.blockReason != "", Reason: b.blockReason}
	for c := range b.conns {
		s.Channels += len(c.channels)
	}

	for _, q := range b.queues {
		s.Queues = append(s.Queues, QueueStatus{
			Name:      q.name,
			Durable:   q.decl.durable,
			Ready:     q.ready.Len(),
			Unacked:   q.unacked,
			Consumers: len(q.ready.Consumers()),
			Bytes:     q.ready.Bytes() + q.unackedBytes,
		})
		s.Messages += q.ready.Len() + q.unacked
	}

	slices.SortFunc(s.Queues, func(a, b QueueStatus) int { return strings.Compare(a.Name, b.Name) })
	return s
}

// Close closes every connection, then writes all durable data to disk.
func (b *Broker) Close() error {
	b.mu.Lock()

	if !b.closed {
		b.closed = true
		close(b.closing)

		for l := range b.listeners {
			_ = l.Close() // Serve returns the error
		}

		for c := range b.conns {
			c.forceClose("broker is shutting down")
		}
	}

	b.mu.Unlock()

	b.connGroup.Wait()
	b.workerGroup.Wait()

	if b.disk == nil {
		return nil
	}

	if err := b.disk.log.Close(); err != nil {
		return fmt.Errorf("close the broker: %w", err)
	}

	return nil
}

// waitForBatch waits until a batch of the journal is on disk. Batch 0 needs no wait.
func (b *Broker) waitForBatch(ctx context.Context, batch uint64) error {
	for batch != 0 && !b.disk.log.Safe(batch) {
		_, flushed := b.disk.log.Pending()

		if b.disk.log.Safe(batch) {
			break
		}

		select {
		case <-flushed:
		case <-ctx.Done():
			return ctx.Err()
		case <-b.closing:
			return ErrClosed
		}
	}

	return nil
}
