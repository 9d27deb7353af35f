package tuitest

import (
	"image/color"

	tea "charm.land/bubbletea/v2"
	uv "github.com/charmbracelet/ultraviolet"

	"github.com/roboconf/workbench/internal/cell"
)

// Palette contains the default colours of a terminal.
type Palette struct{ Fg, Bg color.RGBA }

// The default colours of a dark and of a light terminal.
var (
	Dark  = Palette{Fg: rgb(0xd0d7de), Bg: rgb(0x0d1117)}
	Light = Palette{Fg: rgb(0x1f2328), Bg: rgb(0xffffff)}
)

func rgb(c uint32) color.RGBA {
	return color.RGBA{R: uint8(c >> 16), G: uint8(c >> 8), B: uint8(c), A: 0xff}
}

// backgroundColorMsg returns a terminal's answer to the query for its background colour.
func backgroundColorMsg(dark bool) tea.BackgroundColorMsg {
	if dark {
		return tea.BackgroundColorMsg{Color: Dark.Bg}
	}
	return tea.BackgroundColorMsg{Color: Light.Bg}
}

// cellColours returns the colours of a cell: foreground, background and underline.
func (g Palette) cellColours(s cell.Style) (fg, bg, line color.RGBA) {
	fg = colorOr(s.Fg, g.Fg)
	bg = colorOr(s.Bg, g.Bg)
	if s.Attrs&uv.AttrReverse != 0 {
		fg, bg = bg, fg
	}

	if s.Attrs&uv.AttrFaint != 0 {
		fg = mix(fg, bg)
	}

	return fg, bg, colorOr(s.UnderlineColor, fg)
}

// colorOr converts c to RGBA, or returns fallback if c is nil.
func colorOr(c color.Color, fallback color.RGBA) color.RGBA {
	if c == nil {
		return fallback
	}
	return color.RGBAModel.Convert(c).(color.RGBA)
}

// mix returns the mean of two colours.
func mix(a, b color.RGBA) color.RGBA {
	half := func(x, y uint8) uint8 { return uint8((uint16(x) + uint16(y)) / 2) }
	return color.RGBA{R: half(a.R, b.R), G: half(a.G, b.G), B: half(a.B, b.B), A: 0xff}
}
