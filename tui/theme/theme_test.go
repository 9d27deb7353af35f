package theme

import (
	"fmt"
	"image/color"
	"reflect"
	"testing"

	"github.com/charmbracelet/colorprofile"
	uv "github.com/charmbracelet/ultraviolet"
	"github.com/charmbracelet/x/ansi"

	"github.com/roboconf/workbench/internal/cell"
)

// grounds are common background colours of terminals. palettes are the first 16 colours in xterm (default resources),
// the Linux console (VGA) and Windows Terminal (Campbell). The colours from 16 on are the same everywhere.
var (
	grounds  = map[bool][]uint32{true: {0x000000, 0x0c0c0c, 0x1e1e1e}, false: {0xffffff, 0xfafafa}}
	palettes = map[string][16]uint32{
		"xterm": {
			0x000000, 0xcd0000, 0x00cd00, 0xcdcd00, 0x0000ee, 0xcd00cd, 0x00cdcd, 0xe5e5e5,
			0x7f7f7f, 0xff0000, 0x00ff00, 0xffff00, 0x5c5cff, 0xff00ff, 0x00ffff, 0xffffff,
		},
		"console": {
			0x000000, 0xaa0000, 0x00aa00, 0xaa5500, 0x0000aa, 0xaa00aa, 0x00aaaa, 0xaaaaaa,
			0x555555, 0xff5555, 0x55ff55, 0xffff55, 0x5555ff, 0xff55ff, 0x55ffff, 0xffffff,
		},
		"campbell": {
			0x0c0c0c, 0xc50f1f, 0x13a10e, 0xc19c00, 0x0037da, 0x881798, 0x3a96dd, 0xcccccc,
			0x767676, 0xe74856, 0x16c60c, 0xf9f1a5, 0x3b78ff, 0xb4009e, 0x61d6d6, 0xf2f2f2,
		},
	}
)

// Unreadable colours are the most frequent complaint about terminal programs. Each text has a contrast of at least
// 4.5 (WCAG AA) in each theme, with 16 million, 256 and 16 colours, on each background on which it can be. The
// high-contrast themes have 7 (AAA). Lines have 2.
func TestContrast(t *testing.T) {
	for _, th := range []struct {
		*Theme
		dark bool
		want float64
	}{{Dark(), true, 4.5}, {Light(), false, 4.5}, {Contrast(true), true, 7}, {Contrast(false), false, 7}} {
		for _, p := range []colorprofile.Profile{colorprofile.TrueColor, colorprofile.ANSI256, colorprofile.ANSI} {
			want := th.want
			if p == colorprofile.ANSI {
				want = 4.5 // these colours are defined by the terminal
			}

			for name, palette := range palettes {
				if p != colorprofile.ANSI && name != "xterm" {
					continue
				}

				on := grounds[th.dark]
				if p == colorprofile.ANSI {
					on = map[bool][]uint32{true: palette[:1], false: palette[15:]}[th.dark]
				}

				for _, ground := range on {
					theme := th.In(p)
					for r := range roleCount {
						checkRole(t, theme, r, ground, palette, want,
							fmt.Sprintf("%s (dark %v), %v, %s on %06x", th.Name(), th.dark, p, name, ground))
					}
				}
			}
		}
	}
}

// checkRole checks the contrast of a role alone and on each possible background.
func checkRole(t *testing.T, theme *Theme, r Role, ground uint32, palette [16]uint32, want float64, where string) {
	t.Helper()

	text := color.Color(rgb(0xffffff))
	if ground > 0x808080 {
		text = rgb(0)
	}

	measure := func(s cell.Style, on string) {
		t.Helper()

		fg := text
		bg := color.Color(rgb(ground))

		if s.Fg != nil {
			fg = drawn(s.Fg, palette)
		}
		if s.Bg != nil {
			bg = drawn(s.Bg, palette)
		}

		minimum := want
		if r == Border {
			minimum = 2 // lines need less contrast than text
		}

		if got := contrast(fg, bg); got < minimum {
			t.Errorf("%s: role %d%s (%s): contrast %.1f, want %.1f", where, r, on, cell.Describe(s), got, minimum)
		}
	}

	measure(theme.Style(r), "")

	if r == Border || theme.Style(r).Bg != nil {
		return
	}

	for _, under := range []Role{Selection, SelectionFaint, CursorLine, Status, Match} {
		measure(theme.On(theme.Style(r), under), fmt.Sprintf(" on %d", under))
	}
}

