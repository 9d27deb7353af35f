package watch

import "time"

// Kind is the kind of an event.
type Kind uint8

// The kinds of events.
const (
	// Nothing means that only time has passed.
	Nothing Kind = iota
	// Touched means that a file has changed.
	Touched
	// Moved means that something was created, renamed or deleted. If several folders are created at once, or deleted
	// and created again, the system reports only some of them, so a second rescan follows.
	Moved
)

// Pace decides when to read a folder again. The zero value reacts to every event. It reads no clock.
type Pace struct {
	Quiet time.Duration // the time without events before a rescan
	Brief time.Duration // replaces Quiet after a completed save
	Limit time.Duration // the maximum delay of a rescan, and the delay of the second rescan
	Poll  time.Duration // the time between rescans if the system reports no changes

	polling           bool
	saved             bool
	dirty             bool
	needsSecondRescan bool
	first, last       time.Time // the times of the first and last event since the last rescan
	lastRescan        time.Time
}

// Polling sets whether the folder must be rescanned at regular intervals, because the system reports no changes.
func (p *Pace) Polling(yes bool) { p.polling = yes }

// Saved sets whether the events since the last rescan are the complete save of one file, so that no more events are
// expected.
func (p *Pace) Saved(yes bool) { p.saved = yes }

// Step processes an event. rescan is true if the folder should be read now. Otherwise wait is the time after which Step
// must be called again if nothing happens, or 0 for no limit.
func (p *Pace) Step(now time.Time, k Kind) (rescan bool, wait time.Duration) {
	if k != Nothing {
		if !p.dirty {
			p.first = now
		}
		p.dirty = true
		p.last = now
		p.needsSecondRescan = p.needsSecondRescan || k == Moved
	}

	due, some := p.nextRescan()
	switch {
	case !some:
		return false, 0
	case due.After(now):
		return false, due.Sub(now)
	}

	p.needsSecondRescan = p.needsSecondRescan && p.dirty // there is no third rescan
	p.dirty = false
	p.saved = false
	p.lastRescan = now

	return true, 0
}

// nextRescan returns the time of the next rescan, or false if none is due.
func (p *Pace) nextRescan() (at time.Time, ok bool) {
	next := func(t time.Time) {
		if !ok || t.Before(at) {
			at = t
			ok = true
		}
	}

	if p.dirty && p.saved {
		next(p.last.Add(p.Brief))
	}

	if p.dirty {
		next(p.last.Add(p.Quiet))
		next(p.first.Add(p.Limit))
	} else if p.needsSecondRescan {
		next(p.lastRescan.Add(p.Limit))
	}

	if p.polling {
		next(p.lastRescan.Add(p.Poll))
	}

	return at, ok
}
