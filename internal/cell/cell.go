// Package cell provides the grid of terminal cells that panes draw into.
package cell

import (
	"slices"

	uv "github.com/charmbracelet/ultraviolet"
)

// Style contains the colours and attributes of a cell. Panes use the styles of tui/theme.
type Style = uv.Style

// Rect is a rectangle of cells.
type Rect struct{ X, Y, W, H int }

// Empty reports whether the rectangle contains no cell.
func (r Rect) Empty() bool { return r.W <= 0 || r.H <= 0 }

// Contains reports whether a cell is in the rectangle.
func (r Rect) Contains(x, y int) bool {
	return x >= r.X && y >= r.Y && x < r.X+r.W && y < r.Y+r.H
}

// Inset removes a border of n cells on each side.
func (r Rect) Inset(n int) Rect {
	return Rect{r.X + n, r.Y + n, max(0, r.W-2*n), max(0, r.H-2*n)}
}

// Intersect returns the common part of two rectangles.
func (r Rect) Intersect(o Rect) Rect {
	x := max(r.X, o.X)
	y := max(r.Y, o.Y)
	return Rect{x, y, max(0, min(r.X+r.W, o.X+o.W)-x), max(0, min(r.Y+r.H, o.Y+o.H)-y)}
}

// Grid is a rectangle of cells, or a view of a part of one. Drawing outside of it has no effect. Coordinates start at
// 0, 0.
type Grid struct {
	lines []uv.Line
	// area is the rectangle of this view, in the coordinates of lines. Its origin may be outside of clip.
	area Rect
	clip Rect // the cells that may be changed, in coordinates of lines

	observer Observer // nil for none
}

// Observer is told what is drawn on a grid and on its views, in the coordinates of the whole grid.
type Observer interface {
	// Put receives a text, of which only the part inside of clip is drawn.
	Put(x, y int, text string, clip Rect)
	// Fill receives a rectangle whose cells are all replaced.
	Fill(area Rect)
}

// Observe sets the observer of the grid and of the views that Sub returns afterwards. Passing nil removes the observer.
func (g *Grid) Observe(o Observer) { g.observer = o }

// New returns an empty grid.
func New(w, h int) *Grid {
	w = max(w, 0)
	h = max(h, 0)
	all := Rect{0, 0, w, h}
	return &Grid{lines: uv.NewScreenBuffer(w, h).Lines, area: all, clip: all}
}

// Size returns width and height.
func (g *Grid) Size() (w, h int) { return g.area.W, g.area.H }

// Bounds returns the rectangle of the whole grid, starting at 0, 0.
func (g *Grid) Bounds() Rect { return Rect{0, 0, g.area.W, g.area.H} }

// Buffer returns the whole grid for the terminal library, with the given lines marked as changed. If changed is nil, it
// marks all lines. The result is valid until something is drawn again.
func (g *Grid) Buffer(changed []int) *uv.RenderBuffer {
	b := &uv.RenderBuffer{Buffer: &uv.Buffer{Lines: g.lines}, Touched: make([]*uv.LineData, len(g.lines))}
	every := uv.LineData{LastCell: g.area.W}
	for y := range b.Touched {
		if changed == nil || slices.Contains(changed, y) {
			b.Touched[y] = &every
		}
	}

	return b
}

// CopyFrom overwrites g with another whole grid of the same size. It returns the indexes of the lines that differed.
// The result is never nil.
func (g *Grid) CopyFrom(other *Grid) []int {
	changed := []int{}
	for y, line := range other.lines {
		if !slices.Equal(g.lines[y], line) {
			copy(g.lines[y], line)
			changed = append(changed, y)
		}
	}

	return changed
}

// Sub returns a view of a part of the grid, which may extend beyond the grid.
func (g *Grid) Sub(r Rect) *Grid {
	at := Rect{g.area.X + r.X, g.area.Y + r.Y, max(r.W, 0), max(r.H, 0)}
	return &Grid{lines: g.lines, area: at, clip: g.clip.Intersect(at), observer: g.observer}
}

// Clear replaces all cells by spaces without style.
func (g *Grid) Clear() { g.Fill(g.Bounds(), " ", Style{}) }

