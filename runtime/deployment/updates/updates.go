// Package updates merges what is known about a deployment into one stream with revisions, see api.EventQuery.
package updates

import (
	"cmp"
	"context"
	"maps"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// Source provides the data of a stream. Each of its functions with a take parameter keeps calling take until its
// context is canceled.
type Source struct {
	First      api.View
	History    []api.Record // up to the revision of First, oldest first
	HistoryErr error
	Tracker    *Tracker // shared with other streams; may be nil

	// Views passes the views after First to take. The stream ends when Views returns. A view without a revision gets
	// the revision of the last event.
	Views    func(ctx context.Context, take func(api.View) error) error
	Events   func(ctx context.Context, q api.EventQuery, take func(feed.Event) error) error
	Output   func(ctx context.Context, q api.LogQuery, take func(api.LogLine) error) error
	AgentLog func(ctx context.Context, machine manager.Status, take func(...api.AgentLine))
	Facts    func(ctx context.Context, statuses []manager.Status) map[string]api.MachineFacts
}

// SendFirst sends the history and the whole state. It calls no function of the source.
func (s Source) SendFirst(q api.EventQuery, send func(api.Update) error) error {
	if q.History > 0 {
		u := api.Update{Event: newEventHeader(api.HistoryUpdate, s.First.Revision), History: s.History}
		if s.HistoryErr != nil {
			u.Text = i18n.FromError(s.HistoryErr)
		}

		if err := send(u); err != nil {
			return err
		}
	}

	return send(api.Update{
		Event: newEventHeader(api.StateUpdate, s.First.Revision),
		State: new(s.First.Since(api.View{})),
	})
}

// Send sends the first state, then all updates that a query asks for. It never calls send concurrently.
func (s Source) Send(ctx context.Context, q api.EventQuery, send func(api.Update) error) error {
	if err := s.SendFirst(q, send); err != nil {
		return err
	}

	ctx, cancel := context.WithCancel(ctx)
	s.Tracker = cmp.Or(s.Tracker, &Tracker{})
	defer s.Tracker.addStream()()

	out := &stream{Source: s, view: s.Tracker.stamp(s.First), revision: s.First.Revision}
	var failed error // the first error of send, which ends the stream
	out.send = func(u api.Update) error {
		if failed == nil {
			failed = send(u)
		}
		if failed != nil {
			cancel()
		}

		return failed
	}

	events := api.EventQuery{Since: s.First.Revision, Each: q.Each}
	// The error is ignored because the events stop with the manager, like the views.
	out.work.Go(func() { _ = s.Events(ctx, events, out.sendEvent) })

	if q.Output {
		out.work.Go(func() { out.followOutput(ctx) })
	}
	if q.Machines {
		out.work.Go(func() { out.followMachines(ctx) })
	}

	err := s.Views(ctx, out.sendView)
	cancel()
	out.work.Wait()

	return cmp.Or(failed, err)
}

func newEventHeader(what feed.What, revision uint64) feed.Event {
	return feed.Event{What: what, Rev: revision, Time: time.Now()}
}

// stream holds the state of one streaming response.
type stream struct {
	Source
	work sync.WaitGroup

	mu       sync.Mutex
	send     func(api.Update) error
	revision uint64        // the revision of the last event that was sent
	view     stampedView   // the view that the client has
	waiting  []stampedView // views whose events have not been sent yet
}

// maxWaiting limits the views that a stream keeps in memory while it is behind with the events. The oldest view stays,
// so that a slow client still gets states.
const maxWaiting = 2

// sendView queues a view, and sends its changes as soon as its events have been sent.
func (s *stream) sendView(view api.View) error {
	v := s.Tracker.stamp(view)

	s.mu.Lock()
	defer s.mu.Unlock()

	if v.Revision == 0 {
		v.Revision = s.revision
	}

	s.waiting = append(s.waiting[:min(len(s.waiting), maxWaiting-1)], v)
	return s.flush()
}

// flush sends the changes up to the newest view whose events have been sent. The caller holds the lock.
func (s *stream) flush() error {
	due := 0
	for due < len(s.waiting) && s.waiting[due].Revision <= s.revision {
		due++
	}

	if due == 0 {
		return nil
	}

	last := s.view
	s.view = s.waiting[due-1]
	s.waiting = slices.Delete(s.waiting, 0, due)
	if s.view.Revision == last.Revision && s.view.App.Version == last.App.Version &&
		s.view.App.Name == last.App.Name && slices.Equal(s.view.Faults, last.Faults) &&
		reflect.DeepEqual(s.view.App.Automation, last.App.Automation) {
		return nil
	}

	return s.send(api.Update{Event: newEventHeader(api.StateUpdate, s.view.Revision), State: new(s.view.since(last))})
}

func (s *stream) sendEvent(e feed.Event) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.revision = e.Rev

	if err := s.send(api.Update{Event: e}); err != nil {
		return err
	}

	return s.flush()
}

