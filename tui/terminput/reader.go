// Package terminput passes the input of a terminal on in whole control sequences.
//
// Bubble Tea gives up on a sequence after a pause of 50 ms, and reports the rest as typed text (ultraviolet,
// StreamEvents in terminal_reader.go). Such pauses are common over SSH and on a busy host.
package terminput

import (
	"io"
	"time"
)

const (
	// escapeDelay is how long ESC waits for another byte before it counts as the Esc key.
	escapeDelay = 50 * time.Millisecond
	// introducerDelay is how long ESC [ and similar pairs wait before they count as two keys. It is shorter than the
	// 500 ms for which Bubble Tea waits for a read when it hands the terminal to another program.
	introducerDelay = 400 * time.Millisecond
	// sequenceTimeout is how long a sequence waits for its rest. After that it is dropped.
	sequenceTimeout = 2 * time.Second
	// pasteTimeout is the pause after which a paste counts as finished, even though its end marker is missing.
	pasteTimeout = 10 * time.Second

	// readSize and maxHeld keep the result of one read below the 4096 bytes that Bubble Tea asks for, even if each Esc
	// key in it is replaced by escapeReport. A longer sequence is passed on as it arrives.
	readSize = 1024
	maxHeld  = 900

	// escapeReport is the Esc key in the kitty keyboard protocol. Unlike ESC, it is decoded without a second delay.
	escapeReport = "\x1b[27u"
)

// source is the input of a terminal.
type source interface {
	io.Reader
	// await reports whether input arrives within the given time.
	await(timeout time.Duration) bool
}

// reader holds back an unfinished sequence until its rest arrives.
//
// Bubble Tea only calls Read when the terminal has input. So Read returns every complete key before it ends, and only
// holds bytes that mean nothing without more input. It returns 0 bytes if that is all it has.
type reader struct {
	source source
	now    func() time.Time

	buffer  [readSize]byte
	ready   []byte // complete input that Read has not returned yet
	held    []byte // the unfinished sequence or character
	inPaste bool

	pausedAt  time.Time // when the input paused within the held bytes or a paste; zero if it has not
	escapedAt time.Time // when ESC was passed on as a key; zero if more input has arrived since
}

// Read reads from the terminal once, and returns the input that is complete.
func (r *reader) Read(p []byte) (int, error) {
	if len(r.ready) == 0 {
		n, err := r.source.Read(r.buffer[:])
		if n == 0 {
			return 0, err
		}

		r.expire()
		r.add(r.buffer[:n])
		r.awaitRest()
	}

	n := copy(p, r.ready)
	r.ready = r.ready[n:]

	return n, nil
}

// expire gives up on a sequence or a paste whose rest is overdue, so that it does not swallow what the user types.
func (r *reader) expire() {
	if r.pausedAt.IsZero() {
		return
	}

	switch pause := r.now().Sub(r.pausedAt); {
	case r.inPaste && pause > pasteTimeout:
		r.ready = append(r.ready, pasteEnd...)
		r.inPaste = false
	case r.inPaste:
		r.pausedAt = time.Time{}
		return
	case pause <= sequenceTimeout:
		return
	}

	r.held = nil
	r.pausedAt = time.Time{}
}

// add appends input to the held bytes, and moves everything that is complete to r.ready.
func (r *reader) add(input []byte) {
	followsEscape := !r.escapedAt.IsZero() && r.now().Sub(r.escapedAt) <= sequenceTimeout
	if followsEscape && afterEscapePattern.Match(input) {
		r.held = []byte{esc} // The Esc key cannot be taken back, but the rest must not be typed.
	}

	r.escapedAt = time.Time{}
	r.held = append(r.held, input...)

	for len(r.held) > 0 {
		v, n := r.scanHeld()
		if v == unfinished && n <= maxHeld {
			return
		}

		r.pass(v, n)
	}
}

func (r *reader) scanHeld() (v verdict, n int) {
	if r.inPaste {
		return scanPasted(r.held)
	}
	return scan(r.held)
}

// pass takes n bytes from the held bytes, and passes them on unless they are a broken sequence.
func (r *reader) pass(v verdict, n int) {
	unit := r.held[:n]
	r.held = r.held[n:]
	r.pausedAt = time.Time{}

	switch v {
	case broken:
	case escapeKey:
		r.ready = append(r.ready, escapeReport...)
	case complete, unfinished:
		r.ready = append(r.ready, unit...)
	}

	switch string(unit) {
	case pasteStart:
		r.inPaste = true
	case pasteEnd:
		r.inPaste = false
	}
}

// awaitRest waits briefly for the rest of the held bytes. If it does not arrive and they can be keys, they are passed on
// as keys. Otherwise they stay, and their timeout starts.
func (r *reader) awaitRest() {
	canBeKeys := !r.inPaste && len(r.held) > 0 && len(r.held) <= 2 && r.held[0] == esc

	switch {
	case canBeKeys && len(r.held) == 1:
		if !r.source.await(escapeDelay) {
			r.pass(escapeKey, 1)
			r.escapedAt = r.now()
		}

	case canBeKeys:
		if !r.source.await(introducerDelay) {
			r.pass(escapeKey, 1)
			r.pass(complete, 1)
		}

	case len(r.held) > 0 || r.inPaste:
		// If the rest is already there, it is not late, however long the program takes to read it.
		if r.pausedAt.IsZero() && !r.source.await(0) {
			r.pausedAt = r.now()
		}
	}
}
