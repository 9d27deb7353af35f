package export

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/roboconf/workbench/diagram"
)

// The size of a cell and the margin around the picture, in pixels.
const (
	cellW, cellH   = 8, 18
	margin         = 12
	titleHeight    = 28
	baselineOffset = 13 // the offset of the text baseline in a cell
	jointRadius    = 3
)

// styleSheet is the CSS of the image. It is dark on light, with enough contrast for reading and printing.
const styleSheet = `
text { font: 13px ui-monospace, "DejaVu Sans Mono", Menlo, Consolas, monospace; fill: #1f2933; white-space: pre; }
.headline { font: bold 15px system-ui, "DejaVu Sans", sans-serif; }
.box rect { fill: #ffffff; stroke: #52606d; stroke-width: 1.2; }
.depth0 > rect { fill: #f3f6f9; }
.depth1 > rect { fill: #ffffff; }
.depth2 > rect { fill: #f8fafc; }
.depth0 > .name { font-weight: bold; }
.title { stroke: #ffffff; stroke-width: 10px; stroke-linejoin: round; paint-order: stroke; }
.kind { fill: #0b6e63; }
.detail { fill: #52606d; }
.wire path { fill: none; stroke: #2b6cb0; stroke-width: 1.4; }
.wire .dashed { stroke-dasharray: 5 4; }
.wire polygon { fill: #2b6cb0; }
.wire:hover path { stroke-width: 3; }
.self { fill: #2b6cb0; }
`

// SVG writes the picture as an image with a light background. Element IDs are derived from the IDs in the graph, so
// that a small change of the graph is a small change of the document.
func SVG(w io.Writer, g diagram.Graph, o Options) error {
	g.Nodes = slices.Clone(g.Nodes)
	p := layout(g, o)
	var b bytes.Buffer
	d := svgWriter{out: &b, p: p, names: map[string]string{}}
	for _, n := range g.Nodes {
		d.names[n.ID] = n.Name
	}

	width := p.W*cellW + 2*margin
	height := p.H*cellH + 2*margin + titleHeight
	d.printf("<?xml version=\"1.0\"?>\n<svg width=\"%d\" height=\"%d\" viewBox=\"0 0 %[1]d %[2]d\" xmlns=\"http://www.w3.org/2000/svg\""+
		" role=\"img\" aria-labelledby=\"title desc\">\n", width, height)
	d.writeElement("title", "title", o.title())
	d.writeElement("desc", "desc", altText(g, p))
	d.printf("<style>%s</style>\n<rect width=\"%d\" height=\"%d\" fill=\"#ffffff\"/>\n", styleSheet, width, height)
	d.writeText(margin, margin+14, "headline", o.title())
	d.printf("<g transform=\"translate(%d,%d)\">\n", margin, margin+titleHeight)
	d.writeBoxes()

	for i := range p.Wires {
		d.writeWire(&p.Wires[i])
	}

	for _, n := range p.Notes {
		d.writeText(n.X*cellW, n.Y*cellH+baselineOffset, "detail title", n.Text)
	}

	d.printf("</g>\n</svg>\n")
	_, err := w.Write(b.Bytes())
	return err
}

// altText returns a text alternative for users who cannot see the picture.
func altText(g diagram.Graph, p *diagram.Picture) string {
	edges := 0
	for _, e := range g.Edges {
		if e.From != e.To {
			edges++
		}
	}

	text := fmt.Sprintf("%d boxes, %d imports. ", len(p.Boxes), edges)
	const limit = 40
	for i, e := range g.Edges {
		if i == limit {
			return text + "And more."
		}
		text += e.From + " needs " + e.To + ". "
	}

	return strings.TrimSpace(text)
}

// svgWriter builds the elements of an SVG document.
type svgWriter struct {
	out   *bytes.Buffer
	p     *diagram.Picture
	names map[string]string
}

// printf writes markup. The caller must escape user text with escapeXML.
func (d *svgWriter) printf(format string, args ...any) { fmt.Fprintf(d.out, format, args...) }

// writeElement writes an element that has an ID and contains only text.
func (d *svgWriter) writeElement(name, id, text string) {
	d.printf("<%s id=%q>%s</%s>\n", name, id, escapeXML(text), name)
}

func (d *svgWriter) writeText(x, y int, class, s string) {
	d.printf("<text x=\"%d\" y=\"%d\" class=%q>%s</text>\n", x, y, class, escapeXML(s))
}

