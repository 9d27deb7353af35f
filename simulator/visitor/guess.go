package visitor

import (
	"regexp"
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/services"
)

// backgroundName matches the names of services that take no requests.
var backgroundName = regexp.MustCompile(`(?i)worker|cron|scheduler|celery|sidekiq`)

// Unconnected returns the services that may accept requests, but to which no known call leads from the entry points.
// Any program may have the host name of an image in its code, so an image that only a worker calls still counts.
// Requests also enter at the paths in proxied. hasCommand reports whether the image of a component is given a command.
func Unconnected(g *model.Graph, m *services.Map, proxied []string, hasCommand func(string) bool) (names []string) {
	calls := map[string][]string{}
	called := map[string]bool{}
	reached := map[string]bool{}
	for _, d := range slices.Concat(m.Dependencies, m.Guessed) {
		if !m.Named(d.From).Job {
			calls[d.From] = append(calls[d.From], d.To)
			called[d.To] = true
		}
	}

	var reach func(name string)
	reach = func(name string) {
		if name == "" || reached[name] {
			return
		}

		reached[name] = true
		reach(m.Named(name).Host)

		for _, to := range calls[name] {
			reach(to)
		}
	}

	isProxied := func(c services.Copy) bool { return slices.Contains(proxied, c.Path) }
	for _, service := range m.Services {
		if service.Entry || slices.ContainsFunc(service.Copies, isProxied) {
			reach(service.Name)
		}
	}

	for _, service := range m.Services {
		open := service.Listens && !called[service.Name]
		if g.Policy(service.Component).Image { // its own command may have a port that no file names
			open = service.Listens || called[service.Name] ||
				(!hasCommand(service.Component) && !backgroundName.MatchString(service.Name))
		}

		if open && !reached[service.Name] && !service.Job && !service.External && !service.Tool {
			names = append(names, service.Name)
		}
	}

	return names
}

// Follow makes a new visitor assume the guessed calls of m. Once a replica of one of the unconnected services stops,
// the visitor reports the effect as unknown. Calls to the tools of developers do not count.
func (v *Visitor) Follow(m *services.Map, unconnected []string) {
	v.ignoreTools(m)

	for _, d := range m.Guessed {
		var to []string
		for _, c := range m.Named(d.To).Copies {
			to = append(to, c.Path)
		}

		for _, c := range m.Named(d.From).Copies {
			v.Assume(c.Path, to)
		}
	}

	for _, name := range unconnected {
		for _, c := range m.Named(name).Copies {
			for _, path := range append([]string{c.Path}, c.Parts...) {
				if n := v.nodes[path]; n != nil {
					n.unconnected = name
				}
			}
		}
	}

	// Check again, because a host may be down from the start.
	v.checked = false
	v.totalOutage = false
	v.Check(v.since)
}

// ignoreTools drops the present and the future calls to the tools among the services.
func (v *Visitor) ignoreTools(m *services.Map) {
	v.tools = map[string]bool{}
	for _, service := range m.Services {
		for _, c := range service.Copies {
			if service.Tool {
				v.tools[c.Path] = true
			}
		}
	}

	for _, n := range v.all {
		if slices.ContainsFunc(n.Calls, v.leadsToTool) {
			v.Set(n.Process)
		}
	}
}

// leadsToTool reports whether a call goes to nothing but tools, or did so before it lost its endpoints.
func (v *Visitor) leadsToTool(c Call) bool {
	if len(c.To) == 0 {
		return v.tools[c.Last]
	}

	return !slices.ContainsFunc(c.To, func(e Endpoint) bool { return !v.tools[e.Path] })
}

// inheritAssumedCalls makes a new process, such as a surge replica, make and receive the same assumed calls as the
// other processes of its component.
func (v *Visitor) inheritAssumedCalls(n *node) {
	alike := func(e Endpoint) bool { return v.nodes[e.Path].Component == n.Component }
	for _, caller := range v.assuming {
		calls := slices.Clone(caller.assumed)
		for k, c := range calls {
			if slices.ContainsFunc(c.To, alike) {
				calls[k].To = append(slices.Clone(c.To), Endpoint{Path: n.Path})
			}
		}
		v.setAssumed(caller, calls)
	}

	if k := slices.IndexFunc(v.assuming, func(other *node) bool { return other.Component == n.Component }); k >= 0 {
		v.setAssumed(n, slices.Clone(v.assuming[k].assumed))
	}
}

// setAssumed replaces the assumed calls of a process.
func (v *Visitor) setAssumed(n *node, calls []Call) {
	if n.assumed == nil {
		v.assuming = append(v.assuming, n)
	}

	p := n.Process
	p.Calls = slices.DeleteFunc(slices.Clone(p.Calls), func(c Call) bool { return c.byName })
	n.assumed = calls
	v.Set(p)
}
