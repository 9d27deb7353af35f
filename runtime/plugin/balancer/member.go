package balancer

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/roboconf/workbench/internal/retry"
)

const (
	// dialTimeout leaves time to send a lost SYN again, which happens after 1 s (RFC 6298).
	dialTimeout = 1500 * time.Millisecond
	// probePause is the time between two attempts to reach a member that is left out.
	probePause = 250 * time.Millisecond
	// probeTimeout is how long a member may take to answer a probe.
	probeTimeout = 2 * time.Second
	// checkPause is the time between two checks for the primary, and checkTimeout limits one check.
	checkPause   = 500 * time.Millisecond
	checkTimeout = 1500 * time.Millisecond
)

// member is a Member that is being served. The mutex of its pool guards the fields that change.
type member struct {
	id, address, primaryCheck string
	requests                  *http.Transport

	// lifetime ends when the member is removed.
	lifetime context.Context
	end      context.CancelFunc

	turn turn
	role role
	// answeredAt is when the last probe succeeded.
	answeredAt time.Time
	// sessions ends when the open connections to the member must be closed.
	sessions    context.Context
	endSessions context.CancelFunc
}

// newMember returns a member, and begins to ask it whether it is the primary.
func (p *pool) newMember(config Member) *member {
	m := &member{id: config.ID, address: config.Address, primaryCheck: config.PrimaryCheck}
	m.requests = p.newTransport()
	m.role.heardAt = time.Now()
	m.lifetime, m.end = context.WithCancel(p.lifetime)

	m.sessions, m.endSessions = p.lifetime, func() {}
	if p.config.HasPrimary {
		m.sessions, m.endSessions = context.WithCancel(p.lifetime)
		p.tasks.Go(func() { p.watchRole(m) })
	}

	return m
}

func (m *member) matches(config Member) bool {
	return config.ID == m.id && config.Address == m.address && config.PrimaryCheck == m.primaryCheck
}

// closeIdle closes the connections that are kept for later requests, so that the replica can finish its drain.
func (m *member) closeIdle() { m.requests.CloseIdleConnections() }

// removeLocked ends the work for a member that has left the pool. The caller must hold mu.
func (p *pool) removeLocked(m *member) {
	m.end()
	m.endSessions()
	m.closeIdle()
}

func dialTCP(ctx context.Context, address string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

// connectError means that no connection was opened, so that the member has received nothing.
type connectError struct{ error }

func (e connectError) Unwrap() error { return e.error }

// connect opens a connection to a member. It returns a connectError if that fails.
func (p *pool) connect(ctx context.Context, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()

	conn, err := p.dial(ctx, address)
	if err != nil {
		return nil, connectError{err}
	}

	return conn, nil
}

// leaveOut takes a member out of the rotation until it accepts connections again.
func (p *pool) leaveOut(m *member, cause error) {
	p.setHealth(m, unreachable, cause)
	p.suspect(m)
}

// suspect probes a member until it is healthy, unless that is already being done. A member with many slow requests is
// only probed at intervals.
func (p *pool) suspect(m *member) {
	p.mu.Lock()
	defer p.mu.Unlock()

	hasJustAnswered := m.turn.health == healthy && time.Since(m.answeredAt) < stallTime
	if m.turn.probing || hasJustAnswered || m.lifetime.Err() != nil {
		return
	}

	m.turn.probing = true
	p.tasks.Go(func() {
		for m.lifetime.Err() == nil && !p.probeOnce(m) {
			_ = retry.Sleep(m.lifetime, probePause) // The loop checks the context.
		}
	})
}

// probeOnce probes a member and records the result. It reports whether the probing has ended.
func (p *pool) probeOnce(m *member) bool {
	state, cause := p.probe(m)
	if m.lifetime.Err() != nil {
		return true
	}

	p.setHealth(m, state, cause)

	p.mu.Lock()
	defer p.mu.Unlock()

	m.turn.probing = m.turn.health != healthy // A call may have failed in the meantime.
	if !m.turn.probing {
		m.answeredAt = time.Now()
	}

	return !m.turn.probing
}

// probe finds out whether a member accepts connections. If one of its requests has stalled, it must also answer a
// request that concerns no resource (RFC 9110, 9.3.7). Any answer is enough, because a frozen program gives none.
func (p *pool) probe(m *member) (health, error) {
	conn, err := p.connect(m.lifetime, m.address)
	if err != nil {
		return unreachable, err
	}
	defer conn.Close()
	defer context.AfterFunc(m.lifetime, func() { _ = conn.Close() })()

	if p.healthOf(m) == unreachable {
		return healthy, nil
	}

	_ = conn.SetDeadline(time.Now().Add(probeTimeout)) // The read reports a closed connection.
	_, _ = io.WriteString(conn, "OPTIONS * HTTP/1.1\r\nHost: "+m.address+"\r\nConnection: close\r\n\r\n")

	if n, err := io.Copy(io.Discard, io.LimitReader(conn, maxAnswerBytes)); n == 0 &&
		errors.Is(err, os.ErrDeadlineExceeded) {
		return stalled, err
	}

	return healthy, nil
}

// maxAnswerBytes limits how much of the answer to a probe or a check is read.
const maxAnswerBytes = 64 << 10

func (p *pool) healthOf(m *member) health {
	p.mu.Lock()
	defer p.mu.Unlock()

	return m.turn.health
}

// setHealth records the health of a member. cause is the error that shows a health other than healthy.
func (p *pool) setHealth(m *member, state health, cause error) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if m.turn.health == state {
		return
	}

	m.turn.health = state
	p.wakeLocked()

	if state == healthy {
		p.log.Info("a replica gets calls again", "replica", m.id)
		return
	}

	m.closeIdle()
	p.log.Warn("a replica is left out", "replica", m.id, "error", cause)
}

// watchRole asks a member at intervals whether it is the primary, until it is removed.
func (p *pool) watchRole(m *member) {
	checks := p.newTransport()
	checks.IdleConnTimeout = 2 * checkTimeout
	checks.TLSClientConfig = &tls.Config{InsecureSkipVerify: true} // Members have self-signed certificates.
	defer checks.CloseIdleConnections()

	for {
		result := noAnswer
		if !p.isForgotten(m) {
			result = askRole(m.lifetime, checks, m.primaryCheck)
		}

		p.mu.Lock()
		m.role.record(time.Now(), result)
		p.electLocked()
		p.mu.Unlock()

		if retry.Sleep(m.lifetime, checkPause) != nil {
			return
		}
	}
}

func (p *pool) isForgotten(m *member) bool {
	p.mu.Lock()
	defer p.mu.Unlock()

	return m.role.isForgotten(time.Now())
}

// askRole requests the URL of a check.
func askRole(ctx context.Context, transport *http.Transport, url string) answer {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()

	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return noAnswer
	}

	response, err := transport.RoundTrip(request)
	if err != nil {
		return noAnswer
	}
	defer response.Body.Close()

	body, err := io.ReadAll(io.LimitReader(response.Body, maxAnswerBytes))
	if err != nil {
		return noAnswer
	}

	return readAnswer(response.StatusCode, body)
}