// sendUnversioned sends an update that does not change the revision.
func (s *stream) sendUnversioned(what feed.What, u api.Update) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	u.What = what
	u.Rev = s.revision
	u.Time = time.Now()

	return s.send(u)
}

func (s *stream) followOutput(ctx context.Context) {
	err := s.Output(ctx, api.LogQuery{Follow: true}, func(l api.LogLine) error {
		return s.sendUnversioned(api.OutputUpdate, api.Update{Line: &l})
	})
	if err != nil && ctx.Err() == nil {
		_ = s.sendUnversioned(api.OutputUpdate, api.Update{Event: feed.Event{Text: i18n.FromError(err)}})
	}
}

const (
	// machinePollInterval is how often the stream looks for new machines.
	machinePollInterval = 300 * time.Millisecond
	// Facts are read often while something changes, and rarely otherwise, because reading them is expensive on a host
	// with many processes.
	factsInterval     = 2 * time.Second
	idleFactsInterval = 30 * time.Second
)

// followMachines streams the agent log of each machine as long as that machine exists, and sends the facts of the
// machines when they change.
func (s *stream) followMachines(ctx context.Context) {
	tick := time.NewTicker(machinePollInterval)
	defer tick.Stop()

	var facts map[string]api.MachineFacts
	followed := map[machineKey]context.CancelFunc{}
	read := time.Time{}
	version := uint64(0)
	for {
		s.mu.Lock()
		app := s.view.App
		s.mu.Unlock()

		followed = s.followAgents(ctx, followed, app.Statuses)
		changing := app.Version != version || hasProgress(facts)
		if since := time.Since(read); since >= idleFactsInterval || (changing && since >= factsInterval) {
			read = time.Now()
			version = app.Version
			if now := s.Facts(ctx, app.Statuses); hasProgress(now) || !maps.EqualFunc(now, facts, areFactsSimilar) {
				facts = now
				_ = s.sendUnversioned(api.MachinesUpdate, api.Update{Machines: facts})
			}
		}

		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// hasProgress reports whether a machine is not ready. Its facts then change even if the application does not, and
// clients show an increasing time.
func hasProgress(facts map[string]api.MachineFacts) bool {
	for _, f := range facts {
		if f.Progress != nil {
			return true
		}
	}
	return false
}

// areFactsSimilar reports whether two sets of facts are so close that a user would not notice the difference.
func areFactsSimilar(a, b api.MachineFacts) bool {
	return a.Kind == b.Kind && a.Image == b.Image && slices.Equal(a.Ports, b.Ports) &&
		reflect.DeepEqual(a.Outlook, b.Outlook) &&
		max(a.Memory-b.Memory, b.Memory-a.Memory) < b.Memory/10+1<<20
}

type machineKey struct {
	path       string
	generation int
}

// followAgents starts following the agent logs of new machines, and stops following machines that are gone. It consumes
// before, and returns the new set.
func (s *stream) followAgents(
	ctx context.Context, before map[machineKey]context.CancelFunc, statuses []manager.Status,
) map[machineKey]context.CancelFunc {
	now := map[machineKey]context.CancelFunc{}
	take := func(lines ...api.AgentLine) { _ = s.sendUnversioned(api.AgentUpdate, api.Update{Agent: lines}) }
	for _, st := range statuses {
		if !st.Machine || st.Gen == 0 || st.State == lifecycle.NotDeployed {
			continue
		}

		key := machineKey{st.Path, st.Gen}
		now[key] = before[key]
		if now[key] == nil {
			own, cancel := context.WithCancel(ctx)
			now[key] = cancel
			s.work.Go(func() { s.AgentLog(own, st, take) })
		}

		delete(before, key)
	}

	for _, cancel := range before {
		cancel()
	}

	return now
}
