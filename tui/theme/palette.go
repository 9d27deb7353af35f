package theme

import (
	uv "github.com/charmbracelet/ultraviolet"
	"github.com/charmbracelet/x/ansi"

	"github.com/roboconf/workbench/internal/cell"
)

// palette contains the colours of a theme. Background and plain text have the default colours of the terminal.
type palette struct {
	muted, strong, border, focus, gutter              uint32
	selectBg, selectFg, faintBg, lineBg               uint32
	statusBg, statusFg, statusKey                     uint32
	severe, warning, hint, matchBg, matchFg           uint32
	good, link                                        uint32
	comment, keyword, property, typ, variable         uint32
	value, str, name, punct                           uint32
	notDeployed, moving, stopped, unresolved, waiting uint32
}

// Dark returns the theme for a dark background.
func Dark() *Theme {
	return themeFromPalette("dark", palette{
		muted:       0xa8b0b9,
		strong:      0xffffff,
		border:      0x5c6670,
		focus:       0x7cc3f7,
		gutter:      0xa3abb4,
		selectBg:    0x1b3f66,
		selectFg:    0xffffff,
		faintBg:     0x313a44,
		lineBg:      0x262c33,
		statusBg:    0x2b323a,
		statusFg:    0xd5dae0,
		statusKey:   0x8ecbff,
		severe:      0xff8a82,
		warning:     0xf2b84b,
		hint:        0x6cb6ff,
		matchBg:     0x4d3800,
		matchFg:     0xffffff,
		good:        0x6fd08c,
		link:        0x6cb6ff,
		comment:     0xa8b0b9,
		keyword:     0xff9ac1,
		property:    0x8ecbff,
		typ:         0x7ee0c6,
		variable:    0xe6c27a,
		value:       0xa5d6ff,
		str:         0xb6e38b,
		name:        0xd9b8ff,
		punct:       0xb0b8c0,
		notDeployed: 0xa8b0b9,
		moving:      0xf2b84b,
		stopped:     0xb8c0c8,
		unresolved:  0xff9f6b,
		waiting:     0xd9b8ff,
	})
}

// Light returns the theme for a light background.
func Light() *Theme {
	return themeFromPalette("light", palette{
		muted:       0x535b64,
		strong:      0x000000,
		border:      0x9aa3ad,
		focus:       0x0a5fb4,
		gutter:      0x59616a,
		selectBg:    0xc3dffa,
		selectFg:    0x000000,
		faintBg:     0xdfe4ea,
		lineBg:      0xf1f3f6,
		statusBg:    0xe3e8ee,
		statusFg:    0x24292f,
		statusKey:   0x0a4f94,
		severe:      0xb3121d,
		warning:     0x7d5000,
		hint:        0x0a5fb4,
		matchBg:     0xffe08a,
		matchFg:     0x000000,
		good:        0x116b2e,
		link:        0x0a5fb4,
		comment:     0x535b64,
		keyword:     0xa3195b,
		property:    0x0a4f94,
		typ:         0x00665a,
		variable:    0x744c00,
		value:       0x0a4f94,
		str:         0x2f6305,
		name:        0x6a2fb0,
		punct:       0x4f5760,
		notDeployed: 0x535b64,
		moving:      0x7d5000,
		stopped:     0x4f5760,
		unresolved:  0xa13c00,
		waiting:     0x6a2fb0,
	})
}

// Contrast returns a theme with few colours, which have a contrast of at least 7 to 1 to the background (WCAG AAA).
// dark selects the variant for a dark background.
func Contrast(dark bool) *Theme {
	const white, yellow, cyan, green, red = 0xffffff, 0xffee58, 0x7df9ff, 0x8cff8c, 0xffa8a8
	const black, blue, brown, forest, wine = 0x000000, 0x00327a, 0x5a3300, 0x004a1c, 0x8a0010

	if !dark {
		return themeFromPalette("contrast", palette{
			muted:       0x303030,
			strong:      black,
			border:      black,
			focus:       blue,
			gutter:      0x303030,
			selectBg:    0xffe680,
			selectFg:    black,
			faintBg:     0xe0e0e0,
			lineBg:      0xf0f0f0,
			statusBg:    0xe0e0e0,
			statusFg:    black,
			statusKey:   blue,
			severe:      wine,
			warning:     brown,
			hint:        blue,
			matchBg:     0xffe680,
			matchFg:     black,
			good:        forest,
			link:        blue,
			comment:     0x303030,
			keyword:     black,
			property:    black,
			typ:         blue,
			variable:    brown,
			value:       blue,
			str:         forest,
			name:        black,
			punct:       0x303030,
			notDeployed: 0x303030,
			moving:      brown,
			stopped:     black,
			unresolved:  wine,
			waiting:     brown,
		})
	}

	return themeFromPalette("contrast", palette{
		muted:       0xdcdcdc,
		strong:      white,
		border:      white,
		focus:       yellow,
		gutter:      0xdcdcdc,
		selectBg:    0x00207a,
		selectFg:    white,
		faintBg:     0x303030,
		lineBg:      0x1c1c1c,
		statusBg:    0x00207a,
		statusFg:    white,
		statusKey:   yellow,
		severe:      red,
		warning:     yellow,
		hint:        cyan,
		matchBg:     0x3f2d00,
		matchFg:     white,
		good:        green,
		link:        cyan,
		comment:     0xdcdcdc,
		keyword:     white,
		property:    white,
		typ:         cyan,
		variable:    yellow,
		value:       cyan,
		str:         green,
		name:        white,
		punct:       0xdcdcdc,
		notDeployed: 0xdcdcdc,
		moving:      yellow,
		stopped:     white,
		unresolved:  red,
		waiting:     yellow,
	})
}

