package diagram

import (
	"slices"

	"github.com/roboconf/workbench/internal/cell"
)

// Arms are the directions of the lines in a cell.
type Arms uint8

// The arms to the north, east, south and west.
const (
	ArmN Arms = 1 << iota
	ArmE
	ArmS
	ArmW
)

// Cell is a cell of a picture that contains part of a border or of a wire.
type Cell struct {
	X, Y   int
	Arms   Arms
	Box    int // the index of the box whose border is in the cell, or -1
	Wire   int // the index of the wire in the cell, or -1
	Dashed bool
	Head   bool // the cell is an arrow head that points to Side
	Both   bool // the arrow head belongs to an end that also imports
	Side   Side
}

// Cells calls yield for each cell with a line in a part of the picture, row by row; X and Y are relative to the part.
// Texts are not included: they are in the boxes, and the cells under them are omitted.
func (p *Picture) Cells(view cell.Rect, yield func(Cell)) {
	view = view.Intersect(cell.Rect{
		X: min(view.X, 0),
		Y: min(view.Y, 0),
		W: p.W - min(view.X, 0),
		H: p.H - min(view.Y, 0),
	})
	if view.Empty() {
		return
	}

	c := painter{view: view, cells: make([]paintedCell, view.W*view.H)}
	for i := range p.Boxes {
		if b := &p.Boxes[i]; !b.Bare && !b.Intersect(view).Empty() {
			c.paintBorder(i, b.Rect)
		}
	}

	for i := range p.Wires {
		for _, l := range p.Wires[i].Lines {
			c.visitLine(l, func(x *paintedCell, a Arms) {
				if p.Stacked && x.wire != int32(i+1) {
					*x = paintedCell{}
				}
				x.addWire(int32(i+1), a, l.Dashed)
			})
		}
	}

	for i := range p.Wires {
		for _, e := range p.Wires[i].Ends {
			if e.Exports {
				c.paintArrowHead(i, e)
			} else if p.Stacked && e.Side == West { // the branch points back to its wire
				c.paintArrowHead(i, End{Point: e.Point, Side: East})
			}
		}
	}

	for i := range p.Boxes {
		if b := &p.Boxes[i]; !b.Leaf && !b.Intersect(view).Empty() {
			c.clearBehindTitle(b)
		} else if b.Bare {
			c.erase(Point{b.X, b.Y}, b.W)
		}
	}

	for _, n := range p.Notes {
		c.erase(n.Point, cell.Width(n.Text))
	}

	for i := range c.cells {
		if x := &c.cells[i]; x.arms != 0 || x.head {
			yield(Cell{
				X:      i % view.W,
				Y:      i / view.W,
				Arms:   x.arms,
				Box:    int(x.box) - 1,
				Wire:   int(x.wire) - 1,
				Dashed: x.dashed,
				Head:   x.head,
				Both:   x.both,
				Side:   x.side,
			})
		}
	}
}

// painter rasterizes the lines of a picture within a rectangle.
type painter struct {
	view  cell.Rect
	cells []paintedCell
}

// paintedCell is a Cell during painting. The indexes of box and wire start at 1, so that the zero value is blank.
type paintedCell struct {
	box, wire          int32
	arms               Arms
	side               Side
	dashed, head, both bool
}

// cellAt returns the cell at a position of the picture, or nil if the position is outside of the view.
func (c *painter) cellAt(x, y int) *paintedCell {
	if !c.view.Contains(x, y) {
		return nil
	}
	return &c.cells[(y-c.view.Y)*c.view.W+x-c.view.X]
}

// visitLine calls visit for each visible cell of a line.
func (c *painter) visitLine(l Line, visit func(*paintedCell, Arms)) {
	if l.Y1 == l.Y2 {
		if l.Y1 < c.view.Y || l.Y1 >= c.view.Y+c.view.H {
			return
		}

		for x := max(l.X1, c.view.X); x <= min(l.X2, c.view.X+c.view.W-1); x++ {
			visit(c.cellAt(x, l.Y1), armsAt(x, l.X1, l.X2, ArmW, ArmE))
		}

		return
	}

	if l.X1 < c.view.X || l.X1 >= c.view.X+c.view.W {
		return
	}

	for y := max(l.Y1, c.view.Y); y <= min(l.Y2, c.view.Y+c.view.H-1); y++ {
		visit(c.cellAt(l.X1, y), armsAt(y, l.Y1, l.Y2, ArmN, ArmS))
	}
}

// armsAt returns the arms of the cell at a position of the line from first to last. The cells at the ends have one arm,
// and all others have both.
func armsAt(at, first, last int, back, forth Arms) Arms {
	var a Arms
	if at > first {
		a |= back
	}

	if at < last {
		a |= forth
	}

	return a
}

func (c *painter) paintBorder(i int, r cell.Rect) {
	x := r.X + r.W - 1
	y := r.Y + r.H - 1
	for _, l := range [...]Line{
		{r.X, r.Y, x, r.Y, false},
		{r.X, y, x, y, false},
		{r.X, r.Y, r.X, y, false},
		{x, r.Y, x, y, false},
	} {
		c.visitLine(l, func(x *paintedCell, a Arms) {
			x.box = int32(i + 1)
			x.arms = x.arms | a
		})
	}
}

