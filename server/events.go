package server

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/deployment/updates"
)

// serveEvents answers api.GetEvents. It does not flush an event if the next one exists already, because a system call
// for each event and each reader takes the time of the manager.
func (d managed) serveEvents(w http.ResponseWriter, req *http.Request) {
	out := &batchWriter{ResponseWriter: w}
	r := router{}
	stream(r, api.GetEvents, func(ctx context.Context, q api.EventQuery, send func(api.Update) error) error {
		var last uint64 // a state may be older than the events before it
		return d.events(ctx, q, func(u api.Update) error {
			last = max(last, u.Rev)
			out.more = q.Each && last < d.Feed().Revision() // a merged event would come later
			return send(u)
		})
	})

	r.ServeHTTP(out, req)
}

// batchWriter ignores flushes while more is set. See http.NewResponseController for its methods.
type batchWriter struct {
	http.ResponseWriter
	more bool
}

func (w *batchWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

func (w *batchWriter) FlushError() error {
	if w.more {
		return nil
	}
	return http.NewResponseController(w.ResponseWriter).Flush()
}

func (d managed) events(ctx context.Context, q api.EventQuery, send func(api.Update) error) error {
	if err := q.Check(); err != nil {
		return err
	}

	if !q.State {
		return d.follow(ctx, q, func(e feed.Event) error { return send(api.Update{Event: e}) })
	}

	if !release.MaySeeValues(ctx) {
		send = redacting(send)
	}

	app, revision, records, err := d.Manager().SnapshotWithHistory(d.Name, q.History)
	source := updates.Source{
		First:      api.View{App: app, Faults: d.Faults(), Revision: revision},
		HistoryErr: err,
		Tracker:    d.tracker,
		Views:      d.views,
		Events:     d.followOrSkip,
		Output:     d.ReadLog,
		Facts:      d.MachineFacts,
		AgentLog:   d.FollowAgentLog,
	}

	for _, r := range slices.Backward(records) {
		source.History = append(source.History, api.Record(r))
	}

	return source.Send(ctx, q, send)
}

// redacting returns a send that hides the values that plans hide.
func redacting(send func(api.Update) error) func(api.Update) error {
	redactor := release.NewRedactor(nil, nil)

	return func(u api.Update) error {
		if u.State != nil {
			u.State = redactor.StateChange(*u.State)
		}

		return send(u)
	}
}

// follow passes on the events of the application.
func (d managed) follow(ctx context.Context, q api.EventQuery, take func(feed.Event) error) error {
	merge := feed.Burst
	if q.Each {
		merge = 0
	}

	return d.Feed().Follow(ctx, q.Since, merge, func(e feed.Event) error {
		if e.App != "" && e.App != d.Name { // clients know how far they are
			e = feed.Event{Rev: e.Rev, Time: e.Time}
		}
		return take(e)
	})
}

// followOrSkip continues in the present if the client was too slow, because the next state has all changes.
func (d managed) followOrSkip(ctx context.Context, q api.EventQuery, take func(feed.Event) error) error {
	for {
		if err := d.follow(ctx, q, take); !errors.Is(err, feed.ErrMissed) {
			return err
		}

		q.Since = d.Feed().Revision()
		if err := take(feed.Event{Rev: q.Since, Time: time.Now()}); err != nil {
			return err
		}
	}
}

const (
	// mergeInterval is the shortest time between two views: bursts are merged.
	mergeInterval = 50 * time.Millisecond
	// faultsEvery is how often faults are compared, which change without a version.
	faultsEvery = 300 * time.Millisecond
)

// views passes on each view that may differ from the one before, until ctx or the manager ends.
func (d managed) views(ctx context.Context, take func(api.View) error) error {
	for {
		app, revision := d.Manager().Snapshot(d.Name)
		if err := take(api.View{App: app, Faults: d.Faults(), Revision: revision}); err != nil {
			return err
		}

		select {
		case <-time.After(mergeInterval):
		case <-d.Removal().Finished():
			return nil
		case <-ctx.Done():
			return nil
		}

		within, cancel := context.WithTimeout(ctx, faultsEvery)
		err := d.Manager().Wait(within, d.Name, func(a api.App) bool {
			return a.Version != app.Version || a.Name != app.Name || d.Feed().Revision() != revision
		})
		cancel()
		if err != nil && !errors.Is(err, context.DeadlineExceeded) {
			return nil // the client or the manager ends
		}
	}
}

// storedState answers a request for events without a manager: the state comes once.
func storedState(f deployment.Handle, q api.EventQuery, send func(api.Update) error) error {
	if err := q.Check(); err != nil || !q.State {
		return cmp.Or(err, f.NotRunning())
	}

	app, err := f.StoredApp(f.Name)
	if err != nil {
		return err
	}

	source := updates.Source{First: api.View{App: app}}
	if q.History > 0 {
		source.HistoryErr = sendHistory(api.HistoryQuery{Limit: q.History}, f.StoredHistory, func(r api.Record) error {
			source.History = append(source.History, r)
			return nil
		})
	}

	return source.SendFirst(q, send)
}
