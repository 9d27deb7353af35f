package tuitest

import (
	"bytes"
	"image"
	"image/draw"
	"image/gif"
	"slices"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/cell"
)

func TestGIFStoresChangesAndPlaysEachFrame(t *testing.T) {
	var frames []Frame
	for i, text := range []string{"one two", "one ten", "one ten", "one"} {
		grid := cell.New(10, 2)
		grid.Put(0, 1, text, cell.Style{})
		frames = append(frames, Frame{Grid: grid, Duration: time.Duration(i+1) * time.Second})
	}

	var file bytes.Buffer
	if err := GIF(&file, frames, Dark); err != nil {
		t.Fatal(err)
	}

	animation, err := gif.DecodeAll(&file)
	if err != nil {
		t.Fatal(err)
	}

	if want := []int{100, 200, 300, 400}; !slices.Equal(animation.Delay, want) {
		t.Fatalf("the delays are %v, want %v", animation.Delay, want)
	}

	if changed := image.Rect(5*CellW, CellH, 7*CellW, 2*CellH); !animation.Image[1].Rect.In(changed) {
		t.Errorf("the second frame covers %v, but only %v has changed", animation.Image[1].Rect, changed)
	}

	shown := image.NewRGBA(animation.Image[0].Rect)
	for i, img := range animation.Image {
		draw.Draw(shown, img.Rect, img, img.Rect.Min, draw.Over)

		want := paint(t, frames[i].Grid, Dark)
		for y := range want.Rect.Dy() {
			for x := range want.Rect.Dx() {
				if !looksAlike(shown.RGBAAt(x, y), want.RGBAAt(x, y)) {
					t.Fatalf("frame %d has %v at %d,%d, want %v", i, shown.RGBAAt(x, y), x, y, want.RGBAAt(x, y))
				}
			}
		}
	}
}
