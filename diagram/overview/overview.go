// Package overview lays out a graph without nesting so that it fits a window.
//
// It tries layers of framed boxes, then layers of boxes of one row, and at last stairs, which need one row for each
// node whatever the edges are. Edges share a wire only if each of its importers needs each of its exporters.
package overview

import (
	"math"
	"slices"

	"github.com/roboconf/workbench/diagram"
	"github.com/roboconf/workbench/internal/cell"
)

// style is one way to draw layers.
type style struct {
	framed bool
	gap    int  // columns between boxes
	label  int  // greatest width of a label
	text   int  // greatest width of the text of a box
	wrap   bool // boxes for which a layer has no room go to the next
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

// maxLayered is the number of connected nodes above which layers are neither readable in a window nor quick.
const maxLayered = 48

// Layout returns the most generous picture that fits a window, or the smallest one. Edges of unboxed nodes are omitted.
func Layout(g diagram.Graph, w, h int) *diagram.Picture {
	d := prepare(g)
	for _, s := range styles {
		if len(d.order) > maxLayered {
			break
		}

		if l := newLayers(d, s, w); l.width <= w && l.minHeight() <= h {
			if p := l.draw(w, h); p.W <= w && p.H <= h {
				return p
			}
		}
	}

	return stairs(d, w)
}

// Framed returns a picture of framed boxes with any height, as needed where wires are no characters. It exceeds the
// width only if it must.
func Framed(g diagram.Graph, w int) *diagram.Picture {
	d := prepare(g)
	for _, s := range styles {
		if s.framed && s.gap > 0 && len(d.order) <= maxLayered {
			if l := newLayers(d, s, w); l.width <= w {
				return l.draw(w, math.MaxInt)
			}
		}
	}

	return newLayers(d, styles[1], w).draw(w, math.MaxInt)
}

// dag is a graph whose edges all lead down.
type dag struct {
	nodes    []diagram.Node
	up, down [][]edge // by node
	order    []int    // the nodes with edges, each after those above it
	loose    []int    // the others
}

type edge struct {
	top, bottom int
	meaning
}

// meaning is what the edges of one arrow head have in common.
type meaning struct {
	label    string
	optional bool
	upwards  bool // the bottom needs the top
}

func prepare(g diagram.Graph) *dag {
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
			needs[from] = append(needs[from], edge{from, to, meaning{label: e.Label, optional: e.Optional}})
		}
	}

	d.breakCycles(needs)
	d.sort()
	return d
}

// breakCycles takes the edges, and turns those that lead back to an ancestor in a depth-first search.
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

// sort orders the nodes so that each follows the last one above it as soon as it can.
func (d *dag) sort() {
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
			d.loose = append(d.loose, n)
		}
	}
}

// caption is the name of a node, followed by its badges.
type caption []diagram.Badge

// captionOf shortens the longest texts of a node until they fit a width, or would mean nothing.
func captionOf(n diagram.Node, w int) caption {
	const minimum = 5
	whole := append(caption{{Kind: diagram.Name, Text: n.Name}}, n.Badges...)
	c := slices.Clone(whole)
	for maximum := max(w, minimum); c.width() > w && maximum >= minimum; maximum-- {
		for i, b := range whole {
			if b.Kind != diagram.Kind && b.Kind != diagram.States {
				c[i].Text = shorten(b.Text, maximum)
			}
		}
	}

	return c
}

// shorten removes the middle of a text, since names often differ only at their ends.
func shorten(text string, w int) string {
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
