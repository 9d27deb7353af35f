// Package feed is the log of what happens in a manager.
//
// Every event has a revision. The timeline, the messages of roboconf up, scenarios and traces are all built from these
// events. A subscriber can ask for changes of one instance that occur within a short time to be merged into one event.
// A subscriber that reads too slowly is dropped; when it subscribes again, it gets the events that it missed (MG-70 to
// MG-73).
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
	Finished What = "FINISHED" // an operation has finished for one instance
	Ruled    What = "RULE"     // a rule reacted to an event
	Executed What = "COMMAND"  // a command has finished
	Alarm    What = "ALARM"    // a rule, job or probe does not work, and a user should look at it
	Aborted  What = "ABORTED"  // a rollout was aborted
	Said     What = "SAID"     // a text without a subject
	Progress What = "PROGRESS" // a progress message, which a later one replaces
)

// Event is one notification. Its subject is a template, a target, an application, an instance, or none.
type Event struct {
	Rev      uint64    `json:"rev"` // the revision; it increases by 1
	Time     time.Time `json:"time"`
	What     What      `json:"event"`         // the kind of the event, such as CHANGED
	Template string    `json:"tpl,omitempty"` // the name and version of a template
	Target   string    `json:"target,omitempty"`
	Machine  string    `json:"machine,omitempty"` // the machine whose agent sent the text
	App      string    `json:"app,omitempty"`
	Path     string    `json:"path,omitempty"`
	// From and To are the states before and after the change. If several changes were merged, they are the states
	// before the first change and after the last one.
	From  lifecycle.State `json:"from"`
	To    lifecycle.State `json:"to"`
	Cause i18n.Text       `json:"cause,omitempty"`
	Why   message.WhyKind `json:"why,omitempty"` // the kind of Cause, when an agent reported the change
	// Reported is when the agent reported the change, by the clock of its machine.
	Reported time.Time          `json:"reported,omitzero"`
	Failure  *lifecycle.Failure `json:"failure,omitempty"`
	Op       string             `json:"op,omitempty"` // the operation that caused the event
	Text     i18n.Text          `json:"msg,omitempty"`
	Fault    i18n.Text          `json:"fault,omitempty"` // the fault that was injected, if the text is about one
	// Command is the command that has finished, and Origin says who ran it: user, rule, schedule or command.
	Command string `json:"command,omitempty"`
	Origin  string `json:"origin,omitempty"`
	// Unclean is set in the Progress events of a removal; see api.Report. It is never sent to another process.
	Unclean i18n.Text `json:"-"`
}

// OfFault returns the event for a fault that was injected.
func OfFault(fault i18n.Text) Event {
	return Event{What: Said, Text: i18n.Textf("fault: %s", fault), Fault: fault}
}

// Outcome returns the result of the operation of a Finished event, and "" for any other event.
func (e Event) Outcome() message.Outcome {
	if e.What != Finished {
		return ""
	}
	return message.Outcome(e.Cause.String())
}

// Probe returns the name of the event that a probe raised. The text of such an event is "NAME: OUTPUT" in all
// languages.
func (e Event) Probe() string {
	name, _, _ := strings.Cut(e.Text.String(), ": ")
	return name
}

func (e *Event) isAboutInstance() bool { return e.Path != "" }

// Ring is the number of events that are kept for subscribers that reconnect (MG-73).
const Ring = 10_000

// Burst is the time within which users perceive several changes of one instance as a single change (MG-73).
const Burst = 50 * time.Millisecond

// Feed distributes events to subscribers. It is safe for concurrent use, and none of its methods waits for a
// subscriber.
type Feed struct {
	firstRev uint64

	mu     sync.Mutex
	ring   []Event // ring buffer of capacity limit; the oldest event is at start once it is full
	start  int
	limit  int
	rev    uint64
	subs   map[*Subscription]struct{}
	closed bool
	timers sync.WaitGroup // the timers of the subscriptions that merge events
}

type instanceKey struct{ app, path string }

// New returns a feed without subscribers that keeps the last ring events. last is the highest revision that was ever
// used; the first event gets the next revision.
func New(last uint64, ring int) *Feed {
	return &Feed{firstRev: last, limit: ring, rev: last, subs: map[*Subscription]struct{}{}}
}

// First returns the revision before the first event.
func (f *Feed) First() uint64 { return f.firstRev }

// Publish stores an event and sends it to the subscribers. It assigns the event's revision, and its time unless that is
// already set.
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
		s.sendOrMerge(e)
	}
}

// Revision returns the revision of the last event.
func (f *Feed) Revision() uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.rev
}

// These errors say why a subscription has ended.
var (
	ErrSlow   = i18n.Errorf("the subscriber reads too slowly; subscribe again with the last revision that it received")
	ErrClosed = i18n.Errorf("the manager stops")
	ErrMissed = i18n.Errorf("the events after this revision are not kept any more; read the whole state again")
)

