package console

import (
	"context"
	"slices"
	"sync"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/managerd/store"
	"github.com/roboconf/workbench/simulator/trace"
	"github.com/roboconf/workbench/simulator/trace/recorded"
)

// journalReader reads new entries of the timeline or of a log.
type journalReader struct {
	// next returns the entries since the previous call. If there are more entries than the query's limit, it returns
	// exactly that many of the newest ones. A page that keeps no more than the limit therefore never shows a gap.
	next  func() ([]api.JournalEntry, error)
	close func()
}

// openJournal returns a reader for the journal that the query names. If the query names none, the reader is always
// empty.
func (p presenter) openJournal(ctx context.Context, q api.ConsoleQuery) (journalReader, error) {
	switch q.Journal {
	case "":
		return journalReader{func() ([]api.JournalEntry, error) { return nil, nil }, func() {}}, nil
	case api.TimelineJournal:
		return journalReader{func() ([]api.JournalEntry, error) { return p.readTimeline(&q) }, func() {}}, nil
	case api.OutputJournal, api.ActionsJournal:
		return p.openLog(ctx, q)
	}

	return journalReader{}, api.ErrBadRequest.Errorf("there is no journal %q", q.Journal)
}

// readTimeline returns the new timeline entries for a query, oldest first. It advances q.After past them.
func (p presenter) readTimeline(q *api.ConsoleQuery) (entries []api.JournalEntry, _ error) {
	newest, err := p.Manager().History(store.Query{After: q.After, Limit: 1})
	if len(newest) == 0 {
		return nil, err
	}

	page := store.Query{App: p.Name, Instance: q.Path, After: q.After, Before: newest[0].Seq + 1, Limit: q.Limit}
	for more := true; more && len(entries) < q.Limit; {
		records, err := p.Manager().History(page)
		if err != nil {
			return nil, err
		}

		for _, r := range records {
			if e, listed := p.timelineEntry(api.Record(r)); listed && len(entries) < q.Limit {
				entries = append(entries, e)
			}
			page.Before = r.Seq
		}

		more = len(records) == page.Limit
	}

	q.After = newest[0].Seq
	slices.Reverse(entries)
	return entries, nil
}

// timelineEntry converts a history record to a timeline entry. It returns false for a record that the timeline does not
// show.
func (p presenter) timelineEntry(r api.Record) (api.JournalEntry, bool) {
	e, listed := recorded.Entry(r)
	if !listed && r.Kind != "rollout" {
		return api.JournalEntry{}, false
	}

	out := api.JournalEntry{Seq: r.Seq, Time: r.At, Path: e.Path, Text: p.Translate(e.Words)}
	if state, err := lifecycle.ParseState(e.To); e.Kind == trace.State && err == nil {
		out.State = p.badge(toneOfState(state), state.Words())
		if e.Problem {
			out.State.Tone = api.ToneFailed
		}
	} else if r.Kind == "refusal" {
		out.State, out.Text = p.badge(api.ToneFailed, "refused"), p.Translate(recorded.Refusal(r))
	}

	return out, true
}

// openLog returns a reader for a log. It reads the stored lines, and then collects new lines in the background.
func (p presenter) openLog(ctx context.Context, q api.ConsoleQuery) (journalReader, error) {
	lines := &logTail{limit: q.Limit, filter: present.ParseLogFilter(q.Search)}
	query := api.LogQuery{Path: q.Path, After: q.After, Actions: q.Journal == api.ActionsJournal}
	err := p.ReadLog(ctx, query, func(l api.LogLine) error {
		query.After = l.Seq
		return lines.add(l)
	})
	if err != nil {
		return journalReader{}, err
	}

	query.Follow = true
	ctx, cancel := context.WithCancelCause(ctx)
	var reader sync.WaitGroup
	reader.Go(func() { cancel(p.ReadLog(ctx, query, lines.add)) })

	next := func() (entries []api.JournalEntry, _ error) {
		for _, l := range lines.takeAll() {
			entries = append(entries, p.logEntry(l))
		}
		return entries, context.Cause(ctx)
	}

	return journalReader{next, func() {
		cancel(nil)
		reader.Wait()
	}}, nil
}

func (p presenter) logEntry(l api.LogLine) api.JournalEntry {
	e := api.JournalEntry{Seq: l.Seq, Time: l.Time, Path: l.Path}
	e.Source = sanitize.Plain(l.Op)
	e.Text = sanitize.Plain(l.Text)
	switch {
	case l.Skipped > 0:
		e.State = p.badge(api.ToneWaiting, i18n.Textf("lines missing before this one: %d", l.Skipped))
	case l.Cut:
		e.State = p.badge(api.ToneWaiting, "output is missing after this line")
	case l.Stream == "err":
		e.Source += ":stderr"
	}

	return e
}

// logTail keeps the last lines of a log that match a filter. It is safe for concurrent use.
type logTail struct {
	limit  int
	filter present.LogFilter
	mu     sync.Mutex
	lines  []api.LogLine
}

// add appends a line if it matches the filter, and drops the oldest line when the limit is reached. It never fails.
func (t *logTail) add(l api.LogLine) error {
	if t.filter.Text != "" && !t.filter.Passes(sanitize.Plain(l.Text), l.Path, l.Op) {
		return nil
	}

	t.mu.Lock()
	defer t.mu.Unlock()

	t.lines = append(t.lines[max(0, len(t.lines)+1-t.limit):], l)
	return nil
}

// takeAll returns the collected lines and empties the buffer.
func (t *logTail) takeAll() (lines []api.LogLine) {
	t.mu.Lock()
	defer t.mu.Unlock()
	lines = t.lines
	t.lines = nil
	return lines
}
