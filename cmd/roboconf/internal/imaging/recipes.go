package imaging

import (
	"context"
	"os"
	"slices"

	"github.com/roboconf/workbench/cmd/roboconf/internal/saves"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/build"
	"github.com/roboconf/workbench/runtime/build/route"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/sources"
)

// recipeObserver wraps a build observer, and adds the routes of the sources that machines get as files of their
// recipes.
type recipeObserver struct {
	build.Observer
	routes []*route.Route
}

// Building passes the routes of the images and of the recipes to the wrapped observer.
func (o recipeObserver) Building(images []*route.Route) {
	o.Observer.Building(slices.Concat(images, o.routes))
}

// Built passes the routes of the images and of the recipes to the wrapped observer. It passes nil on unchanged.
func (o recipeObserver) Built(images []*route.Route) {
	if images != nil {
		images = slices.Concat(images, o.routes)
	}
	o.Observer.Built(images)
}

// observeRecipes returns the observer for the build of the images. If the application has no images, it tells
// b.Observer that there is no build to wait for, and returns nil.
func (b Build) observeRecipes(ctx context.Context, t *template.Template) build.Observer {
	if b.Observer == nil || t == nil {
		return nil
	}

	o := recipeObserver{b.Observer, b.recipeRoutes(ctx, t.Name)}

	if HasImages(t) {
		return o
	}

	b.Observer.Building(o.routes)
	b.Observer.Built(o.routes)
	return nil
}

// recipeRoutes returns the routes of the sources that are copied into recipes. It returns nil unless the machines are
// containers.
func (b Build) recipeRoutes(ctx context.Context, name string) (list []*route.Route) {
	copied := sources.CopiedOf(b.Dir)
	root, err := deployment.Root(os.Getenv)
	if copied == nil || err != nil { // the plan reports errors
		return nil
	}

	if _, containers, _ := b.chooseEngine(ctx, root, name); !containers {
		return nil
	}

	for _, c := range copied {
		list = append(list, &route.Route{
			Component: c.Component,
			Files:     c.Planned,
			Context:   c.Query.Dir,
			Recipe:    &route.Recipe{Lacks: c.OfModel},
			Sources:   []route.Source{{Dir: c.Query.Dir, Git: true, Also: c.Query.Also, Without: c.Query.Without}},
		})
	}

	return list
}

// renewsSources reports whether a plan changes all instances on a machine whose recipe has a copied source. The agent
// then undoes the changes of live reload automatically.
func renewsSources(p api.Plan, m saves.Machine, copied []sources.Copied) (renews bool) {
	for _, i := range m.Instances {
		if slices.ContainsFunc(copied, func(c sources.Copied) bool { return c.Component == i.Component }) {
			renews = slices.ContainsFunc(p.Steps, func(s api.Step) bool { return s.Path == i.Path })
			if !renews {
				break
			}
		}
	}

	return renews
}
