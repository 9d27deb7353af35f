package ingress

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/plugin/program"
)

// webKey is the property of a machine that holds the port for visitors.
const webKey = model.DockerLabelPrefix + "rbc.web"

// WebPort returns the port on which a machine with the given properties receives visitors, or 0 if there is none.
func WebPort(properties map[string]string) uint16 {
	port, _ := strconv.ParseUint(properties[webKey], 10, 16) // most machines have none
	return uint16(port)
}

// parsePorts parses the value of model.DockerPorts. A reference in an item could stand for any address, so only the
// last port of such an item counts.
func parsePorts(text string) (list []model.PublishedPort) {
	for _, item := range targetkeys.Items(text) {
		p, err := model.ParsePublishedPort(item)
		if err != nil {
			p, err = model.ParsePublishedPort(item[strings.LastIndexByte(item, ':')+1:])
		}
		if err == nil {
			list = append(list, p)
		}
	}

	return list
}

// formatPorts formats ports as a value of model.DockerPorts, without duplicates.
func formatPorts(list []model.PublishedPort) string {
	var items []string
	for _, p := range list {
		item := strings.TrimSuffix(fmt.Sprintf("%d-%d", p.Host, p.HostLast), "-0")
		item += ":" + Port{p.Machine, p.Protocol}.String()
		if p.Address.IsValid() {
			item = p.Address.String() + ":" + item
		}
		if !slices.Contains(items, item) {
			items = append(items, item)
		}
	}

	return strings.Join(items, ", ")
}

// outerPort returns the port of the server by which the key publish refers to a published port.
func outerPort(p model.PublishedPort) Port { return Port{cmp.Or(p.Host, p.Machine), p.Protocol} }

// isPublic reports whether the key publish lists a port.
func (s Settings) isPublic(p model.PublishedPort) bool {
	return slices.Contains(s.Publish, outerPort(p))
}

// toLoopbackPort returns a published port for the loopback address, which is the default address. It gets a range of
// host ports, so that several applications fit on one server, and it leaves the low ports to the server.
func toLoopbackPort(p model.PublishedPort) model.PublishedPort {
	const (
		firstUnprivileged = 1024
		shift             = 8000
		extraPorts        = 99
	)

	p.Address = netip.Addr{}

	if p.Host == 0 {
		return p
	}

	if p.Host < firstUnprivileged {
		p.Host += shift
	}

	p.HostLast = max(p.HostLast, uint16(min(int(p.Host)+extraPorts, math.MaxUint16)))
	return p
}

// portProperties returns the properties that replace the ports of the model. The port webPort gets no port on the host.
func (s Settings) portProperties(ports []model.PublishedPort, webPort uint16) map[string]string {
	var list []model.PublishedPort
	for _, p := range ports {
		switch {
		case s.isPublic(p):
			p.Address = netip.IPv4Unspecified()
			p.Host = outerPort(p).Number
			p.HostLast = 0
			list = append(list, p)
		case p.Machine == webPort && p.Protocol == "tcp":
			// Visitors only reach it through the proxy.
		case s.InCluster: // Its target decides what is published.
			list = append(list, p)
		default:
			list = append(list, toLoopbackPort(p))
		}
	}

	properties := map[string]string{model.DockerPorts: formatPorts(list)}
	if webPort != 0 {
		properties[webKey] = strconv.Itoa(int(webPort))
	}

	return properties
}

