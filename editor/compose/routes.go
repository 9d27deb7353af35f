package compose

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/editor/detect/routes"
)

// Route says which requests the balancer sends to a part.
type Route struct {
	Service string
	routes.Backend

	project *detect.Project // the code of a service of the Compose files
}

// findRoutes reads how the programs call each other, if several of them serve HTTP. It must be called before their
// services are added, because it changes their variables, ports and findings.
func (c *conversion) findRoutes() {
	web := slices.DeleteFunc(slices.Clone(c.programs), func(p *program) bool { return p.Role() == detect.Background })
	if len(web)+len(c.callable) < 2 {
		return
	}

	if b := c.source.Balancer; b != ProposeBalancer && b != Nginx {
		c.noteAt(Position{}, "", ToDo, "", "the parts have separate addresses, so pages do not reach their servers; "+
			"for one address, run: roboconf init --balancer nginx")
		return
	}

	var parts []*routes.Part
	for _, p := range c.programs {
		parts = append(parts, &routes.Part{
			Part:        p.Part,
			Service:     p.Part.ServiceName(detect.WebProcess),
			Project:     p.Project,
			Description: p.Description,
		})
	}

	backends := routes.Find(slices.Concat(c.callable, parts))
	c.called = backends[:len(c.callable)]

	for n, backend := range backends[len(c.callable):] {
		p := c.programs[n]
		p.routes = backend
		if hasFixedPort := !p.isGenerated() || p.Project.Port != 0; hasFixedPort {
			continue
		}

		p.Port = cmp.Or(backend.Port, p.Port)
		for slices.Contains(backend.Relays, p.Port) {
			p.Port++
		}
	}
}

// balanceParts puts the web services of all programs behind one balancer, and reports whether they have routes.
func (c *conversion) balanceParts() bool {
	for n, backend := range c.called {
		c.routePublished(c.callable[n], backend)
	}

	var entry *program
	for _, p := range c.programs {
		if p.routes == nil || p.web == "" {
			continue
		}

		s := c.project.Services[p.web]
		s.Ports = []types.ServicePortConfig{{Target: s.Ports[0].Target}}
		c.project.Services[p.web] = s

		isMainFrontEnd := p.routes.Pages != "" && p.routes.Hosts == nil
		if entry == nil || isMainFrontEnd {
			entry = p
		}

		c.app.Routes = append(c.app.Routes, Route{Service: p.web, Backend: *p.routes})
	}

	if entry == nil {
		return false
	}

	s := c.project.Services[entry.web]
	s.Ports = c.withPublishedPorts(types.ServiceConfig{}, []string{fmt.Sprint(s.Ports[0].Target)}).Ports
	c.project.Services[entry.web] = s

	c.app.Balancer = Nginx
	c.app.Balanced = entry.web
	c.connectParts()

	return true
}

// connectParts gives the servers the host names that other parts use, and makes a front end that calls them from its
// own server wait for them.
func (c *conversion) connectParts() {
	for _, p := range c.programs {
		if p.web == "" {
			continue
		}

		s := c.project.Services[p.web]
		if len(p.routes.Aliases) > 0 {
			s.Networks = map[string]*types.ServiceNetworkConfig{"default": {Aliases: p.routes.Aliases}}
		}

		if p.routes.Pages == routes.Rendered {
			for _, name := range c.calledServices(p) {
				s.DependsOn[name] = types.ServiceDependency{Condition: types.ServiceConditionHealthy, Required: true}
			}
		}

		c.project.Services[p.web] = s
	}
}

// calledServices returns the web services of the other parts that a program calls.
func (c *conversion) calledServices(p *program) (names []string) {
	for _, other := range c.programs {
		if p.routes != nil && other.web != "" && slices.Contains(p.routes.Calls, other.Part.ServiceName(detect.WebProcess)) {
			names = append(names, other.web)
		}
	}
	return names
}

// relayParts lets the programs reach each other on localhost. The relays lead to the balancer, so that these requests
// too are spread over the replicas, and are not lost during an update. The services must have their names.
func (c *conversion) relayParts() {
	for _, p := range c.programs {
		if p.routes == nil {
			continue
		}

		for _, port := range p.routes.Relays {
			isOwn := p.web != "" && c.project.Services[p.web].Ports[0].Target == uint32(port)
			isRelayed := slices.ContainsFunc(p.localhost, func(relay string) bool {
				return strings.HasPrefix(relay, fmt.Sprint(port, ":"))
			})
			if !isOwn && !isRelayed {
				p.localhost = append(p.localhost, fmt.Sprintf("%d:%s:%[1]d", port, c.freeModelName(balancerName)))
			}
		}
	}
}

// findRoute returns the route of a service, or nil if it has none.
func (c *conversion) findRoute(service string) *Route {
	for n, r := range c.app.Routes {
		if r.Service == service {
			return &c.app.Routes[n]
		}
	}
	return nil
}

// routeExports returns the lines of a component that tell the balancer which requests it gets.
func (s *service) routeExports() string {
	b := s.route
	if b == nil {
		return ""
	}

	var paths, ports []string
	for _, p := range b.Paths {
		paths = append(paths, p.String())
	}
	if paths == nil && b.Pages == "" {
		paths = []string{"none"}
	}

	for _, port := range b.DirectPorts {
		ports = append(ports, strconv.Itoa(int(port)))
	}

	var lines strings.Builder
	add := func(name string, values ...string) {
		if value := strings.Join(values, " "); value != "" {
			fmt.Fprintf(&lines, "\texports: %s = \"%s\";\n", name, value)
		}
	}

	add("host", b.Hosts...)
	add("pages", string(b.Pages))
	add("paths", paths...)
	add("origins", b.Origins...)
	add("allowed_origin", b.AllowedOrigin)
	add("direct_ports", ports...)

	return lines.String()
}