// Subscription receives the events of a feed. When the subscription ends, Events is closed and Err says why.
type Subscription struct {
	// Events arrive in order of their revisions, without a gap unless events are merged.
	Events <-chan Event
	// Missed is true if events after the requested revision are no longer stored. The subscriber must then read the
	// whole state again. From is the revision before the first event that will arrive.
	Missed bool
	From   uint64

	events chan Event
	feed   *Feed
	err    error

	mergeInterval time.Duration
	waiting       []Event             // changes of instances that are not sent yet, in order of their revisions
	waitingIndex  map[instanceKey]int // the index in waiting of each instance's last change
	timer         *time.Timer
}

// maxPending is the number of events that may wait for a subscriber before it is dropped. The missed events that it
// gets on subscribing are not counted.
const maxPending = 1_000

// Subscribe returns a subscription to the events after the revision since; 0 means from now on. Changes of one instance
// within the duration merge become one event, from the first state to the last; 0 disables merging. A subscriber that
// does not read its events is dropped with ErrSlow.
func (f *Feed) Subscribe(since uint64, merge time.Duration) *Subscription {
	f.mu.Lock()
	defer f.mu.Unlock()

	s := &Subscription{feed: f, From: f.rev, mergeInterval: merge, waitingIndex: map[instanceKey]int{}}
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

	s.events = make(chan Event, missed+maxPending)
	s.Events = s.events
	f.subs[s] = struct{}{}

	for r := f.rev - uint64(missed); r < f.rev; r++ {
		s.sendOrMerge(f.ring[(f.start+int(r-oldest))%len(f.ring)])
	}

	if f.closed {
		s.flush()
		f.endSubscription(s, ErrClosed)
	}

	return s
}

// Follow passes the events after a revision to take, until ctx is canceled or take returns an error. If it is dropped
// for being too slow, it subscribes again. If events are no longer stored, it returns ErrMissed.
func (f *Feed) Follow(ctx context.Context, since uint64, merge time.Duration, take func(Event) error) error {
	return f.Subscribe(since, merge).Follow(ctx, take)
}

// Follow is like Feed.Follow, starting with the first event of the subscription. It closes the subscription.
func (s *Subscription) Follow(ctx context.Context, take func(Event) error) error {
	for {
		if s.Missed {
			s.Close()
			return ErrMissed
		}

		last := s.From
		err := s.forwardEvents(ctx, func(e Event) error {
			last = e.Rev
			return take(e)
		})
		if !errors.Is(err, ErrSlow) {
			return err
		}

		s = s.feed.Subscribe(last, s.mergeInterval)
	}
}

// forwardEvents passes events to take until the subscription ends, ctx is canceled or take fails. It then closes the
// subscription.
func (s *Subscription) forwardEvents(ctx context.Context, take func(Event) error) error {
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

// sendOrMerge sends an event to the subscriber, or holds it back to merge it with later changes. The caller must hold
// the feed's lock.
func (s *Subscription) sendOrMerge(e Event) {
	if !e.isAboutInstance() || e.What != Changed || s.mergeInterval <= 0 {
		s.flush() // the event must not overtake others
		s.send(e)
		return
	}

	key := instanceKey{e.App, e.Path}
	if at, known := s.waitingIndex[key]; known {
		e.From = s.waiting[at].From
		s.waiting[at].Rev = 0 // the earlier change is now part of the later one
	}

	s.waitingIndex[key] = len(s.waiting)
	s.waiting = append(s.waiting, e)

	if s.timer == nil {
		s.feed.timers.Add(1)
		s.timer = time.AfterFunc(s.mergeInterval, s.flushOnTimer)
	}
}

// flushOnTimer sends the merged events when the merge interval has passed.
func (s *Subscription) flushOnTimer() {
	defer s.feed.timers.Done()
	s.feed.mu.Lock()
	defer s.feed.mu.Unlock()
	s.timer = nil
	s.flush()
}

// flush sends the events that were held back, and stops the timer. The caller must hold the feed's lock.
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
	clear(s.waitingIndex)
}

// send queues an event for the subscriber, and drops the subscriber if its queue is full. The caller must hold the
// feed's lock.
func (s *Subscription) send(e Event) {
	if _, on := s.feed.subs[s]; !on {
		return
	}

	select {
	case s.events <- e:
	default:
		s.feed.endSubscription(s, ErrSlow)
	}
}

// Close ends the subscription. It may be called more than once.
func (s *Subscription) Close() {
	s.feed.mu.Lock()
	defer s.feed.mu.Unlock()
	s.waiting = nil // nobody reads any more
	s.flush()
	s.feed.endSubscription(s, nil)
}

// Err returns why Events was closed. It returns nil if Close ended the subscription.
func (s *Subscription) Err() error {
	s.feed.mu.Lock()
	defer s.feed.mu.Unlock()
	return s.err
}

// endSubscription removes a subscription and closes its channel, unless it has already ended. The caller must hold the
// feed's lock.
func (f *Feed) endSubscription(s *Subscription, cause error) {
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
		f.endSubscription(s, ErrClosed)
	}
	f.mu.Unlock()

	f.timers.Wait()
}
