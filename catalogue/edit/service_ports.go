package edit

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/services"
)

// UsualPort is the default port of a new web process.
const UsualPort = 8000

// variableInPort matches ${NAME:-default} and the like in the port of an image.
var variableInPort = regexp.MustCompile(`\$\{\w+:?-(\d+)\}`)

// parsePort parses one published port of a machine or an image.
func parsePort(item string) (model.PublishedPort, error) {
	return model.ParsePublishedPort(variableInPort.ReplaceAllString(item, "$1"))
}

// publishedPorts returns the port mappings through which the host reaches the first replica of a service.
func (d *Draft) publishedPorts(s *services.Service) []string {
	if spec := d.Model().Images[s.Component]; spec != nil && spec.Values[image.KeyPorts] != "" {
		return spec.List(image.KeyPorts)
	}

	return slices.DeleteFunc(d.machineSetting(s.Copies[0].Machine, model.DockerPorts), func(item string) bool {
		p, _ := parsePort(item) // roboconf check reports an invalid port
		return !d.hasOwnMachine(s.Copies[0]) && p.Machine != d.exportedPort(s)
	})
}

// setPublishedPorts replaces the port mappings that publishedPorts returns for a service.
func (ed *serviceEditor) setPublishedPorts(s *services.Service, ports ...string) {
	before := ed.publishedPorts(s)
	ed.replacePublishedPorts(s, func(item string) bool { return slices.Contains(before, item) }, ports)
}

// replacePublishedPorts replaces port mappings of a service. On its machine, it keeps those for which isOld is false.
func (ed *serviceEditor) replacePublishedPorts(s *services.Service, isOld func(string) bool, ports []string) {
	machine := s.Copies[0].Machine
	all := ed.machineSetting(machine, model.DockerPorts)
	if spec := ed.Model().Images[s.Component]; spec != nil && (all == nil || spec.Values[image.KeyPorts] != "") {
		ed.setKey(spec.File, image.KeyPorts, strings.Join(ports, ", "))
		return
	}

	key := "data.machine.ports"
	if refactor.Property(ed.Model(), machine, "data."+model.DockerPorts) != "" {
		key = "data." + model.DockerPorts
	}

	all = append(slices.DeleteFunc(all, isOld), ports...)
	ed.setProperty(machine, key, strings.Join(all, ", "))
	if len(all) == 0 && len(ed.publishedPorts(s)) > 0 {
		ed.refuse("the target of %s publishes its port; move machine.ports into that instance first", machine)
	}
}

// exportedPort returns the value of the variable "port" that a service exports, or 0 if it is missing or not a number.
func (d *Draft) exportedPort(s *services.Service) (port uint16) {
	for _, v := range model.EffectiveExports(d.graph(), firstReplicaPath(s), d.instance(firstReplicaPath(s)), "") {
		if n, _, ok := model.ParsePortRange(v.Value.Text); ok && v.Name == s.Component+".port" {
			port = n
		}
	}
	return port
}

// portOf returns the port on which a service listens, or 0 if the port is unknown or is only chosen when the service
// starts.
func (d *Draft) portOf(s *services.Service) uint16 {
	port := d.exportedPort(s)
	if spec := d.Model().Images[s.Component]; spec != nil && port == 0 {
		port, _, _ = image.ParseWeb(spec.Values[image.KeyWeb]) // 0 without that key
	}

	for _, item := range d.publishedPorts(s) {
		p, _ := parsePort(item) // roboconf check reports an invalid port
		port = cmp.Or(port, p.Machine)
	}

	return port
}

// speaksHTTP reports whether a service is declared as a web server, or has a port that is usual for one.
func (d *Draft) speaksHTTP(s *services.Service) bool {
	port := d.portOf(s)
	spec := d.Model().Images[s.Component]
	return d.isSubtype(s.Component, backendFacet) || (spec != nil && spec.Values[image.KeyWeb] != "") ||
		(port != 0 && d.runsProcfile(s.Component)) || services.IsWebPort(int(port))
}

// balancer returns the first service that is a load balancer, or nil if there is none.
func (d *Draft) balancer() *services.Service {
	for _, s := range d.Services().Services {
		if d.graph().Component(s.Component) != nil && d.importsPrefix(s.Component, backendFacet) {
			return &s
		}
	}
	return nil
}

// exportAddress makes a service export its IP address and, if it is known, its port. It returns true if the service
// exports a port afterwards.
func (ed *serviceEditor) exportAddress(s *services.Service) (hasPort bool) {
	if _, ok := ed.findExport(s.Component, "ip"); !ok {
		ed.addEntries(s.Component, "exports", "ip")
	}

	_, hasPort = ed.findExport(s.Component, "port")
	if !hasPort && ed.portOf(s) != 0 {
		ed.addEntries(s.Component, "exports", fmt.Sprint("port = ", ed.portOf(s)))
		return true
	}

	return hasPort
}

