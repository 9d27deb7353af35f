package live

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/manager"
)

// Delivery is a message from an exporter to an importer.
type Delivery struct {
	From, To string // paths of the exporter and of the importer
	Prefix   string
	Gone     bool // the export was withdrawn
}

// Deliveries returns the messages between two views of the same run. It derives them from the changed imports.
func Deliveries(before, after []manager.Status) []Delivery {
	if len(before) == 0 || (len(before) == len(after) && &before[0] == &after[0]) {
		return nil
	}

	old := make(map[string][]manager.Import, len(before))
	for i := range before {
		old[before[i].Path] = before[i].Imports
	}

	var out []Delivery
	for i := range after {
		to := after[i].Path
		had := old[to]
		has := after[i].Imports
		if (len(had) == 0 && len(has) == 0) || (len(had) == len(has) && len(had) > 0 && &had[0] == &has[0]) {
			continue // both views share the list
		}

		for _, now := range has {
			if !slices.ContainsFunc(had, func(was manager.Import) bool {
				return sameSource(was, now) && slices.EqualFunc(was.Vars, now.Vars, sameValue)
			}) {
				out = append(out, Delivery{From: now.Path, To: to, Prefix: now.Prefix})
			}
		}

		for _, was := range had {
			if !slices.ContainsFunc(has, func(now manager.Import) bool { return sameSource(was, now) }) {
				out = append(out, Delivery{From: was.Path, To: to, Prefix: was.Prefix, Gone: true})
			}
		}
	}

	return out
}

// sameSource reports whether two imports have the same prefix and come from the same instance.
func sameSource(a, b manager.Import) bool {
	return a.Prefix == b.Prefix && a.App == b.App && a.Path == b.Path
}

func sameValue(a, b model.Variable) bool { return a.Name == b.Name && a.Value == b.Value }
