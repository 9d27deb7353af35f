package proxy

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"time"
)

const (
	maxPieceSize    = 16 << 10 // maximum size of one read
	maxDelayedBytes = 4 << 20  // maximum number of delayed bytes in one direction; then the sender must wait
	// minimum number of pieces per second with a limited rate, so that data arrives evenly
	minPiecesPerSecond = 20
)

// pump forwards one direction of a connection. Delayed data waits in a queue, which is empty when there are no
// faults.
type pump struct {
	link        *Link
	from, to    net.Conn
	buffer      []byte
	queue       []delayedPiece
	queuedBytes int
	// nextSendAt is the time from which the rate limit allows the next piece.
	nextSendAt time.Time
	// noDeadlineFor is the state for which the read deadline has already been cleared.
	noDeadlineFor *faultState
	// lastState is the state at the previous call of step.
	lastState   *faultState
	sourceEnded bool
}

// delayedPiece is a piece of data that waits in the queue.
type delayedPiece struct {
	data []byte
	due  time.Time
}

// runPump forwards data in one direction until the source has no more data or one side fails.
func (k *Link) runPump(from, to net.Conn) {
	p := &pump{link: k, from: from, to: to, buffer: make([]byte, maxPieceSize)}
	var err error
	for err == nil && (!p.sourceEnded || len(p.queue) > 0) {
		err = p.step(k.current.Load())
	}

	if half, ok := to.(interface{ CloseWrite() error }); ok && err == nil && half.CloseWrite() == nil {
		return // The other direction may continue.
	}

	// Close both directions after an error, or if one direction cannot be closed alone.
	_ = from.Close()
	_ = to.Close()
}

// step performs one action: it delivers a piece that is due, or reads, or waits. It waits at most until the faults
// change.
func (p *pump) step(s *faultState) error {
	if s != p.lastState && s.Trouble == (Trouble{}) {
		p.releaseQueue()
	}

	p.lastState = s

	switch {
	case s.blocksAll():
		<-s.changed
	case len(p.queue) > 0 && !time.Now().Before(p.queue[0].due):
		return p.deliverFirst()
	case p.sourceEnded || p.queuedBytes >= maxDelayedBytes:
		wait := time.NewTimer(time.Until(p.queue[0].due))
		defer wait.Stop()
		select {
		case <-wait.C:
		case <-s.changed:
		}
	case p.prepareRead(s):
		return p.readPiece(s)
	}

	return nil
}

// releaseQueue makes all delayed data due immediately, because there are no more faults.
func (p *pump) releaseQueue() {
	p.nextSendAt = time.Time{}
	for i := range p.queue {
		p.queue[i].due = time.Time{}
	}
}

// deliverFirst removes the first piece from the queue and writes it to the destination.
func (p *pump) deliverFirst() error {
	first := p.queue[0]

	p.queue[0] = delayedPiece{}
	p.queue = p.queue[1:]
	if len(p.queue) == 0 {
		p.queue = nil // free the memory of a long delay
	}

	p.queuedBytes -= len(first.data)
	_, err := p.to.Write(first.data)
	return err
}

// prepareRead sets the read deadline to the due time of the next delayed piece. It returns false if the faults have
// changed. A later change interrupts the read.
func (p *pump) prepareRead(s *faultState) bool {
	if p.noDeadlineFor == s && len(p.queue) == 0 {
		return true
	}

	p.link.mu.Lock()
	defer p.link.mu.Unlock()

	if p.link.current.Load() != s {
		return false
	}

	until := time.Time{}
	p.noDeadlineFor = s
	if len(p.queue) > 0 {
		until = p.queue[0].due
		p.noDeadlineFor = nil
	}

	// If the connection is closed, the read returns the error.
	_ = p.from.SetReadDeadline(until)
	return true
}

// readPiece reads a piece, and forwards or delays it.
func (p *pump) readPiece(s *faultState) error {
	into := p.buffer
	if s.Rate > 0 {
		into = into[:min(len(into), max(1, s.Rate/minPiecesPerSecond))]
	}

	n, err := p.from.Read(into)
	if n > 0 {
		if now := p.link.current.Load(); now.Trouble == (Trouble{}) && len(p.queue) == 0 {
			if _, err := p.to.Write(into[:n]); err != nil {
				return err
			}
		} else {
			p.enqueue(into[:n], now.Trouble)
		}
	}

	switch {
	case errors.Is(err, io.EOF):
		p.sourceEnded = true
		return nil
	case errors.Is(err, os.ErrDeadlineExceeded):
		return nil
	}

	return err
}

// enqueue adds a piece to the queue. Its due time follows from the rate, delay, jitter and loss in t.
func (p *pump) enqueue(data []byte, t Trouble) {
	due := time.Now()
	if t.Rate > 0 {
		if p.nextSendAt.Before(due) {
			p.nextSendAt = due
		}
		p.nextSendAt = p.nextSendAt.Add(time.Duration(len(data)) * time.Second / time.Duration(t.Rate))
		due = p.nextSendAt
	}

	due = due.Add(t.Delay)
	if t.Jitter > 0 {
		due = due.Add(rand.N(t.Jitter))
	}

	for !t.blocksAll() && rand.Float64() < t.Loss {
		due = due.Add(ResendDelay)
	}

	if n := len(p.queue); n > 0 && due.Before(p.queue[n-1].due) {
		due = p.queue[n-1].due
	}

	p.queue = append(p.queue, delayedPiece{bytes.Clone(data), due})
	p.queuedBytes += len(data)
}
