package overview

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/diagram"
	"github.com/roboconf/workbench/internal/cell"
)

// signWidth is the room for a sign at the end of the first line of a framed box, including the space before it.
const signWidth = 2

// content is the text of a box.
type content struct {
	caption caption
	sign    string          // is drawn in the top right corner, inside the frame
	lines   []diagram.Badge // the lines below the caption
}

// contentOf returns what the box of a node says in a style. maxWidth limits the width of the text.
func (s style) contentOf(n diagram.Node, maxWidth int) content {
	maxWidth = min(maxWidth, s.maxTextWidth)
	if !s.isFramed() || n.Shape != diagram.Boxed {
		return content{caption: captionOf(n, maxWidth)}
	}

	var c content
	hasLines := s.form >= small && n.Card.Role != ""
	all := n.Badges
	tag := ""

	n.Badges = nil
	for _, b := range all {
		switch {
		case b.Kind == diagram.Sign:
			c.sign = b.Text
		case b.Kind == diagram.Tag && hasLines:
			tag = b.Text
		default:
			n.Badges = append(n.Badges, b)
		}
	}

	c.caption = captionOf(n, maxWidth)
	if hasLines {
		c.lines = s.linesOf(n, tag, max(c.width(), s.minTextWidth))
	}

	for i, line := range c.lines {
		c.lines[i].Text = elideMiddle(line.Text, max(maxWidth, c.caption.width()))
	}

	return c
}

// linesOf returns the lines below the caption of a node, whose box has room for width cells anyway. A tag takes the
// place of the source, or of the role if the form has no line for the source.
func (s style) linesOf(n diagram.Node, tag string, width int) []diagram.Badge {
	role := diagram.Badge{Kind: diagram.Role, Text: roleWithPort(n.Card)}
	if s.omitPort && cell.Width(role.Text) > width {
		role.Text = n.Card.Role
	}

	source := diagram.Badge{Kind: diagram.Detail, Text: n.Card.Source}
	status := diagram.Badge{Kind: diagram.Status, Text: n.Card.Status}
	hasStates := slices.ContainsFunc(n.Badges, func(b diagram.Badge) bool { return b.Kind == diagram.States })

	var lines []diagram.Badge
	tagAt := 0
	switch {
	case s.form == large:
		lines = []diagram.Badge{role, source, status}
		tagAt = 1
	case s.form == medium && hasStates:
		lines = []diagram.Badge{role, status}
	case s.form == medium:
		lines = []diagram.Badge{role, source}
	default:
		lines = []diagram.Badge{role}
	}

	if tag != "" {
		lines[tagAt] = diagram.Badge{Kind: diagram.Tag, Text: tag}
	}

	return slices.DeleteFunc(lines, func(b diagram.Badge) bool { return b.Text == "" })
}

func roleWithPort(c diagram.Card) string { return strings.TrimSpace(c.Role + " " + c.Port) }

// width returns the width of the longest line.
func (c content) width() int {
	w := c.caption.width()
	if c.sign != "" {
		w += signWidth
	}

	for _, line := range c.lines {
		w = max(w, cell.Width(line.Text))
	}

	return w
}

// minSize returns the minimum size of a node on the screen.
func (s style) minSize(n diagram.Node, c content) (w, h int) {
	switch {
	case n.Shape != diagram.Boxed:
		return c.width(), 1
	case s.isFramed():
		return max(c.width(), s.minTextWidth) + s.padding.left + s.padding.right + 2, len(c.lines) + 2*s.padding.vertical + 3
	}

	return c.width() + 2, 1
}

// textsIn returns the texts of a box at their positions. In the flow Down, a caption without further lines is centred.
func (s style) textsIn(r cell.Rect, c content) (texts []diagram.Text) {
	start := diagram.Point{X: r.X + (r.W-c.width())/2, Y: r.Y + (r.H-1)/2}
	if len(c.lines) > 0 || (s.flow == diagram.Right && r.H > 1) {
		start = diagram.Point{X: r.X + 1 + s.padding.left, Y: r.Y + 1 + s.padding.vertical}
	}

	at := start
	for _, part := range c.caption {
		texts = append(texts, diagram.Text{Point: at, Kind: part.Kind, Text: part.Text})
		at.X += cell.Width(part.Text) + 1
	}

	if c.sign != "" {
		at.X = r.X + r.W - 2 - s.padding.right
		texts = append(texts, diagram.Text{Point: at, Kind: diagram.Sign, Text: c.sign})
	}

	for i, line := range c.lines {
		at = diagram.Point{X: start.X, Y: start.Y + 1 + i}
		texts = append(texts, diagram.Text{Point: at, Kind: line.Kind, Text: line.Text})
	}

	return texts
}

// caption is the name of a node, followed by its badges.
type caption []diagram.Badge

// captionOf returns the caption of a node. It shortens the longest texts until the caption fits the width w, or until
// they would become unrecognizable. It drops a blank sign, which only reserves room in a frame.
func captionOf(n diagram.Node, w int) caption {
	const minimum = 5
	whole := append(caption{{Kind: diagram.Name, Text: n.Name}}, n.Badges...)
	whole = slices.DeleteFunc(whole, func(b diagram.Badge) bool { return b.Kind == diagram.Sign && b.Text == " " })

	c := slices.Clone(whole)
	for maximum := max(w, minimum); c.width() > w && maximum >= minimum; maximum-- {
		for i, b := range whole {
			if b.Kind != diagram.Kind && b.Kind != diagram.States {
				c[i].Text = elideMiddle(b.Text, maximum)
			}
		}
	}

	return c
}

// elideMiddle shortens a text to w cells by removing its middle, because names often differ only at their ends.
func elideMiddle(text string, w int) string {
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
