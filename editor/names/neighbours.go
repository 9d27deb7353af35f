package names

import "github.com/roboconf/workbench/editor/langquery"

// visitNeighbours collects the occurrences in the other open applications, which import from this application or export
// to it (MOD-133).
func (col *collector) visitNeighbours() {
	for _, other := range col.Beside {
		if other.Result == nil || other.Result.App == nil || other.Dir == col.dir {
			continue
		}

		one := newCollector(langquery.Snapshot{Result: other.Result})
		one.restricted = true
		one.name = col.name
		one.dir = other.Dir
		one.visitModel()
		one.visitDescriptor()
		col.uses = append(col.uses, one.uses...)
	}
}
