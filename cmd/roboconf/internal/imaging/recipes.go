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

// withRecipes is an observer that also gets the routes of sources that machines have as files of their recipes.
type withRecipes struct {
	build.Observer
	routes []*route.Route
}

func (o withRecipes) Building(images []*route.Route) {
	o.Observer.Building(slices.Concat(images, o.routes))
}

func (o withRecipes) Built(images []*route.Route) {
	if images != nil {
		images = slices.Concat(images, o.routes)
	}
	o.Observer.Built(images)
}

// observeRecipes returns the observer for the build of the images. Without images, it tells that there is none to wait
// for, and returns nil.
func (b Build) observeRecipes(ctx context.Context, t *template.Template) build.Observer {
	if b.Observer == nil || t == nil {
		return nil
	}

	o := withRecipes{b.Observer, b.recipeRoutes(ctx, t.Name)}

	if HasImages(t) {
		return o
	}

	b.Observer.Building(o.routes)
	b.Observer.Built(o.routes)
	return nil
}

// recipeRoutes returns nil unless the machines are containers.
func (b Build) recipeRoutes(ctx context.Context, name string) (list []*route.Route) {
	copied := sources.CopiedOf(b.Dir)
	root, err := deployment.Root(os.Getenv)
	if copied == nil || err != nil { // the plan reports errors
		return nil
	}

	if _, containers, _ := b.engines(ctx, root, name); !containers {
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

// renewsSources reports whether a plan changes all instances with such a source on a machine. Its agent then undoes the
// copies by itself.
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
