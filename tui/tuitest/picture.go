package tuitest

import (
	"cmp"
	"fmt"
	"image"
	"image/color"
	"image/draw"
	"image/png"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"

	uv "github.com/charmbracelet/ultraviolet"
	"golang.org/x/image/font"
	"golang.org/x/image/font/gofont/gomono"
	"golang.org/x/image/font/gofont/gomonobold"
	"golang.org/x/image/font/gofont/gomonobolditalic"
	"golang.org/x/image/font/gofont/gomonoitalic"
	"golang.org/x/image/font/opentype"
	"golang.org/x/image/math/fixed"

	"github.com/roboconf/workbench/internal/cell"
)

// The size of a cell in pixels, and the position of its baseline.
const (
	CellW, CellH = 9, 19
	baseline     = 14
	emSize       = 15
)

// loadFaces returns the four styles of the font: regular, bold, italic and bold italic.
var loadFaces = sync.OnceValues(func() ([4]font.Face, error) {
	var all [4]font.Face
	for i, ttf := range [][]byte{gomono.TTF, gomonobold.TTF, gomonoitalic.TTF, gomonobolditalic.TTF} {
		f, err := opentype.Parse(ttf)
		if err != nil {
			return all, fmt.Errorf("parse font: %w", err)
		}

		all[i], err = opentype.NewFace(f, &opentype.FaceOptions{Size: emSize, DPI: 72, Hinting: font.HintingFull})
		if err != nil {
			return all, fmt.Errorf("size font: %w", err)
		}
	}

	return all, nil
})

// facesInUse guards the faces, which have buffers and are shared by parallel tests.
var facesInUse sync.Mutex

// Picture returns an image of a grid, as a terminal with these default colours shows it.
func Picture(g *cell.Grid, on Palette) (*image.RGBA, error) {
	faces, err := loadFaces()
	if err != nil {
		return nil, err
	}

	facesInUse.Lock()
	defer facesInUse.Unlock()

	w, h := g.Size()
	img := image.NewRGBA(image.Rect(0, 0, w*CellW, h*CellH))
	draw.Draw(img, img.Bounds(), image.NewUniform(on.Bg), image.Point{}, draw.Src)
	for y := range h {
		for x := range w {
			paintCell(img, g, on, faces, x, y)
		}
	}

	return img, nil
}

// PNG writes an image of a grid to a file. It creates the folder of the file.
func PNG(g *cell.Grid, on Palette, path string) error {
	img, err := Picture(g, on)
	if err != nil {
		return err
	}

	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		return fmt.Errorf("write picture: %w", err)
	}

	f, err := os.Create(path)
	if err != nil {
		return fmt.Errorf("write picture: %w", err)
	}

	encoder := png.Encoder{CompressionLevel: png.BestCompression}
	if err := encoder.Encode(f, quantize(paletteSize, img)[0]); err != nil {
		f.Close()
		return fmt.Errorf("write picture %s: %w", path, err)
	}

	return f.Close()
}

// paletteSize is the largest number of colours in the palette of a PNG or GIF file.
const paletteSize = 256

// quantize returns the images with one palette of at most size colours. That takes a third of the bytes. The palette
// contains the most frequent colours that are visibly different, so a single red character stays red and shades at the
// edges of letters get the nearest colour.
func quantize(size int, images ...*image.RGBA) []*image.Paletted {
	at := func(img *image.RGBA, i int) color.RGBA {
		return color.RGBA{img.Pix[4*i], img.Pix[4*i+1], img.Pix[4*i+2], img.Pix[4*i+3]}
	}

	counts := map[color.RGBA]int{}
	for _, img := range images {
		for i := range len(img.Pix) / 4 {
			counts[at(img, i)]++
		}
	}

	palette := choosePalette(size, counts)
	indexes := map[color.RGBA]uint8{}
	for c := range counts {
		indexes[c] = uint8(palette.Index(c))
	}

	var results []*image.Paletted
	for _, img := range images {
		out := image.NewPaletted(img.Rect, palette)
		for i := range out.Pix {
			out.Pix[i] = indexes[at(img, i)]
		}

		results = append(results, out)
	}

	return results
}

