package instances

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/tui/pane"
)

// serviceGroup is a service with its rows.
type serviceGroup struct {
	*services.Service
	members []*row // the machines of the service, each followed by its instances
}

// listsServices reports whether the rows are services.
func (p *Pane) listsServices() bool { return p.view != nil && !p.byMachine }

// ShowMachines switches the list of a run to the tree of machines if on is true, and otherwise to the table of
// services.
func (p *Pane) ShowMachines(on bool) {
	if p.byMachine != on {
		p.byMachine = on
		p.refresh()
		p.reveal(p.sharedSelection)
	}
}

// groupByService assigns the instances to services, and returns the instances that belong to none. Instances that are
// not applied yet are grouped as in the files.
func (p *Pane) groupByService() (others []*row) {
	running := p.runningServices.OfRun(p.view)
	byName := map[string]*serviceGroup{}

	machines := map[string]*row{}
	grouped := map[*row]bool{}
	lastMachine := map[*serviceGroup]*row{}
	p.groups = nil
	for k := range p.allRows {
		r := &p.allRows[k]
		machines[r.path] = machines[model.Parent(r.path)]
		if r.machine {
			machines[r.path] = r
			continue
		}

		s := running.At(r.path)
		if s == nil {
			s = p.declaredServices.Of(p.app).At(r.path)
		}

		if s == nil {
			continue
		}

		g := byName[s.Name]
		if g == nil {
			g = &serviceGroup{Service: s}
			byName[s.Name] = g
			p.groups = append(p.groups, g)
		}

		if m := machines[r.path]; m != nil && lastMachine[g] != m {
			g.members = append(g.members, m)
			grouped[m] = true
			lastMachine[g] = m
		}

		g.members = append(g.members, r)
		grouped[r] = true
	}

	for k := range p.allRows {
		if !grouped[&p.allRows[k]] {
			others = append(others, &p.allRows[k])
		}
	}

	return others
}

// listServices builds the visible rows from the services, the members of expanded services, and the instances that
// belong to no service.
func (p *Pane) listServices() {
	others := p.groupByService()

	for _, g := range p.groups {
		head := *slices.MaxFunc(g.members, func(a, b *row) int { return urgency(a) - urgency(b) })
		head.name = g.Name
		head.group = g
		head.isService = true
		head.depth = 0
		head.hasChildren = true
		head.machine = false
		p.rows = append(p.rows, head)

		if !p.expandedServices[g.Name] {
			continue
		}

		for _, m := range g.members {
			r := *m
			r.group = g
			r.depth++
			r.hasChildren = false
			p.rows = append(p.rows, r)
		}
	}

	for _, m := range others {
		r := *m
		r.name = strings.TrimPrefix(r.path, "/")
		r.depth = 0
		r.hasChildren = false
		p.rows = append(p.rows, r)
	}
}

// urgency ranks how much a member of a service needs attention. The row of the service shows the state of the first
// member with the highest urgency.
func urgency(r *row) int {
	s := &r.status
	return -slices.Index([]bool{
		!r.machine && (explain.IsFailing(*s) || s.Unreachable != nil),
		explain.IsFailing(*s),
		s.State.Transitive() || len(s.Draining) > 0,
		!r.machine && !pane.IsWorking(*s) && s.State != lifecycle.NotDeployed,
		!r.machine && !pane.IsWorking(*s),
		!r.machine && (explain.NeededUpgrade(*s) != message.UpToDate || len(s.UsesUnreachable) > 0),
		!r.machine && !s.Job,
		!r.machine,
		true,
	}, true)
}

// measuredInstances returns the instances whose figures a row adds up.
func (r *row) measuredInstances() []*row {
	if !r.isService {
		return []*row{r}
	}
	return slices.DeleteFunc(slices.Clone(r.group.members), func(m *row) bool { return m.machine })
}

// countReplicas returns how many replicas of a service work, together with all instances inside them, and how many
// replicas there are.
func (g *serviceGroup) countReplicas() (working, all int) {
	top := ""
	works := false
	for _, m := range g.members {
		if !m.machine && (top == "" || !strings.HasPrefix(m.path, top+"/")) {
			top = m.path
			works = true
			working++
			all++
		}

		if !m.machine && works && !pane.IsWorking(m.status) {
			works = false
			working--
		}
	}

	return working, all
}

func (g *serviceGroup) contains(path string) bool {
	return g != nil && slices.ContainsFunc(g.members, func(m *row) bool { return m.path == path })
}

// groupOf returns the first service that contains an instance or a machine, or nil if there is none.
func (p *Pane) groupOf(path string) *serviceGroup {
	if k := slices.IndexFunc(p.groups, func(g *serviceGroup) bool { return g.contains(path) }); k >= 0 &&
		p.listsServices() {
		return p.groups[k]
	}
	return nil
}

// ChooseService selects the row of the service of an instance that is about to be selected, unless that service is
// expanded.
func (p *Pane) ChooseService(path string) {
	if g := p.groupOf(path); g != nil && !p.expandedServices[g.Name] {
		p.ownsSelection = p.ownsSelection && p.sharedSelection == path
		p.sharedSelection = path
		p.reselectRow(row{group: g, isService: true})
	}
}

// reselectRow selects the row that shows the same instance or service as an earlier row. It returns false if there is
// none.
func (p *Pane) reselectRow(previous row) bool {
	k := slices.IndexFunc(p.rows, func(r row) bool {
		return r.isService == previous.isService && (r.isService || r.path == previous.path) &&
			(r.group == nil || previous.group == nil || r.group.Name == previous.group.Name)
	})

	if k >= 0 {
		p.list.Select(k)
	}

	return k >= 0
}

// setServiceCollapsed collapses or expands the service of a row.
func (p *Pane) setServiceCollapsed(r row, closed bool) []pane.Intent {
	if r.group == nil || (!closed && !r.isService) {
		return nil
	}

	p.expandedServices[r.group.Name] = !closed
	p.reselectRow(row{group: r.group, isService: true})
	p.refresh()

	return p.shareSelection()
}

// Share returns the intent that makes the selected row the selection that all panes share.
func (p *Pane) Share() []pane.Intent { return p.shareSelection() }
