package theme

import (
	"image/color"
	"math"
	"sync"

	"github.com/charmbracelet/colorprofile"
	uv "github.com/charmbracelet/ultraviolet"
	"github.com/charmbracelet/x/ansi"

	"github.com/roboconf/workbench/internal/cell"
)

// In returns the theme adapted to the colour profile of a terminal, with exact colours, 256 colours or 16 colours. An
// unknown profile keeps the exact colours, and a profile without colours gets Plain.
func (t *Theme) In(p colorprofile.Profile) *Theme {
	if t.Style(Severe).Fg == nil || p == colorprofile.Unknown || p == colorprofile.TrueColor {
		return t
	}

	c := *t
	switch p {
	case colorprofile.ANSI256:
		dark := t.isDark()
		for r := range c.styles {
			c.styles[r].Fg = nearest256(c.styles[r].Fg, dark)
			c.styles[r].Bg = nearest256(c.styles[r].Bg, !dark)
		}
	case colorprofile.ANSI:
		c.styles = stylesFor16Colors(t.isDark())
	default:
		c.styles = Plain().styles
	}

	return &c
}

// isDark reports whether the theme is for a dark background.
func (t *Theme) isDark() bool {
	r, g, b, _ := t.Style(Strong).Fg.RGBA()
	return r+g+b > 0
}

// nearest256 returns the nearest of the 240 colours that are the same in every terminal. It only considers colours that
// are at least as light (or, if lighter is false, at least as dark), so that the contrast of a text does not decrease.
func nearest256(c color.Color, lighter bool) color.Color {
	if c == nil {
		return nil
	}

	want := shadeOf(c)
	best := 0
	minimum := math.Inf(1)
	for i, s := range shades() {
		if (s.luminance < want.luminance && lighter) || (s.luminance > want.luminance && !lighter) {
			continue
		}

		r := s.r - want.r
		g := s.g - want.g
		b := s.b - want.b
		if far := 2*r*r + 4*g*g + 3*b*b; far < minimum {
			best = i
			minimum = far
		}
	}

	return ansi.IndexedColor(firstShade + best)
}

// firstShade is the first of xterm's 256 colours that users cannot change: a cube of 216 colours, then 24 greys.
const firstShade = 16

// shade is a colour with components from 0 to 1, and its relative luminance.
type shade struct{ r, g, b, luminance float64 }

var shades = sync.OnceValue(func() (all [256 - firstShade]shade) {
	for i := range all {
		all[i] = shadeOf(ansi.IndexedColor(firstShade + i))
	}
	return all
})

// shadeOf returns the components of a colour from 0 to 1, and its relative luminance according to WCAG 2.
func shadeOf(c color.Color) shade {
	r, g, b, _ := c.RGBA()
	s := shade{r: float64(r) / 0xffff, g: float64(g) / 0xffff, b: float64(b) / 0xffff}

	linear := func(v float64) float64 {
		if v <= 0.03928 {
			return v / 12.92
		}
		return math.Pow((v+0.055)/1.055, 2.4)
	}

	s.luminance = 0.2126*linear(s.r) + 0.7152*linear(s.g) + 0.0722*linear(s.b)
	return s
}

// stylesFor16Colors returns the styles for terminals with 16 colours. Terminals and users define these colours, so it
// uses only those with a high contrast to a black (or white) background in all common terminals. There are no coloured
// backgrounds. Selections, matches and the status bar are reversed, as in the theme without colours.
func stylesFor16Colors(dark bool) [roleCount]cell.Style {
	styles := Plain().styles
	for r, c := range map[bool]map[Role]ansi.BasicColor{true: basicColorsOnBlack, false: basicColorsOnWhite}[dark] {
		styles[r].Fg = c
	}

	for r := range styles {
		styles[r].Attrs &^= uv.AttrFaint // many terminals halve the contrast of faint text
	}

	styles[Match].Underline = uv.UnderlineSingle // distinguishes it from a selection
	return styles
}

var basicColorsOnBlack = map[Role]ansi.BasicColor{
	Border:          ansi.BrightBlack,
	BorderFocused:   ansi.BrightCyan,
	TitleFocused:    ansi.BrightCyan,
	Severe:          ansi.BrightRed,
	Warning:         ansi.BrightYellow,
	Hint:            ansi.BrightCyan,
	Good:            ansi.BrightGreen,
	Link:            ansi.BrightCyan,
	SynComment:      ansi.Green,
	SynProperty:     ansi.BrightCyan,
	SynType:         ansi.BrightGreen,
	SynVariable:     ansi.BrightYellow,
	SynValue:        ansi.BrightCyan,
	SynString:       ansi.BrightGreen,
	SynBad:          ansi.BrightRed,
	StateMoving:     ansi.BrightYellow,
	StateUnresolved: ansi.BrightYellow,
	StateStarted:    ansi.BrightGreen,
	StateProblem:    ansi.BrightRed,
}

var basicColorsOnWhite = map[Role]ansi.BasicColor{
	Border:          ansi.BrightBlack,
	BorderFocused:   ansi.Blue,
	TitleFocused:    ansi.Blue,
	Severe:          ansi.Red,
	Warning:         ansi.Magenta,
	Hint:            ansi.Blue,
	Link:            ansi.Blue,
	SynComment:      ansi.Magenta,
	SynProperty:     ansi.Blue,
	SynType:         ansi.Blue,
	SynVariable:     ansi.Magenta,
	SynValue:        ansi.Blue,
	SynBad:          ansi.Red,
	StateMoving:     ansi.Magenta,
	StateUnresolved: ansi.Red,
	StateProblem:    ansi.Red,
}
