// Package picture lays out deployed applications for the console, with the layout of the terminal.
package picture

import (
	"maps"
	"sync"

	"github.com/roboconf/workbench/diagram"
	"github.com/roboconf/workbench/diagram/scene"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
)

// Cache holds the picture of each application, for all readers. The zero value is ready to use, and it is safe for
// concurrent use.
type Cache struct {
	mu     sync.Mutex
	byName map[string]cacheEntry
}

type cacheEntry struct {
	model *model.Application
	// diagrams are the starting point for the layout of the next model, so that boxes keep their order.
	diagrams map[diagram.Options]*diagram.Picture
	folded   *scene.Folded
	picture  api.Picture
}

// Of returns the picture of the named application, which callers must not change. find returns the current state of any
// application. It is called under the lock, so readers that wait during one computation share the next computation,
// however often the model changes.
func (c *Cache) Of(name string, find func(name string) (api.App, bool)) api.Picture {
	c.mu.Lock()
	defer c.mu.Unlock()

	maps.DeleteFunc(c.byName, func(other string, _ cacheEntry) bool {
		_, exists := find(other)
		return !exists
	})

	app, _ := find(name)
	if app.Graph == nil || len(app.Instances) == 0 {
		return api.Picture{Layouts: []api.Layout{}}
	}

	now := &model.Application{Graph: app.Graph, Instances: app.Instances}
	last := c.byName[name]
	if now.Alike(last.model) && last.folded.Shows(now) {
		return last.picture
	}

	next := cacheEntry{model: now, diagrams: map[diagram.Options]*diagram.Picture{}}
	graph := scene.Key{App: now, Bare: true}.Graph()
	for _, o := range windowSizes(len(graph.Nodes)) {
		for _, o.Zoom = range []diagram.Zoom{diagram.Names, diagram.Machines} {
			next.diagrams[o] = diagram.Layout(graph, o, last.diagrams[o])
			next.picture.Layouts = append(next.picture.Layouts, toAPILayout(next.diagrams[o]))
		}
	}

	next.folded = scene.Key{App: now}.Fold(i18n.Text.String)
	next.picture.Services = serviceLayouts(next.folded, now)

	if c.byName == nil {
		c.byName = map[string]cacheEntry{}
	}

	c.byName[name] = next
	return next.picture
}

// maxOverviewBoxes is the number of boxes above which a picture no longer works as an overview.
const maxOverviewBoxes = 200

// windowSizes returns the window sizes for which a picture with the given number of boxes is laid out: a projector,
// half a screen and a phone. A large picture has to be scrolled anyway, so it is computed and sent only for the first
// size.
func windowSizes(boxes int) []diagram.Options {
	all := []diagram.Options{{Width: 150, Height: 40}, {Width: 90, Height: 36}, {Width: 44, Height: 36}}
	if boxes > maxOverviewBoxes {
		return all[:1]
	}
	return all
}

// toAPILayout converts a diagram to the layout that is sent to the console.
func toAPILayout(p *diagram.Picture) api.Layout {
	l := api.Layout{Folded: p.Zoom == diagram.Machines, Width: p.W, Height: p.H, Boxes: make([]api.Box, len(p.Boxes))}
	for i, b := range p.Boxes {
		l.Boxes[i] = api.Box{
			Path:    b.ID,
			Name:    b.Texts[0].Text,
			Cell:    api.Cell{X: b.X, Y: b.Y},
			Width:   b.W,
			Height:  b.H,
			NameAt:  api.Cell(b.Texts[0].Point),
			StateAt: api.Cell(b.Mark),
			Hidden:  b.Hidden,
		}
	}

	for _, w := range p.Wires {
		l.Wires = append(l.Wires, toAPIWire(w))
	}

	return l
}

// toAPIWire converts a wire of a diagram into its API form. Dashed lines become optional segments, and the direction of
// each end becomes an angle in degrees.
func toAPIWire(w diagram.Wire) api.Wire {
	out := api.Wire{Prefixes: w.Labels}
	for _, l := range w.Lines {
		out.Segments = append(out.Segments, api.Segment{
			From:     api.Cell{X: l.X1, Y: l.Y1},
			To:       api.Cell{X: l.X2, Y: l.Y2},
			Optional: l.Dashed,
		})
	}

	for _, j := range w.Joints {
		out.Joints = append(out.Joints, api.Cell(j))
	}

	for _, e := range w.Ends {
		out.Ends = append(out.Ends, api.WireEnd{
			Cell:    api.Cell(e.Point),
			Box:     e.Box,
			Angle:   90 * int(e.Pointing()),
			Imports: e.Imports,
			Exports: e.Exports,
		})
	}

	return out
}
