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
	// and created again, the system reports only some of them, so a second look follows.
	Moved
)

// Pace decides when to read a folder again. The zero value reacts to every event. It reads no clock.
type Pace struct {
	Quiet time.Duration // time without events before a look
	Brief time.Duration // the same after a save
	Limit time.Duration // maximum delay of a look; the second look follows after the same time
	Poll  time.Duration // time between looks if the system reports no changes

	polling     bool
	saved       bool
	dirty       bool
	second      bool
	first, last time.Time // of the events since the last look
	looked      time.Time
}

// Polling sets whether the system reports no changes, so that looks must be made at regular intervals.
func (p *Pace) Polling(yes bool) { p.polling = yes }

// Saved sets whether the events since the last look are the complete save of one file, so that no more are expected.
func (p *Pace) Saved(yes bool) { p.saved = yes }

// Step processes an event. look is true if the folder should be read now. Otherwise wait is the time until the next
// step if nothing happens, 0 for no limit.
func (p *Pace) Step(now time.Time, k Kind) (look bool, wait time.Duration) {
	if k != Nothing {
		if !p.dirty {
			p.first = now
		}
		p.dirty = true
		p.last = now
		p.second = p.second || k == Moved
	}

	due, some := p.due()
	switch {
	case !some:
		return false, 0
	case due.After(now):
		return false, due.Sub(now)
	}

	p.second = p.second && p.dirty // there is no third look
	p.dirty = false
	p.saved = false
	p.looked = now

	return true, 0
}

// due returns the time of the next look.
func (p *Pace) due() (at time.Time, some bool) {
	next := func(t time.Time) {
		if !some || t.Before(at) {
			at = t
			some = true
		}
	}

	if p.dirty && p.saved {
		next(p.last.Add(p.Brief))
	}

	if p.dirty {
		next(p.last.Add(p.Quiet))
		next(p.first.Add(p.Limit))
	} else if p.second {
		next(p.looked.Add(p.Limit))
	}

	if p.polling {
		next(p.looked.Add(p.Poll))
	}

	return at, some
}