// themeFromPalette returns a theme with Unicode glyphs that styles its roles with the RGB colours of a palette.
func themeFromPalette(name string, p palette) *Theme {
	t := &Theme{name: name, glyphs: Unicode()}
	fg := func(c uint32, attrs uint8) cell.Style { return cell.Style{Fg: rgb(c), Attrs: attrs} }
	on := func(f, b uint32) cell.Style { return cell.Style{Fg: rgb(f), Bg: rgb(b)} }
	t.styles = [roleCount]cell.Style{
		Muted:            fg(p.muted, 0),
		Strong:           fg(p.strong, uv.AttrBold),
		Border:           fg(p.border, 0),
		BorderFocused:    fg(p.focus, 0),
		Title:            fg(p.muted, 0),
		TitleFocused:     fg(p.focus, uv.AttrBold),
		Selection:        on(p.selectFg, p.selectBg),
		SelectionFaint:   {Bg: rgb(p.faintBg)},
		CursorLine:       {Bg: rgb(p.lineBg)},
		Gutter:           fg(p.gutter, 0),
		Status:           on(p.statusFg, p.statusBg),
		StatusKey:        {Fg: rgb(p.statusKey), Bg: rgb(p.statusBg), Attrs: uv.AttrBold},
		Severe:           fg(p.severe, uv.AttrBold),
		Warning:          fg(p.warning, 0),
		Hint:             fg(p.hint, 0),
		Match:            on(p.matchFg, p.matchBg),
		Good:             fg(p.good, 0),
		Link:             fg(p.link, 0),
		SynComment:       fg(p.comment, uv.AttrItalic),
		SynKeyword:       fg(p.keyword, 0),
		SynProperty:      fg(p.property, 0),
		SynType:          fg(p.typ, 0),
		SynVariable:      fg(p.variable, 0),
		SynValue:         fg(p.value, 0),
		SynString:        fg(p.str, 0),
		SynName:          fg(p.name, 0),
		SynPunct:         fg(p.punct, 0),
		SynBad:           fg(p.severe, 0),
		StateNotDeployed: fg(p.notDeployed, 0),
		StateMoving:      fg(p.moving, 0),
		StateStopped:     fg(p.stopped, 0),
		StateUnresolved:  fg(p.unresolved, 0),
		StateWaiting:     fg(p.waiting, 0),
		StateStarted:     fg(p.good, 0),
		StateProblem:     fg(p.severe, uv.AttrBold),
	}

	return t
}

// Plain returns a theme without colours, which only uses text attributes.
func Plain() *Theme {
	t := &Theme{name: "plain", glyphs: Unicode()}
	bold := cell.Style{Attrs: uv.AttrBold}
	faint := cell.Style{Attrs: uv.AttrFaint}
	reverse := cell.Style{Attrs: uv.AttrReverse}
	t.styles = [roleCount]cell.Style{
		Muted: faint, Strong: bold, BorderFocused: bold, TitleFocused: bold,
		Selection: reverse, SelectionFaint: {Underline: uv.UnderlineSingle}, Gutter: faint,
		Status: reverse, StatusKey: {Attrs: uv.AttrReverse | uv.AttrBold},
		Severe: bold, Match: reverse, Link: {Underline: uv.UnderlineSingle},
		SynComment: faint, SynKeyword: bold, SynBad: bold,
		StateNotDeployed: faint, StateUnresolved: bold, StateProblem: {Attrs: uv.AttrBold | uv.AttrReverse},
	}

	return t
}

// ASCII returns a theme without colours, which only uses ASCII characters.
func ASCII() *Theme {
	t := Plain().WithGlyphs(Basic())
	t.name = "ascii"
	return t
}

func rgb(c uint32) ansi.RGBColor {
	return ansi.RGBColor{R: uint8(c >> 16), G: uint8(c >> 8), B: uint8(c)}
}
