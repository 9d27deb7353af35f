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

// balancerComponents maps each balancer package to its component. Both components listen on port 80.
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

// chooseBalancer decides whether the program's web process gets a balancer. web is the name of that process.
func (c *conversion) chooseBalancer(web string) {
	s := c.project.Services[web]
	b := c.source.Balancer
	if b == ProposeBalancer {
		if !c.program.isGenerated() || slices.ContainsFunc(s.Volumes, mayHoldDatabase) {
			return
		}
		b = HAProxy
	}

	if b != NoBalancer && len(s.Ports) == 1 && s.Ports[0].Protocol == "" {
		c.app.Balancer = b
		c.program.balancedProcess = web
		c.app.StopsFirst = slices.ContainsFunc(s.Volumes, mayHoldDatabase)
	}
}

// mayHoldDatabase reports whether a volume may contain a database rather than plain files.
func mayHoldDatabase(v types.ServiceVolumeConfig) bool {
	return !image.Volume{Source: v.Source, Target: v.Target}.NamedForPlainFiles()
}

// publishPorts sets the recipe key through which clients reach a service.
func (c *conversion) publishPorts(s *service) {
	s.isBackend = c.program != nil && c.program.balancedProcess == s.Name
	if s.isBackend {
		s.setKey(image.KeyWeb, strconv.Itoa(s.port))
	} else {
		s.setNonEmpty(image.KeyPorts, formatList(s.publishedPorts))
	}
}

// balancerInstance is the template for the instances of the balancer. The timeout is long, because a program in
// development may wait at a breakpoint.
const balancerInstance = `
# It keeps the port open while the web process is replaced.
instance of %s {
	name: %s;
	data.machine.ports: %s:80;

	instance of %s {
		name: %s;
		request_timeout: 1h;
	}
}
`

// balancerDefinitions returns the graph and instance definitions of the balancer in front of a service.
func (c *conversion) balancerDefinitions(web *service) (graph, instances string) {
	isTaken := func(name string) bool {
		return slices.ContainsFunc(c.services, func(s *service) bool {
			return name == s.instance || name == s.machine || name == s.component
		})
	}

	machine := model.FreeName("BalancerMachine", isTaken)
	component := balancerComponents[c.app.Balancer]
	return fmt.Sprintf(machineText, machine, machineComponent, component),
		fmt.Sprintf(balancerInstance, machine, model.FreeName("balancer", isTaken),
			web.Ports[0].Published, component, c.app.Balancer)
}