// addBackend makes a load balancer send requests to a service. The first backend gets all requests, and hands its
// published port over to the balancer. Each further backend only gets the requests for its own host name.
func (ed *serviceEditor) addBackend(balancer, s *services.Service) {
	if !ed.checkBackend(balancer, s) {
		return
	}

	if !ed.speaksHTTP(s) {
		ed.caution("%s only passes HTTP on, and it is not known whether %s speaks that", balancer.Name, s.Name)
	}

	ed.SetTitle(firstReplicaPath(s), "%s sends requests to %s", balancer.Name, s.Name)
	port := ed.portOf(s)
	ports := ed.publishedPorts(s)

	shared := ed.hasBackends()
	if !ed.isSubtype(s.Component, backendFacet) {
		ed.addBackendFacet(balancer, s, shared)
	}

	ed.note("%s", ed.title)

	if shared {
		ed.noteDefaultBackend()
	}

	at := slices.IndexFunc(ports, func(item string) bool {
		p, _ := parsePort(item)
		return p.Machine == port
	})

	if at >= 0 {
		item := variableInPort.ReplaceAllString(ports[at], "$1")
		if item != ports[at] {
			ed.caution("the port %s no longer follows its variable", ports[at])
		}

		ed.setPublishedPorts(s, slices.Delete(ports, at, at+1)...)

		if shared {
			ed.caution("%s gives up the port %s, and is reached through %s: %s", s.Name, item, balancer.Name, ed.title)
		} else if p, _ := parsePort(item); p.Host != 0 {
			ed.setPublishedPorts(balancer, ed.onBalancer(balancer, item))
		}
	}

	if len(ed.publishedPorts(balancer)) == 0 && len(balancer.Copies) == 1 {
		ed.setPublishedPorts(balancer, ed.assignFreePorts(ed.onBalancer(balancer, "8080:")))
	}
}

// noteDefaultBackend tells the user where load balancers send the requests for an unknown host name.
func (ed *serviceEditor) noteDefaultBackend() {
	for _, s := range ed.Services().Services {
		if host := ed.hostOf(&s); ed.isSubtype(s.Component, backendFacet) && (host == "" || host == "*") {
			ed.note("requests are routed by host name; all other names go to %s", s.Name)
			return
		}
	}

	ed.note("requests are routed by host name; other names get an error until you clear the host names of a service")
}

// checkBackend reports whether a load balancer can send requests to a service, and makes the service export its
// address. Otherwise it records the reason, and offers to give a worker a port.
func (ed *serviceEditor) checkBackend(balancer, s *services.Service) bool {
	switch {
	case ed.kindOf(s) != "" || ed.packageOf(s.Component) != nil:
		ed.refuse("%s is not a web service, so %s cannot send it requests; connect a service that runs your code to it",
			s.Name, balancer.Name)
	case s.Job:
		ed.refuse("%s is a job, so %s cannot send it requests; edit it to make it a web service", s.Name, balancer.Name)
	case !ed.exportAddress(s):
		ed.recordError(&FixableError{
			Reason: i18n.Textf("%s has no port for HTTP, so %s cannot send it requests", s.Name, balancer.Name),
			Remedy: i18n.Textf("Make %s a web service on port %d, and connect it", s.Name, UsualPort),
			Fix: func(ctx context.Context, d *Draft) error {
				return d.Configure(ctx, s.Name, map[SettingKey]string{SettingPort: fmt.Sprint(UsualPort)})
			},
		})
	default:
		return true
	}

	return false
}

// addBackendFacet gives a service the facet that load balancers import. If withHost is true, it also assigns a host
// name to each replica.
func (ed *serviceEditor) addBackendFacet(balancer, s *services.Service, withHost bool) {
	facet := backendFacet
	if ed.runsProcfile(s.Component) {
		facet = webFacet
	}

	// Once its port is no longer published, only the web key tells the agent when an image is ready.
	if spec := ed.Model().Images[s.Component]; spec != nil && spec.Values[image.KeyWeb] == "" && ed.portOf(s) != 0 {
		ed.setKey(spec.File, image.KeyWeb, fmt.Sprint(ed.portOf(s)))
	}

	ed.addEntries(s.Component, "facets", facet)

	if !withHost {
		return
	}

	host := kebabCase(s.Name) + ".localhost"
	for _, c := range s.Copies {
		ed.setProperty(c.Path, "host", host)
	}

	ed.SetTitle(firstReplicaPath(s), "%s sends the requests for %s to %s", balancer.Name, host, s.Name)
}

// webFacet is the app package's equivalent of backendFacet.
const webFacet = "app-web"

// removeBackend removes the backend facet and the host name from a service, so that load balancers no longer send it
// requests.
func (ed *serviceEditor) removeBackend(s *services.Service) {
	ed.removeEntries(s.Component, "facets", "^("+backendFacet+"|"+webFacet+")$")

	if ed.isSubtype(s.Component, backendFacet) {
		ed.refuse("%s inherits the facet %s; remove it where it is declared", s.Name, backendFacet)
	}

	for _, c := range s.Copies {
		ed.setProperty(c.Path, "host", "")
	}

	if !ed.exportAddress(s) {
		ed.addEntries(s.Component, "exports", fmt.Sprint("port = ", UsualPort))
	}
}
