package compose

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/services"
)

// Balancer names the package that publishes the port of the web process, so that a new version of the process can start
// beside the old one.
type Balancer string

// The balancers. ProposeBalancer selects HAProxy if the program is known to speak HTTP and can run twice.
const (
	NoBalancer      Balancer = ""
	ProposeBalancer Balancer = "propose"
	HAProxy         Balancer = "haproxy"
	Nginx           Balancer = "nginx"
)

// balancerPort is the port on which both balancers listen.
const balancerPort = 80

// balancerComponents maps each balancer package to its component.
var balancerComponents = map[Balancer]string{HAProxy: "HAProxy", Nginx: "Nginx"}

// ParseBalancer returns the balancer with the given name.
func ParseBalancer(name string) (Balancer, error) {
	if b := Balancer(strings.ToLower(name)); balancerComponents[b] != "" {
		return b, nil
	} else if b != "none" {
		return "", i18n.Errorf("there is no balancer %q; choose %s, %s or none", name, HAProxy, Nginx)
	}
	return NoBalancer, nil
}

// chooseBalancer decides whether a web service gets a balancer. Only a generated program is known to speak HTTP, so the
// user has to agree to a balancer for any other.
func (c *conversion) chooseBalancer(s types.ServiceConfig) {
	if !c.hasOneHostPort(s) {
		return
	}

	stopsFirst := slices.ContainsFunc(s.Volumes, mayHoldDatabase)
	balancer := c.source.Balancer

	if balancer == ProposeBalancer {
		if stopsFirst {
			return
		}

		if p := c.programOf(s.Name); p == nil || !p.isGenerated() {
			c.offerBalancer(s)
			return
		}

		balancer = HAProxy
	}

	if balancer != NoBalancer {
		c.app.Balancer = balancer
		c.app.Balanced = s.Name
		c.app.StopsFirst = stopsFirst
	}
}

// offerBalancer records that a balancer would suit a service, if the project builds it and its port is usual for HTTP.
func (c *conversion) offerBalancer(s types.ServiceConfig) {
	port := s.Ports[0].Target
	isUsual := slices.Contains([]uint32{80, 3000, 4000, 5000}, port) || (port >= 8000 && port < 8100)

	if s.Build != nil && isUsual {
		c.app.BalancerSuits = s.Name
	}
}

// hasOneHostPort reports whether a service publishes exactly one TCP port, at a host port that it names.
func (c *conversion) hasOneHostPort(s types.ServiceConfig) bool {
	if len(s.Ports) != 1 {
		return false
	}

	p := s.Ports[0]
	if written, isShort := p.Extensions[shortSyntax].(string); isShort {
		if all, err := types.ParsePortConfig(c.resolveVariables(written)); err != nil || len(all) > 1 {
			return false // p is only the first port of a range
		}
	}

	return p.Target != 0 && p.Published != "" && (p.Protocol == "" || p.Protocol == "tcp")
}

// balanceWebService decides whether the only web service of a Compose file gets a balancer.
func (c *conversion) balanceWebService() {
	if web := c.findWebService(); web != nil {
		c.chooseBalancer(web.ServiceConfig)
	}
}

// isPlain reports whether a service always runs, in a network of its own.
func (s *service) isPlain() bool {
	return s.replicas > 0 && len(s.Profiles) == 0 && s.NetworkMode == ""
}

// findWebService returns the service of a Compose file that a balancer can stand in front of, or nil if there is none or
// the choice is unclear. Other services would call it by name, and so bypass the balancer.
func (c *conversion) findWebService() *service {
	isCalled := func(s *service) bool {
		return slices.ContainsFunc(c.services, func(other *service) bool {
			return slices.ContainsFunc(other.imports, func(d dependency) bool { return d.service == s })
		})
	}

	var suitable, built []*service
	for _, s := range c.services {
		isServer := services.KindOf(s.component, s.Image) != "" && s.Build == nil
		if !c.hasOneHostPort(s.ServiceConfig) || !s.isPlain() || isServer || isCalled(s) {
			continue
		}

		if s.Name == c.source.Balanced {
			return s
		}

		suitable = append(suitable, s)
		if s.Build != nil {
			built = append(built, s)
		}
	}

	switch {
	case len(suitable) == 1:
		return suitable[0]
	case len(built) == 1:
		return built[0]
	}

	return nil
}

// mayHoldDatabase reports whether a volume may contain a database rather than plain files.
func mayHoldDatabase(v types.ServiceVolumeConfig) bool {
	targetAndOptions, _ := v.Extensions[shortSyntax].(string)
	isReadOnly := v.ReadOnly || strings.HasSuffix(targetAndOptions, ":ro")

	return !isReadOnly && !image.Volume{Source: v.Source, Target: v.Target}.NamedForPlainFiles()
}

// publishPorts sets the recipe key through which clients reach a service.
func (c *conversion) publishPorts(s *service) {
	s.route = c.findRoute(s.Name)
	s.isBackend = c.app.Balanced == s.Name || s.route != nil
	if s.isBackend {
		s.setKey(image.KeyWeb, strconv.Itoa(s.port))
	} else {
		s.setNonEmpty(image.KeyPorts, formatList(s.publishedPorts))
	}

	if s.needsLocalhost {
		s.setKey(image.KeyWeb, strconv.Itoa(s.port))
		s.setKey(image.KeyWebHost, "localhost")
	}

	if !c.source.EarlierModel && s.failsAtRoot() {
		s.setKey(load.KeyReady, "tcp") // Spring opens its port only when it has started
		c.note(s.Name, Changed, "", "it answers GET / with an error, so only its port is checked, and a release whose "+
			"requests fail is not rolled back; to check a path, write into its recipe.properties: ready = http /PATH")
	}
}

// failsAtRoot reports whether the service would get the check of a web program, and could never pass it.
func (s *service) failsAtRoot() bool {
	if s.HealthCheck != nil {
		return false
	}

	if p := s.program; p != nil {
		return s.Name == p.web && (s.isBackend || p.isGenerated()) && p.Project.FailsAtRoot()
	}

	return s.route != nil && s.route.project != nil && s.route.project.FailsAtRoot()
}

// balancerInstance is the template for the instances of the balancer. The timeout is long, because a program in
// development may wait at a breakpoint.
const balancerInstance = `
# It keeps the port open while the web process is replaced.
instance of %s {
	name: %s;
	data.machine.ports: %s;

	instance of %s {
		name: %s;
		request_timeout: 1h;
	}
}
`

// balancerName is the usual name of the balancer's machine, and so its host name.
const balancerName = "balancer"

// freeModelName returns a name that no component, machine or instance of a service has.
func (c *conversion) freeModelName(usual string) string {
	return model.FreeName(usual, func(name string) bool {
		return slices.ContainsFunc(c.services, func(s *service) bool {
			return name == s.instance || name == s.machine || name == s.component
		})
	})
}

// balancerDefinitions returns the graph and instance definitions of the balancer in front of a service.
func (c *conversion) balancerDefinitions(web *service) (graph, instances string) {
	port := web.Ports[0]
	port.Target = balancerPort

	ports := []string{formatShortPort(port)}
	for _, direct := range c.directPorts {
		ports = append(ports, formatShortPort(direct))
	}

	machine := c.freeModelName("BalancerMachine")
	component := balancerComponents[c.app.Balancer]
	return fmt.Sprintf(machineText, machine, machineComponent, component),
		fmt.Sprintf(balancerInstance, machine, c.freeModelName(balancerName),
			strings.Join(ports, ", "), component, c.app.Balancer)
}
