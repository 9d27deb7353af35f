// Package export writes a graph as SVG, PNG, DOT, Mermaid or text.
package export

import (
	"io"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/diagram"
	"github.com/roboconf/workbench/diagram/overview"
	"github.com/roboconf/workbench/internal/i18n"
)

// Options are the options of an exported picture.
type Options struct {
	Title string
	Zoom  diagram.Zoom
	Width int  // width of the picture in characters; 100 if not positive. DOT and Mermaid have their own layout
	ASCII bool // only for text: use ASCII characters only
	// Overview means that the graph is laid out by package overview.
	Overview bool
}

// Writer writes a graph as a document in one format.
type Writer func(w io.Writer, g diagram.Graph, o Options) error

// Formats returns the names of the formats.
func Formats() []string { return []string{"svg", "png", "dot", "mermaid", "text"} }

// extensions maps each format to its file extensions, the usual one first.
var extensions = map[string][]string{
	"svg":     {".svg"},
	"png":     {".png"},
	"dot":     {".dot", ".gv"},
	"mermaid": {".mmd", ".mermaid"},
	"text":    {".txt", ".text"},
}

// ForFile returns the writer for a file name; the error lists the supported extensions.
func ForFile(name string) (Writer, error) {
	var usual []string
	for _, format := range Formats() {
		if slices.Contains(extensions[format], strings.ToLower(path.Ext(name))) {
			return Find(format)
		}
		usual = append(usual, extensions[format][0])
	}

	return nil, i18n.Errorf("%s is no name for a picture: end it with %s", name, strings.Join(usual, ", "))
}

// Find returns the writer of a format; the error lists the formats.
func Find(format string) (Writer, error) {
	writers := map[string]Writer{"svg": SVG, "png": PNG, "dot": DOT, "mermaid": Mermaid, "text": Text}
	if w := writers[format]; w != nil {
		return w, nil
	}
	return nil, i18n.Errorf("unknown format %q: use one of %s", format, strings.Join(Formats(), ", "))
}

// layout lays out a graph for a document, with the requested width and an unlimited height.
func layout(g diagram.Graph, o Options) *diagram.Picture {
	width := o.Width
	if width <= 0 {
		width = 100
	}

	if o.Overview {
		return overview.Framed(g, width)
	}

	for i := range g.Nodes {
		g.Nodes[i].Mark = false // a document has no states
	}

	return diagram.Layout(g, diagram.Options{Width: width, Height: max(width*2/5, 10), Zoom: o.Zoom}, nil)
}

// Text writes the picture as the terminal shows it.
func Text(w io.Writer, g diagram.Graph, o Options) error {
	set := diagram.Unicode()
	if o.ASCII {
		set = diagram.ASCII()
	}

	g.Nodes = slices.Clone(g.Nodes)
	p := layout(g, o)
	if o.Overview && o.Width > 0 && p.W > o.Width {
		p = overview.Layout(g, o.Width, p.H)
	}

	text := p.Text(set)
	if o.ASCII {
		text = strings.Map(func(r rune) rune {
			if r >= 0x80 {
				return '?'
			}
			return r
		}, strings.ReplaceAll(text, "×", "x"))
	}

	_, err := io.WriteString(w, text)
	return err
}

// direction returns the direction of the arrows in the notation of DOT and Mermaid.
func (o Options) direction() string {
	if o.Overview {
		return "TB"
	}
	return "LR"
}

// title returns the title of the document.
func (o Options) title() string {
	if o.Title == "" {
		return "Topology"
	}
	return o.Title
}

// visibleGraph returns the graph as it is visible at the zoom level of o, for formats that have their own layout.
// Hidden boxes are removed, and their edges lead to their container. The second result is the set of the IDs of the
// boxes that contain other boxes.
func visibleGraph(g diagram.Graph, o Options) (diagram.Graph, map[string]bool) {
	if o.Overview {
		return g, nil
	}

	p := diagram.Layout(g, diagram.Options{Zoom: o.Zoom}, nil)
	representative := map[string]string{}
	isContainer := map[string]bool{}
	for _, b := range p.Boxes {
		representative[b.ID] = b.ID
		for _, id := range b.Hidden {
			representative[id] = b.ID
		}

		if b.Parent >= 0 {
			isContainer[p.Boxes[b.Parent].ID] = true
		}
	}

	out := diagram.Graph{}
	done := map[string]bool{}
	for _, n := range g.Nodes {
		i, ok := p.Find(n.ID)
		if !ok || done[n.ID] {
			continue
		}

		done[n.ID] = true
		n.Parent = ""
		if up := p.Boxes[i].Parent; up >= 0 {
			n.Parent = p.Boxes[up].ID
		}

		out.Nodes = append(out.Nodes, n)
	}

	seen := map[diagram.Edge]bool{}
	for _, e := range g.Edges {
		inner := e.From != e.To
		e.From = representative[e.From]
		e.To = representative[e.To]
		if e.From == "" || e.To == "" || (inner && e.From == e.To) || seen[e] {
			continue
		}

		seen[e] = true
		out.Edges = append(out.Edges, e)
	}

	return out, isContainer
}

// captionLines returns the lines of text in the box of a node.
func captionLines(n diagram.Node, z diagram.Zoom) []string {
	lines := []string{n.Name}
	for _, b := range n.Badges {
		lines[0] += " " + b.Text
	}

	switch {
	case z == diagram.Machines && n.Summary != "":
		lines = append(lines, n.Summary)
	case z == diagram.Details:
		if n.Kind != "" {
			lines[0] += " : " + n.Kind
		}
		lines = append(lines, n.Lines...)
	}

	return lines
}
