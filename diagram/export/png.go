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
	paper    = image.NewUniform(color.RGBA{0xff, 0xff, 0xff, 0xff})
	ink      = image.NewUniform(color.RGBA{0x1f, 0x29, 0x33, 0xff})
	pale     = image.NewUniform(color.RGBA{0x52, 0x60, 0x6d, 0xff})
	kindInk  = image.NewUniform(color.RGBA{0x0b, 0x6e, 0x63, 0xff})
	wireInk  = image.NewUniform(color.RGBA{0x2b, 0x6c, 0xb0, 0xff})
	fillings = []*image.Uniform{
		image.NewUniform(color.RGBA{0xf3, 0xf6, 0xf9, 0xff}), paper,
		image.NewUniform(color.RGBA{0xf8, 0xfa, 0xfc, 0xff}),
	}
)

// loadFonts returns the regular and the bold font. It parses them only once.
var fonts = sync.OnceValues(func() ([2]*opentype.Font, error) {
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
	height := p.H*cellH + 2*margin + headline
	r, err := newRaster(max(width, len([]rune(o.title()))*9+2*margin), height)
	if err != nil {
		return err
	}

	r.write(margin, margin+14, o.title(), ink, true)
	r.dx = margin
	r.dy = margin + headline

	for i := range p.Boxes {
		r.box(&p.Boxes[i])
	}

	for i := range p.Wires {
		r.wire(&p.Wires[i])
	}

	for _, n := range p.Notes {
		x := n.X * cellW
		y := n.Y * cellH
		r.fill(x*scale, y*scale, (x+len([]rune(n.Text))*cellW)*scale, (y+cellH)*scale, paper)
		r.write(x, y+noteLine, n.Text, pale, false)
	}

	if err := png.Encode(w, r.img); err != nil {
		return fmt.Errorf("write the image: %w", err)
	}

	return nil
}

// canvas is an image that is painted in the coordinates of the SVG.
type raster struct {
	img         *image.RGBA
	plain, bold font.Face
	dx, dy      int // offset of the picture in the image
}

func newRaster(w, h int) (*raster, error) {
	letters, err := fonts()
	if err != nil {
		return nil, err
	}

	r := &raster{img: image.NewRGBA(image.Rect(0, 0, w*scale, h*scale))}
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

	draw.Draw(r.img, r.img.Bounds(), paper, image.Point{}, draw.Src)
	return r, nil
}

// fill paints a rectangle between two corners, in image pixels.
func (r *raster) fill(x1, y1, x2, y2 int, c *image.Uniform) {
	at := image.Rect(x1, y1, x2, y2).Add(image.Pt(r.dx*scale, r.dy*scale))
	draw.Draw(r.img, at, c, image.Point{}, draw.Src)
}

// write paints a text with its baseline at y.
func (r *raster) write(x, y int, s string, c *image.Uniform, bold bool) {
	face := r.plain
	if bold {
		face = r.bold
	}

	d := font.Drawer{Dst: r.img, Src: c, Face: face, Dot: fixed.P((x+r.dx)*scale, (y+r.dy)*scale)}
	d.DrawString(s)
}

func (r *raster) box(b *diagram.Box) {
	x1 := px(b.X) * scale
	y1 := py(b.Y) * scale
	x2 := px(b.X+b.W-1) * scale
	y2 := py(b.Y+b.H-1) * scale
	if !b.Bare {
		r.fill(x1-1, y1-1, x2+1, y2+1, pale)
		r.fill(x1+1, y1+1, x2-1, y2-1, fillings[min(b.Depth, len(fillings)-1)])
	}

	for _, t := range b.Texts {
		if t.Y == b.Y { // the title on the border of a container
			r.fill((t.X*cellW-4)*scale, y1-2, ((t.X+len([]rune(t.Text)))*cellW+4)*scale, y1+2, paper)
		}
		c := map[diagram.TextKind]*image.Uniform{diagram.Name: ink, diagram.Kind: kindInk, diagram.Detail: pale}[t.Kind]
		r.write(t.X*cellW, t.Y*cellH+13, t.Text, cmp.Or(c, ink), t.Kind == diagram.Name && b.Depth == 0)
	}

	if at, ok := b.SelfAt(); ok {
		r.write(at.X*cellW, at.Y*cellH+13, diagram.ASCII().Self, wireInk, true)
	}
}

func (r *raster) wire(w *diagram.Wire) {
	for _, l := range w.Lines {
		x1 := min(px(l.X1), px(l.X2)) * scale
		x2 := max(px(l.X1), px(l.X2)) * scale
		y1 := min(py(l.Y1), py(l.Y2)) * scale
		y2 := max(py(l.Y1), py(l.Y2)) * scale

		if !l.Dashed {
			r.fill(x1-1, y1-1, x2+1, y2+1, wireInk)
			continue
		}

		const on, off = 5 * scale, 4 * scale
		for x := x1; x < x2; x += on + off {
			r.fill(x, y1-1, min(x+on, x2), y1+1, wireInk)
		}

		for y := y1; y < y2; y += on + off {
			r.fill(x1-1, y, x1+1, min(y+on, y2), wireInk)
		}
	}

	for _, j := range w.Joints {
		x := px(j.X) * scale
		y := py(j.Y) * scale
		d := jointRadius*scale - 1
		r.fill(x-d, y-d, x+d, y+d, wireInk)
	}

	for _, e := range w.Ends {
		if e.Exports {
			r.head(e)
		}
	}
}

// head paints an arrow head whose tip is on the border, as thin lines of increasing width.
func (r *raster) head(e diagram.End) {
	x := px(e.X) * scale
	y := py(e.Y) * scale
	dx, dy := comesFrom(e)
	for i := range headLong * scale {
		wide := i * headHalf / headLong
		ax := x + dx*i
		ay := y + dy*i
		r.fill(ax-wide*abs(dy), ay-wide*abs(dx), ax+wide*abs(dy)+1, ay+wide*abs(dx)+1, wireInk)
	}
}

func abs(n int) int { return max(n, -n) }
