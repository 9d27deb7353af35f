package plan

import (
	"maps"
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
)

// prefixes returns what some instances and those below them export and import in the new graph.
func (m *maker) prefixes(list ...*model.Instance) (exported, imported map[string]bool) {
	exported, imported = map[string]bool{}, map[string]bool{}
	g, seen := m.want.App.Graph, map[string]bool{}
	for _, i := range model.Walk(list) {
		c := g.Component(i.Component)
		if c == nil || seen[c.Name] {
			continue
		}
		seen[c.Name] = true
		for _, v := range g.Exports(c) {
			prefix, _ := model.SplitName(v.Name)
			exported[prefix] = true
		}
		for _, imp := range g.Imports(c) {
			imported[imp.Prefix] = imported[imp.Prefix] || !imp.External
		}
	}
	return exported, imported
}

// uses reports whether one of the imported prefixes is exported.
func uses(imported, exported map[string]bool) bool {
	both := func(prefix string) bool { return imported[prefix] && exported[prefix] }
	return slices.ContainsFunc(slices.Sorted(maps.Keys(imported)), both)
}

func instancesOf(list []restart) []*model.Instance {
	all := make([]*model.Instance, len(list))
	for k, r := range list {
		all[k] = r.old
	}
	return all
}

// lateAdditions takes those new instances out of the list that stand on a restarted one or import from it. They are
// added after these restarts, because they may need a variable that only the new graph has. New instances become gates
// if restarted ones import from them, or if others are removed last.
func (m *maker) lateAdditions(last []gone) (late []added) {
	if len(m.restarts)+len(last) == 0 {
		return nil
	}
	exported, needed := m.prefixes(instancesOf(m.restarts)...)
	for k := range m.new {
		if n := &m.new[k]; !n.takes {
			gives, _ := m.prefixes(n.decl)
			n.gate = m.want.Start && (len(last) > 0 || uses(needed, gives))
		}
	}
	for more := true; more; { // also those that import from a late one
		more = false
		m.new = slices.DeleteFunc(m.new, func(n added) bool {
			gives, imported := m.prefixes(n.decl)
			waits := !n.takes && (uses(imported, exported) || m.restarted(n.parent))
			if waits {
				late, more = append(late, n), true
				maps.Copy(exported, gives)
			}
			return waits
		})
	}
	return late
}

// restartGroups returns the restarts by component, exporters before their importers.
func (m *maker) restartGroups(list []restart, late []added) (groups [][]restart) {
	var components []string
	all := map[string][]restart{}
	for _, r := range list {
		if all[r.old.Component] == nil {
			components = append(components, r.old.Component)
		}
		all[r.old.Component] = append(all[r.old.Component], r)
	}
	exported, imported := map[string]map[string]bool{}, map[string]map[string]bool{}
	for _, c := range components {
		exported[c], imported[c] = m.prefixes(instancesOf(all[c])...)
		for _, n := range late { // it waits for these, so also for what they import
			if gives, needs := m.prefixes(n.decl); uses(imported[c], gives) {
				for prefix, own := range needs { // a union, in any order
					imported[c][prefix] = imported[c][prefix] || own
				}
			}
		}
	}
	seen := map[string]bool{}
	var visit func(c string)
	visit = func(c string) {
		if seen[c] {
			return
		}
		seen[c] = true
		for _, other := range components {
			if uses(imported[c], exported[other]) {
				visit(other)
			}
		}
		groups = append(groups, all[c])
	}
	for _, c := range components {
		visit(c)
	}
	return groups
}

// upgradeInTurn adds the reloads and the restarts batch by batch, with the late additions where they are needed. What
// is broken comes first, because its restart costs nothing. Instances on unreachable machines come last, so that they
// do not hold up the others. m.before is then what all of them wait for.
func (m *maker) upgradeInTurn(late []added) {
	var broken, serving, unreachable []restart
	for _, r := range slices.Concat(m.restarts, m.reloads) {
		switch s := m.status[r.path]; {
		case m.state[m.machineOf(r.path)] == lifecycle.Problem:
			unreachable = append(unreachable, r)
		case s != nil && (s.State != lifecycle.DeployedStarted || s.Restarting || s.UpdateFailed()):
			broken = append(broken, r)
		default:
			serving = append(serving, r)
		}
	}
	m.before = append(m.before, m.gates()...)
	for k, list := range [][]restart{broken, serving, unreachable} {
		for _, group := range m.restartGroups(list, late) {
			size := len(group)
			if k > 0 {
				late, size = m.addNeeded(late, group), m.batchSize(group)
			}
			for batch := range slices.Chunk(group, size) {
				m.before = m.upgradeBatch(batch)
			}
		}
	}
	m.addAll(late)
}

