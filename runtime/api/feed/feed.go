// Package feed is the log of what happens in a manager.
//
// Every event has a revision. Timeline, messages of roboconf up, scenarios and traces are made from it. A subscriber
// can have several changes of one instance within a short time merged into one. One that reads too slowly is dropped;
// when it subscribes again, it gets the events that it missed (MG-70 to MG-73).
package feed

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// What is the kind of an event (MG-70).
type What string

// The kinds of events.
const (
	Created  What = "CREATED"
	Changed  What = "CHANGED"
	Deleted  What = "DELETED"
	Damaged  What = "DAMAGED"
	Finished What = "FINISHED" // an operation ended for one instance
	Ruled    What = "RULE"     // a rule reacted to an event
	Executed What = "COMMAND"  // a command has ended
	Alarm    What = "ALARM"    // a rule, job or probe does not do its work, and a user should look at it
	Aborted  What = "ABORTED"  // a rollout was aborted
	Said     What = "SAID"     // a text without a subject
	Progress What = "PROGRESS" // a text about something that takes time, which a later one replaces
)

// Event is one notification. Its subject is a template, a target, an application, an instance, or none.
type Event struct {
	Rev      uint64    `json:"rev"` // the revision; it increases by 1
	Time     time.Time `json:"time"`
	What     What      `json:"event"`         // its kind, such as CHANGED
	Template string    `json:"tpl,omitempty"` // the name and version of a template
	Target   string    `json:"target,omitempty"`
	Machine  string    `json:"machine,omitempty"` // the machine whose agent sent the text
	App      string    `json:"app,omitempty"`
	Path     string    `json:"path,omitempty"`
	// From and To are the states before and after. If several changes were merged, they are the state before the
	// first and after the last.
	From  lifecycle.State `json:"from"`
	To    lifecycle.State `json:"to"`
	Cause i18n.Text       `json:"cause,omitempty"`
	Why   message.WhyKind `json:"why,omitempty"` // the kind of Cause, when an agent reported the change
	// Reported is when the agent reported the change, by the clock of its machine.
	Reported time.Time          `json:"reported,omitzero"`
	Failure  *lifecycle.Failure `json:"failure,omitempty"`
	Op       string             `json:"op,omitempty"` // the operation that caused it
	Text     i18n.Text          `json:"msg,omitempty"`
	Fault    i18n.Text          `json:"fault,omitempty"` // the fault that was injected, if the text is about one
	// Command is the command that has ended, and Origin says who ran it: user, rule, schedule or command.
	Command string `json:"command,omitempty"`
	Origin  string `json:"origin,omitempty"`
	// Unclean is for the Progress of a removal, see api.Report. It does not leave the process.
	Unclean i18n.Text `json:"-"`
}

// OfFault returns the event for a fault that was injected.
func OfFault(fault i18n.Text) Event {
	return Event{What: Said, Text: i18n.Textf("fault: %s", fault), Fault: fault}
}

// Outcome returns how an operation ended; "" if the event is not Finished.
func (e Event) Outcome() message.Outcome {
	if e.What != Finished {
		return ""
	}
	return message.Outcome(e.Cause.String())
}

// Probe returns the name of the event that a probe raised. Its text is "NAME: OUTPUT" in all languages.
func (e Event) Probe() string {
	name, _, _ := strings.Cut(e.Text.String(), ": ")
	return name
}

func (e *Event) instance() bool { return e.Path != "" }

// Ring is how many events are kept for subscribers that come back (MG-73).
const Ring = 10_000

// Burst is a time within which people see the changes of one instance as one (MG-73).
const Burst = 50 * time.Millisecond

// Feed distributes events. Its methods may be called from any goroutine. None waits for a subscriber.
type Feed struct {
	first uint64

	mu     sync.Mutex
	ring   []Event // ring buffer of capacity limit; the oldest event is at start once it is full
	start  int
	limit  int
	rev    uint64
	subs   map[*Subscription]struct{}
	closed bool
	timers sync.WaitGroup // of the subscriptions that merge events
}

type subject struct{ app, path string }

// New returns a feed without subscribers that keeps the last events, up to ring. last is the highest revision that was
// ever used; the first event gets the next one.
func New(last uint64, ring int) *Feed {
	return &Feed{first: last, limit: ring, rev: last, subs: map[*Subscription]struct{}{}}
}

// First returns the revision before the first event.
func (f *Feed) First() uint64 { return f.first }

// Publish adds an event. It sets the revision, and the time unless it is set.
func (f *Feed) Publish(e Event) {
	f.mu.Lock()
	defer f.mu.Unlock()

	if f.closed {
		return
	}

	if e.Time.IsZero() {
		e.Time = time.Now()
	}

	f.rev++
	e.Rev = f.rev

	if len(f.ring) < f.limit {
		f.ring = append(f.ring, e)
	} else {
		f.ring[f.start] = e
		f.start = (f.start + 1) % f.limit
	}

	for s := range f.subs {
		s.take(e)
	}
}

// Revision returns the revision of the last event.
func (f *Feed) Revision() uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.rev
}

// Why a subscription ended.
var (
	ErrSlow   = i18n.Errorf("the subscriber reads too slowly; subscribe again with the last revision that it received")
	ErrClosed = i18n.Errorf("the manager stops")
	ErrMissed = i18n.Errorf("the events after this revision are not kept any more; read the whole state again")
)

