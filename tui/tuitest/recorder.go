package tuitest

import (
	"strings"

	"github.com/roboconf/workbench/internal/cell"
)

// Recorder is a [cell.Observer] that keeps the texts of one frame. The zero value is empty.
type Recorder struct {
	// Texts are the drawn texts in order, without lines and borders.
	Texts []Text
	// Overlaps are the pairs of texts that share a cell. The second text of a pair was drawn over the first.
	Overlaps [][2]string

	// the text that occupies each cell, by row and column: its index in Texts plus 1, or 0 for none
	owners map[int][]int
}

// Text is a text that was drawn.
type Text struct {
	X, Y int
	Text string
	// Clip is the area to which it was limited.
	Clip cell.Rect
	// Covered reports that its first cell was filled afterwards.
	Covered bool
}

// Clipped reports whether a text ends beyond the right edge of its area.
func (t Text) Clipped() bool {
	return t.X+cell.Width(strings.TrimRight(t.Text, " ")) > t.Clip.X+t.Clip.W
}

// Put records a text, and the texts that it overwrites. Lines and borders may be overwritten.
func (r *Recorder) Put(x, y int, text string, clip cell.Rect) {
	if y < clip.Y || y >= clip.Y+clip.H {
		return
	}

	for _, owner := range r.ownersOf(x, y, cell.Width(text), clip) {
		if owner > 0 {
			r.Overlaps = append(r.Overlaps, [2]string{r.Texts[owner-1].Text, text})
			break
		}
	}

	words := strings.TrimFunc(text, isLineOrBlank)
	if words == "" {
		return
	}

	r.Texts = append(r.Texts, Text{X: x, Y: y, Text: text, Clip: clip})
	owners := r.ownersOf(x+cell.Width(text[:strings.Index(text, words)]), y, cell.Width(words), clip)
	for i := range owners {
		owners[i] = len(r.Texts)
	}
}

// ownersOf returns the part of r.owners for n cells that start at x and y, limited to clip.
func (r *Recorder) ownersOf(x, y, n int, clip cell.Rect) []int {
	area := clip.Intersect(cell.Rect{X: x, Y: y, W: n, H: 1})
	if area.Empty() {
		return nil
	}

	if r.owners == nil {
		r.owners = map[int][]int{}
	}

	r.owners[y] = append(r.owners[y], make([]int, max(0, area.X+area.W-len(r.owners[y])))...)
	return r.owners[y][area.X : area.X+area.W]
}

// isLineOrBlank reports whether a character is a blank or in the Unicode block "Box Drawing".
func isLineOrBlank(c rune) bool { return c == ' ' || (c >= 0x2500 && c <= 0x257f) }

// Fill frees the cells of an area, because a dialog or a popup may cover what is below it.
func (r *Recorder) Fill(area cell.Rect) {
	for i, t := range r.Texts {
		r.Texts[i].Covered = t.Covered || area.Contains(max(t.X, t.Clip.X), t.Y)
	}

	for y := area.Y; y < area.Y+area.H; y++ {
		clear(r.ownersOf(area.X, y, area.W, area))
	}
}

// Join returns texts as a user reads them. It puts a space between two texts, unless the second continues the first in
// the same row.
func Join(texts []Text) string {
	var b strings.Builder
	for i, t := range texts {
		if i > 0 && (texts[i-1].Y != t.Y || texts[i-1].X+cell.Width(texts[i-1].Text) != t.X) {
			b.WriteByte(' ')
		}
		b.WriteString(t.Text)
	}

	return b.String()
}
