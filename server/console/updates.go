package console

import (
	"cmp"
	"context"
	"errors"
	"reflect"
	"slices"
	"time"

	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
)

const (
	// mergeInterval is the shortest time between two updates.
	mergeInterval = 50 * time.Millisecond
	// journalInterval is the longest delay of a journal entry that is not accompanied by a change of the application.
	journalInterval = 200 * time.Millisecond
	// heartbeatInterval is the longest time between two updates. assets/connection.js relies on it to detect a
	// connection that was lost silently.
	heartbeatInterval = 2 * time.Second
)

// These constants limit the number of journal entries in one update.
const (
	defaultEntries = 500
	maxEntries     = 8000
)

// Follow answers api.GetConsoleUpdates with a stream of updates. A slow reader gets fewer updates, but misses no
// change.
func (v Views) Follow(ctx context.Context, q api.ConsoleQuery, send func(api.ConsoleUpdate) error) error {
	p, err := v.presenterFor(ctx, q.Locale)
	if err != nil {
		return err
	}

	q.Limit = cmp.Or(q.Limit, defaultEntries)
	if q.Limit < 0 || q.Limit > maxEntries {
		return api.ErrBadRequest.Errorf("the limit of entries is between 1 and %d", maxEntries)
	}

	entries, err := p.openJournal(ctx, q)
	if err != nil {
		return err
	}
	defer entries.close()

	address, stop := followAddress(ctx, v.Present, func(ctx context.Context, app api.App) string {
		return present.Address(app.Statuses, v.MachineFacts(ctx, app.Statuses))
	})
	defer stop()

	var last pageState
	var compared time.Time
	for {
		var u api.ConsoleUpdate
		app := v.Present()
		due := app.Version != last.app.Version || time.Since(compared) >= heartbeatInterval-journalInterval
		if due {
			now := pageState{app, p.summaryCard(app, address()), p.instanceRows(app)}
			u = now.changesSince(last)
			last = now
			compared = time.Now()
		}

		u.Entries, err = entries.next()
		if err == nil && (due || len(u.Entries) > 0) {
			err = send(u)
		}

		if err != nil || !v.awaitChange(ctx, app.Version) {
			return err
		}
	}
}

// awaitChange waits until the application has another version, but no longer than journalInterval. It returns false if
// the client has disconnected, the application was removed or the manager has stopped.
func (v Views) awaitChange(ctx context.Context, version uint64) bool {
	within, cancel := context.WithTimeout(ctx, journalInterval)
	defer cancel()

	select {
	case <-time.After(mergeInterval):
	case <-v.Removal().Finished():
		return false
	case <-ctx.Done():
		return false
	}

	err := v.Manager().Wait(within, v.Name, func(a api.App) bool { return a.Version != version })
	return err == nil || errors.Is(err, context.DeadlineExceeded)
}

// pageState is the state of the application that has been sent to a page.
type pageState struct {
	app     api.App
	summary api.Card
	rows    []api.InstanceRow // nil before the first update
}

// changesSince returns the update that takes a page from the state previous to the state s.
func (s pageState) changesSince(previous pageState) (u api.ConsoleUpdate) {
	if !reflect.DeepEqual(s.summary, previous.summary) {
		u.Summary = &s.summary
	}

	samePath := func(a, b api.InstanceRow) bool { return a.Path == b.Path }
	u.All = previous.rows == nil || !slices.EqualFunc(s.rows, previous.rows, samePath)
	u.Model = u.All || s.app.Graph != previous.app.Graph || !reflect.DeepEqual(s.app.Instances, previous.app.Instances)
	for i, row := range s.rows {
		if u.All || row != previous.rows[i] {
			u.Rows = append(u.Rows, row)
		}
	}

	return u
}
