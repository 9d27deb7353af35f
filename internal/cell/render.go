package cell

import (
	"fmt"
	"image/color"
	"sort"
	"strings"

	uv "github.com/charmbracelet/ultraviolet"
)

// Render returns the grid as text with escape sequences, one line per row. Trailing spaces without style are omitted.
func (g *Grid) Render() string {
	var b strings.Builder
	b.Grow(g.area.W * g.area.H * 2)
	for y := range g.area.H {
		if y > 0 {
			b.WriteByte('\n')
		}
		renderRow(&b, g.row(y))
	}

	return b.String()
}

// row returns the part of a row that belongs to the grid, or nil if the row is outside of it.
func (g *Grid) row(y int) uv.Line {
	at := y + g.area.Y
	if at < g.clip.Y || at >= g.clip.Y+g.clip.H {
		return nil
	}
	return g.lines[at][g.clip.X : g.clip.X+g.clip.W]
}

// renderRow writes the text of a row to b, without trailing blanks, and with an escape sequence wherever the style
// changes. It resets the style at the end.
func renderRow(b *strings.Builder, row uv.Line) {
	var pen Style
	for i := range row[:trimmedLength(row)] {
		c := &row[i]
		if c.Width == 0 {
			continue // the second half of a wide character
		}

		if c.Style != pen {
			b.WriteString(c.Style.Diff(&pen))
			pen = c.Style
		}

		b.WriteString(c.Content)
	}

	if !pen.IsZero() {
		b.WriteString("\x1b[m")
	}
}

// trimmedLength returns the length of a row without its trailing unstyled spaces.
func trimmedLength(row uv.Line) int {
	n := len(row)
	for n > 0 && row[n-1].Content == " " && row[n-1].Style == (Style{}) {
		n--
	}
	return n
}

// Plain returns the text of the grid, without trailing spaces.
func (g *Grid) Plain() string {
	var b strings.Builder
	for y := range g.area.H {
		if y > 0 {
			b.WriteByte('\n')
		}

		var row strings.Builder
		for _, c := range g.row(y) {
			row.WriteString(c.Content)
		}

		b.WriteString(strings.TrimRight(row.String(), " "))
	}

	return b.String()
}

// Styles returns a picture of the grid with one letter for the style of each cell, followed by a legend. A cell without
// style is a space. The letters are assigned in the order of the style descriptions, so that a small change of the
// screen causes a small change of the output.
func (g *Grid) Styles() string {
	names := map[string]bool{}
	for y := range g.area.H {
		for _, c := range g.row(y) {
			names[Describe(c.Style)] = true
		}
	}

	delete(names, "")
	sorted := make([]string, 0, len(names))
	for n := range names {
		sorted = append(sorted, n)
	}

	sort.Strings(sorted)
	letter := map[string]byte{"": ' '}
	for i, n := range sorted {
		letter[n] = legendLetters[min(i, len(legendLetters)-1)]
	}

	var b strings.Builder
	for y := range g.area.H {
		row := make([]byte, 0, g.area.W)
		for _, c := range g.row(y) {
			row = append(row, letter[Describe(c.Style)])
		}
		b.WriteString(strings.TrimRight(string(row), " ") + "\n")
	}

	for _, n := range sorted {
		fmt.Fprintf(&b, "%c = %s\n", letter[n], n)
	}

	return b.String()
}

const legendLetters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789!$%&()*+,-./:;<=>?@[]^_{|}~#"

// Describe returns a description of a style, such as "fg=#d0d0d0 bold". It returns "" for the zero style.
func Describe(s Style) string {
	var parts []string
	add := func(name string, c color.Color) {
		if c != nil {
			parts = append(parts, name+"="+hexColor(c))
		}
	}

	add("fg", s.Fg)
	add("bg", s.Bg)

	for _, a := range attributeNames {
		if s.Attrs&a.bit != 0 {
			parts = append(parts, a.name)
		}
	}

	if s.Underline != uv.UnderlineNone {
		parts = append(parts, underlineNames[s.Underline])
		add("ul", s.UnderlineColor)
	}

	return strings.Join(parts, " ")
}

var attributeNames = []struct {
	bit  uint8
	name string
}{
	{uv.AttrBold, "bold"},
	{uv.AttrFaint, "faint"},
	{uv.AttrItalic, "italic"},
	{uv.AttrBlink, "blink"},
	{uv.AttrReverse, "reverse"},
	{uv.AttrStrikethrough, "strike"},
}

var underlineNames = map[uv.Underline]string{
	uv.UnderlineSingle: "underline", uv.UnderlineDouble: "double", uv.UnderlineCurly: "curly",
	uv.UnderlineDotted: "dotted", uv.UnderlineDashed: "dashed",
}

func hexColor(c color.Color) string {
	r, g, b, _ := c.RGBA()
	return fmt.Sprintf("#%02x%02x%02x", r>>8, g>>8, b>>8)
}
