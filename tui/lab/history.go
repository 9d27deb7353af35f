package lab

import (
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/simulator/trace"
	"github.com/roboconf/workbench/simulator/trace/recorded"
)

// prependHistory begins the trace with the entries from before the deployment was opened. It shifts the times of the
// queued entries, so that all times count from first.
func (r *Run) prependHistory(earlier []trace.Entry, first time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if n := len(earlier); n > 0 {
		// The clock of another host may be ahead, but the times of a trace must not decrease.
		shift := max(r.startTime.Sub(first), earlier[n-1].At).Truncate(time.Millisecond)
		for i := range r.entries {
			r.entries[i].At += shift
		}
		r.startTime = r.startTime.Add(-shift)
		r.entries = append(earlier, r.entries...)
	}
}

// earlierEntries converts the history of an application to entries. Their times count from first.
func earlierEntries(records []api.Record, app string) (entries []trace.Entry, first time.Time) {
	var at time.Duration
	for _, record := range records {
		e, shown := recorded.Entry(record)
		if !shown || record.App != app {
			continue
		}

		if entries == nil {
			first = record.At
		}

		at = max(at, record.At.Sub(first).Truncate(time.Millisecond))
		e.At = at
		entries = append(entries, e)
	}

	return entries, first
}
