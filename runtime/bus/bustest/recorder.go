package bustest

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/message"
)

// Recorder is a listener that records all events. It acknowledges deliveries immediately, unless Keep returns true.
type Recorder struct {
	// Keep, if set, is called for each delivery. If it returns true, the delivery is not acknowledged.
	Keep func(bus.Delivery) bool

	t          testing.TB
	mu         sync.Mutex
	heard      Heard
	events     wait.Log[string]
	inCallback bool
}

// Heard contains the recorded events.
type Heard struct {
	Connected, Lost int
	Delivered       []bus.Delivery
	Confirmed       []string // ids
	Returned        []string // ids
	Blocked         []string
	Failed          []error
}

var _ bus.Listener = (*Recorder)(nil)

// NewRecorder returns a recording listener for a test.
func NewRecorder(t testing.TB) *Recorder { return &Recorder{t: t} }

// Texts returns the texts of the delivered pings. Repeated deliveries of a message are left out.
func (h *Heard) Texts() []string {
	var texts []string
	seen := map[string]bool{}
	for _, d := range h.Delivered {
		if p, ok := d.Msg.Body.(*message.Ping); ok && !seen[d.Msg.ID] {
			seen[d.Msg.ID] = true
			texts = append(texts, p.Text)
		}
	}

	return texts
}

// Heard returns a copy of the recorded events.
func (e *Recorder) Heard() *Heard {
	e.mu.Lock()
	defer e.mu.Unlock()

	h := e.heard
	h.Delivered = slices.Clone(h.Delivered)
	h.Confirmed = slices.Clone(h.Confirmed)
	h.Returned = slices.Clone(h.Returned)
	h.Failed = slices.Clone(h.Failed)
	h.Blocked = slices.Clone(h.Blocked)

	return &h
}

// Wait waits until a condition is true. It checks the condition after each event, and fails the test at the time limit.
func (e *Recorder) Wait(what string, holds func(*Heard) bool) {
	e.t.Helper()

	e.events.Until(e.t, 0, what, func() error {
		e.mu.Lock()
		defer e.mu.Unlock()

		h := &e.heard
		if holds(h) {
			return nil
		}

		return fmt.Errorf("connected %d times, lost %d times, %d delivered, %d confirmed, %d returned, failed %v",
			h.Connected, h.Lost, len(h.Delivered), len(h.Confirmed), len(h.Returned), h.Failed)
	})
}

// record logs an event, and lets note update the recorded state.
func (e *Recorder) record(what string, note func(*Heard)) {
	e.mu.Lock()
	defer e.mu.Unlock()
	note(&e.heard)
	e.events.Add(what)
}

// enterCallback marks the start of a listener call, and fails the test if another call is in progress.
func (e *Recorder) enterCallback() {
	e.mu.Lock()
	defer e.mu.Unlock()

	if e.inCallback {
		e.t.Error("the listener is called concurrently")
	}

	e.inCallback = true
}

func (e *Recorder) leaveCallback() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.inCallback = false
}

// Connected counts a connection.
func (e *Recorder) Connected() { e.record("connected", func(h *Heard) { h.Connected++ }) }

// Lost counts a lost connection.
func (e *Recorder) Lost(error) { e.record("lost", func(h *Heard) { h.Lost++ }) }

// Delivered records a delivery, and acknowledges it unless Keep returns true.
func (e *Recorder) Delivered(d bus.Delivery) {
	e.enterCallback()
	defer e.leaveCallback()

	if e.Keep == nil || !e.Keep(d) {
		d.Ack() // first, because a test may close the client as soon as it has seen the message
	}

	e.record("delivered", func(h *Heard) { h.Delivered = append(h.Delivered, d) })
}

// Confirmed records the id of a confirmed message.
func (e *Recorder) Confirmed(m *message.Envelope) {
	e.enterCallback()
	defer e.leaveCallback()
	e.record("confirmed", func(h *Heard) { h.Confirmed = append(h.Confirmed, m.ID) })
}

// Returned records the id of a returned message.
func (e *Recorder) Returned(_ message.Target, m *message.Envelope) {
	e.enterCallback()
	defer e.leaveCallback()
	e.record("returned", func(h *Heard) { h.Returned = append(h.Returned, m.ID) })
}

// Blocked records the reason for a block, or "" for its end.
func (e *Recorder) Blocked(reason string) {
	e.record("blocked", func(h *Heard) { h.Blocked = append(h.Blocked, reason) })
}

// Failed records an error.
func (e *Recorder) Failed(err error) {
	e.record("failed", func(h *Heard) { h.Failed = append(h.Failed, err) })
}

func contextWithTimeout(d time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.Background(), d)
}
