package container

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// Images returns the images for the machines of an application, without duplicates and sorted by tag.
func Images(app *model.Application, targets []template.Target) []docker.Image {
	return imagesFor(app, targets, func(manager.Machine) bool { return true })
}

// imagesFor is like Images, for the machines that include accepts.
func imagesFor(app *model.Application, targets []template.Target, include func(manager.Machine) bool) []docker.Image {
	var list []docker.Image
	for m := range platform.Machines(app) {
		if include(m) {
			properties, _ := platform.Described(app.Graph, m, targets)
			// The image of a component has already been built, unless packages are installed on it.
			if i := docker.ImageOf(properties); properties[model.DockerImageID] == "" || i.On != nil {
				list = append(list, i)
			}
		}
	}

	slices.SortFunc(list, func(x, y docker.Image) int { return strings.Compare(x.Tag, y.Tag) })
	return slices.CompactFunc(list, func(x, y docker.Image) bool { return x.Tag == y.Tag })
}

// checkProperties validates the properties of all machines. Otherwise each machine would fail with the same error.
func checkProperties(t *template.Template) (err error) {
	reported := map[string]bool{}
	for m := range platform.Machines(t.App) {
		properties, where := platform.Described(t.App.Graph, m, t.Targets)
		for _, f := range new(docker.Handler).Check(properties) {
			text := fmt.Sprintf("%s: %s %s", where(f.Key), f.Key, f.Text)
			value := properties[f.Key]
			// Such a value is only known when the machine is created.
			isResolvedLater := len(secret.References(value)) > 0 || strings.Contains(value, "{{")
			if f.Severe && !isResolvedLater && !reported[text] {
				reported[text] = true
				err = errors.Join(err, errors.New(text))
			}
		}
	}

	return err
}

// MissingImages implements platform.ImageMaker.
func (p *Provider) MissingImages(ctx context.Context, t *template.Template) ([]i18n.Text, error) {
	return p.MissingFor(ctx, t, func(manager.Machine) bool { return true })
}

// MissingFor is like MissingImages, for the machines that include accepts.
func (p *Provider) MissingFor(
	ctx context.Context, t *template.Template, include func(manager.Machine) bool,
) ([]i18n.Text, error) {
	e, err := docker.Connect(ctx, p.engines, "")
	if err != nil {
		return nil, err
	}
	defer e.Close()

	if err := checkProperties(t); err != nil {
		return nil, err
	}

	var list []i18n.Text
	for _, i := range imagesFor(t.App, t.Targets, include) {
		existing, err := e.FindExistingTag(ctx, i)
		if err != nil {
			return nil, err
		}

		step := i18n.Textf("make image %s", i.Tag)
		if target.OnOneServer(p.deployment.Target) {
			step = i18n.Textf("bring image %s to the server", i.Tag)
		} else if i.On == nil {
			step = i18n.Textf("pull image %s", i.Tag)
		}

		if existing == "" {
			list = append(list, i18n.Join("  ", step, "not there; it stays for the next time"))
		}
	}

	return list, nil
}

// Uses implements platform.HostUser. Variables are resolved only if recipes really run.
func (p *Provider) Uses(properties map[string]string, where func(key string) string) []trust.Use {
	list := append(ImageUses(properties, where), networkUses(properties, where)...)
	mounted := platform.HostPaths(properties)
	for key, value := range properties {
		if p.deployment.Recipes != platform.Run && strings.HasPrefix(key, platform.VariablePrefix) {
			continue
		}

		line := key + " = " + value
		for _, r := range secret.HostReferences(value) {
			list = append(list, trust.Use{What: platform.DescribeUse(r), Line: line, Where: where(key)})
		}

		if key == model.DockerReads {
			what := i18n.Textf("use more of this host than the project: %s", strings.ReplaceAll(value, "\n", ", "))
			list = append(list, trust.Use{What: what, Line: line, Where: where(key)})
		}

		if what := volumeUse(properties, key); what != "" {
			list = append(list, trust.Use{What: what, Line: line, Where: where(key)})
		}

		if _, mounts := mounted[key]; mounts || docker.OpensHost(key, value) {
			what := i18n.Textf("open this host to the machine: %s", value)
			list = append(list, trust.Use{What: what, Line: line, Where: where(key)})
		}
	}

	return list
}

// volumeUse says how a property gives a machine data that do not belong to its deployment. It returns "" if the
// property does not.
func volumeUse(properties map[string]string, key string) i18n.Text {
	name := image.DefinedVolume(key)
	if name == "" {
		return ""
	}

	definition, _ := image.VolumeDefinitionIn(properties, name) // checkProperties reports errors
	switch {
	case definition.Name != "":
		return i18n.Textf("mount the volume %s of the engine", definition.Name)
	case definition.BindPath() != "":
		return i18n.Textf("open this host to the machine: %s", definition.BindPath())
	case definition.HasDriver():
		return i18n.Textf("mount the volume %s with a driver and its options", name)
	}

	return ""
}

// ImageUses returns how building the image of a machine uses this host. Packages are installed with the network of this
// host, and with its accounts for mirrors.
func ImageUses(properties map[string]string, where func(key string) string) []trust.Use {
	base := docker.ImageOf(properties).UserBaseImage()
	if base == "" {
		return nil
	}

	const key = "docker.image"
	return []trust.Use{{
		What:  i18n.Textf("install packages with this host's network, by programs of the image %s", base),
		Line:  key + " = " + properties[key],
		Where: where(key),
	}}
}
