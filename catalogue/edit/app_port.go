package edit

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
)

// balancerPort is the port on which the balancers of the catalogue listen.
const balancerPort = 80

// setBalancerPort publishes the load balancer at the given host port, or at the first free port of the given range.
func (d *Draft) setBalancerPort(host string) error {
	if _, _, ok := model.ParsePortRange(host); !ok {
		return i18n.Errorf("%q is no port; write a number up to 65535, or a range such as 8080-8179", host)
	}

	for path, machine := range model.Walk(d.Model().App.Instances) {
		if !slices.ContainsFunc(machine.Children, func(i *model.Instance) bool {
			c := d.graph().Component(i.Component)
			return c != nil && d.isActiveBalancer(c)
		}) {
			continue
		}

		for _, key := range []string{"machine.ports", model.DockerPorts} {
			ports := splitList(machine.Data[key])
			for k, item := range ports {
				p, err := model.ParsePublishedPort(item)
				if err == nil && (p.Machine == balancerPort || len(ports) == 1) {
					ports[k] = withHostPort(item, host)
					return d.apply(refactor.SetProperty(d.Model(), path, "data."+key, strings.Join(ports, ", ")))
				}
			}
		}
	}

	return i18n.Errorf("the port %s is for a balancer, but none publishes a port; "+
		"write data.machine.ports in the instance of the machine", host)
}

// withHostPort returns the port mapping item with its host port replaced by host.
func withHostPort(item, host string) string {
	parts := strings.Split(item, ":")
	return strings.Join(slices.Concat(parts[:max(0, len(parts)-2)], []string{host, parts[len(parts)-1]}), ":")
}
