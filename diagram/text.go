package diagram

import (
	"strings"

	"github.com/roboconf/workbench/internal/cell"
)

// Charset contains the characters for lines.
type Charset struct {
	Light, Heavy, Dashed [16]string // indexed by Arms
	Head                 [4]string  // arrow heads, indexed by Side
	Both                 [4]string  // arrow heads of ends that also import
	Self                 string     // the symbol for boxes that import their own exports
}

// Unicode uses box drawing characters.
func Unicode() *Charset {
	light := [16]string{" ", "╵", "╶", "└", "╷", "│", "┌", "├", "╴", "┘", "─", "┴", "┐", "┤", "┬", "┼"}
	c := &Charset{
		Light:  light,
		Dashed: light,
		Heavy:  [16]string{" ", "╹", "╺", "┗", "╻", "┃", "┏", "┣", "╸", "┛", "━", "┻", "┓", "┫", "┳", "╋"},
		Head:   [4]string{"▴", "▸", "▾", "◂"},
		Both:   [4]string{"↕", "↔", "↕", "↔"},
		Self:   "↺",
	}

	c.Dashed[verticalArms] = "┆"
	c.Dashed[horizontalArms] = "┄"
	return c
}

// ASCII uses only ASCII characters.
func ASCII() *Charset {
	c := &Charset{Head: [4]string{"^", ">", "v", "<"}, Both: [4]string{"X", "X", "X", "X"}, Self: "@"}
	for a := range c.Light {
		c.Light[a] = "+"
		c.Heavy[a] = "#"
		c.Dashed[a] = "+"
	}

	c.Light[verticalArms] = "|"
	c.Heavy[verticalArms] = "#"
	c.Dashed[verticalArms] = ":"
	c.Light[horizontalArms] = "-"
	c.Heavy[horizontalArms] = "="
	c.Dashed[horizontalArms] = "."
	c.Light[0] = " "
	c.Heavy[0] = " "
	c.Dashed[0] = " "

	return c
}

// Glyph returns the character of a cell. heavy selects bold lines.
func (c *Charset) Glyph(x Cell, heavy bool) string {
	switch {
	case x.Head && x.Both:
		return c.Both[x.Side]
	case x.Head:
		return c.Head[x.Side]
	case heavy:
		return c.Heavy[x.Arms]
	case x.Dashed:
		return c.Dashed[x.Arms]
	}

	return c.Light[x.Arms]
}

// Text returns the picture as text, without state glyphs.
func (p *Picture) Text(c *Charset) string {
	g := cell.New(p.W, p.H)
	p.Cells(cell.Rect{W: p.W, H: p.H}, func(x Cell) { g.Put(x.X, x.Y, c.Glyph(x, false), cell.Style{}) })
	for i := range p.Boxes {
		for _, t := range p.Boxes[i].Texts {
			g.Put(t.X, t.Y, t.Text, cell.Style{})
		}

		if at, ok := p.Boxes[i].SelfAt(); ok {
			g.Put(at.X, at.Y, c.Self, cell.Style{})
		}
	}

	for _, n := range p.Notes {
		g.Put(n.X, n.Y, n.Text, cell.Style{})
	}

	return strings.TrimRight(g.Plain(), "\n") + "\n"
}

// SelfAt returns the position on the top border of the symbol that marks a box as importing its own exports. It returns
// false if the box does not import them, or is too narrow for the symbol.
func (b *Box) SelfAt() (Point, bool) {
	return Point{b.X + b.W - 2, b.Y}, b.Self && b.W > 4
}