// Apply returns a template whose machines have the ports that they get on the server, and their
// ProxiedPorts.
func (s Settings) Apply(t *template.Template) (*template.Template, error) {
	machines := machinesOf(t)
	routed, err := s.chooseRouted(t, machines)
	if err != nil {
		return nil, err
	}

	web, err := s.chooseWeb(t, machines, routed)
	if err != nil {
		return nil, err
	}

	changes := map[string]map[string]string{}
	differs := func(m machine) bool { return m.Component == web.Component && !m.isReplicaOf(web.machine) }
	for _, c := range t.App.Graph.Components() {
		ports := parsePorts(t.PortsOf(c.Name))
		if ports == nil {
			continue
		}

		isWebComponent := web.Instance != nil && c.Name == web.Component
		if isWebComponent && !slices.ContainsFunc(machines, differs) {
			// Machines that rules add later get the web port too.
			changes[c.Name] = s.portProperties(ports, web.port.Machine)
		} else {
			changes[c.Name] = s.portProperties(ports, 0)
		}
	}

	for _, m := range machines {
		_, hasOwnPorts := model.WithDockerNames(m.Data)[model.DockerPorts]
		needsOwnProperties := hasOwnPorts || WebPort(changes[m.Component]) == 0
		if m.isReplicaOf(web.machine) && needsOwnProperties {
			changes["/"+m.Name] = s.portProperties(m.ports, web.port.Machine)
		} else if hasOwnPorts {
			changes["/"+m.Name] = s.portProperties(m.ports, 0)
		}
	}

	pages := s.routedPageChecks(t, machines, routed)
	maps.Copy(pages, s.pageChecks(t, machines, web))

	for component, page := range pages {
		if changes[component] == nil {
			changes[component] = map[string]string{}
		}
		changes[component][pageKey] = page.String()
	}

	addRoutedPorts(changes, machines, routed)

	return t.WithMachines(changes), nil
}

// Confine changes the properties with which a container is created. It closes the ports that Apply has not seen, such
// as the ports of a machine that a command adds. It also tells the container whose X-Forwarded-* headers to trust.
func (s Settings) Confine(properties map[string]string, gateway netip.Addr) {
	ports := parsePorts(properties[model.DockerPorts])
	hasPublicPort := false
	for k, p := range ports {
		isFixedOnAllAddresses := p.Address == netip.IPv4Unspecified() && p.Host != 0 && p.HostLast == 0
		if isFixedOnAllAddresses && s.isPublic(p) {
			hasPublicPort = true
		} else {
			ports[k] = toLoopbackPort(p)
		}
	}

	properties[model.DockerPorts] = formatPorts(ports)
	maps.DeleteFunc(properties, func(key, _ string) bool { // the handler itself replaces the network mode
		option, ok := strings.CutPrefix(key, "docker.option.run.")
		return ok && targetkeys.OptionName(option) == "publishallports"
	})

	set := func(name, value string) {
		properties[platform.VariablePrefix+name] = cmp.Or(properties[platform.VariablePrefix+name], value)
	}
	set(program.TrustedProxiesVariable, gateway.String())

	// Gunicorn and uvicorn read this variable. Without https as its scheme, Django refuses the Origin of every form.
	if !hasPublicPort {
		set(program.ForwardedVariable, "*")
	}
}

var (
	hostsVariable = regexp.MustCompile(`ALLOWED_HOSTS?$`)
	labHosts      = regexp.MustCompile(`^[\w.:\[\], -]*(localhost|127\.0\.0\.1)[\w.:\[\], -]*$`)
)

// AllowNames returns a template in which the lists of allowed hosts that were written for the lab also have the names
// of the server. A variable that the environment sets takes precedence.
func (s Settings) AllowNames(t *template.Template, server string) *template.Template {
	var names []string
	for _, name := range s.servedNames() {
		names = append(names, strings.TrimPrefix(name, "*")) // Django and Rails write a wildcard as .example.org
	}

	variables := config.Variables{}
	if names == nil {
		names = []string{server}
	}

	for component, spec := range t.Images {
		for name, value := range spec.Family(image.KeyEnv) {
			if !hostsVariable.MatchString(name) || !labHosts.MatchString(value) {
				continue
			}

			separator := ","
			if strings.Contains(value, " ") && !strings.Contains(value, ",") {
				separator = " "
			}

			variable := config.Variable{Component: component, Name: name}
			variables[variable] = value + separator + strings.Join(names, separator)
		}
	}

	result := *t.WithVariables(variables)
	result.UnusedVariables = t.UnusedVariables
	return &result
}
