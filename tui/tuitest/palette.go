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

// background returns a terminal's answer to the query for its background colour.
func background(dark bool) tea.BackgroundColorMsg {
	if dark {
		return tea.BackgroundColorMsg{Color: Dark.Bg}
	}
	return tea.BackgroundColorMsg{Color: Light.Bg}
}

// colours returns the colours of a cell: foreground, background and underline.
func (g Palette) colours(s cell.Style) (fg, bg, line color.RGBA) {
	fg = over(s.Fg, g.Fg)
	bg = over(s.Bg, g.Bg)
	if s.Attrs&uv.AttrReverse != 0 {
		fg, bg = bg, fg
	}

	if s.Attrs&uv.AttrFaint != 0 {
		fg = mix(fg, bg)
	}

	return fg, bg, over(s.UnderlineColor, fg)
}

// colorOr converts c to RGBA, or returns fallback if c is nil.
func over(c color.Color, usual color.RGBA) color.RGBA {
	if c == nil {
		return usual
	}
	return color.RGBAModel.Convert(c).(color.RGBA)
}

// mix returns the mean of two colours.
func mix(a, b color.RGBA) color.RGBA {
	half := func(x, y uint8) uint8 { return uint8((uint16(x) + uint16(y)) / 2) }
	return color.RGBA{R: half(a.R, b.R), G: half(a.G, b.G), B: half(a.B, b.B), A: 0xff}
}
