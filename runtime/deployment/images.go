package deployment

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// Images returns the images for the machines of an application if they are containers: each once, sorted by tag.
func Images(app *model.Application, targets []template.Target) []docker.Image {
	return imagesFor(app, targets, func(string, string) bool { return true })
}

// imagesFor is Images for some machines.
func imagesFor(app *model.Application, targets []template.Target, concerns func(path, component string) bool) []docker.Image {
	var list []docker.Image
	for path, i := range model.Walk(app.Instances) {
		c := app.Graph.Component(i.Component)
		if c == nil || !app.Graph.IsMachine(c) || !concerns(path, c.Name) {
			continue
		}
		properties := maps.Clone(containerProperties(targets, c.Name))
		if properties == nil {
			properties = map[string]string{}
		}
		maps.Copy(properties, i.Data)
		list = append(list, docker.ImageOf(properties))
	}
	slices.SortFunc(list, func(x, y docker.Image) int { return strings.Compare(x.Tag, y.Tag) })
	return slices.CompactFunc(list, func(x, y docker.Image) bool { return x.Tag == y.Tag })
}

// unusedImages returns the images that a model names in vain, because its recipes run on this host.
func (f *Record) unusedImages(t *template.Template) []string {
	if f.Machines != Processes || f.Recipes != Run {
		return nil
	}
	var list []string
	eachMachine(t.App, t.Targets, func(properties map[string]string, _ func(key string) string) {
		if image := properties["docker.image"]; image != "" {
			list = append(list, image)
		}
	})
	slices.Sort(list)
	return slices.Compact(list)
}

// containerProperties returns the container properties in the target of a component; nil if the target has another handler.
func containerProperties(targets []template.Target, component string) map[string]string {
	if t, there := containerTarget(targets, component); there {
		return t.Properties()
	}
	return nil
}

// containerTarget returns the target of a component whose handler creates containers.
func containerTarget(targets []template.Target, component string) (found template.Target, there bool) {
	for _, t := range targets {
		if t.Component == component && strings.EqualFold(t.Properties()["handler"], docker.Name) && (!there || t.Default) {
			found, there = t, true
		}
	}
	return found, there
}

// checkContainers validates the container properties of all machines. Otherwise each machine would fail with the same error.
func checkContainers(t *template.Template) error {
	var err error
	told := map[string]bool{}
	eachMachine(t.App, t.Targets, func(properties map[string]string, where func(key string) string) {
		for _, f := range new(docker.Handler).Check(properties) {
			text := fmt.Sprintf("%s: %s %s", where(f.Key), f.Key, f.Text)
			later := len(secret.References(properties[f.Key])) > 0 || strings.Contains(properties[f.Key], "{{") // its value is known when the machine is created
			if f.Severe && !later && !told[text] {
				told[text] = true
				err = errors.Join(err, errors.New(text))
			}
		}
	})
	return err
}

// missing returns the images that must be built or pulled before the machines are created, as text.
func (y *containerHost) missing(ctx context.Context, t *template.Template) ([]string, error) {
	return y.missingFor(ctx, t, func(string, string) bool { return true })
}

func (y *containerHost) missingFor(ctx context.Context, t *template.Template, concerns func(path, component string) bool) ([]string, error) {
	e, err := docker.Connect(ctx, y.engines, "")
	if err != nil {
		return nil, err
	}
	defer e.Close()
	if err := checkContainers(t); err != nil {
		return nil, err
	}
	var list []string
	for _, i := range imagesFor(t.App, t.Targets, concerns) {
		there, err := e.Has(ctx, i.Tag)
		if err != nil {
			return nil, err
		}
		verb := "make"
		if i.On == nil {
			verb = "pull"
		}
		if !there {
			list = append(list, verb+" image "+i.Tag+"  not there; it stays for the next time")
		}
	}
	return list, nil
}

// missing returns nothing, because recipes use the programs of this host.
func (h *localHost) missing(context.Context, *template.Template) ([]string, error) { return nil, nil }
