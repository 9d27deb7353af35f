package deployment

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"math"
	"slices"

	"github.com/roboconf/workbench/runtime/managerd/store"
)

// everything requests the whole history.
var everything = store.Query{Limit: math.MaxInt}

// ReadHistory returns what happened in a deployment, the oldest first: from its manager, otherwise from its files.
func ReadHistory(ctx context.Context, f Record) ([]store.Record, error) {
	var all []store.Record
	err := f.askOrRead(ctx, getHistory, nil, appendTo(&all), func() (err error) {
		all, err = f.history()
		slices.Reverse(all)
		return err
	})
	return all, err
}

// RecentHistory returns the last records of a managed deployment, up to a limit, the oldest first.
func RecentHistory(ctx context.Context, f Record, limit int) ([]store.Record, error) {
	var all []store.Record
	err := f.ask(ctx, getHistory, historyQuery{Limit: limit}, appendTo(&all))
	return all, err
}

// appendTo returns a function that decodes a record and appends it to a list.
func appendTo(list *[]store.Record) func(json.RawMessage) error {
	return func(part json.RawMessage) error {
		var r store.Record
		err := json.Unmarshal(part, &r)
		*list = append(*list, r)
		return err
	}
}

// history returns the stored history, the newest first. The caller holds the lock.
func (f Record) history() ([]store.Record, error) {
	s, err := store.Open(f.path("manager"), store.Options{})
	if err != nil {
		return nil, f.withAdvice(err)
	}
	all, err := s.History(everything)
	return all, errors.Join(err, s.Close())
}

// sendHistory answers ReadHistory.
func (s *Running) sendHistory(q historyQuery, send func(any) error) error {
	if q.Limit < 0 {
		return errors.New("read the history: the limit is negative")
	}
	all, err := s.manager.History(store.Query{Limit: cmp.Or(q.Limit, everything.Limit), Before: q.Before})
	for _, r := range slices.Backward(all) {
		if err == nil {
			err = send(struct {
				store.Record
				Seq uint64 `json:"seq"`
			}{r, r.Seq})
		}
	}
	return err
}
