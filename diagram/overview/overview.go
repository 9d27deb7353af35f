// Package overview lays out a graph without nesting so that it fits a window.
//
// It tries layers of framed boxes, then layers of one-row boxes, and finally a staircase, which needs one row for each
// node whatever the edges are. Edges share a wire only if each importer on the wire needs each exporter on it.
package overview

import (
	"math"
	"slices"

	"github.com/roboconf/workbench/diagram"
	"github.com/roboconf/workbench/internal/cell"
)

// style is one way to draw layers.
type style struct {
	framed        bool
	gap           int  // the number of columns between boxes
	maxLabelWidth int  // the maximum width of a label
	maxTextWidth  int  // the maximum width of the text of a box
	wrap          bool // boxes that do not fit into their layer move to the next layer
}

// styles are tried in this order.
var styles = []style{
	{true, 3, 24, 44, false},
	{true, 1, 14, 36, false},
	{true, 1, 14, 36, true},
	{true, 0, 12, 36, false},
	{false, 2, 14, 36, false},
	{false, 1, 12, 30, true},
}

// maxLayeredNodes is the number of connected nodes above which a layered drawing is too large for a window and too slow
// to compute.
const maxLayeredNodes = 48

// Layout returns the most spacious picture that fits a window, or the most compact picture if none fits. Edges of
// unboxed nodes are omitted.
func Layout(g diagram.Graph, w, h int) *diagram.Picture {
	d := newDAG(g)
	for _, s := range styles {
		if len(d.order) > maxLayeredNodes {
			break
		}

		if l := newLayeredLayout(d, s, w); l.width <= w && l.minHeight() <= h {
			if p := l.draw(w, h); p.W <= w && p.H <= h {
				return p
			}
		}
	}

	return layoutStairs(d, w)
}

// Framed returns a picture of framed boxes with unlimited height, for formats that do not draw wires as characters. The
// picture exceeds the width only if it must.
func Framed(g diagram.Graph, w int) *diagram.Picture {
	d := newDAG(g)
	for _, s := range styles {
		if s.framed && s.gap > 0 && len(d.order) <= maxLayeredNodes {
			if l := newLayeredLayout(d, s, w); l.width <= w {
				return l.draw(w, math.MaxInt)
			}
		}
	}

	return newLayeredLayout(d, styles[1], w).draw(w, math.MaxInt)
}

// dag is a graph whose edges all lead down.
type dag struct {
	nodes       []diagram.Node
	up, down    [][]edge // the edges above and below each node
	order       []int    // the nodes with edges, in topological order
	unconnected []int    // the nodes without edges
}

type edge struct {
	top, bottom int
	edgeAttrs
}

// edgeAttrs are the attributes that the edges of one arrow head have in common.
type edgeAttrs struct {
	label    string
	optional bool
	upwards  bool // the bottom node needs the top node
}

// newDAG converts a graph to a DAG. It drops duplicate nodes, duplicate edges, self-references and edges that are not
// drawn.
func newDAG(g diagram.Graph) *dag {
	d := &dag{}
	index := map[string]int{}
	for _, shape := range []diagram.Shape{diagram.Origin, diagram.Boxed, diagram.Unboxed} {
		for _, n := range g.Nodes {
			if _, again := index[n.ID]; n.Shape == shape && !again {
				index[n.ID] = len(d.nodes)
				d.nodes = append(d.nodes, n)
			}
		}
	}

	needs := make([][]edge, len(d.nodes))
	known := map[[2]int]bool{}
	for _, e := range g.Edges {
		from, ok := index[e.From]
		to, ok2 := index[e.To]
		if ok && ok2 && from != to && !known[[2]int{from, to}] &&
			d.nodes[from].Shape != diagram.Unboxed && d.nodes[to].Shape == diagram.Boxed {
			known[[2]int{from, to}] = true
			needs[from] = append(needs[from], edge{from, to, edgeAttrs{label: e.Label, optional: e.Optional}})
		}
	}

	d.breakCycles(needs)
	d.sortTopologically()
	return d
}

// breakCycles stores the edges in the DAG. It reverses each edge that leads back to an ancestor in a depth-first
// search.
func (d *dag) breakCycles(needs [][]edge) {
	d.up = make([][]edge, len(needs))

	d.down = make([][]edge, len(needs))
	seen := make([]bool, len(needs))
	open := make([]bool, len(needs))
	var visit func(n int)
	visit = func(n int) {
		if seen[n] {
			return
		}

		seen[n] = true
		open[n] = true
		for _, e := range needs[n] {
			visit(e.bottom)
			if open[e.bottom] {
				e.top, e.bottom, e.upwards = e.bottom, e.top, true
			}
			d.down[e.top], d.up[e.bottom] = append(d.down[e.top], e), append(d.up[e.bottom], e)
		}

		open[n] = false
	}

	for n := range needs {
		visit(n)
	}
}

// sortTopologically orders the nodes so that each node comes as soon as possible after the last node above it.
func (d *dag) sortTopologically() {
	reached := make([]int, len(d.nodes))
	var visit func(n int)
	visit = func(n int) {
		d.order = append(d.order, n)
		for _, e := range d.down[n] {
			reached[e.bottom]++
			if reached[e.bottom] == len(d.up[e.bottom]) {
				visit(e.bottom)
			}
		}
	}

	for n := range d.nodes {
		switch {
		case len(d.up[n]) > 0:
		case len(d.down[n]) > 0:
			visit(n)
		case d.nodes[n].Shape != diagram.Origin:
			d.unconnected = append(d.unconnected, n)
		}
	}
}

// caption is the name of a node, followed by its badges.
type caption []diagram.Badge

// captionOf returns the caption of a node. It shortens the longest texts until the caption fits the width w, or until
// they would become unrecognizable.
func captionOf(n diagram.Node, w int) caption {
	const minimum = 5
	whole := append(caption{{Kind: diagram.Name, Text: n.Name}}, n.Badges...)
	c := slices.Clone(whole)
	for maximum := max(w, minimum); c.width() > w && maximum >= minimum; maximum-- {
		for i, b := range whole {
			if b.Kind != diagram.Kind && b.Kind != diagram.States {
				c[i].Text = elideMiddle(b.Text, maximum)
			}
		}
	}

	return c
}

// elideMiddle shortens a text to w cells by removing its middle, because names often differ only at their ends.
func elideMiddle(text string, w int) string {
	if cell.Width(text) <= w {
		return text
	}
	end := cell.CutStart(text, (w-2)/2, "")
	return cell.Cut(text, w-cell.Width(end), "..") + end
}

func (c caption) width() int {
	w := len(c) - 1
	for _, b := range c {
		w += cell.Width(b.Text)
	}
	return max(w, 1)
}
