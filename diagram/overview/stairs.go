package overview

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/diagram"
	"github.com/roboconf/workbench/internal/cell"
)

// layoutStairs draws one row for each node, like a tree. A wire descends from the name of a node, and branches off in
// the rows of the nodes that it needs. A branch points backwards if the lower node needs the upper node.
//
//	web
//	│  worker
//	├──├▸ postgresql  sql
//	└──└▸ redis       cache
func layoutStairs(d *dag, width int) *diagram.Picture {
	const textRoom = 24
	step := 3
	at, last := stairPositions(d, step)
	if slices.ContainsFunc(d.order,
		func(n int) bool { return at[n].X+captionOf(d.nodes[n], textRoom).width() > width }) {
		step = 2
		at, last = stairPositions(d, step)
	}

	s := &canvas{d: d, Picture: diagram.Picture{Stacked: true, Wires: make([]diagram.Wire, len(d.order))}}
	right := make([]int, len(d.nodes))
	for y, n := range d.order {
		c := captionOf(d.nodes[n], width-at[n].X)
		x := at[n].X
		if c.width() > width-x { // the picture has to be scrolled anyway
			c = captionOf(d.nodes[n], textRoom)
		}

		right[n] = x + c.width()
		s.addNode(n, content{caption: c}, cell.Rect{X: x, Y: y, W: c.width(), H: 1})
		s.addLine(y, diagram.Line{X1: x, Y1: y, X2: x, Y2: last[n]})

		s.addEnd(y, n, diagram.End{
			Point:   at[n],
			Side:    diagram.South,
			Exports: slices.ContainsFunc(d.down[n], leadsUp),
			Imports: slices.ContainsFunc(d.down[n], func(e edge) bool { return !e.upwards }),
		}, "")
	}

	column := s.W + 2
	for y, n := range d.order {
		tip := diagram.Point{X: at[n].X - step + 1, Y: y}
		text := strings.Join(s.addBranches(n, at, tip), ",")
		if d.nodes[n].Card.Role != "" {
			s.addRole(n, max(right[n]+1, min(column, width-roleRoom)), width)
		} else if x := max(right[n]+1, min(column, width-cell.Width(text))); width-x >= min(cell.Width(text), 4) {
			s.addNote(diagram.Point{X: x, Y: y}, cell.Cut(text, width-x, ".."), tip)
		}
	}

	s.appendRows(wrapIntoRows(d, d.unconnected, style{maxTextWidth: width}, width), 0)
	return &s.Picture
}

// roleRoom is the width that the column of the roles gets if the captions allow it.
const roleRoom = 14

// addRole writes the role of a node in the row of its box, from column x on, if it fits the width. It adds the port if
// there is room, and a mark if an edge to the node is a guess.
func (s *canvas) addRole(n, x, width int) {
	node := s.d.nodes[n]
	mark := ""
	if slices.ContainsFunc(s.d.up[n], func(e edge) bool { return e.guessed }) {
		mark = " " + diagram.GuessMark
	}

	choices := []string{roleWithPort(node.Card) + mark, node.Card.Role + mark, strings.TrimSpace(mark)}
	k := slices.IndexFunc(choices, func(text string) bool { return text != "" && x+cell.Width(text) <= width })
	if k < 0 {
		return
	}

	i, _ := s.Find(node.ID)
	b := &s.Boxes[i]
	b.Texts = append(b.Texts, diagram.Text{Point: diagram.Point{X: x, Y: b.Y}, Kind: diagram.Role, Text: choices[k]})
	s.growTo(x+cell.Width(choices[k]), b.Y+1)
}

func leadsUp(e edge) bool { return e.upwards }

// stairPositions returns the position of each node, which is to the right of all wires in its row, and the row in which
// the wire of each node ends.
func stairPositions(d *dag, step int) (at []diagram.Point, last []int) {
	at = make([]diagram.Point, len(d.nodes))
	last = make([]int, len(d.nodes))
	for y, n := range d.order {
		for _, e := range d.up[n] {
			last[e.top] = y
		}
	}

	var open []int
	for y, n := range d.order {
		for len(open) > 0 && last[open[len(open)-1]] < y {
			open = open[:len(open)-1]
		}
		at[n] = diagram.Point{X: len(open) * step, Y: y}
		open = append(open, n)
	}

	return at, last
}

// addBranches connects node n with the wires of the nodes above it, and returns the labels of these edges. The branches
// share one arrow head at tip, unless one of them points backwards.
func (s *canvas) addBranches(n int, at []diagram.Point, tip diagram.Point) (labels []string) {
	edges := s.d.up[n]
	mixed := slices.ContainsFunc(edges, leadsUp)
	for _, e := range edges {
		top := at[e.top]
		s.addLine(top.Y, diagram.Line{X1: top.X, Y1: tip.Y, X2: tip.X, Y2: tip.Y, Dashed: e.optional})

		end := diagram.End{Point: tip, Side: diagram.West, Imports: e.upwards, Exports: !e.upwards}
		if mixed {
			end.X = top.X + 1
			if slices.ContainsFunc(edges, func(o edge) bool { return o.top == e.top && o.upwards != e.upwards }) {
				end.Imports = true
				end.Exports = true
			}
		}

		s.addEnd(top.Y, n, end, e.label)

		if e.label != "" && !slices.Contains(labels, e.label) {
			labels = append(labels, e.label)
		}
	}

	return labels
}
