package services

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
)

// grouper assigns instances to services.
type grouper struct {
	g *model.Graph
	m *Map
	// sharedServers are the components of which an instance hosts several applications.
	sharedServers map[string]bool
	// seenPaths are the visited paths. If two instances have the same path, only the first counts.
	seenPaths         map[string]bool
	serviceByIdentity map[identity]int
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
func groupInstances(app *model.Application, m *Map) *grouper {
	g := &grouper{
		g:                 app.Graph,
		m:                 m,
		sharedServers:     map[string]bool{},
		seenPaths:         map[string]bool{},
		serviceByIdentity: map[identity]int{},
	}
	for _, i := range model.Walk(app.Instances) {
		first := ""
		for _, child := range i.Children {
			if g.isApplication(child) {
				g.sharedServers[i.Component] = g.sharedServers[i.Component] || (first != "" && first != child.Component)
				first = child.Component
			}
		}
	}

	g.walk(app.Instances, placement{service: -1})
	return g
}

// placement describes where a list of instances is in the tree.
type placement struct {
	path, machine string
	// server is the parent of the instances, or nil if the parent is a machine.
	server *model.Instance
	// service and replica are the indexes of the nearest replica above the instances. service is -1 if there is none.
	service, replica int
}

// walk records each instance and its descendants as a machine, as a replica of a service, or as a part of a replica.
func (g *grouper) walk(list []*model.Instance, up placement) {
	for _, i := range list {
		at := up
		at.path = up.path + "/" + i.Name
		at.server = i
		if g.seenPaths[at.path] {
			continue
		}

		g.seenPaths[at.path] = true

		switch {
		case g.isMachine(i), up.path == "" && g.g.Component(i.Component) == nil:
			at.machine = at.path
			at.server = nil
			if len(i.Children) == 0 {
				g.m.Idle = append(g.m.Idle, at.path)
			}
		case up.server != nil && !g.isSeparateFromServer(up.server, i):
			c := &g.m.Services[at.service].Copies[at.replica]
			c.Parts = append(c.Parts, at.path)
		default:
			at.service = g.serviceOf(i, up.service)
			s := &g.m.Services[at.service]
			at.replica = len(s.Copies)
			s.Copies = append(s.Copies, Copy{Path: at.path, Machine: at.machine})
		}

		own := member{i, -1}
		if at.server != nil {
			g.m.byPath[at.path] = at.service
			own.service = at.service
		}

		g.members = append(g.members, own)
		g.walk(i.Children, at)
	}
}

func (g *grouper) isMachine(i *model.Instance) bool {
	c := g.g.Component(i.Component)
	return c != nil && g.g.IsMachine(c)
}

// isApplication reports whether an instance is neither a machine, nor a job, nor a binding for certain consumers.
func (g *grouper) isApplication(i *model.Instance) bool {
	return Callable(g.g, i) && model.ForOverride(g.g, i) == nil
}

// isSeparateFromServer reports whether an instance on a server counts as a service or machine of its own, instead of as
// a part of the server.
func (g *grouper) isSeparateFromServer(server, i *model.Instance) bool {
	return g.isMachine(i) || (g.sharedServers[server.Component] && g.isApplication(i))
}

// serviceOf returns the index of the service of which an instance is a replica. It adds the service if it is new.
func (g *grouper) serviceOf(i *model.Instance, host int) int {
	contents := g.describeContents(i)
	byName := identity{component: i.Component, contents: contents, name: trimReplicaSuffix(i.Name)}
	byValues := identity{component: i.Component, contents: contents, values: describeOverrides(i)}

	k, found := g.m.byPath[i.Data[model.SurgeOf]]
	if !found {
		k, found = g.serviceByIdentity[byName]
	}
	if !found {
		k, found = g.serviceByIdentity[byValues]
	}

	if !found {
		k = len(g.m.Services)
		g.hosts = append(g.hosts, host)
		s := Service{Component: i.Component, Job: g.g.Policy(i.Component).Job, External: model.IsStandIn(i)}
		g.m.Services = append(g.m.Services, s)
	}

	g.serviceByIdentity[byName] = k
	g.serviceByIdentity[byValues] = k
	return k
}

// describeContents returns a text that describes the consumers of an instance and the instances on it, apart from jobs.
func (g *grouper) describeContents(i *model.Instance) string {
	list := model.Consumers(g.g, i)
	for _, child := range i.Children {
		if !g.isSeparateFromServer(i, child) && !g.g.Policy(child.Component).Job {
			list = append(list, child.Component+"("+g.describeContents(child)+")")
		}
	}

	slices.Sort(list)
	return strings.Join(slices.Compact(list), ",")
}

// describeOverrides returns the overrides of an instance as one text that does not depend on their order.
func describeOverrides(i *model.Instance) string {
	list := make([]string, len(i.Overrides))
	for k, o := range i.Overrides {
		list[k] = o.Name + "=" + o.Value
	}

	slices.Sort(list)
	return strings.Join(list, "\n")
}
