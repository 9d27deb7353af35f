package container

import (
	"context"
	"slices"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
)

// networkUses returns the networks of a machine that lead to something outside of its deployment.
func networkUses(properties map[string]string, where func(key string) string) (list []trust.Use) {
	add := func(what i18n.Text, key string) {
		list = append(list, trust.Use{What: what, Line: key + " = " + properties[key], Where: where(key)})
	}

	// checkProperties reports errors.
	if mode, _ := image.ParseNetworkMode(properties[image.NetworkModeProperty]); mode.Kind == image.ContainerNetwork {
		add(i18n.Textf("share the network of the container %s", mode.Owner), image.NetworkModeProperty)
	}

	networks, _ := image.NetworksIn(properties)
	for _, n := range networks {
		if n.EngineName != "" {
			add(i18n.Textf("join the network %s of the engine", n.EngineName), image.NetworkPrefix+n.Name)
		} else if n.HasDriver() {
			add(i18n.Textf("create the network %s with a driver and its options", n.Name), image.NetworkPrefix+n.Name)
		}
	}

	return list
}

// networkBlockers returns why the machines of an application cannot get their networks, or could not work in them.
func (p *Provider) networkBlockers(ctx context.Context, e *docker.Engine, t *template.Template) []i18n.Text {
	var wanted []image.Network
	described := map[string]map[string]string{} // by the path of the machine
	for m := range platform.Machines(t.App) {
		described[m.Path], _ = platform.Described(t.App.Graph, m, t.Targets)
		networks, _ := image.NetworksIn(described[m.Path]) // checkProperties reports errors
		wanted = append(wanted, slices.DeleteFunc(networks, image.Network.IsDeploymentNetwork)...)
	}

	if len(wanted) == 0 {
		return nil
	}

	blockers, err := e.NetworkObstacles(ctx, p.deployment.Domain, wanted)
	if err != nil {
		return []i18n.Text{i18n.FromError(err)}
	}

	return append(blockers, unreachableRecipes(t, described)...)
}

// unreachableRecipes reports the images that import a recipe which is in none of their networks.
func unreachableRecipes(t *template.Template, described map[string]map[string]string) (blockers []i18n.Text) {
	for from, importer := range model.Walk(t.App.Instances) {
		own := described[model.Parent(from)]
		if t.Images[importer.Component] == nil || own[image.NetworksProperty] == "" {
			continue
		}

		for _, machine := range t.App.Instances {
			theirs := described["/"+machine.Name]

			for _, exporter := range model.Walk(machine.Children) {
				isRecipe := t.Images[exporter.Component] == nil
				if !isRecipe || !t.Imports(importer.Component, exporter.Component) || image.ShareNetwork(own, theirs) {
					continue
				}

				text := i18n.Textf("%s imports %s, which is in none of its networks; add %s to the key networks in %s",
					importer.Component, exporter.Component, image.DefaultNetwork, t.Images[importer.Component].File)
				if !slices.Contains(blockers, text) {
					blockers = append(blockers, text)
				}
			}
		}
	}

	return blockers
}
