// Package overview lays out a graph without nesting so that it fits a window.
//
// It tries layers of framed boxes with less and less text, from top to bottom or from left to right. Then it tries
// layers of one-row boxes, and finally a staircase, which needs one row for each node whatever the edges are. Edges
// share a wire only if each importer on the wire needs each exporter on it.
package overview

import (
	"math"
	"slices"

	"github.com/roboconf/workbench/diagram"
	"github.com/roboconf/workbench/internal/cell"
)

// maxLayeredNodes is the number of connected nodes above which a layered drawing is too large for a window and too slow
// to compute.
const maxLayeredNodes = 48

// Layout returns the most detailed picture that fits a window, or the most compact picture if none fits. Edges of
// unboxed nodes are omitted.
func Layout(g diagram.Graph, w, h int) *diagram.Picture {
	d := newDAG(g)
	if len(d.order) > maxLayeredNodes || d.namesOverflow(w, h) {
		return layoutStairs(d, w)
	}

	graphs := map[diagram.Flow]*dag{diagram.Down: d, diagram.Right: d.withoutOrigins()}
	hasCards := slices.ContainsFunc(d.nodes, func(n diagram.Node) bool { return n.Card.Role != "" })
	for _, s := range styles {
		if s.form > compact && !hasCards {
			continue
		}

		for _, s.flow = range s.flows(w, h) {
			if !s.mayFit(graphs[s.flow], w, h) {
				continue
			}

			if p := layoutLoosely(graphs[s.flow], s, w, h); p != nil {
				return p
			}
		}
	}

	return layoutStairs(d, w)
}

// mayFit reports whether the longest chain of a graph would fit a window if all its boxes were as small as the style
// allows. That is much cheaper than trying the layout.
func (s style) mayFit(d *dag, w, h int) bool {
	smallest := s.orient(s.minSize(diagram.Node{}, content{}))
	room := s.orient(w, h)

	depths := make([]int, len(d.nodes))
	for _, n := range d.order {
		for _, e := range d.up[n] {
			depths[n] = max(depths[n], depths[e.top]+1)
		}

		// The first node of the chain is left out, because it may be an origin.
		if depths[n]*smallest.Y > room.Y {
			return false
		}
	}

	return true
}

// layoutLoosely returns the picture in one style, with as much space between the boxes as the window allows and as
// looks good. It returns nil if the picture does not fit the window.
func layoutLoosely(d *dag, s style, w, h int) *diagram.Picture {
	l := newLayeredLayout(d, s, w, h)
	tight := l.drawIfFits(w, h)
	if tight == nil || !s.isFramed() || s.wrap || len(l.rows) == 0 {
		return tight
	}

	const maxColumnGap, maxRowGap, maxColumnStretch, maxRowStretch = 8, 3, 12, 2
	spareColumns := w - tight.W
	spareRows := h - tight.H
	widest := len(slices.MaxFunc(l.rows, func(a, b []*item) int { return len(a) - len(b) }))

	if s.flow == diagram.Right {
		if s.denseTracks && spareColumns >= len(l.nets) { // each wire needs one more column at most
			s.denseTracks = false
			spareColumns -= len(l.nets)
		}

		s.stretch = min(spareColumns/len(l.rows), maxColumnStretch)
	} else {
		s.stretch = min(spareRows/len(l.rows), maxRowStretch)
	}

	spread := s
	spread.rowGap = min(s.rowGap+spareRows/widest, maxRowGap)
	spread.columnGap = min(s.columnGap+spareColumns/(widest+1), maxColumnGap)

	for _, loose := range []style{spread, s} {
		if p := newLayeredLayout(d, loose, w, h).drawIfFits(w, h); p != nil {
			return p
		}
	}

	return tight
}

// Framed returns a picture of framed boxes with unlimited height, for formats that do not draw wires as characters. The
// picture exceeds the width only if it must.
func Framed(g diagram.Graph, w int) *diagram.Picture {
	d := newDAG(g)
	for _, s := range documentStyles {
		if len(d.order) > maxLayeredNodes {
			break
		}

		if l := newLayeredLayout(d, s, w, math.MaxInt); l.width <= w {
			return l.draw(w, math.MaxInt)
		}
	}

	return newLayeredLayout(d, documentStyles[1], w, math.MaxInt).draw(w, math.MaxInt)
}

// dag is a graph whose edges all lead down.
type dag struct {
	nodes       []diagram.Node
	up, down    [][]edge // the edges above and below each node
	order       []int    // the nodes with edges, in topological order
	unconnected []int    // the nodes without edges
	// origins has the name of the origin that leads to a node, if that edge is not part of the graph.
	origins map[int]string
}

type edge struct {
	top, bottom int
	edgeAttrs
}

// edgeAttrs are the attributes that the edges of one arrow head have in common.
type edgeAttrs struct {
	label    string
	optional bool
	guessed  bool
	obvious  bool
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
			attrs := edgeAttrs{label: e.Label, optional: e.Optional, guessed: e.Guessed, obvious: e.Obvious}
			needs[from] = append(needs[from], edge{from, to, attrs})
		}
	}

	d.breakCycles(needs)
	d.sortTopologically()
	return d
}

// withoutOrigins returns a copy of the graph in which the origins have no edges, and so need no layer. Their names are
// drawn above the boxes that they lead to.
func (d *dag) withoutOrigins() *dag {
	rest := &dag{nodes: d.nodes, up: slices.Clone(d.up), down: slices.Clone(d.down), origins: map[int]string{}}
	for n, node := range d.nodes {
		if node.Shape != diagram.Origin {
			continue
		}

		for _, e := range d.down[n] {
			rest.origins[e.bottom] = node.Name
			rest.up[e.bottom] = slices.DeleteFunc(slices.Clone(rest.up[e.bottom]), func(e edge) bool { return e.top == n })
		}

		rest.down[n] = nil
	}

	rest.sortTopologically()
	return rest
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
		case len(d.down[n]) > 0, d.origins[n] != "":
			visit(n)
		case d.nodes[n].Shape != diagram.Origin:
			d.unconnected = append(d.unconnected, n)
		}
	}
}

// namesOverflow reports whether even the beginnings of the names need more cells than a window has. No style fits then.
func (d *dag) namesOverflow(w, h int) bool {
	const shortestName = 8

	cells := 0
	for _, n := range d.nodes {
		cells += min(cell.Width(n.Name), shortestName) + 1
	}

	return cells > w*h
}