// At returns the text and the style of a cell. The text is "" for the second half of a wide character.
func (g *Grid) At(x, y int) (string, Style) {
	x += g.area.X
	y += g.area.Y
	if !g.clip.Contains(x, y) {
		return "", Style{}
	}

	c := &g.lines[y][x]
	return c.Content, c.Style
}

// Put writes text from column x on line y, and returns the column after it. It supports wide graphemes, and replaces
// control characters.
func (g *Grid) Put(x, y int, text string, s Style) int {
	row := y + g.area.Y
	if g.observer != nil {
		g.observer.Put(x+g.area.X, row, text, g.clip)
	}

	if row < g.clip.Y || row >= g.clip.Y+g.clip.H {
		return x + Width(text)
	}

	line := g.lines[row]
	left := g.clip.X
	right := g.clip.X + g.clip.W
	col := x + g.area.X
	for len(text) > 0 {
		if b := text[0]; b >= ' ' && b < 0x7f && isFirstByteStandalone(text) {
			if col >= left && col < right {
				setASCII(line, col, b, s)
			}
			col++
			text = text[1:]
			continue
		}

		part, shown, width := nextGrapheme(text)
		text = text[len(part):]
		setGrapheme(line, col, left, right, shown, width, s)
		col += width
	}

	return col - g.area.X
}

// isFirstByteStandalone reports whether the first byte is a grapheme by itself, because the next byte cannot combine
// with it.
func isFirstByteStandalone(text string) bool { return len(text) < 2 || text[1] < 0x80 }

// setASCII writes an ASCII character. If it overwrites half of a wide character, the other half becomes blank.
func setASCII(line uv.Line, x int, b byte, s Style) {
	if line[x].Width == 1 {
		line[x] = uv.Cell{Content: ascii[b : b+1], Style: s, Width: 1}
		return
	}
	line.Set(x, &uv.Cell{Content: ascii[b : b+1], Style: s, Width: 1})
}

// setGrapheme writes a grapheme at column x, clipped to the columns from left up to right. A wide grapheme that is only
// partly visible becomes blank.
func setGrapheme(line uv.Line, x, left, right int, shown string, width int, s Style) {
	if width == 0 {
		appendCombiningMark(line, x-1, left, right, shown)
		return
	}

	if x >= left && x+width <= right {
		line.Set(x, &uv.Cell{Content: shown, Style: s, Width: width})
		return
	}

	for i := max(x, left); i < min(x+width, right); i++ {
		line.Set(i, &uv.Cell{Content: " ", Style: s, Width: 1})
	}
}

// appendCombiningMark adds a combining character to the cell at column x.
func appendCombiningMark(line uv.Line, x, left, right int, mark string) {
	if x >= left && x < right && line[x].Width == 1 {
		line[x].Content += mark
	}
}

// Fill sets all cells of a rectangle to a grapheme. It uses a space unless the grapheme is one column wide.
func (g *Grid) Fill(r Rect, grapheme string, s Style) {
	part, shown, width := nextGrapheme(grapheme)
	if part == "" || width != 1 {
		shown = " "
	}

	cell := uv.Cell{Content: shown, Style: s, Width: 1}
	area := g.clip.Intersect(Rect{g.area.X + r.X, g.area.Y + r.Y, r.W, r.H})
	if g.observer != nil {
		g.observer.Fill(area)
	}

	for y := area.Y; y < area.Y+area.H; y++ {
		line := g.lines[y]
		for x := area.X; x < area.X+area.W; x++ {
			if line[x].Width == 1 {
				line[x] = cell
			} else {
				line.Set(x, &cell)
			}
		}
	}
}

// Restyle changes the style of cells and keeps their text.
func (g *Grid) Restyle(r Rect, change func(Style) Style) {
	area := g.clip.Intersect(Rect{g.area.X + r.X, g.area.Y + r.Y, r.W, r.H})
	for y := area.Y; y < area.Y+area.H; y++ {
		line := g.lines[y]
		for x := area.X; x < area.X+area.W; x++ {
			line[x].Style = change(line[x].Style)
		}
	}
}
