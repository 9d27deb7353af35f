package overview

import (
	"slices"

	"github.com/roboconf/workbench/diagram"
	"github.com/roboconf/workbench/internal/cell"
)

// canvas is a picture that is being drawn.
type canvas struct {
	diagram.Picture
	d *dag
}

// minSize returns the minimum size of a node.
func (s style) minSize(n diagram.Node, c caption) (w, h int) {
	switch {
	case n.Shape != diagram.Boxed:
		return c.width(), 1
	case s.framed:
		return c.width() + 4, 3
	}
	return c.width() + 2, 1
}

// isSign reports whether a badge is drawn on the frame, where it can appear or disappear without moving anything.
func isSign(b diagram.Badge) bool { return b.Kind == diagram.Sign }

// addNode draws a node with its caption in the middle. A one-row box gets brackets if there is room for them.
func (s *canvas) addNode(node int, c caption, r cell.Rect) {
	n := s.d.nodes[node]
	at := diagram.Point{X: r.X + (r.W-c.width())/2, Y: r.Y + r.H/2}
	if n.Shape == diagram.Origin {
		s.addNote(at, c[0].Text, at)
		return
	}

	b := diagram.Box{Rect: r, ID: n.ID, Parent: -1, Leaf: true, Bare: r.H == 1}
	for _, part := range c {
		b.Texts = append(b.Texts, diagram.Text{Point: at, Kind: part.Kind, Text: part.Text})
		at.X += cell.Width(part.Text) + 1
	}

	if k := slices.IndexFunc(n.Badges, isSign); k >= 0 && !b.Bare {
		border := diagram.Point{X: r.X + r.W - 1, Y: at.Y}
		b.Texts = append(b.Texts, diagram.Text{Point: border, Kind: diagram.Sign, Text: n.Badges[k].Text})
	}

	if b.Bare && r.W > c.width() {
		b.Texts = append(b.Texts,
			diagram.Text{Point: diagram.Point{X: r.X, Y: r.Y}, Kind: diagram.Bracket, Text: "["},
			diagram.Text{Point: diagram.Point{X: r.X + r.W - 1, Y: r.Y}, Kind: diagram.Bracket, Text: "]"})
	}

	s.Add(b)
	s.growTo(r.X+r.W, r.Y+r.H)
}

// growTo enlarges the picture to at least w by h cells.
func (s *canvas) growTo(w, h int) {
	s.W = max(s.W, w)
	s.H = max(s.H, h)
}

// addNote adds a text outside of the boxes, unless the text is empty. end is the end of the wire that the text labels.
func (s *canvas) addNote(at diagram.Point, text string, end diagram.Point) {
	if text != "" {
		s.Notes = append(s.Notes, diagram.Note{Point: at, Text: text, End: end})
		s.growTo(at.X+cell.Width(text), at.Y+1)
	}
}

// addLine adds a segment to a wire. The segment must go right or down, and is ignored if it is empty.
func (s *canvas) addLine(wire int, l diagram.Line) {
	if l.X1 < l.X2 || l.Y1 < l.Y2 {
		s.Wires[wire].Lines = append(s.Wires[wire].Lines, l)
		s.growTo(l.X2+1, l.Y2+1)
	}
}

// addEnd attaches a wire to a node that has been drawn, and adds label to the labels of the wire.
func (s *canvas) addEnd(wire, node int, e diagram.End, label string) {
	w := &s.Wires[wire]
	if box, ok := s.Find(s.d.nodes[node].ID); ok {
		e.Box = box
		w.Ends = append(w.Ends, e)
	}

	if at, found := slices.BinarySearch(w.Labels, label); !found && label != "" {
		w.Labels = slices.Insert(w.Labels, at, label)
	}
}

// row is a line of nodes that have no edges.
type row struct {
	items []*item
	w, h  int
}

// wrapIntoRows distributes nodes over rows of the given width. Each change of shape starts a new row.
func wrapIntoRows(d *dag, nodes []int, st style, width int) (rows []row) {
	for k, node := range nodes {
		n := d.nodes[node]
		gap := min(max(st.gap, 1), 2)
		it := newItem(d, node, st, width)

		if n.Shape == diagram.Unboxed {
			gap = 3
		}
		if k == 0 || rows[len(rows)-1].w+gap+it.w > width || d.nodes[nodes[k-1]].Shape != n.Shape {
			rows = append(rows, row{w: -gap, h: it.h})
		}

		r := &rows[len(rows)-1]
		it.x = r.w + gap
		r.w = r.w + gap + it.w
		r.items = append(r.items, it)
	}

	return rows
}

func totalSize(rows []row) (w, h int) {
	for _, r := range rows {
		w = max(w, r.w)
		h += r.h
	}
	return w, h
}

// appendRows draws rows below the picture, centred in the given width.
func (s *canvas) appendRows(rows []row, width int) {
	for _, r := range rows {
		y := s.H
		for _, it := range r.items {
			s.addNode(it.node, it.caption, cell.Rect{X: max(0, width-r.w)/2 + it.x, Y: y, W: it.w, H: it.h})
		}
	}
}
