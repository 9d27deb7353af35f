package services

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
)

// folder assigns instances to services.
type folder struct {
	g *model.Graph
	m *Map
	// sharedServers are the components of which an instance hosts several applications.
	shared map[string]bool
	// seenPaths are the visited paths. If two instances have the same path, only the first counts.
	seen  map[string]bool
	known map[identity]int
	// hosts holds, for each service, the index of the service on which it runs, or -1.
	hosts   []int
	members []member
}

// identity is what the replicas of a service have in common. It has either a name or values.
type identity struct{ component, contents, name, values string }

// member is an instance with its service, which is -1 for a machine.
type member struct {
	*model.Instance
	service int
}

// groupInstances assigns the instances of an application to services, which it adds to m.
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

// placement describes where a list of instances is in the tree.
type placement struct {
	path, machine string
	// server is the parent of the instances, or nil if the parent is a machine.
	server *model.Instance
	// service and replica are the indexes of the nearest replica above the instances. service is -1 if there is none.
	service, copy int
}

// walk records each instance and its descendants as a machine, as a replica of a service, or as a part of a replica.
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

// isSeparateFromServer reports whether an instance on a server counts as a service or machine of its own, instead of as
// a part of the server.
func (f *folder) standsAlone(server, i *model.Instance) bool {
	return f.isMachine(i) || (f.shared[server.Component] && f.isApplication(i))
}

// serviceOf returns the index of the service of which an instance is a replica. It adds the service if it is new.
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

// describeContents returns a text that describes the consumers of an instance and the instances on it, apart from jobs.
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

// describeOverrides returns the overrides of an instance as one text that does not depend on their order.
func values(i *model.Instance) string {
	list := make([]string, len(i.Overrides))
	for k, o := range i.Overrides {
		list[k] = o.Name + "=" + o.Value
	}

	slices.Sort(list)
	return strings.Join(list, "\n")
}
