package ingress

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/config/webrules"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/agentd/upstream"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
)

// routedKey is the property of a machine that lists the routes which lead to it. Each item has the form
// DESTINATION=PORT, where DESTINATION is a webrules.Rule.Service.
const routedKey = model.DockerLabelPrefix + "rbc.routed"

// ProxiedPorts returns the ports on which a machine with the given properties gets requests from the proxy. The keys
// are upstream.Web and the destinations of routes.
func ProxiedPorts(properties map[string]string) map[string]uint16 {
	ports := map[string]uint16{}
	if port := WebPort(properties); port != 0 {
		ports[upstream.Web] = port
	}

	for _, item := range targetkeys.Items(properties[routedKey]) {
		service, number, _ := strings.Cut(item, "=")
		if port, err := strconv.ParseUint(number, 10, 16); err == nil {
			ports[service] = uint16(port)
		}
	}

	return ports
}

// allProxiedPorts returns the ProxiedPorts of all machines. The template must be a result of Settings.Apply.
func allProxiedPorts(t *template.Template) map[string]uint16 {
	all := map[string]uint16{}
	for m := range platform.Machines(t.App) {
		properties, _ := platform.Described(t.App.Graph, m, t.Targets)
		maps.Copy(all, ProxiedPorts(properties))
	}

	return all
}

// HasVisitors reports whether any machine gets requests from the proxy. The template must be a result of
// Settings.Apply.
func HasVisitors(t *template.Template) bool { return len(allProxiedPorts(t)) > 0 }

// Routes returns the rules that lead to a service.
func (s Settings) Routes() []webrules.Rule {
	return filter(s.Rules, func(r webrules.Rule) bool { return r.Redirect == nil })
}

// HasWeb reports whether a service gets the requests to which no route applies.
func (s Settings) HasWeb() bool { return s.Web != noWeb }

// NeedsCurrentProxy reports whether a proxy from before the introduction of rules would ignore some of the settings.
func (s Settings) NeedsCurrentProxy() bool {
	return s.Rules != nil || s.NoRequestLog || slices.ContainsFunc(s.Names, webrules.IsWildcard)
}

// servedNames returns the names that programs see. It leaves out those that only redirect.
func (s Settings) servedNames() []string {
	site := webrules.Site{Names: s.Names, Rules: s.Rules}
	return filter(s.Names, func(name string) bool { return name == s.Names[0] || !site.OnlyRedirects(name) })
}

// RouteURL returns an address at which visitors reach the service of a route, or "" if it only has a wildcard.
func (s Settings) RouteURL(route webrules.Rule, server string) string {
	switch {
	case webrules.IsWildcard(route.Host):
		return ""
	case route.Host != "":
		return "https://" + route.Host + route.Path + "/"
	}

	return strings.TrimSuffix(s.URL(server), "/") + route.Path + "/"
}

// URLOf returns an address at which visitors reach a key of ProxiedPorts, or "" if there is none.
func (s Settings) URLOf(service, server string) string {
	if service == upstream.Web {
		return s.webURL(server)
	}

	for _, route := range s.Routes() {
		if url := s.RouteURL(route, server); route.Service == service && url != "" {
			return url
		}
	}

	return ""
}

// webURL returns the address of the first name whose root is not routed elsewhere, or "" if there is none.
func (s Settings) webURL(server string) string {
	if s.Names == nil {
		return s.URL(server)
	}

	site := webrules.Site{Rules: s.Rules}
	for _, name := range s.Names {
		rule, found := site.Find(name, "/")
		if isRouted := found && rule.Redirect == nil; !isRouted && !webrules.IsWildcard(name) {
			return "https://" + name + "/"
		}
	}

	return ""
}

// chooseRouted returns the port of each destination of a route.
func (s Settings) chooseRouted(t *template.Template, machines []machine) (map[string]candidate, error) {
	chosen := map[string]candidate{}

	for _, route := range s.Routes() {
		c, err := chooseForRoute(t, machines, route)
		if err != nil && !s.SkipUnknownRoutes {
			return nil, err
		} else if err == nil {
			chosen[route.Service] = c
		}
	}

	return chosen, nil
}

