package plan

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// share is the part of the instances of a component that are replaced or restarted at the same time: one in four, at least one.
const share = 4

// replacement is an instance that another one of the same path replaces.
type replacement struct {
	old gone
	now added
}

// waves takes the replacements that need not happen at once out of the lists of removed and added instances, when a component
// has several: the others go on meanwhile. An instance must fit the graph until its turn.
func (m *maker) waves() (waves [][]replacement) {
	var components []string
	all := map[string][]replacement{}
	for _, n := range m.new {
		at := slices.IndexFunc(m.gone, func(g gone) bool { return n.takes && g.path == n.path() })
		if at < 0 || !m.keeps(m.gone[at], n) {
			continue
		}
		if all[n.decl.Component] == nil {
			components = append(components, n.decl.Component)
		}
		n.gate = true
		all[n.decl.Component] = append(all[n.decl.Component], replacement{m.gone[at], n})
	}
	later := map[string]bool{}
	for _, c := range components {
		if len(all[c]) < 2 {
			continue
		}
		for _, r := range all[c] {
			later[r.old.path] = true
		}
		waves = slices.AppendSeq(waves, slices.Chunk(all[c], max(1, len(all[c])/share)))
	}
	m.gone = slices.DeleteFunc(m.gone, func(g gone) bool { return later[g.path] })
	m.new = slices.DeleteFunc(m.new, func(n added) bool { return n.takes && later[n.path()] })
	return waves
}

// keeps reports whether an instance can stay until its turn, and whether it can be seen to run again: all of it is started.
func (m *maker) keeps(g gone, n added) bool {
	if g.old.Component != n.decl.Component || !m.fitsBelow(g.parent, g.old) {
		return false
	}
	for path := range model.Walk([]*model.Instance{g.old}) {
		if m.state[model.Parent(g.path)+path] != lifecycle.DeployedStarted {
			return false
		}
	}
	return true
}

// replace replaces instances wave by wave. Each wave begins when the one before is started again.
func (m *maker) replace(waves [][]replacement) {
	gates := m.before
	for _, wave := range waves {
		for _, r := range wave {
			m.remove(r.old, gates...)
		}
		var next []int
		for _, r := range wave {
			m.add(r.now)
			next = append(next, len(m.steps))
		}
		gates = next
	}
}