// drawn returns the colour that a terminal shows.
func drawn(c color.Color, palette [16]uint32) color.Color {
	if b, ok := c.(ansi.BasicColor); ok {
		return rgb(palette[b])
	}
	return c
}

func contrast(a, b color.Color) float64 {
	x, y := shadeOf(a).luminance, shadeOf(b).luminance
	return (max(x, y) + 0.05) / (min(x, y) + 0.05)
}

func TestPlainThemesHaveNoColour(t *testing.T) {
	for _, th := range []*Theme{Plain(), ASCII()} {
		for r := range roleCount {
			if s := th.Style(r); s.Fg != nil || s.Bg != nil || th.Underlined(s, Severe).UnderlineColor != nil {
				t.Errorf("%s: role %d has a colour: %s", th.Name(), r, cell.Describe(s))
			}
		}
	}
}

func TestGlyphs(t *testing.T) {
	for _, th := range []*Theme{Dark(), ASCII()} {
		g := th.Glyphs()
		v := reflect.ValueOf(*g)
		for i := range v.NumField() {
			s := v.Field(i).String()
			if cell.Width(s) != 1 {
				t.Errorf("%s: %s = %q is not one cell wide", th.Name(), v.Type().Field(i).Name, s)
			}
			if th.Name() == "ascii" && s[0] >= 0x80 {
				t.Errorf("ascii: %s = %q", v.Type().Field(i).Name, s)
			}
		}

		states := []string{
			g.NotDeployed, g.Moving, g.Stopped, g.Unresolved, g.Waiting, g.Started, g.Problem, g.Unreachable, g.Unsure,
		}
		seen := map[string]bool{}
		for _, s := range states {
			if seen[s] {
				t.Errorf("%s: two states look like %q without colour", th.Name(), s)
			}
			seen[s] = true
		}
	}
}

func TestChoose(t *testing.T) {
	tests := []struct {
		env   map[string]string
		dark  bool
		name  string
		ascii bool
		line  uv.Underline
	}{
		{map[string]string{"TERM": "xterm-256color"}, true, "dark", false, uv.UnderlineSingle},
		{map[string]string{"TERM": "xterm-kitty"}, false, "light", false, uv.UnderlineCurly},
		{map[string]string{"TERM": "tmux-256color", "NO_COLOR": "1"}, true, "plain", false, uv.UnderlineCurly},
		{map[string]string{"TERM": "dumb"}, true, "ascii", true, uv.UnderlineSingle},
		{map[string]string{"TERM": "linux"}, true, "dark", true, uv.UnderlineSingle},
		{map[string]string{"TERM": "xterm", "LANG": "C"}, true, "dark", true, uv.UnderlineSingle},
		{
			map[string]string{"TERM": "xterm", "LC_ALL": "fr_FR.UTF-8", "LANG": "C", "VTE_VERSION": "6800"},
			true,
			"dark",
			false,
			uv.UnderlineCurly,
		},
		{
			map[string]string{"TERM": "xterm-256color", "LANG": "ja_JP.UTF-8", "RUNEWIDTH_EASTASIAN": "1"},
			true,
			"dark",
			true,
			uv.UnderlineSingle,
		},
		{
			map[string]string{"TERM": "xterm-256color", "TERM_PROGRAM": "Apple_Terminal"},
			true,
			"dark",
			false,
			uv.UnderlineSingle,
		},
	}

	for _, tt := range tests {
		th := Choose(func(k string) string { return tt.env[k] }, tt.dark)
		if th.Name() != tt.name || (th.Glyphs().H == "-") != tt.ascii ||
			th.Underlined(cell.Style{}, Severe).Underline != tt.line {
			t.Errorf("%v: %s, H %q, underline %v",
				tt.env, th.Name(), th.Glyphs().H, th.Underlined(cell.Style{}, Severe).Underline)
		}
	}
}