// chooseForRoute returns the port that a route leads to.
func chooseForRoute(t *template.Template, machines []machine, route webrules.Rule) (candidate, error) {
	name, _, _ := strings.Cut(route.Service, ":")
	all := services.Of(t.App)

	named := machinesNamed(all, machines, name)
	if len(named) == 0 {
		var known []string
		for _, service := range all.Services {
			if !service.Job && !service.External {
				known = append(known, service.Name)
			}
		}

		return candidate{}, i18n.Errorf("%s: there is no service %s; the application has %s",
			route.Key, name, strings.Join(known, ", "))
	}

	list := namedCandidates(route.Service, all, machines)
	if preferred := filter(list, candidate.hasUsualHTTPPort); len(preferred) > 0 {
		list = preferred
	}

	switch {
	case len(list) == 1:
		return list[0], nil
	case len(list) == 0:
		return candidate{}, i18n.Errorf("%s: %s publishes no port; write the port on which it serves HTTP, as in %s",
			route.Key, name, name+":8080")
	}

	var choices []string
	for _, c := range list {
		choices = append(choices, fmt.Sprintf("%s:%d", c.Name, c.port.Machine))
	}

	return candidate{}, i18n.Errorf("%s: %s has several ports; write one of %s", route.Key, name,
		strings.Join(choices, ", "))
}

// machinesNamed returns the machines that a name stands for. It is that of a machine, a component or a service.
func machinesNamed(all *services.Map, machines []machine, name string) []machine {
	named := filter(machines, func(m machine) bool {
		return m.Name == name || m.Component == name || slices.Contains(m.software, name)
	})

	service := all.Named(name)
	if len(named) > 0 || service == nil {
		return named
	}

	return filter(machines, func(m machine) bool {
		return slices.ContainsFunc(service.Copies, func(c services.Copy) bool { return c.Machine == "/"+m.Name })
	})
}

// addRoutedPorts adds routedKey to the changes of machines, see template.Template.WithMachines.
func addRoutedPorts(changes map[string]map[string]string, machines []machine, routed map[string]candidate) {
	for _, m := range machines {
		var items []string
		for _, service := range slices.Sorted(maps.Keys(routed)) {
			if c := routed[service]; m.isReplicaOf(c.machine) {
				items = append(items, fmt.Sprintf("%s=%d", service, c.port.Machine))
			}
		}

		if items == nil {
			continue
		}

		// With the component, the machines that rules add later get the property too.
		owner := m.Component
		differs := func(other machine) bool { return other.Component == m.Component && !other.isReplicaOf(m) }
		if slices.ContainsFunc(machines, differs) {
			owner = "/" + m.Name
		}

		if changes[owner] == nil {
			changes[owner] = map[string]string{}
		}

		changes[owner][routedKey] = strings.Join(items, ", ")
	}
}

// ruleNotes returns the lines of a plan that say where routes and redirects lead. The template must be a result of
// Apply.
func (s Settings) ruleNotes(t *template.Template) (lines []planline.Line) {
	routed := allProxiedPorts(t)

	for _, rule := range s.Rules {
		// A bare path would be mistaken for the path of an instance.
		address := rule.Address()
		if rule.Host == "" {
			address = "*" + address
		}

		var line planline.Line

		if to := rule.Redirect; to != nil {
			line = planline.Notef("public: %s redirects to %s", address, to.Host+to.Path)
		} else if port, found := routed[rule.Service]; found {
			name, _, _ := strings.Cut(rule.Service, ":")
			line = planline.Notef("public: %s leads to port %d of %s", address, port, name)
		} else {
			line = planline.Warningf("this release has no service for %s = %s", rule.Key, rule.Service)
		}

		lines = append(lines, line.About(planline.Port))
	}

	return lines
}
