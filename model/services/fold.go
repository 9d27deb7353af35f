package services

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
)

// folder assigns instances to services.
type folder struct {
	g       *model.Graph
	m       *Map
	shared  map[string]bool // components of which an instance carries several applications
	seen    map[string]bool // paths; of two instances with one path, the first counts
	known   map[identity]int
	hosts   []int // by service: the one on which it runs, or -1
	members []member
}

// identity is what copies have in common. It has either a name or values.
type identity struct{ component, contents, name, values string }

// member is an instance with its service, which is -1 for a machine.
type member struct {
	*model.Instance
	service int
}

func fold(app *model.Application, m *Map) *folder {
	f := &folder{g: app.Graph, m: m, shared: map[string]bool{}, seen: map[string]bool{}, known: map[identity]int{}}
	for _, i := range model.Walk(app.Instances) {
		first := ""
		for _, child := range i.Children {
			if f.isApplication(child) {
				f.shared[i.Component] = f.shared[i.Component] || (first != "" && first != child.Component)
				first = child.Component
			}
		}
	}

	f.walk(app.Instances, placement{service: -1})
	return f
}

// placement is where instances are.
type placement struct {
	path, machine string
	server        *model.Instance // their parent, unless that is a machine
	service, copy int             // the nearest copy above them; service is -1 for none
}

func (f *folder) walk(list []*model.Instance, up placement) {
	for _, i := range list {
		at := up
		at.path = up.path + "/" + i.Name
		at.server = i
		if f.seen[at.path] {
			continue
		}

		f.seen[at.path] = true

		switch {
		case f.isMachine(i), up.path == "" && f.g.Component(i.Component) == nil:
			at.machine = at.path
			at.server = nil
			if len(i.Children) == 0 {
				f.m.Idle = append(f.m.Idle, at.path)
			}
		case up.server != nil && !f.standsAlone(up.server, i):
			c := &f.m.Services[at.service].Copies[at.copy]
			c.Parts = append(c.Parts, at.path)
		default:
			at.service = f.serviceOf(i, up.service)
			s := &f.m.Services[at.service]
			at.copy = len(s.Copies)
			s.Copies = append(s.Copies, Copy{Path: at.path, Machine: at.machine})
		}

		own := member{i, -1}
		if at.server != nil {
			f.m.byPath[at.path] = at.service
			own.service = at.service
		}

		f.members = append(f.members, own)
		f.walk(i.Children, at)
	}
}

func (f *folder) isMachine(i *model.Instance) bool {
	c := f.g.Component(i.Component)
	return c != nil && f.g.IsMachine(c)
}

// isApplication reports whether an instance is neither a machine, nor a job, nor a binding for certain consumers.
func (f *folder) isApplication(i *model.Instance) bool {
	return Callable(f.g, i) && model.ForOverride(f.g, i) == nil
}

// standsAlone reports whether an instance on a server is no part of it.
func (f *folder) standsAlone(server, i *model.Instance) bool {
	return f.isMachine(i) || (f.shared[server.Component] && f.isApplication(i))
}

// serviceOf returns the service of which an instance is a copy, which may be new.
func (f *folder) serviceOf(i *model.Instance, host int) int {
	contents := f.contents(i)
	byName := identity{component: i.Component, contents: contents, name: stem(i.Name)}
	byValues := identity{component: i.Component, contents: contents, values: values(i)}

	k, found := f.m.byPath[i.Data[model.SurgeOf]]
	if !found {
		k, found = f.known[byName]
	}
	if !found {
		k, found = f.known[byValues]
	}

	if !found {
		k = len(f.m.Services)
		f.hosts = append(f.hosts, host)
		s := Service{Component: i.Component, Job: f.g.Policy(i.Component).Job, External: model.IsStandIn(i)}
		f.m.Services = append(f.m.Services, s)
	}

	f.known[byName] = k
	f.known[byValues] = k
	return k
}

// contents describes whom an instance serves and what it carries, apart from jobs.
func (f *folder) contents(i *model.Instance) string {
	list := model.Consumers(f.g, i)
	for _, child := range i.Children {
		if !f.standsAlone(i, child) && !f.g.Policy(child.Component).Job {
			list = append(list, child.Component+"("+f.contents(child)+")")
		}
	}

	slices.Sort(list)
	return strings.Join(slices.Compact(list), ",")
}

func values(i *model.Instance) string {
	list := make([]string, len(i.Overrides))
	for k, o := range i.Overrides {
		list[k] = o.Name + "=" + o.Value
	}

	slices.Sort(list)
	return strings.Join(list, "\n")
}
