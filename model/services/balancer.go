package services

import (
	"slices"

	"github.com/roboconf/workbench/model"
)

// packagedBalancers are the components of the built-in packages for load balancers.
var packagedBalancers = []string{"HAProxy", "Nginx"}

// IsBareBalancer reports whether an instance is a load balancer of a built-in package, or a machine with nothing else
// on it. It has no data, because its configuration is generated from its backends. i may be nil.
func IsBareBalancer(g *model.Graph, i *model.Instance) bool {
	if i == nil || g.Component(i.Component) == nil {
		return false
	}

	c := g.Component(i.Component)
	if g.IsMachine(c) {
		return len(i.Children) == 1 && IsBareBalancer(g, i.Children[0])
	}

	hasBackends := slices.ContainsFunc(g.Imports(c), func(in model.Import) bool { return in.Prefix == backendPrefix })
	isPackaged := slices.Contains(packagedBalancers, c.Name) && !g.Policy(c.Name).Image

	return isPackaged && hasBackends && len(i.Children) == 0
}
