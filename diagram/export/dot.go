package export

import (
	"fmt"
	"io"
	"strings"

	"github.com/roboconf/workbench/diagram"
)

// DOT writes a graph for Graphviz. A box that contains others is a cluster with an invisible node to which its edges
// are attached.
func DOT(w io.Writer, g diagram.Graph, o Options) error {
	g, holds := visibleGraph(g, o)
	d := dotWriter{g: g, o: o, isContainer: holds}
	fmt.Fprintf(&d.b, "digraph %s {\n", quoteDOT(o.title()))
	d.b.WriteString("\tcompound=true; rankdir=" + o.direction() + "; bgcolor=white;\n")
	d.b.WriteString("\tnode [shape=box, style=\"rounded,filled\", fillcolor=white, fontname=\"Helvetica\", fontsize=11];\n")
	d.b.WriteString("\tedge [color=\"#44546a\", fontname=\"Helvetica\", fontsize=9, arrowsize=0.7];\n")
	d.writeNodes("", 1)

	for _, e := range g.Edges {
		d.writeEdge(e)
	}

	d.b.WriteString("}\n")
	_, err := io.WriteString(w, d.b.String())
	return err
}

// dotWriter builds a DOT document.
type dotWriter struct {
	b           strings.Builder
	g           diagram.Graph
	o           Options
	isContainer map[string]bool
}

// writeNodes writes the children of parent and, recursively, their contents.
func (d *dotWriter) writeNodes(parent string, depth int) {
	indent := strings.Repeat("\t", depth)
	for _, n := range d.g.Nodes {
		if n.Parent != parent {
			continue
		}

		label := dotLabel(captionLines(n, d.o.Zoom))
		if n.Shape != diagram.Boxed {
			label += ", shape=plaintext"
		}

		if !d.isContainer[n.ID] {
			fmt.Fprintf(&d.b, "%s%s [label=%s];\n", indent, quoteDOT(n.ID), label)
			continue
		}

		fmt.Fprintf(&d.b, "%ssubgraph %s {\n", indent, quoteDOT("cluster "+n.ID))
		fmt.Fprintf(&d.b, "%s\tlabel=%s; labeljust=l; style=rounded; fontname=\"Helvetica\"; fontsize=11;\n",
			indent, label)
		fmt.Fprintf(&d.b, "%s\t%s [shape=point, style=invis, label=\"\"];\n", indent, quoteDOT(n.ID))
		d.writeNodes(n.ID, depth+1)
		fmt.Fprintf(&d.b, "%s}\n", indent)
	}
}

// writeEdge writes the DOT statement of an edge, which is dashed if the edge is optional. An edge to or from a
// container stops at the border of that cluster, unless its other end is inside the container.
func (d *dotWriter) writeEdge(e diagram.Edge) {
	var attrs []string
	if e.Label != "" {
		attrs = append(attrs, "label="+quoteDOT(e.Label))
	}

	if e.Optional {
		attrs = append(attrs, "style=dashed")
	}
	if d.isContainer[e.From] && !d.isInside(e.To, e.From) {
		attrs = append(attrs, "ltail="+quoteDOT("cluster "+e.From))
	}
	if d.isContainer[e.To] && !d.isInside(e.From, e.To) {
		attrs = append(attrs, "lhead="+quoteDOT("cluster "+e.To))
	}

	fmt.Fprintf(&d.b, "\t%s -> %s", quoteDOT(e.From), quoteDOT(e.To))

	if len(attrs) > 0 {
		fmt.Fprintf(&d.b, " [%s]", strings.Join(attrs, ", "))
	}

	d.b.WriteString(";\n")
}

// isInside reports whether the box id is inside the box outer. Graphviz cannot clip an edge at a cluster that contains
// both of its ends.
func (d *dotWriter) isInside(id, outer string) bool { return isWithin(d.g, id, outer) }

// isWithin reports whether the node id is the node outer or one of its descendants.
func isWithin(g diagram.Graph, id, outer string) bool {
	parent := map[string]string{}
	for _, n := range g.Nodes {
		parent[n.ID] = n.Parent
	}

	for ; id != ""; id = parent[id] {
		if id == outer {
			return true
		}
	}

	return false
}

// quoteDOT returns a DOT string. Only quotation marks and backslashes have to be escaped.
func quoteDOT(s string) string { return `"` + escapeDOT(s) + `"` }

// escapeDOT escapes s for a DOT string. Control characters become spaces, and invalid UTF-8 becomes "?".
func escapeDOT(s string) string {
	s = strings.ToValidUTF8(s, "?")
	s = strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f {
			return ' '
		}
		return r
	}, s)

	return strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(s)
}

// dotLabel returns the DOT label for lines of text. A single line is centred, and several lines are left-aligned.
func dotLabel(list []string) string {
	if len(list) == 1 {
		return quoteDOT(list[0])
	}

	var b strings.Builder
	b.WriteByte('"')
	for _, l := range list {
		b.WriteString(escapeDOT(l) + `\l`)
	}

	b.WriteByte('"')
	return b.String()
}
