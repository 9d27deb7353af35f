package manager

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// Confirm asks the agents of the started instances to answer after the messages that they have got. Unanswered has the id
// of the operation until all have. The answers to a first one show that all exports are published; those to a second one,
// for the importers alone, show that their updates have ended.
type Confirm struct{ Importers bool }

func (Confirm) op() {}

func (m *Manager) confirm(a *app, op Confirm) {
	list := a.appendImporters(nil, func(string, model.Import) bool { return true }, "")
	if list != nil && !op.Importers {
		list = nil
		for _, i := range a.breadth(a.roots) {
			if n := &a.nodes[i]; !n.machine && n.state == lifecycle.DeployedStarted && a.reachable(n.host) {
				list = append(list, appNode{a, i})
			}
		}
	}
	m.askAgentsFor(list, m.corr, waiter{})
	a.version++
}

// Unanswered returns the sorted ids of the operations for which the manager has an open question to an agent.
func (m *Manager) Unanswered(name string) (ids []string) {
	if a := m.apps[name]; a != nil {
		for _, r := range a.asked { // any order: they are sorted below
			if r.own && r.corr != "" && a.reachable(r.host) {
				ids = append(ids, r.corr)
			}
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}
