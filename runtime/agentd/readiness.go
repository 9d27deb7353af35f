package agentd

import (
	"context"
	"crypto/rand"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/agentd/repoint"
	"github.com/roboconf/workbench/runtime/message"
)

// readiness shows a cluster whether the machine serves. It listens on a port for as long as that is the case, because
// a probe that connects costs far less than one that runs a program. The zero value shows nothing.
type readiness struct {
	address   string // "" if no cluster probes the machine
	stopDelay time.Duration
	identity  repoint.Identity

	mu        sync.Mutex
	isServing bool
	listener  net.Listener
	closedAt  time.Time
	// openUntil is set while the port is open although the agent does not know yet that the programs are ready.
	openUntil time.Time
	isProbed  atomic.Bool // A probe has connected since the port was opened.
	// hasCallers is set once the agent of a caller has listed the machine in its hosts file.
	hasCallers atomic.Bool
}

const (
	// adoptionTimeout is how long the port stays open after a handover while the programs are not known to be ready.
	adoptionTimeout = 30 * time.Second
	// probeTimeout is how long a start waits for the first probe, which comes each second.
	probeTimeout = 3 * time.Second
)

// awaitProbe opens the port for a program that has just become ready, and waits until the cluster has noticed that. The
// manager stops the previous version as soon as it hears of the start, so until then no replica would get requests.
func (r *readiness) awaitProbe(ctx context.Context) error {
	if r.stopDelay == 0 { // No Service leads to the machine.
		return nil
	}

	r.mu.Lock()
	r.openUntil = time.Now().Add(2 * probeTimeout)
	r.mu.Unlock()

	if err := r.set(false); err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()

	retry.Until(ctx, r.isProbed.Load)
	return nil
}

// detach returns the listener without closing it, or nil if the port is closed.
func (r *readiness) detach() net.Listener {
	r.mu.Lock()
	defer r.mu.Unlock()

	listener := r.listener
	r.listener = nil
	r.address = ""

	return listener
}

// adopt continues with the result of detach, so that the cluster keeps sending requests during a handover.
func (r *readiness) adopt(listener net.Listener) {
	if listener != nil {
		r.listener = listener
		r.isProbed.Store(true)
		r.openUntil = time.Now().Add(adoptionTimeout)
	}
}

// set opens or closes the port. After an error, the next call tries again.
func (r *readiness) set(isServing bool) error {
	r.mu.Lock()
	defer r.mu.Unlock()

	if isServing {
		r.openUntil = time.Time{}
	}

	isServing = isServing || time.Now().Before(r.openUntil)
	r.isServing = isServing

	if r.address == "" || isServing == (r.listener != nil) {
		return nil
	}

	if !isServing {
		err := r.listener.Close()
		r.listener = nil
		r.closedAt = time.Now()
		return err
	}

	listener, err := net.Listen("tcp", r.address)
	if err != nil {
		return err
	}

	r.listener = listener
	r.isProbed.Store(false)
	go r.answerEachConnection(listener)

	return nil
}

// answerEachConnection serves probes and the agents of callers until the listener is closed.
func (r *readiness) answerEachConnection(listener net.Listener) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}

		go func() {
			if !r.identity.Answer(conn) {
				r.isProbed.Store(true)
			} else if len(r.identity.HostNames) > 0 {
				r.hasCallers.Store(true)
			}
		}()
	}
}

func (r *readiness) serves() bool {
	r.mu.Lock()
	defer r.mu.Unlock()

	return r.isServing
}

// awaitWithdrawal waits until the cluster has had the time to notice the closed port, and to send requests elsewhere.
// isDrained means that importers keep running, and must notice that too.
func (r *readiness) awaitWithdrawal(ctx context.Context, isDrained bool) {
	delay := r.stopDelay
	if isDrained && r.hasCallers.Load() {
		delay = max(delay, repoint.Delay)
	}

	r.mu.Lock()
	remaining := delay - time.Since(r.closedAt)
	r.mu.Unlock()

	if remaining > 0 {
		_ = retry.Sleep(ctx, remaining) // The recipe reports the cancellation.
	}
}

// announceImage shows the cluster that the program of an image is ready. That is the only program of its machine.
func (h *effectHandler) announceImage(ctx context.Context) {
	if err := h.readiness.awaitProbe(ctx); err != nil {
		h.cfg.Log.Warn("answer the readiness probe", "error", err)
	}
}

// showReadiness tells the cluster whether the machine serves.
func (h *effectHandler) showReadiness(isServing bool) {
	if err := h.readiness.set(isServing); err != nil {
		h.cfg.Log.Warn("answer the readiness probe", "error", err)
	}
}

// endReadiness closes the port when the agent ends, unless it continues for another machine.
func (h *effectHandler) endReadiness(ctx context.Context) {
	listener := h.readiness.detach()
	if isHandover(ctx) {
		h.cfg.Handover.listener = listener
	} else if listener != nil {
		_ = listener.Close() // Nothing was written.
	}
}

// leaveTimeout is how long a machine that has to stop waits for a message.LeaveAllow.
const leaveTimeout = 20 * time.Second

// askToLeave tells the manager that the machine is about to stop, and waits until requests no longer need it. It does
// not wait for a manager that is away.
func (h *effectHandler) askToLeave(ctx context.Context) {
	if !h.readiness.serves() || !h.online.Load() {
		return
	}

	from := message.From{Kind: message.FromAgent, App: h.cfg.App, Scope: h.cfg.Scope, Epoch: rand.Text(), Seq: 1}
	ids := message.NewIDs(from.Epoch, 0)
	body := &message.LeaveRequest{}

	err := h.bus.Publish(message.Manager(h.cfg.App), &message.Envelope{
		ID:     ids.Next(),
		Type:   body.Type(),
		Time:   time.Now(),
		Domain: h.cfg.Domain,
		From:   from,
		Body:   body,
	})
	if err != nil {
		h.cfg.Log.Warn("announce the stop of the machine", "error", err)
		return
	}

	ctx, cancel := context.WithTimeout(ctx, leaveTimeout)
	defer cancel()

	retry.Until(ctx, func() bool { return h.mayLeave.Load() || !h.online.Load() })
}

// consumeLeaveAllow reports whether a message is the answer for which askToLeave waits.
func (h *effectHandler) consumeLeaveAllow(m *message.Envelope) bool {
	_, isAnswer := m.Body.(*message.LeaveAllow)
	if isAnswer && m.From.Kind == message.FromManager {
		h.mayLeave.Store(true)
	}

	return isAnswer
}
