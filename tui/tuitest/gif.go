package tuitest

import (
	"errors"
	"fmt"
	"image"
	"image/color"
	"image/gif"
	"io"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/cell"
)

// Frame is a screen of an animation, and the time for which it is shown.
type Frame struct {
	Grid     *cell.Grid
	Duration time.Duration
}

// gifTick is the unit of time of the GIF format.
const gifTick = 10 * time.Millisecond

// GIF writes frames of equal size as an animation that repeats. Of each frame after the first, it stores only the
// pixels that have changed.
func GIF(w io.Writer, frames []Frame, on Palette) error {
	if len(frames) == 0 {
		return errors.New("an animation needs at least one frame")
	}

	var pictures []*image.RGBA
	for _, frame := range frames {
		picture, err := Picture(frame.Grid, on)
		if err != nil {
			return err
		}

		pictures = append(pictures, picture)
	}

	images := quantize(paletteSize-1, pictures...) // one colour is transparent
	palette := slices.Concat(images[0].Palette, color.Palette{color.Transparent})
	animation := gif.GIF{
		Config: image.Config{ColorModel: palette, Width: images[0].Rect.Dx(), Height: images[0].Rect.Dy()},
	}

	for i, img := range images {
		img.Palette = palette
		if i > 0 {
			img = changedPixels(images[i-1], img)
		}

		animation.Image = append(animation.Image, img)
		animation.Delay = append(animation.Delay, int(frames[i].Duration/gifTick))
		animation.Disposal = append(animation.Disposal, gif.DisposalNone)
	}

	if err := gif.EncodeAll(w, &animation); err != nil {
		return fmt.Errorf("write animation: %w", err)
	}

	return nil
}

// changedPixels returns the smallest rectangle of after that contains all differences from before. It compares each
// pixel row of each cell. Unchanged rows get the last colour of the palette, which is transparent.
func changedPixels(before, after *image.Paletted) *image.Paletted {
	transparent := uint8(len(after.Palette) - 1)
	changes := image.NewPaletted(after.Rect, after.Palette)
	for i := range changes.Pix {
		changes.Pix[i] = transparent
	}

	var bounds image.Rectangle
	for y := range after.Rect.Dy() {
		for x := 0; x < after.Rect.Dx(); x += CellW {
			from := after.PixOffset(x, y)
			row := after.Pix[from : from+CellW]
			if !slices.Equal(row, before.Pix[from:from+CellW]) {
				copy(changes.Pix[from:], row)
				bounds = bounds.Union(image.Rect(x, y, x+CellW, y+1))
			}
		}
	}

	if bounds.Empty() {
		bounds = image.Rect(0, 0, 1, 1) // a frame needs at least one pixel
	}

	return changes.SubImage(bounds).(*image.Paletted)
}
