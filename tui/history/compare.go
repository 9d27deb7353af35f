package history

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/live"
)

// Difference is an instance that differs between two moments.
type Difference struct {
	Path       string
	From, To   lifecycle.State
	Came, Went bool      // the instance exists only at the second moment (Came), or only at the first (Went)
	Reason     i18n.Text // the reason for the state To
	// Heard holds the imports that were added, and Lost the imports that were removed.
	Heard, Lost []live.Delivery
}

// Compare returns the differences between two moments, parents first, removed instances last.
func Compare(a, b *live.View) []Difference {
	before := make(map[string]*manager.Status, len(a.Statuses))
	for i := range a.Statuses {
		before[a.Statuses[i].Path] = &a.Statuses[i]
	}

	passed := map[string][]live.Delivery{}
	for _, p := range live.Deliveries(a.Statuses, b.Statuses) {
		passed[p.To] = append(passed[p.To], p)
	}

	var list []Difference
	for _, s := range b.Statuses {
		was := before[s.Path]
		delete(before, s.Path)

		d := Difference{Path: s.Path, To: s.State, Came: was == nil, Reason: b.Reasons[s.Path]}
		if was != nil {
			d.From = was.State
		}

		for _, p := range passed[s.Path] {
			if p.Gone {
				d.Lost = append(d.Lost, p)
			} else {
				d.Heard = append(d.Heard, p)
			}
		}

		if d.Came || d.From != d.To || len(passed[s.Path]) > 0 {
			list = append(list, d)
		}
	}

	for _, s := range a.Statuses {
		if before[s.Path] != nil {
			list = append(list, Difference{Path: s.Path, From: s.State, Went: true})
		}
	}

	return list
}
