package overview

import (
	"slices"

	"github.com/roboconf/workbench/diagram"
	"github.com/roboconf/workbench/internal/cell"
)

// canvas is a picture that is being drawn.
type canvas struct {
	diagram.Picture
	d     *dag
	style style
}

// addNode draws a node. A one-row box gets brackets if there is room for them.
func (s *canvas) addNode(node int, c content, r cell.Rect) {
	n := s.d.nodes[node]
	texts := s.style.textsIn(r, c)
	if n.Shape == diagram.Origin {
		s.addNote(texts[0].Point, texts[0].Text, texts[0].Point)
		return
	}

	b := diagram.Box{Rect: r, ID: n.ID, Parent: -1, Leaf: true, Bare: r.H == 1, Texts: texts}
	if b.Bare && r.W > c.width() {
		b.Texts = append(b.Texts,
			diagram.Text{Point: diagram.Point{X: r.X, Y: r.Y}, Kind: diagram.Bracket, Text: "["},
			diagram.Text{Point: diagram.Point{X: r.X + r.W - 1, Y: r.Y}, Kind: diagram.Bracket, Text: "]"})
	}

	s.Add(b)
	s.growTo(r.X+r.W, r.Y+r.H)
}

// addOrigin draws the name of the origin of a node some rows above its box, with an arrow to the box.
func (s *canvas) addOrigin(node int, box cell.Rect, rows int) {
	name := cell.Cut(s.d.origins[node], box.W, "..")
	tip := diagram.Point{X: box.X + (box.W-1)/2, Y: box.Y}
	at := diagram.Point{X: tip.X - (cell.Width(name)-1)/2, Y: tip.Y - rows}
	s.addNote(at, name, at)

	wire := len(s.Wires)
	s.Wires = append(s.Wires, diagram.Wire{})
	s.addLine(wire, diagram.Line{X1: tip.X, Y1: at.Y, X2: tip.X, Y2: tip.Y})
	s.addEnd(wire, node, diagram.End{Point: tip, Side: diagram.North, Exports: true}, "")
}

// fillGaps draws the nodes without edges into free places of a window of w by h cells. It returns the nodes for which
// there was no room.
func (s *canvas) fillGaps(w, h int) (rest []int) {
	taken := s.occupiedAreas()
	noRoomFor := map[diagram.Point]bool{} // the sizes that have found no place since the last box was drawn

	for _, node := range s.d.unconnected {
		it := newItem(s.d, node, s.style, w)
		size := diagram.Point{X: it.w, Y: it.h}
		if noRoomFor[size] {
			rest = append(rest, node)
			continue
		}

		isFree := func(r cell.Rect) bool {
			withMargin := cell.Rect{X: r.X - 1, Y: r.Y, W: r.W + 2, H: r.H}
			overlaps := func(other cell.Rect) bool { return !other.Intersect(withMargin).Empty() }
			return r.X >= 0 && r.Y >= 0 && r.X+r.W <= w && r.Y+r.H <= h && !slices.ContainsFunc(taken, overlaps)
		}

		places := s.placesFor(it, h)
		k := slices.IndexFunc(places, isFree)
		if k < 0 {
			noRoomFor[size] = true
			rest = append(rest, node)
			continue
		}

		s.addNode(node, it.content, places[k])
		taken = append(taken, places[k])
		clear(noRoomFor)
	}

	return rest
}

// placesFor returns the places that line up with the boxes drawn so far, in a window of h rows. The best come first.
func (s *canvas) placesFor(it *item, h int) []cell.Rect {
	var atBottom, beside, below []cell.Rect
	for _, b := range s.Boxes {
		atBottom = append(atBottom, cell.Rect{X: b.X, Y: h - it.h, W: it.w, H: it.h})
		beside = append(beside, cell.Rect{X: max(b.X+b.W+2, s.W-it.w), Y: b.Y, W: it.w, H: it.h})
		below = append(below, cell.Rect{X: b.X, Y: b.Y + b.H, W: it.w, H: it.h})
	}

	if s.Flow == diagram.Right {
		return slices.Concat(atBottom, below, beside)
	}

	return beside
}

// occupiedAreas returns the areas of all boxes, notes and lines.
func (s *canvas) occupiedAreas() (areas []cell.Rect) {
	for _, b := range s.Boxes {
		areas = append(areas, b.Rect)
	}

	for _, n := range s.Notes {
		areas = append(areas, cell.Rect{X: n.X, Y: n.Y, W: cell.Width(n.Text), H: 1})
	}

	for _, w := range s.Wires {
		for _, l := range w.Lines {
			areas = append(areas, cell.Rect{X: l.X1, Y: l.Y1, W: l.X2 - l.X1 + 1, H: l.Y2 - l.Y1 + 1})
		}
	}

	return areas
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
		gap := min(max(st.columnGap, 1), 2)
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
		r.h = max(r.h, it.h)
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
			s.addNode(it.node, it.content, cell.Rect{X: max(0, width-r.w)/2 + it.x, Y: y, W: it.w, H: r.h})
		}
	}
}
