package diagram

import "github.com/roboconf/workbench/internal/cell"

// The maximum widths of texts, in cells.
const (
	maxName        = 28
	maxDetail      = 36
	maxDots        = 6
	maxDetailLines = 4 // lines per detail
)

// label is the text in a box. The first line is the name, followed by the glyph of the state and the kind.
type label struct {
	lines []labelLine
	width int
}

// labelLine is one line of a label.
type labelLine struct {
	text     string
	hasMark  bool   // the text is followed by a space and the state glyph
	dotCount int    // the number of state glyphs before the text; a space follows them
	tag      string // shown after the state glyph
	tail     string // shown after the tag
	kind     TextKind
}

// width returns the number of terminal cells that the line needs, including its mark, dots, tag and tail.
func (l labelLine) width() int {
	w := cell.Width(l.text)
	if l.hasMark {
		w += 2
	}

	if l.dotCount > 0 {
		w += l.dotCount + 1
	}
	if l.tag != "" {
		w += 1 + cell.Width(l.tag)
	}
	if l.tail != "" {
		w += 1 + cell.Width(l.tail)
	}

	return w
}

// labelOf returns the text that is shown for a node at a zoom, in a window of this width.
func labelOf(n *node, z Zoom, window int) label {
	var b label

	if n.src == nil {
		return b
	}

	title := labelLine{text: truncate(n.src.Name, maxName), hasMark: n.src.Mark, tag: n.src.Tag}
	if z == Details {
		title.tail = truncate(n.src.Kind, maxName)
	}

	b.addLine(title)

	if z == Machines && len(n.hidden) > 0 {
		l := labelLine{text: truncate(n.src.Summary, maxDetail), kind: Detail}
		if n.src.Mark {
			l.dotCount = min(len(n.hidden), maxDots)
		}
		b.addLine(l)
	}

	if z == Details {
		for _, text := range n.src.Lines {
			for _, part := range wrapDetail(text, min(max(window-14, 20), maxDetail)) {
				b.addLine(labelLine{text: part, kind: Detail})
			}
		}
	}

	return b
}

func (b *label) addLine(l labelLine) {
	b.lines = append(b.lines, l)
	b.width = max(b.width, l.width(), 1)
}

// wrapDetail wraps a long detail into at most maxDetailLines lines of width cells.
func wrapDetail(text string, width int) []string {
	lines := cell.Wrap(text, width-2)
	if len(lines) > maxDetailLines {
		lines = lines[:maxDetailLines]
		lines[maxDetailLines-1] = truncate(lines[maxDetailLines-1]+" ...", width-2)
	}

	for i := range lines {
		if i > 0 {
			lines[i] = "  " + lines[i]
		}
		lines[i] = truncate(lines[i], width)
	}

	return lines
}

// truncate shortens a text to w cells. It marks the cut with two dots, which every terminal can show.
func truncate(text string, w int) string { return cell.Cut(text, w, "..") }

// addToBox adds the texts of the label to a box. The first line starts at title, and the second line at rest.
func (b label) addToBox(box *Box, title, rest Point) {
	for i, l := range b.lines {
		at := Point{rest.X, rest.Y + i - 1}
		if i == 0 {
			at = title
		}

		if l.dotCount > 0 {
			box.Dots = at
			box.DotCount = l.dotCount
			at.X += l.dotCount + 1
		}

		box.Texts = append(box.Texts, Text{at, l.kind, l.text})
		at.X += cell.Width(l.text)
		if l.hasMark {
			box.Mark = Point{at.X + 1, at.Y}
			box.HasMark = true
			at.X += 2
		}

		if l.tag != "" {
			box.Texts = append(box.Texts, Text{Point{at.X + 1, at.Y}, Tag, l.tag})
			at.X += 1 + cell.Width(l.tag)
		}

		if l.tail != "" {
			box.Texts = append(box.Texts, Text{Point{at.X + 1, at.Y}, Kind, l.tail})
		}
	}
}
