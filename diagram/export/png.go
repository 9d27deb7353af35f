package export

import (
	"cmp"
	"fmt"
	"image"
	"image/color"
	"image/draw"
	"image/png"
	"io"
	"slices"
	"sync"

	"golang.org/x/image/font"
	"golang.org/x/image/font/gofont/gomono"
	"golang.org/x/image/font/gofont/gomonobold"
	"golang.org/x/image/font/opentype"
	"golang.org/x/image/math/fixed"

	"github.com/roboconf/workbench/diagram"
)

// scale is the number of image pixels per SVG pixel, in each direction. It keeps text sharp in print and on
// projectors.
const scale = 2

// The colours are the same as in the SVG.
var (
	backgroundColor = image.NewUniform(color.RGBA{0xff, 0xff, 0xff, 0xff})
	textColor       = image.NewUniform(color.RGBA{0x1f, 0x29, 0x33, 0xff})
	mutedColor      = image.NewUniform(color.RGBA{0x52, 0x60, 0x6d, 0xff})
	kindColor       = image.NewUniform(color.RGBA{0x0b, 0x6e, 0x63, 0xff})
	wireColor       = image.NewUniform(color.RGBA{0x2b, 0x6c, 0xb0, 0xff})
	fillColors      = []*image.Uniform{
		image.NewUniform(color.RGBA{0xf3, 0xf6, 0xf9, 0xff}), backgroundColor,
		image.NewUniform(color.RGBA{0xf8, 0xfa, 0xfc, 0xff}),
	}
)

// loadFonts returns the regular and the bold font. It parses them only once.
var loadFonts = sync.OnceValues(func() ([2]*opentype.Font, error) {
	plain, err := opentype.Parse(gomono.TTF)
	if err != nil {
		return [2]*opentype.Font{}, fmt.Errorf("parse the font: %w", err)
	}

	bold, err := opentype.Parse(gomonobold.TTF)
	if err != nil {
		return [2]*opentype.Font{}, fmt.Errorf("parse the bold font: %w", err)
	}

	return [2]*opentype.Font{plain, bold}, nil
})

// PNG writes the picture as a PNG image.
func PNG(w io.Writer, g diagram.Graph, o Options) error {
	g.Nodes = slices.Clone(g.Nodes)

	p := layout(g, o)
	width := p.W*cellW + 2*margin
	height := p.H*cellH + 2*margin + titleHeight
	r, err := newCanvas(max(width, len([]rune(o.title()))*9+2*margin), height)
	if err != nil {
		return err
	}

	r.drawText(margin, margin+14, o.title(), textColor, true)
	r.dx = margin
	r.dy = margin + titleHeight

	for i := range p.Boxes {
		r.drawBox(&p.Boxes[i])
	}

	for i := range p.Wires {
		r.drawWire(&p.Wires[i])
	}

	for _, n := range p.Notes {
		x := n.X * cellW
		y := n.Y * cellH
		r.fillRect(x*scale, y*scale, (x+len([]rune(n.Text))*cellW)*scale, (y+cellH)*scale, backgroundColor)
		r.drawText(x, y+baselineOffset, n.Text, mutedColor, false)
	}

	if err := png.Encode(w, r.img); err != nil {
		return fmt.Errorf("write the image: %w", err)
	}

	return nil
}

// canvas is an image that is painted in the coordinates of the SVG.
type canvas struct {
	img         *image.RGBA
	plain, bold font.Face
	dx, dy      int // offset of the picture in the image
}

// newCanvas loads the fonts, and returns a canvas that is filled with the background colour. w and h are in SVG pixels,
// so the image is scale times larger.
func newCanvas(w, h int) (*canvas, error) {
	letters, err := loadFonts()
	if err != nil {
		return nil, err
	}

	r := &canvas{img: image.NewRGBA(image.Rect(0, 0, w*scale, h*scale))}
	for i, face := range []*font.Face{&r.plain, &r.bold} {
		*face, err = opentype.NewFace(letters[i], &opentype.FaceOptions{
			Size:    13 * scale,
			DPI:     72,
			Hinting: font.HintingFull,
		})
		if err != nil {
			return nil, fmt.Errorf("size the font: %w", err)
		}
	}

	draw.Draw(r.img, r.img.Bounds(), backgroundColor, image.Point{}, draw.Src)
	return r, nil
}

