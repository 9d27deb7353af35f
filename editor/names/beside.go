package names

import "github.com/roboconf/workbench/editor/langquery"

// visitNeighbours collects the occurrences in the other open applications, which import from this application or export
// to it (MOD-133).
func (b *book) beside() {
	for _, other := range b.Beside {
		if other.Result == nil || other.Result.App == nil || other.Dir == b.dir {
			continue
		}

		one := newBook(langquery.Snapshot{Result: other.Result})
		one.only = true
		one.name = b.name
		one.dir = other.Dir
		one.model()
		one.descriptor()
		b.out = append(b.out, one.out...)
	}
}
