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

// serveEvents answers api.GetEvents. It does not flush an event if the next event already exists, because one system
// call per event and reader would slow the manager down.
func (d managedApp) serveEvents(w http.ResponseWriter, req *http.Request) {
	out := &batchWriter{ResponseWriter: w}
	r := router{}
	addStream(r, api.GetEvents, func(ctx context.Context, q api.EventQuery, send func(api.Update) error) error {
		// This is the highest revision sent so far. A state may be older than the events that were sent before it.
		var last uint64
		return d.sendEvents(ctx, q, func(u api.Update) error {
			last = max(last, u.Rev)
			out.hasMore = q.Each && last < d.Feed().Revision() // a merged event would come later
			return send(u)
		})
	})

	r.ServeHTTP(out, req)
}

// batchWriter is a response writer that ignores flushes while hasMore is set. Its methods are called through
// http.NewResponseController.
type batchWriter struct {
	http.ResponseWriter
	hasMore bool
}

// Unwrap returns the underlying writer.
func (w *batchWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// FlushError flushes the response, unless more values are about to follow.
func (w *batchWriter) FlushError() error {
	if w.hasMore {
		return nil
	}
	return http.NewResponseController(w.ResponseWriter).Flush()
}

// sendEvents streams the events of the application. If the query asks for the state, it also sends the state and its
// changes, with hidden values redacted for callers who may not see them.
func (d managedApp) sendEvents(ctx context.Context, q api.EventQuery, send func(api.Update) error) error {
	if err := q.Check(); err != nil {
		return err
	}

	if !q.State {
		return d.followEvents(ctx, q, func(e feed.Event) error { return send(api.Update{Event: e}) })
	}

	if !release.MaySeeValues(ctx) {
		send = withRedaction(send)
	}

	app, revision, records, err := d.Manager().SnapshotWithHistory(d.Name, q.History)
	source := updates.Source{
		First:      api.View{App: app, Faults: d.Faults(), Revision: revision},
		HistoryErr: err,
		Tracker:    d.tracker,
		Views:      d.followViews,
		Events:     d.followEventsOrSkip,
		Output:     d.ReadLog,
		Facts:      d.MachineFacts,
		AgentLog:   d.FollowAgentLog,
	}

	for _, r := range slices.Backward(records) {
		source.History = append(source.History, api.Record(r))
	}

	return source.Send(ctx, q, send)
}

// withRedaction wraps send so that state changes omit the same values that plans hide.
func withRedaction(send func(api.Update) error) func(api.Update) error {
	redactor := release.NewRedactor(nil, nil)

	return func(u api.Update) error {
		if u.State != nil {
			u.State = redactor.StateChange(*u.State)
		}

		return send(u)
	}
}

// followEvents calls take for each event of the deployment, until ctx is canceled or an error occurs. Events of other
// applications are reduced to their revision and time.
func (d managedApp) followEvents(ctx context.Context, q api.EventQuery, take func(feed.Event) error) error {
	merge := feed.Burst
	if q.Each {
		merge = 0
	}

	return d.Feed().Follow(ctx, q.Since, merge, func(e feed.Event) error {
		if e.App != "" && e.App != d.Name { // the revision still tells the client how far it has read
			e = feed.Event{Rev: e.Rev, Time: e.Time}
		}
		return take(e)
	})
}

// followEventsOrSkip is like followEvents, but skips to the current revision if the client was too slow. Nothing is
// lost, because the next state includes all changes.
func (d managedApp) followEventsOrSkip(ctx context.Context, q api.EventQuery, take func(feed.Event) error) error {
	for {
		if err := d.followEvents(ctx, q, take); !errors.Is(err, feed.ErrMissed) {
			return err
		}

		q.Since = d.Feed().Revision()
		if err := take(feed.Event{Rev: q.Since, Time: time.Now()}); err != nil {
			return err
		}
	}
}

const (
	// mergeInterval is the minimum time between two views, so that bursts of changes are merged.
	mergeInterval = 50 * time.Millisecond
	// faultPollInterval is how often faults are compared. Faults change without a new version of the application.
	faultPollInterval = 300 * time.Millisecond
)

// followViews calls take with a new view of the application whenever the view may have changed. It returns when ctx is
// canceled, the application is removed or the manager stops.
func (d managedApp) followViews(ctx context.Context, take func(api.View) error) error {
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

		within, cancel := context.WithTimeout(ctx, faultPollInterval)
		err := d.Manager().Wait(within, d.Name, func(a api.App) bool {
			return a.Version != app.Version || a.Name != app.Name || d.Feed().Revision() != revision
		})
		cancel()
		if err != nil && !errors.Is(err, context.DeadlineExceeded) {
			return nil // the client has disconnected or the manager is stopping
		}
	}
}

// sendStoredState answers api.GetEvents when no manager is running. It sends the stored state once.
func sendStoredState(f deployment.Handle, q api.EventQuery, send func(api.Update) error) error {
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
