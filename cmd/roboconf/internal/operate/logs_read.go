package operate

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/roboconf/workbench/runtime/api"
)

// logReader reads the selected lines of a log. It asks the manager to leave out what it can, but applies all conditions
// itself, because an older manager only knows paths.
type logReader struct {
	query     api.LogQuery // with Actions, Since and Until
	selection logSelection
	tail      int // the number of stored lines to print for each service, or allLines
	follow    bool
	stream    func(context.Context, api.LogQuery, func(api.LogLine) error) error
	print     func(api.LogLine) error

	lastSeq uint64 // the Seq of the last line that was received
}

// read prints the stored lines, and then follows the log if that was asked for.
func (r *logReader) read(ctx context.Context) error {
	if err := r.checkUnknownNames(ctx); err != nil {
		return err
	}

	isOver := !r.query.Until.IsZero() && !time.Now().Before(r.query.Until)
	follow := r.follow && !isOver

	if r.tail != allLines {
		if err := r.printTail(ctx); err != nil || !follow {
			return err
		}
	}

	q := r.query
	q.After = r.lastSeq
	q.Follow = follow
	q.Stay = follow

	if !follow || q.Until.IsZero() {
		return r.request(ctx, q, r.print)
	}

	following, cancel := context.WithDeadline(ctx, q.Until)
	defer cancel()

	if err := r.request(following, q, r.print); following.Err() == nil || ctx.Err() != nil {
		return err
	}

	// Lines from before the deadline may not have been sent yet.
	q = r.query
	q.After = r.lastSeq

	return r.request(ctx, q, r.print)
}

// checkUnknownNames returns an error if the user has named something that neither exists nor appears in the log.
func (r *logReader) checkUnknownNames(ctx context.Context) error {
	unknown := slices.DeleteFunc(slices.Clone(r.selection.sources), func(s logSource) bool { return s.unknown == nil })
	if len(unknown) == 0 {
		return nil
	}

	search := logReader{selection: r.selection, stream: r.stream}
	err := search.request(ctx, api.LogQuery{Tail: 1}, func(l api.LogLine) error {
		unknown = slices.DeleteFunc(unknown, func(s logSource) bool { return r.selection.isOf(s, l.Path) })
		return nil
	})
	if err != nil || len(unknown) == 0 {
		return err
	}

	return unknown[0].unknown
}

// printTail prints the last stored lines of each service.
func (r *logReader) printTail(ctx context.Context) error {
	// The manager counts lines for each instance, so it sends at least those that are needed. Even for --tail 0 it must
	// send the last line, after which the log is followed.
	q := r.query
	q.Tail = max(r.tail, 1)

	last := api.LogTail{Limit: r.tail}
	err := r.request(ctx, q, func(l api.LogLine) error {
		last.Add(r.selection.owners.Of(l.Path).Service, l)
		return nil
	})
	if err != nil {
		return err
	}

	for _, l := range last.Lines() {
		if err := r.print(l); err != nil {
			return err
		}
	}

	return nil
}

// request sends a query, and passes the notes and the selected lines of the response to take.
func (r *logReader) request(ctx context.Context, q api.LogQuery, take func(api.LogLine) error) error {
	q.Path = r.selection.onlyPath()
	if q.Path == "" {
		q.Except = r.selection.others
	}

	skipped := uint64(0) // a gap is reported with the next selected line
	receive := func(l api.LogLine) error {
		if l.Note != "" {
			return take(l)
		}

		r.lastSeq = max(r.lastSeq, l.Seq)
		skipped += l.Skipped
		if !q.Matches(l) || !r.selection.has(l.Path) {
			return nil
		}

		l.Skipped = skipped
		skipped = 0

		return take(l)
	}

	err := r.stream(ctx, q, receive)
	if !errors.Is(err, api.ErrBadRequest) {
		return err
	}

	// An older manager refuses the parameters that it does not know.
	older := api.LogQuery{
		Path: q.Path, Actions: q.Actions, Follow: q.Follow, Stay: q.Stay, After: max(q.After, r.lastSeq),
	}

	return r.stream(ctx, older, receive)
}