// writeBoxes writes all boxes. Containers come before their contents, so that inner boxes are drawn on top.
func (d *svgWriter) writeBoxes() {
	for i := range d.p.Boxes {
		b := &d.p.Boxes[i]
		d.printf("<g id=%q class=\"box depth%d\">\n", boxID(b.ID), min(b.Depth, 2))
		d.printf("<title>%s</title>\n", escapeXML(b.ID))

		if !b.Bare {
			d.printf("<rect x=\"%d\" y=\"%d\" width=\"%d\" height=\"%d\" rx=\"5\"/>\n",
				centerX(b.X), centerY(b.Y), (b.W-1)*cellW, (b.H-1)*cellH)
		}

		for _, t := range b.Texts {
			class := map[diagram.TextKind]string{
				diagram.Name:   "name",
				diagram.Kind:   "kind",
				diagram.Detail: "detail",
				diagram.Role:   "detail",
			}[t.Kind]

			if t.Y == b.Y && !b.Bare {
				class += " title" // the title on the border of a container
			}

			d.writeText(t.X*cellW, t.Y*cellH+13, class, t.Text)
		}

		if at, ok := b.SelfAt(); ok {
			d.writeText(at.X*cellW, at.Y*cellH+13, "self", diagram.Unicode().Self)
		}

		d.printf("</g>\n")
	}
}

// writeWire writes a wire with its arrow heads.
func (d *svgWriter) writeWire(w *diagram.Wire) {
	d.printf("<g class=\"wire\">\n")
	d.printf("<title>%s</title>\n", escapeXML(strings.Join(w.Labels, ", ")))

	var solid, dashed strings.Builder
	for _, l := range w.Lines {
		path := &solid
		if l.Dashed {
			path = &dashed
		}
		fmt.Fprintf(path, "M%d %dL%d %d", centerX(l.X1), centerY(l.Y1), centerX(l.X2), centerY(l.Y2))
	}

	if solid.Len() > 0 {
		d.printf("<path d=%q/>\n", solid.String())
	}
	if dashed.Len() > 0 {
		d.printf("<path class=\"dashed\" d=%q/>\n", dashed.String())
	}

	for _, j := range w.Joints {
		d.printf("<circle class=\"self\" cx=\"%d\" cy=\"%d\" r=\"%d\"/>\n", centerX(j.X), centerY(j.Y), jointRadius)
	}

	for _, e := range w.Ends {
		if e.Exports {
			d.writeArrowHead(e)
		}
	}

	d.printf("</g>\n")
}

// writeArrowHead writes an arrow head whose tip is on the border.
func (d *svgWriter) writeArrowHead(e diagram.End) {
	x := centerX(e.X)
	y := centerY(e.Y)
	dx, dy := arrowBaseDirection(e)
	ox := dy * arrowHalfWidth
	oy := dx * arrowHalfWidth

	dx = dx * arrowLength
	dy = dy * arrowLength
	d.printf("<polygon points=\"%d,%d %d,%d %d,%d\"/>\n", x, y, x+dx-ox, y+dy-oy, x+dx+ox, y+dy+oy)
}

// The length of an arrow head and half of its width, in pixels.
const arrowLength, arrowHalfWidth = 8, 4

// arrowBaseDirection returns the direction from the tip of an arrow head to its base, as a unit vector.
func arrowBaseDirection(e diagram.End) (dx, dy int) {
	side := e.Side
	if e.Inside {
		side = (side + 2) % 4
	}

	switch side {
	case diagram.North:
		return 0, -1
	case diagram.South:
		return 0, 1
	case diagram.West:
		return -1, 0
	}

	return 1, 0
}

// centerX and centerY return the centre of a cell in pixels.
func centerX(x int) int { return x*cellW + cellW/2 }
func centerY(y int) int { return y*cellH + cellH/2 }

// boxID returns a valid XML name for the ID of a box; different IDs have different names.
func boxID(id string) string {
	var b strings.Builder
	b.WriteString("box-")
	for i := range len(id) {
		switch c := id[i]; {
		case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', '0' <= c && c <= '9', c == '-':
			b.WriteByte(c)
		case c == '/':
			b.WriteByte('.')
		default:
			fmt.Fprintf(&b, "_%02x", c)
		}
	}

	return b.String()
}

// escapeXML escapes text for XML. Characters that XML does not allow become blanks.
func escapeXML(s string) string {
	s = strings.Map(func(r rune) rune {
		if r == '\t' || (r >= ' ' && r <= 0xd7ff && r != 0xfffd) || (r >= 0xe000 && r <= 0xfffd) || r >= 0x10000 {
			return r
		}
		return ' '
	}, strings.ToValidUTF8(s, "?"))
	return strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;").Replace(s)
}
