package balancer

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"slices"
	"sync"
	"time"
)

// These durations limit how long a call waits while no member can take it.
const (
	// HoldTime covers the restart of a program.
	HoldTime = 10 * time.Second
	// FailoverHoldTime applies to a pool with a primary, and covers an election.
	FailoverHoldTime = 40 * time.Second
)

// errNoMember means that a call has waited in vain.
var errNoMember = errors.New("no replica is available")

// pool is a Pool that is being served.
type pool struct {
	config Pool // without its members
	log    *slog.Logger
	// dial opens a connection to a member or to its check. Tests replace it.
	dial func(ctx context.Context, address string) (net.Conn, error)

	// lifetime ends when the pool is closed.
	lifetime context.Context
	end      context.CancelFunc
	tasks    sync.WaitGroup

	mu      sync.Mutex
	members []*member
	primary *member       // nil if there is none
	changed chan struct{} // closed and replaced when a waiting call may find a member
}

func newPool(config Pool, log *slog.Logger) *pool {
	p := &pool{config: config, log: log.With("service", config.Name), dial: dialTCP, changed: make(chan struct{})}
	p.lifetime, p.end = context.WithCancel(context.Background())

	return p
}

// matches reports whether a description differs from that of the pool only in its members.
func (p *pool) matches(config Pool) bool {
	return config.Listen == p.config.Listen && config.Balancing == p.config.Balancing &&
		config.HasPrimary == p.config.HasPrimary
}

// listen opens the address of the pool, and begins to serve it.
func (p *pool) listen() error {
	listener, err := net.Listen("tcp", p.config.Listen.String())
	if err != nil {
		return err
	}

	p.start(listener)

	return nil
}

// start serves the clients of a listener until the pool is closed.
func (p *pool) start(listener net.Listener) {
	p.setMembers(p.config.Members)
	p.config.Members = nil

	p.tasks.Go(func() { p.accept(listener) })
	p.tasks.Go(func() {
		<-p.lifetime.Done()
		_ = listener.Close() // Only clients that are not accepted yet are lost.
	})
}

// close frees the address, closes all connections, and waits for the goroutines of the pool.
func (p *pool) close() {
	p.end()
	p.setMembers(nil)
	p.tasks.Wait()
}

// setMembers replaces the members. Those that stay keep their state. A removed member finishes its calls, unless the
// pool has a primary.
func (p *pool) setMembers(configs []Member) {
	p.mu.Lock()
	defer p.mu.Unlock()

	var next []*member
	for _, config := range configs {
		if config.Withdrawn && !p.config.HasPrimary {
			continue
		}

		var m *member
		if at := slices.IndexFunc(p.members, func(m *member) bool { return m.matches(config) }); at >= 0 {
			m = p.members[at]
		} else {
			m = p.newMember(config)
		}

		m.turn.weight = config.Weight
		m.role.setWithdrawn(time.Now(), config.Withdrawn)
		next = append(next, m)
	}

	for _, m := range p.members {
		if !slices.Contains(next, m) {
			p.removeLocked(m)
		}
	}

	p.members = next
	p.electLocked()
	p.wakeLocked()
}

// wakeLocked lets the waiting calls look for a member again. The caller must hold mu.
func (p *pool) wakeLocked() {
	close(p.changed)
	p.changed = make(chan struct{})
}

// holdDeadline returns the time until which a call that begins now may wait for a member.
func (p *pool) holdDeadline() time.Time {
	if p.config.HasPrimary {
		return time.Now().Add(FailoverHoldTime)
	}
	return time.Now().Add(HoldTime)
}

// lease is the permission to use a member for one call.
type lease struct {
	*member
	// sessions ends when the connections of the call must be closed.
	sessions context.Context
}

// await returns the member for a call, except those in skip. It waits until there is one, or until the deadline.
func (p *pool) await(ctx context.Context, deadline time.Time, skip []*member) (lease, error) {
	for time.Now().Before(deadline) {
		chosen, changed := p.choose(skip)
		if chosen.member != nil {
			return chosen, nil
		}

		select {
		case <-changed:
		case <-time.After(time.Until(deadline)):
		case <-ctx.Done():
			return lease{}, ctx.Err()
		}
	}

	return lease{}, errNoMember
}

// choose returns the member for a call, except those in skip. If there is none, it returns a channel that is closed when
// that may have changed.
func (p *pool) choose(skip []*member) (lease, <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()

	var candidates []*member
	var turns []*turn
	for _, m := range p.members {
		if (!p.config.HasPrimary || m == p.primary) && !slices.Contains(skip, m) {
			candidates = append(candidates, m)
			turns = append(turns, &m.turn)
		}
	}

	at := nextTurn(turns)
	if at < 0 {
		return lease{}, p.changed
	}

	return lease{candidates[at], candidates[at].sessions}, nil
}

// electLocked determines the primary, and closes the connections to the members that must no longer have any. The
// caller must hold mu.
func (p *pool) electLocked() {
	if !p.config.HasPrimary {
		return
	}

	now := time.Now()
	roles := make([]*role, len(p.members))
	for k, m := range p.members {
		roles[k] = &m.role
	}

	for k, m := range p.members {
		if !keepsSessions(now, roles, k) {
			m.endSessions()
			m.closeIdle()
		}
	}

	var primary *member
	if at := choosePrimary(now, roles); at >= 0 {
		primary = p.members[at]
	}

	if primary == p.primary {
		return
	}

	p.primary = primary
	if primary == nil {
		p.log.Warn("there is no primary; new connections wait")
		return
	}

	if primary.sessions.Err() != nil {
		primary.sessions, primary.endSessions = context.WithCancel(p.lifetime)
	}

	p.log.Info("connections go to the primary", "replica", primary.id)
	p.wakeLocked()
}