// Subscription receives events. Events is closed when it ends; Err says why.
type Subscription struct {
	// Events arrive in order of their revisions, without a gap unless events are merged.
	Events <-chan Event
	// Missed is true when events after the requested revision are not stored any more. The subscriber must then read
	// the whole state again. From is the revision before the first event that will arrive.
	Missed bool
	From   uint64

	events chan Event
	feed   *Feed
	err    error

	merge   time.Duration
	waiting []Event         // changes of instances that are not sent yet, in order of their revisions
	of      map[subject]int // index in waiting
	timer   *time.Timer
}

// pending is how many events may wait for a subscriber before it is dropped, not counting those that it missed.
const pending = 1_000

// Subscribe returns the events after a revision; 0 means from now on. Changes of one instance within merge become one
// event, from the first state to the last one; 0 merges none. A subscriber that does not read its events is dropped
// with ErrSlow.
func (f *Feed) Subscribe(since uint64, merge time.Duration) *Subscription {
	f.mu.Lock()
	defer f.mu.Unlock()

	s := &Subscription{feed: f, From: f.rev, merge: merge, of: map[subject]int{}}
	oldest := f.rev - uint64(len(f.ring)) // the revision before the first stored one
	missed := 0
	switch {
	case since == 0 || since == f.rev:
	case since < oldest || since > f.rev:
		s.Missed = true
	default:
		s.From = since
		missed = int(f.rev - since)
	}

	s.events = make(chan Event, missed+pending)
	s.Events = s.events
	f.subs[s] = struct{}{}

	for r := f.rev - uint64(missed); r < f.rev; r++ {
		s.take(f.ring[(f.start+int(r-oldest))%len(f.ring)])
	}

	if f.closed {
		s.flush()
		f.end(s, ErrClosed)
	}

	return s
}

// Follow passes the events after a revision to take, until ctx ends or take returns an error. It subscribes again when
// it was too slow. If events were missed, it returns ErrMissed.
func (f *Feed) Follow(ctx context.Context, since uint64, merge time.Duration, take func(Event) error) error {
	return f.Subscribe(since, merge).Follow(ctx, take)
}

// Follow is Feed.Follow, from the first event of the subscription on. It closes the subscription.
func (s *Subscription) Follow(ctx context.Context, take func(Event) error) error {
	for {
		if s.Missed {
			s.Close()
			return ErrMissed
		}

		last := s.From
		err := s.pass(ctx, func(e Event) error {
			last = e.Rev
			return take(e)
		})
		if !errors.Is(err, ErrSlow) {
			return err
		}

		s = s.feed.Subscribe(last, s.merge)
	}
}

func (s *Subscription) pass(ctx context.Context, take func(Event) error) error {
	defer s.Close()

	for {
		select {
		case e, open := <-s.Events:
			if !open {
				return s.Err()
			}

			if err := take(e); err != nil {
				return err
			}

		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// take sends an event, or merges it. The caller holds the lock of the feed, as for the functions below.
func (s *Subscription) take(e Event) {
	if !e.instance() || e.What != Changed || s.merge <= 0 {
		s.flush() // the event must not overtake others
		s.send(e)
		return
	}

	key := subject{e.App, e.Path}
	if at, known := s.of[key]; known {
		e.From = s.waiting[at].From
		s.waiting[at].Rev = 0 // it is part of the later one
	}

	s.of[key] = len(s.waiting)
	s.waiting = append(s.waiting, e)

	if s.timer == nil {
		s.feed.timers.Add(1)
		s.timer = time.AfterFunc(s.merge, s.late)
	}
}

// late sends the merged events after their time.
func (s *Subscription) late() {
	defer s.feed.timers.Done()
	s.feed.mu.Lock()
	defer s.feed.mu.Unlock()
	s.timer = nil
	s.flush()
}

func (s *Subscription) flush() {
	if s.timer != nil && s.timer.Stop() {
		s.feed.timers.Done()
		s.timer = nil
	}

	for _, e := range s.waiting {
		if e.Rev != 0 {
			s.send(e)
		}
	}

	s.waiting = s.waiting[:0]
	clear(s.of)
}

func (s *Subscription) send(e Event) {
	if _, on := s.feed.subs[s]; !on {
		return
	}

	select {
	case s.events <- e:
	default:
		s.feed.end(s, ErrSlow)
	}
}

// Close ends the subscription. It may be called more than once.
func (s *Subscription) Close() {
	s.feed.mu.Lock()
	defer s.feed.mu.Unlock()
	s.waiting = nil // nobody reads any more
	s.flush()
	s.feed.end(s, nil)
}

// Err returns why Events was closed; nil after Close.
func (s *Subscription) Err() error {
	s.feed.mu.Lock()
	defer s.feed.mu.Unlock()
	return s.err
}

func (f *Feed) end(s *Subscription, cause error) {
	if _, on := f.subs[s]; on {
		delete(f.subs, s)
		s.err = cause
		close(s.events)
	}
}

// Close sends the merged events, then ends every subscription with ErrClosed.
func (f *Feed) Close() {
	f.mu.Lock()
	f.closed = true

	for s := range f.subs {
		s.flush()
		f.end(s, ErrClosed)
	}
	f.mu.Unlock()

	f.timers.Wait()
}