const (
	verticalArms   = ArmN | ArmS
	horizontalArms = ArmE | ArmW
)

// addWire adds a wire to a cell. Where two wires cross, the vertical wire is visible.
func (x *paintedCell) addWire(wire int32, a Arms, dashed bool) {
	if x.wire > 0 && x.wire != wire {
		if x.arms == verticalArms && a == horizontalArms {
			return
		}

		if x.arms == horizontalArms && a == verticalArms {
			x.wire = wire
			x.arms = verticalArms
			x.dashed = dashed
			return
		}
	}

	if (x.wire == wire && x.arms&^a != 0) || x.box > 0 {
		dashed = dashed && x.dashed && x.box == 0 // joints are solid unless both lines are dashed
	}

	x.wire = wire
	x.arms = x.arms | a
	x.dashed = dashed
}

func (c *painter) paintArrowHead(wire int, e End) {
	if x := c.cellAt(e.X, e.Y); x != nil {
		x.head = true
		x.both = e.Imports
		x.wire = int32(wire + 1)
		x.side = e.Pointing()
	}
}

// Pointing returns the direction of an arrow head: into the box, or from the inside to its border.
func (e End) Pointing() Side {
	if e.Inside {
		return e.Side
	}
	return (e.Side + 2) % 4
}

// clearBehindTitle removes the border behind the title of a box.
func (c *painter) clearBehindTitle(b *Box) {
	for _, t := range b.Texts {
		if t.Y != b.Y {
			continue
		}

		for x := t.X - 1; x <= t.X+cell.Width(t.Text); x++ {
			c.clearBorder(x, t.Y)
		}
	}

	if b.HasMark && b.Mark.Y == b.Y {
		c.clearBorder(b.Mark.X, b.Y)
		c.clearBorder(b.Mark.X+1, b.Y)
	}
}

// erase clears w cells, to remove the ends of wires that begin behind a text.
func (c *painter) erase(at Point, w int) {
	c.visitLine(Line{
		X1: at.X,
		Y1: at.Y,
		X2: at.X + w - 1,
		Y2: at.Y,
	}, func(x *paintedCell, _ Arms) { *x = paintedCell{} })
}

// clearBorder clears a cell unless it contains a wire.
func (c *painter) clearBorder(x, y int) {
	if p := c.cellAt(x, y); p != nil && p.wire == 0 {
		*p = paintedCell{}
	}
}

// Trace returns the cells of a wire between two of its ends, in order.
func (w *Wire) Trace(from, to End) []Point { return walkBack(w.predecessors(from.Point), to.Point) }

// predecessors walks along the wire from a cell, and returns the predecessor of each cell that it reaches.
func (w *Wire) predecessors(from Point) map[Point]Point {
	size := 1
	for _, l := range w.Lines {
		size += l.X2 - l.X1 + l.Y2 - l.Y1
	}

	arms := make(map[Point]Arms, size)
	for _, l := range w.Lines {
		for x := l.X1; x <= l.X2 && l.X1 < l.X2; x++ {
			arms[Point{x, l.Y1}] |= armsAt(x, l.X1, l.X2, ArmW, ArmE)
		}

		for y := l.Y1; y <= l.Y2 && l.Y1 < l.Y2; y++ {
			arms[Point{l.X1, y}] |= armsAt(y, l.Y1, l.Y2, ArmN, ArmS)
		}
	}

	before := make(map[Point]Point, size)
	before[from] = from

	for todo := append(make([]Point, 0, size), from); len(todo) > 0; todo = todo[1:] {
		at := todo[0]
		here := arms[at]
		for side, p := range [...]Point{{at.X, at.Y - 1}, {at.X + 1, at.Y}, {at.X, at.Y + 1}, {at.X - 1, at.Y}} {
			if here&(1<<side) == 0 {
				continue
			}

			if _, seen := before[p]; !seen {
				before[p] = at
				todo = append(todo, p)
			}
		}
	}

	return before
}

// walkBack follows the predecessors from p and returns the path that leads to p, or nil if p was not reached.
func walkBack(before map[Point]Point, p Point) []Point {
	if _, reached := before[p]; !reached {
		return nil
	}

	path := []Point{p}
	for before[p] != p {
		p = before[p]
		path = append(path, p)
	}

	slices.Reverse(path)
	return path
}

// From returns the cells of the wire that connect the boxes for which inside is true with their importers and exporters
// outside.
func (w *Wire) From(inside func(box int) bool) []Point {
	var out []Point
	for _, a := range w.Ends {
		if !inside(a.Box) {
			continue
		}

		var before map[Point]Point
		for _, b := range w.Ends {
			if !inside(b.Box) && ((a.Imports && b.Exports) || (a.Exports && b.Imports)) {
				if before == nil {
					before = w.predecessors(a.Point)
				}
				out = append(out, walkBack(before, b.Point)...)
			}
		}
	}

	return out
}