// fillRect paints a rectangle between two corners, in image pixels.
func (r *canvas) fillRect(x1, y1, x2, y2 int, c *image.Uniform) {
	at := image.Rect(x1, y1, x2, y2).Add(image.Pt(r.dx*scale, r.dy*scale))
	draw.Draw(r.img, at, c, image.Point{}, draw.Src)
}

// drawText paints a text with its baseline at y.
func (r *canvas) drawText(x, y int, s string, c *image.Uniform, bold bool) {
	face := r.plain
	if bold {
		face = r.bold
	}

	d := font.Drawer{Dst: r.img, Src: c, Face: face, Dot: fixed.P((x+r.dx)*scale, (y+r.dy)*scale)}
	d.DrawString(s)
}

// drawBox paints a box with its texts, and the mark of an edge from the box to itself. A bare box gets no border and no
// fill.
func (r *canvas) drawBox(b *diagram.Box) {
	x1 := centerX(b.X) * scale
	y1 := centerY(b.Y) * scale
	x2 := centerX(b.X+b.W-1) * scale
	y2 := centerY(b.Y+b.H-1) * scale
	if !b.Bare {
		r.fillRect(x1-1, y1-1, x2+1, y2+1, mutedColor)
		r.fillRect(x1+1, y1+1, x2-1, y2-1, fillColors[min(b.Depth, len(fillColors)-1)])
	}

	for _, t := range b.Texts {
		if t.Y == b.Y { // the title on the border of a container
			r.fillRect((t.X*cellW-4)*scale, y1-2, ((t.X+len([]rune(t.Text)))*cellW+4)*scale, y1+2, backgroundColor)
		}
		c := map[diagram.TextKind]*image.Uniform{
			diagram.Name:   textColor,
			diagram.Kind:   kindColor,
			diagram.Detail: mutedColor,
			diagram.Role:   mutedColor,
		}[t.Kind]
		r.drawText(t.X*cellW, t.Y*cellH+13, t.Text, cmp.Or(c, textColor), t.Kind == diagram.Name && b.Depth == 0)
	}

	if at, ok := b.SelfAt(); ok {
		r.drawText(at.X*cellW, at.Y*cellH+13, diagram.ASCII().Self, wireColor, true)
	}
}

// drawWire paints the solid or dashed lines of a wire, its joints, and an arrowhead at each exporting end.
func (r *canvas) drawWire(w *diagram.Wire) {
	for _, l := range w.Lines {
		x1 := min(centerX(l.X1), centerX(l.X2)) * scale
		x2 := max(centerX(l.X1), centerX(l.X2)) * scale
		y1 := min(centerY(l.Y1), centerY(l.Y2)) * scale
		y2 := max(centerY(l.Y1), centerY(l.Y2)) * scale

		if !l.Dashed {
			r.fillRect(x1-1, y1-1, x2+1, y2+1, wireColor)
			continue
		}

		const on, off = 5 * scale, 4 * scale
		for x := x1; x < x2; x += on + off {
			r.fillRect(x, y1-1, min(x+on, x2), y1+1, wireColor)
		}

		for y := y1; y < y2; y += on + off {
			r.fillRect(x1-1, y, x1+1, min(y+on, y2), wireColor)
		}
	}

	for _, j := range w.Joints {
		x := centerX(j.X) * scale
		y := centerY(j.Y) * scale
		d := jointRadius*scale - 1
		r.fillRect(x-d, y-d, x+d, y+d, wireColor)
	}

	for _, e := range w.Ends {
		if e.Exports {
			r.drawArrowHead(e)
		}
	}
}

// drawArrowHead paints an arrow head whose tip is on the border, as thin lines of increasing width.
func (r *canvas) drawArrowHead(e diagram.End) {
	x := centerX(e.X) * scale
	y := centerY(e.Y) * scale
	dx, dy := arrowBaseDirection(e)
	for i := range arrowLength * scale {
		wide := i * arrowHalfWidth / arrowLength
		ax := x + dx*i
		ay := y + dy*i
		r.fillRect(ax-wide*abs(dy), ay-wide*abs(dx), ax+wide*abs(dy)+1, ay+wide*abs(dx)+1, wireColor)
	}
}

func abs(n int) int { return max(n, -n) }
