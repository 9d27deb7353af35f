package template

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
)

// imageProperties returns the properties of the machine of an image. If it shares a network namespace, they name the
// machine that owns the namespace, and they change whenever those of that machine do.
func (t *Template) imageProperties(l Lock, component string) map[string]string {
	properties := t.imageMachineProperties(l, component)

	owner := t.namespaceOwner(l, component)
	if owner == "" {
		return properties
	}

	properties = maps.Clone(properties)
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %q", owner, t.imageMachineProperties(l, owner)))
	properties[image.NamespaceProperty] = fmt.Sprintf("%x", sum[:8])

	for path, i := range model.Walk(t.App.Instances) {
		if i.Component == owner && owner != component {
			machine, _, _ := strings.Cut(path[1:], "/")
			properties[image.NetworkModeProperty] = image.NetworkMode{Kind: image.ServiceNetwork, Owner: "/" + machine}.String()
			break
		}
	}

	return properties
}

// namespaceOwner returns the component that owns the network namespace of a component, which may be that component
// itself. It returns "" if the namespace is not shared.
func (t *Template) namespaceOwner(l Lock, component string) string {
	for name, locked := range l.Components {
		mode, _ := image.ParseNetworkMode(locked.Properties[image.NetworkModeProperty]) // The build has checked it.
		isInvolved := name == component || mode.Owner == component
		if mode.Kind == image.ServiceNetwork && isInvolved && l.Components[component].Properties != nil {
			return mode.Owner
		}
	}

	return ""
}

// joinImportedNetworks gives each machine of recipes, such as that of a load balancer, the networks in which it reaches
// the images that it imports. It changes the instances of app in place.
func (t *Template) joinImportedNetworks(app *model.Application, l Lock) {
	hasNetworks := func(locked Locked) bool { return locked.Properties[image.NetworksProperty] != "" }
	if !slices.ContainsFunc(slices.Collect(maps.Values(l.Components)), hasNetworks) {
		return
	}

	for k, root := range app.Instances {
		inherited := InheritedTarget(app.Graph, t.Targets, root.Component).Properties()
		if root.Data[image.NetworksProperty]+inherited[image.NetworksProperty] != "" {
			continue
		}

		if properties := t.importedNetworks(l, root); properties != nil {
			machine := *root
			machine.Data = mergeProperties(machine.Data, inherited, properties)
			app.Instances[k] = &machine
		}
	}
}

// importedNetworks returns the properties with which a machine of recipes reaches the images that it imports, or nil if
// the network of the deployment is enough. The machine leaves that network if it has no use for it, because it would
// otherwise lead from there to the separated services.
func (t *Template) importedNetworks(l Lock, machine *model.Instance) map[string]string {
	var own []string
	for _, i := range model.Walk(machine.Children) {
		if t.Images[i.Component] != nil {
			return nil
		}
		own = append(own, i.Component)
	}

	joined := map[string]image.Network{}
	needsDefault := false
	for _, i := range model.Walk(t.App.Instances) {
		if slices.Contains(own, i.Component) {
			continue
		}

		needsDefault = needsDefault || slices.ContainsFunc(own, func(c string) bool { return t.Imports(i.Component, c) })
		if !slices.ContainsFunc(own, func(c string) bool { return t.Imports(c, i.Component) }) {
			continue
		}

		// The build has checked the properties. A recipe has none, so it is in the network of the deployment.
		networks, _ := image.NetworksIn(l.Components[i.Component].Properties)
		if networks = image.PrimaryFirst(networks); len(networks) > 0 {
			joined[networks[0].Name] = networks[0]
		}
	}

	return networkProperties(joined, needsDefault)
}

// networkProperties returns the properties of a machine that joins the given networks, or nil if that is only the
// network of the deployment. That network is added if it is needed, or if no other lets the machine publish a port.
func networkProperties(joined map[string]image.Network, needsDefault bool) map[string]string {
	networks := slices.Collect(maps.Values(joined))
	if !slices.ContainsFunc(networks, func(n image.Network) bool { return !n.IsDeploymentNetwork() }) {
		return nil
	}

	names := slices.Sorted(maps.Keys(joined))
	hasWayOut := slices.ContainsFunc(networks, func(n image.Network) bool { return !n.Internal })
	if needsDefault || !hasWayOut {
		names = append(names, image.DeploymentNetwork)
	}

	properties := map[string]string{image.NetworksProperty: strings.Join(names, ", ")}
	for name, n := range joined {
		if items := n.NetworkDefinition.Items(); len(items) > 0 {
			text, _ := json.Marshal(items) // Strings can always be encoded.
			properties[image.NetworkPrefix+name] = string(text)
		}
	}

	return properties
}

// Imports reports whether a component imports variables of another component.
func (t *Template) Imports(importer, exporter string) bool {
	g := t.App.Graph
	exports := g.Exports(g.Component(exporter))

	return slices.ContainsFunc(g.Imports(g.Component(importer)), func(i model.Import) bool {
		return !i.External && model.Answered(exports, i)
	})
}
