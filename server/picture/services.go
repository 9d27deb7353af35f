package picture

import (
	"slices"

	"github.com/roboconf/workbench/diagram"
	"github.com/roboconf/workbench/diagram/overview"
	"github.com/roboconf/workbench/diagram/scene"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
)

// serviceLayouts lays out the services of an application for each window size. It returns nil if there are too many
// services.
func serviceLayouts(f *scene.Folded, app *model.Application) (layouts []api.Layout) {
	if len(f.Graph.Nodes) > maxOverviewBoxes {
		return nil
	}

	graph := f.WithStates()
	for i := range graph.Nodes {
		graph.Nodes[i].Card = diagram.Card{} // the console shows the details of a service beside the diagram
	}

	members := map[string][]string{}
	jobs := map[string]bool{}
	for path, i := range model.Walk(app.Instances) {
		members[f.NodeOf[path]] = append(members[f.NodeOf[path]], path)
		jobs[path] = app.Graph.Policy(i.Component).Job
	}

	for _, o := range windowSizes(len(f.NodeOf)) {
		p := overview.Framed(graph, o.Width)
		l := toAPILayout(p)
		l.Folded = false
		for _, n := range p.Notes {
			l.Labels = append(l.Labels, api.PictureLabel{Cell: api.Cell(n.Point), Text: n.Text})
		}

		for i, drawn := range p.Boxes {
			b := &l.Boxes[i]
			// Jobs are left out, because an idle backup job says nothing about the state of its server.
			for _, c := range f.Copies[drawn.ID] {
				parts := slices.DeleteFunc(slices.Clone(c.Parts), func(path string) bool { return jobs[path] })
				b.Copies = append(b.Copies, append([]string{c.Path}, parts...))
			}

			b.Path = b.Copies[0][0]
			b.Hidden = members[drawn.ID]
			l.Labels = append(l.Labels, addBadges(b, drawn.Texts[1:])...)
		}

		layouts = append(layouts, l)
	}

	return layouts
}

// addBadges adds the replica count and the position of the replica states to a box. It returns the remaining texts as
// labels.
func addBadges(b *api.Box, texts []diagram.Text) (others []api.PictureLabel) {
	for _, t := range texts {
		switch t.Kind {
		case diagram.Kind:
			b.Name += " " + t.Text
		case diagram.States:
			b.StateAt = api.Cell(t.Point)
			b.States = len(t.Text)
		default:
			others = append(others, api.PictureLabel{Cell: api.Cell(t.Point), Text: t.Text})
		}
	}

	return others
}
