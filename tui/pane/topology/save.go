package topology

import (
	"cmp"
	"io"

	"github.com/roboconf/workbench/diagram"
	"github.com/roboconf/workbench/diagram/export"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/pane"
)

// exportPicture asks for a file name and writes the picture to that file, with the visible boxes and the current zoom.
func (p *Pane) exportPicture() []pane.Intent {
	g := p.visibleGraph()
	zoom := p.zoom

	flat := p.subject == subjectServices
	if flat { // a document has no states
		shown := map[string]bool{}
		for _, n := range g.Nodes {
			shown[n.ID] = true
		}
		g = p.folded.Graph.Keep(func(n diagram.Node) bool { return shown[n.ID] })
	}

	title := cmp.Or(p.app.Descriptor.DisplayName, p.app.Descriptor.Name)
	return []pane.Intent{pane.Ask{
		Title: "Save the diagram",
		Hint:  "format from the extension: .svg .png .dot .mmd .txt",
		Text:  "topology.svg",
		Then: func(file string) []pane.Intent {
			write, err := export.ForFile(file)
			if err != nil {
				return []pane.Intent{pane.ShowStatus{Text: i18n.FromError(err), Problem: true}}
			}
			return []pane.Intent{pane.Write{File: file, Data: func(w io.Writer) error {
				return write(w, g, export.Options{Title: title, Zoom: zoom, Overview: flat})
			}}}
		},
	}}
}
