package export

import (
	"bytes"
	"image"
	"image/color"
	"image/png"
	"testing"

	"github.com/roboconf/workbench/diagram"
)

// The image shows the same as the SVG at the same positions: borders of boxes, wires, text.
func TestPNG(t *testing.T) {
	img := decode(t, shop(), Options{Title: "Shop"})
	p := layout(shop(), Options{})
	if want := image.Pt((p.W*cellW+2*margin)*scale,
		(p.H*cellH+2*margin+titleHeight)*scale); img.Bounds().Size() != want {
		t.Fatalf("%v dots, want %v", img.Bounds().Size(), want)
	}

	at := func(x, y int) color.Color { return img.At((x+margin)*scale, (y+margin+titleHeight)*scale) }
	for _, b := range p.Boxes {
		if got := at(centerX(b.X), centerY(b.Y+b.H-1)-cellH/4); got != mutedColor.C {
			t.Errorf("%s: its frame is %v", b.ID, got)
		}

		name := b.Texts[0]
		dark := 0
		for x := name.X * cellW; x < (name.X+len(name.Text))*cellW; x++ {
			for y := name.Y * cellH; y < (name.Y+1)*cellH; y++ {
				if at(x, y) == textColor.C {
					dark++
				}
			}
		}

		if dark < 4*len(name.Text) {
			t.Errorf("%s: its name has %d dark dots", b.ID, dark)
		}
	}

	for _, w := range p.Wires {
		for _, l := range w.Lines {
			if got := at(centerX(l.X1), centerY(l.Y1)); !l.Dashed &&
				l.X1 <= l.X2 && l.Y1 <= l.Y2 && got != wireColor.C {
				t.Errorf("a wire begins at %d, %d: it is %v", l.X1, l.Y1, got)
			}
		}
	}
}

func decode(t *testing.T, g diagram.Graph, o Options) image.Image {
	t.Helper()

	var b bytes.Buffer
	if err := PNG(&b, g, o); err != nil {
		t.Fatal(err)
	}

	img, err := png.Decode(&b)
	if err != nil {
		t.Fatal(err)
	}

	return img
}

func TestPNGOfNothingAndOfOddNames(t *testing.T) {
	for _, g := range []diagram.Graph{{}, hostile("a\"b'<c>&d\x00\xff 漢字")} {
		decode(t, g, Options{Zoom: diagram.Details})
	}
}

func TestForFile(t *testing.T) {
	for name, fine := range map[string]bool{
		"a.svg":   true,
		"b/c.PNG": true,
		"d.mmd":   true,
		"e.gv":    true,
		"f.txt":   true,
		"g.jpeg":  false,
		"h":       false,
	} {
		if w, err := ForFile(name); (w != nil) != fine || (err == nil) != fine {
			t.Errorf("%s: %v", name, err)
		}
	}
}