// batchSize returns how many instances of a group are upgraded at the same time. Without a rollout file, --restart
// promises one after another.
func (m *maker) batchSize(group []restart) int {
	switch {
	case !slices.ContainsFunc(group, func(r restart) bool { return r.upgrade != message.Copy }):
		return len(group)
	case m.want.Restart && !m.want.App.Rollout && slices.ContainsFunc(group, func(r restart) bool { return r.detail != withValues }):
		return 1
	}
	return max(1, len(group)/share)
}

// upgradeBatch adds the steps for instances that are upgraded together, and returns their numbers.
func (m *maker) upgradeBatch(batch []restart) (numbers []int) {
	for _, r := range batch {
		numbers = append(numbers, m.step(m.upgradeStep(r), m.before...))
	}
	return numbers
}

func (m *maker) upgradeStep(r restart) Step {
	s := Step{
		Kind: Restart, Path: r.path, Detail: r.detail, Reason: r.reason, Destroy: true, Gate: true,
		Op: manager.Restart{Path: r.path}, Changed: r.changed, Upgrade: r.upgrade,
	}
	if !m.restartAt[r.path] {
		s.Kind, s.Destroy, s.Op = Reload, false, manager.Reload{Path: r.path}
	}
	return s
}

// addNeeded adds the late instances that a group needs before its restart, and returns the others. Those that import
// from the group come after it.
func (m *maker) addNeeded(late []added, group []restart) (rest []added) {
	exported, needed := m.prefixes(instancesOf(group)...)
	var now []added
	rest = slices.Clone(late)
	for more := true; more; { // also what these need
		more = false
		rest = slices.DeleteFunc(rest, func(n added) bool {
			gives, imported := m.prefixes(n.decl)
			below := slices.ContainsFunc(group, func(r restart) bool { return m.covers(r.path, n.parent) })
			first := uses(needed, gives) && !uses(imported, exported) && !below
			if first {
				n.gate, more = m.want.Start, true
				now = append(now, n)
				maps.Copy(needed, imported)
			}
			return first
		})
	}
	m.addAll(now)
	return rest
}

// addAll adds instances. Later steps wait for those that are gates.
func (m *maker) addAll(list []added) {
	from := len(m.steps)
	for _, n := range list {
		m.add(n)
	}
	for _, s := range m.steps[from:] {
		if s.Gate {
			m.before = append(m.before, s.Number)
		}
	}
}

// gates returns the starts that upgrades wait for: of new instances that they import from, and of failed instances of
// their own components. A version that broke one instance then does not reach the next before that one runs again.
func (m *maker) gates() (gates []int) {
	components := map[string]bool{}
	for _, i := range model.Walk(instancesOf(m.restarts)) {
		components[i.Component] = true
	}
	for _, st := range m.have.Statuses {
		if components[st.Component] && m.want.Resume && retrying(st) && !m.goes(st.Path) && !m.restarted(st.Path) &&
			!slices.ContainsFunc(m.steps, func(s Step) bool { return s.Kind == Start && s.Path == st.Path }) {
			m.start(st.Path, "it keeps failing; the others of "+st.Component+" wait until it runs")
		}
	}
	for k := range m.steps {
		s := &m.steps[k]
		if st := m.status[s.Path]; s.Kind == Start && st != nil && st.Failure != nil && !m.goes(s.Path) {
			s.Gate = s.Gate || components[st.Component]
		}
		if s.Kind == Start && s.Gate {
			gates = append(gates, s.Number)
		}
	}
	return gates
}

// retrying reports whether an instance has failed, and its agent keeps trying to start it.
func retrying(s manager.Status) bool {
	return s.Failure != nil && (s.State == lifecycle.Starting || manager.Broken(s.State, s.Failure) && !s.Failure.Next.IsZero())
}
