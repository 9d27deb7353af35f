// Package progress keeps one row for each service while a plan is applied.
//
// It has no clock and prints nothing, so that its rows can be tested with a list of statuses.
package progress

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
)

// Mark is the sign at the beginning of a row.
type Mark int

// These are the marks. A row is final unless it is Waiting or Working.
const (
	Waiting Mark = iota
	Working
	Done
	Failed
	Skipped   // the plan has ended before it reached the service
	Attention // the service runs, but not as the files say
	Planned   // a plan that has not been approved yet would change the service
)

// Row is the progress of one service, or of the images.
type Row struct {
	Name string
	Mark Mark
	Text i18n.Text
	Took time.Duration // 0 if no time is shown
}

// IsFinal reports whether the row has its result.
func (r Row) IsFinal() bool { return r.Mark != Waiting && r.Mark != Working }

// Board follows the services that a release changes.
type Board struct {
	release int
	began   time.Time
	// followsAll is set if the plan names no services, so that each one gets a row once it is seen to be down.
	followsAll bool
	entries    []*entry
	results    []Row // the final rows that TakeResults has not returned yet
}

// entry is a service on the board.
type entry struct {
	change api.ServiceChange
	row    Row
	// isRollback is set if the service gets an earlier version. A job then does not run.
	isRollback bool
}

// NewBoard returns the board for the changes of a plan that was submitted as a release, which may be 0.
func NewBoard(changes []api.ServiceChange, release int, now time.Time) *Board {
	b := &Board{release: release, began: now, followsAll: len(changes) == 0}
	for _, c := range changes {
		b.add(c)
	}

	return b
}

// MarkRollback tells the board that its release is a rollback.
func (b *Board) MarkRollback() {
	for _, e := range b.entries {
		e.isRollback = true
	}
}

func (b *Board) add(c api.ServiceChange) *entry {
	e := &entry{change: c, row: Row{Name: c.Name, Mark: Waiting, Text: present.ServiceWaiting.Words()}}
	b.entries = append(b.entries, e)

	return e
}

// entryOf returns the entry of a service, or nil if it has none.
func (b *Board) entryOf(name string) *entry {
	k := slices.IndexFunc(b.entries, func(e *entry) bool { return e.change.Name == name })
	if k < 0 {
		return nil
	}

	return b.entries[k]
}

// Update takes the rows from a status. It ignores the status of another release, such as that of a rollback.
func (b *Board) Update(st api.Status, now time.Time) {
	if b.release != 0 && st.Release.Number != b.release {
		return
	}

	services := st.Services()
	for _, s := range services {
		if b.followsAll && b.entryOf(s.Name) == nil && !present.Service(s).State.Ready() {
			b.add(api.ServiceChange{Name: s.Name, Action: api.ServiceStart})
		}
	}

	var finished []*entry
	for _, e := range b.entries {
		if e.row.IsFinal() {
			continue
		}

		e.row.Mark, e.row.Text = e.progress(serviceNamed(services, e.change.Name), st)
		if e.row.IsFinal() {
			finished = append(finished, e)
		}
	}

	b.record(finished, services, now)
}

// record adds the rows of some entries to the results, in the order in which their services became ready.
func (b *Board) record(finished []*entry, services []api.Service, now time.Time) {
	readyAt := func(e *entry) time.Time { return present.Service(serviceNamed(services, e.change.Name)).Since }
	slices.SortStableFunc(finished, func(x, y *entry) int { return readyAt(x).Compare(readyAt(y)) })

	for _, e := range finished {
		e.row.Took = now.Sub(b.began)
		b.results = append(b.results, e.row)
	}
}

// Succeed gives every row its result, once the manager has reported that the release runs.
func (b *Board) Succeed(st api.Status, now time.Time) {
	services := st.Services()

	var finished []*entry
	for _, e := range b.entries {
		if !e.row.IsFinal() {
			e.row.Mark, e.row.Text = e.result(serviceNamed(services, e.change.Name))
			finished = append(finished, e)
		}
	}

	b.record(finished, services, now)
}

// Fail gives every row its result, from the status at the time of a failure. A service that has failed gets a row even
// if the plan did not change it, or if it was done before.
func (b *Board) Fail(st api.Status, now time.Time) {
	b.Update(st, now)

	for _, f := range Failures(st) {
		row := Row{Name: f.Name, Mark: Failed, Text: f.Outcome()}
		if e := b.entryOf(f.Name); e != nil {
			e.row = row
		}

		b.results = append(b.results, row)
	}

	for _, e := range b.entries {
		if !e.row.IsFinal() {
			e.row = Row{Name: e.row.Name, Mark: Skipped, Text: e.unfinishedText(serviceNamed(st.Services(), e.row.Name))}
			b.results = append(b.results, e.row)
		}
	}
}

// TakeResults returns the rows that have become final since the last call.
func (b *Board) TakeResults() []Row {
	results := b.results
	b.results = nil

	return results
}

// Pending returns the rows that are not final, with the time that has passed for those that are being worked on.
func (b *Board) Pending(now time.Time) []Row {
	var rows []Row
	for _, e := range b.entries {
		row := e.row
		if row.Mark == Working {
			row.Took = now.Sub(b.began)
		}

		if !row.IsFinal() {
			rows = append(rows, row)
		}
	}

	return rows
}

// serviceNamed returns the service with a name. It has no replicas if there is no such service.
func serviceNamed(services []api.Service, name string) api.Service {
	k := slices.IndexFunc(services, func(s api.Service) bool { return s.Name == name })
	if k < 0 {
		return api.Service{Name: name}
	}

	return services[k]
}

// Failures returns the first failing replica of each service that has one.
func Failures(st api.Status) []present.ServiceSummary {
	var list []present.ServiceSummary
	for _, s := range st.Services() {
		for _, r := range s.Replicas {
			if summary := present.Replica(r); summary.State.Failing() {
				summary.Name = s.Name
				list = append(list, summary)
				break
			}
		}
	}

	return list
}
