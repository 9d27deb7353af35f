package server

import (
	"context"
	"errors"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed"
)

func (d managed) events(ctx context.Context, q api.EventQuery, send func(feed.Event) error) error {
	merge := feed.Burst
	if q.Each {
		merge = 0
	}
	return d.Feed().Follow(ctx, q.Since, merge, func(e feed.Event) error {
		if e.App != "" && e.App != d.Name { // clients know how far they are
			e = feed.Event{Rev: e.Rev, Time: e.Time}
		}
		return send(e)
	})
}

const (
	// mergeInterval is the shortest time between two parts of a view: bursts are merged.
	mergeInterval = 50 * time.Millisecond
	// faultsEvery is how often faults are compared, which change without a version.
	faultsEvery = 300 * time.Millisecond
)

// view sends the view, then its changes until ctx ends.
func (d managed) view(ctx context.Context, _ api.None, send func(api.ViewPart) error) error {
	last := api.View{}
	for first := true; ; first = false {
		app, _ := d.Manager().App(d.Name)
		now := api.View{App: app, Faults: d.Faults()}
		part, err := now.Since(last)
		if err != nil {
			return err
		}
		if first || part.Version != last.App.Version || part.Faults != nil {
			if err := send(part); err != nil {
				return err
			}
		}
		last = now
		select {
		case <-time.After(mergeInterval):
		case <-d.Removed():
			return nil
		case <-ctx.Done():
			return nil
		}
		within, cancel := context.WithTimeout(ctx, faultsEvery)
		err = d.Manager().Wait(within, d.Name, func(a api.App) bool { return a.Version != app.Version || a.Name != app.Name })
		cancel()
		if err != nil && !errors.Is(err, context.DeadlineExceeded) {
			return nil // the client or the manager ends
		}
	}
}