// choosePalette returns the most frequent colours that are visibly different, at most size of them.
func choosePalette(size int, counts map[color.RGBA]int) color.Palette {
	byFrequency := slices.SortedFunc(maps.Keys(counts), func(a, b color.RGBA) int {
		return cmp.Or(counts[b]-counts[a], int(a.R)-int(b.R), int(a.G)-int(b.G), int(a.B)-int(b.B))
	})

	var palette color.Palette
	for _, c := range byFrequency {
		isAlike := func(p color.Color) bool { return looksAlike(c, p.(color.RGBA)) }
		if len(palette) < size && !slices.ContainsFunc(palette, isAlike) {
			palette = append(palette, c)
		}
	}

	return palette
}

// looksAlike reports whether two colours are too similar to be distinguished in an image of text.
func looksAlike(a, b color.RGBA) bool {
	r := int(a.R) - int(b.R)
	g := int(a.G) - int(b.G)
	bl := int(a.B) - int(b.B)
	return r*r+g*g+bl*bl < 200
}

// paintCell paints the cell at column x and line y of g into img, with its background, character, underline and
// strikethrough, in the colours of the palette on.
func paintCell(img *image.RGBA, g *cell.Grid, on Palette, faces [4]font.Face, x, y int) {
	text, style := g.At(x, y)
	if text == "" {
		return // the second half of a wide character
	}

	area := image.Rect(x*CellW, y*CellH, (x+max(1, cell.Width(text)))*CellW, (y+1)*CellH)
	fg, bg, line := on.cellColours(style)
	draw.Draw(img, area, image.NewUniform(bg), image.Point{}, draw.Src)
	if text != " " && !paintShape(img, area, []rune(text)[0], fg) {
		paintText(img, area, text, faces[faceIndex(style)], fg)
	}

	paintUnderline(img, area, style.Underline, line)

	if style.Attrs&uv.AttrStrikethrough != 0 {
		fillRect(img, area, 0, CellH/2, area.Dx(), CellH/2+1, fg)
	}
}

// faceIndex returns the index of the font face for a style.
func faceIndex(s cell.Style) int {
	n := 0
	if s.Attrs&uv.AttrBold != 0 {
		n++
	}

	if s.Attrs&uv.AttrItalic != 0 {
		n += 2
	}

	return n
}

// paintText draws a grapheme. A grapheme that the font does not contain is drawn as an empty box of the same width.
func paintText(img *image.RGBA, area image.Rectangle, text string, f font.Face, c color.RGBA) {
	if _, ok := f.GlyphAdvance([]rune(text)[0]); !ok {
		strokeRect(img, area.Inset(2), c)
		return
	}
	d := font.Drawer{Dst: img, Src: image.NewUniform(c), Face: f, Dot: fixed.P(area.Min.X, area.Min.Y+baseline)}
	d.DrawString(text)
}

// paintUnderline draws the underline of a cell. A curly underline continues in the next cell.
func paintUnderline(img *image.RGBA, area image.Rectangle, u uv.Underline, c color.RGBA) {
	switch u {
	case uv.UnderlineNone:
	case uv.UnderlineCurly:
		for x := area.Min.X; x < area.Max.X; x++ {
			y := [...]int{0, 0, 1, 2, 2, 1}[x%6]
			fillRect(img, area, x-area.Min.X, CellH-4+y, x-area.Min.X+1, CellH-2+y, c)
		}
	case uv.UnderlineDouble:
		fillRect(img, area, 0, CellH-4, area.Dx(), CellH-3, c)
		fillRect(img, area, 0, CellH-2, area.Dx(), CellH-1, c)
	case uv.UnderlineDotted, uv.UnderlineDashed:
		for x := 0; x < area.Dx(); x += 3 {
			fillRect(img, area, x, CellH-3, x+2, CellH-2, c)
		}
	default:
		fillRect(img, area, 0, CellH-3, area.Dx(), CellH-2, c)
	}
}

// fillRect fills a rectangle, relative to the corner of a cell.
func fillRect(img *image.RGBA, area image.Rectangle, x0, y0, x1, y1 int, c color.RGBA) {
	r := image.Rect(x0, y0, x1, y1).Add(area.Min).Intersect(area)
	draw.Draw(img, r, image.NewUniform(c), image.Point{}, draw.Src)
}

func strokeRect(img *image.RGBA, r image.Rectangle, c color.RGBA) {
	w := r.Dx()
	h := r.Dy()
	fillRect(img, r, 0, 0, w, 1, c)
	fillRect(img, r, 0, h-1, w, h, c)
	fillRect(img, r, 0, 0, 1, h, c)
	fillRect(img, r, w-1, 0, w, h, c)
}
