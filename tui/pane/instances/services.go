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

// group is a service with its rows.
type group struct {
	*services.Service
	members []*row // its machines, each followed by its instances
}

// byService reports whether the rows are services.
func (p *Pane) byService() bool { return p.view != nil && !p.byMachine }

// ShowMachines makes the list of a run the tree of machines, or the table of services.
func (p *Pane) ShowMachines(on bool) {
	if p.byMachine != on {
		p.byMachine = on
		p.refresh()
		p.reveal(p.sel)
	}
}

// regroup assigns the instances to services, and returns the others. What is not applied yet is folded as in the files.
func (p *Pane) regroup() (others []*row) {
	running := p.running.OfRun(p.view)
	byName := map[string]*group{}

	machines := map[string]*row{}
	grouped := map[*row]bool{}
	lastMachine := map[*group]*row{}
	p.groups = nil
	for k := range p.all {
		r := &p.all[k]
		machines[r.path] = machines[model.Parent(r.path)]
		if r.machine {
			machines[r.path] = r
			continue
		}

		s := running.At(r.path)
		if s == nil {
			s = p.written.Of(p.app).At(r.path)
		}

		if s == nil {
			continue
		}

		g := byName[s.Name]
		if g == nil {
			g = &group{Service: s}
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

	for k := range p.all {
		if !grouped[&p.all[k]] {
			others = append(others, &p.all[k])
		}
	}

	return others
}

// listServices makes a row of each service, of the members of those that are unfolded, and of what is in no service.
func (p *Pane) listServices() {
	others := p.regroup()

	for _, g := range p.groups {
		head := *slices.MaxFunc(g.members, func(a, b *row) int { return urgency(a) - urgency(b) })
		head.name = g.Name
		head.group = g
		head.head = true
		head.depth = 0
		head.children = true
		head.machine = false
		p.rows = append(p.rows, head)

		if !p.unfolded[g.Name] {
			continue
		}

		for _, m := range g.members {
			r := *m
			r.group = g
			r.depth++
			r.children = false
			p.rows = append(p.rows, r)
		}
	}

	for _, m := range others {
		r := *m
		r.name = strings.TrimPrefix(r.path, "/")
		r.depth = 0
		r.children = false
		p.rows = append(p.rows, r)
	}
}

// urgency orders the members of a service. Its row has the state of the first with the highest one.
func urgency(r *row) int {
	s := &r.status
	return -slices.Index([]bool{
		!r.machine && (explain.Failing(*s) || s.Unreachable != nil),
		explain.Failing(*s),
		s.State.Transitive() || len(s.Draining) > 0,
		!r.machine && !pane.Works(*s) && s.State != lifecycle.NotDeployed,
		!r.machine && !pane.Works(*s),
		!r.machine && (explain.Needs(*s) != message.UpToDate || len(s.UsesUnreachable) > 0),
		!r.machine && !s.Job,
		!r.machine,
		true,
	}, true)
}

// software returns the instances whose figures a row adds up.
func (r *row) software() []*row {
	if !r.head {
		return []*row{r}
	}
	return slices.DeleteFunc(slices.Clone(r.group.members), func(m *row) bool { return m.machine })
}

// copies returns how many copies of a service work with all on them, and how many there are.
func (g *group) copies() (working, all int) {
	top := ""
	works := false
	for _, m := range g.members {
		if !m.machine && (top == "" || !strings.HasPrefix(m.path, top+"/")) {
			top = m.path
			works = true
			working++
			all++
		}

		if !m.machine && works && !pane.Works(m.status) {
			works = false
			working--
		}
	}

	return working, all
}

func (g *group) has(path string) bool {
	return g != nil && slices.ContainsFunc(g.members, func(m *row) bool { return m.path == path })
}

// groupOf returns the first service with an instance or a machine; nil for none.
func (p *Pane) groupOf(path string) *group {
	if k := slices.IndexFunc(p.groups, func(g *group) bool { return g.has(path) }); k >= 0 && p.byService() {
		return p.groups[k]
	}
	return nil
}

// ChooseService selects the row of the service of an instance that is about to be selected, unless it is unfolded.
func (p *Pane) ChooseService(path string) {
	if g := p.groupOf(path); g != nil && !p.unfolded[g.Name] {
		p.follows = p.follows && p.sel == path
		p.sel = path
		p.chooseRow(row{group: g, head: true})
	}
}

// chooseRow selects the row that stands for the same as an earlier one; false if there is none.
func (p *Pane) chooseRow(was row) bool {
	k := slices.IndexFunc(p.rows, func(r row) bool {
		return r.head == was.head && (r.head || r.path == was.path) &&
			(r.group == nil || was.group == nil || r.group.Name == was.group.Name)
	})

	if k >= 0 {
		p.list.Select(k)
	}

	return k >= 0
}

// foldService folds or unfolds the service of a row.
func (p *Pane) foldService(r row, closed bool) []pane.Intent {
	if r.group == nil || (!closed && !r.head) {
		return nil
	}

	p.unfolded[r.group.Name] = !closed
	p.chooseRow(row{group: r.group, head: true})
	p.refresh()

	return p.shareSelection()
}

// Share returns the intent that makes the selected row the common selection.
func (p *Pane) Share() []pane.Intent { return p.shareSelection() }
