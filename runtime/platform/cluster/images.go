package cluster

import (
	"context"
	"slices"
	"strings"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// registryKey is the property that names the registry to which the images built by a lab are pushed.
const registryKey = targetkeys.Registry

// Images returns the images that the machines of an environment expect in its registries, keyed by their names in those
// registries.
func Images(environment map[string]string, t *template.Template) map[string]docker.Image {
	all := map[string]docker.Image{}
	for m := range platform.Machines(t.App) {
		described, _ := platform.Described(t.App.Graph, m, t.Targets)
		if name, image := pushedImage(target.For(environment, m.Path, m.Component), described); name != "" {
			all[name] = image
		}
	}

	if name := BackupImage(environment); name != "" {
		all[name] = docker.ServerImage()
	}

	return all
}

// pushedImage returns the image that a machine has in a lab, and the name of that image in the registry of a target.
// The name is "" if the target uses no registry, or if nothing has to be built.
func pushedImage(targetProperties, described map[string]string) (name string, image docker.Image) {
	if targetProperties[registryKey] == "" || targetProperties[cluster.ImageKey] != "" || runsImage(described) {
		return "", image
	}

	image = docker.ImageOf(platform.ModelKeys(described))
	if image.On == nil {
		return "", image
	}

	return nameInRegistry(targetProperties, image.Tag), image
}

// nameInRegistry returns the name of an image in the registry of a target. Some registries allow only one path element
// below an account.
func nameInRegistry(targetProperties map[string]string, tag string) string {
	return strings.TrimSuffix(targetProperties[registryKey], "/") + "/" + strings.ReplaceAll(tag, "/", "-")
}

// Processors returns the CPU architectures of the nodes that the targets of an environment may use, or nil if they are
// unknown.
func Processors(ctx context.Context, p platform.Platform, environment map[string]string) (all []string) {
	where := p.Open(platform.Deployment{Target: environment})
	defer where.Close()

	engine, ok := where.Handler().(interface {
		Processors(context.Context, map[string]string) ([]string, error)
	})
	if !ok {
		return nil
	}

	for _, properties := range target.Each(environment) {
		own, err := engine.Processors(ctx, properties)
		if err != nil || len(own) == 0 { // the plan reports errors
			return nil
		}
		all = append(all, own...)
	}

	return slices.Compact(slices.Sorted(slices.Values(all)))
}
