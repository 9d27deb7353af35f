//go:build unix

package main

import (
	"context"
	"fmt"
	"image/color"
	"slices"
	"strings"
	"time"

	uv "github.com/charmbracelet/ultraviolet"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/tui/tuitest"
	"github.com/roboconf/workbench/tui/tuitest/terminal"
)

const (
	// drawPause is the time without output after which a screen is completely drawn.
	drawPause = 10 * time.Millisecond
	// motionFrame is the time for which a screen on the way to the result of a step is shown.
	motionFrame = 300 * time.Millisecond
)

// record plays the steps and returns their frames. The durations come from the script, so the speed of the machine
// does not change the pace of the animation.
func record(ctx context.Context, term *terminal.Terminal, steps []step) ([]tuitest.Frame, error) {
	var frames []tuitest.Frame
	for _, s := range steps {
		if err := term.Type(s.keys); err != nil {
			return nil, err
		}

		screens, err := watchUntil(ctx, term, s.until)
		if err != nil {
			return nil, fmt.Errorf("%s: waiting for %q: %w", s.caption, s.until, err)
		}

		last := len(screens) - 1
		count := min(last, int(s.motion/motionFrame))
		for i := range count {
			// The first screen is skipped, because it may be from before the key.
			screen := screens[(i+1)*last/(count+1)]
			frames = append(frames, tuitest.Frame{Grid: withCaption(screen, s), Duration: motionFrame})
		}

		frames = append(frames, tuitest.Frame{Grid: withCaption(screens[last], s), Duration: s.hold})
	}

	return frames, nil
}

// watchUntil returns the screens that the terminal shows, up to the first one that contains all texts.
func watchUntil(ctx context.Context, term *terminal.Terminal, texts []string) ([]*cell.Grid, error) {
	var screens []*cell.Grid
	for {
		if err := term.Quiet(ctx, drawPause); err != nil {
			return nil, err
		}

		before := term.Text()
		screen := term.Grid()
		screens = append(screens, screen)

		isMissing := func(text string) bool { return !strings.Contains(screen.Plain(), text) }
		if !slices.ContainsFunc(texts, isMissing) {
			return screens, nil
		}

		if err := term.Wait(ctx, func(now string) bool { return now != before }); err != nil {
			return nil, err
		}
	}
}

// captionRows is the height of the caption: its text, with an empty row above and below.
const captionRows = 3

var (
	captionStyle = cell.Style{Fg: color.White, Bg: color.RGBA{R: 0x1c, G: 0x2d, B: 0x4f, A: 0xff}, Attrs: uv.AttrBold}
	keyStyle     = cell.Style{Fg: color.Black, Bg: color.RGBA{R: 0xf2, G: 0xcc, B: 0x60, A: 0xff}, Attrs: uv.AttrBold}
)

// withCaption returns a screen with the key and the caption of a step below it.
func withCaption(screen *cell.Grid, s step) *cell.Grid {
	grid := cell.New(columns, rows+captionRows)
	for y := range rows {
		for x := range columns {
			text, style := screen.At(x, y)
			grid.Put(x, y, text, style)
		}
	}

	grid.Fill(cell.Rect{Y: rows, W: columns, H: captionRows}, " ", captionStyle)

	x := 2
	y := rows + captionRows/2
	if s.label != "" {
		x = grid.Put(x, y, " "+s.label+" ", keyStyle) + 2
	}

	grid.Put(x, y, s.caption, captionStyle)
	return grid
}
