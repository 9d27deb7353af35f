// Package theme maps the roles of texts in the terminal to styles.
package theme

import (
	uv "github.com/charmbracelet/ultraviolet"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/model/diag"
)

// Role is the purpose of a text or a symbol, such as a warning.
type Role uint8

// The roles.
const (
	Text Role = iota
	Muted
	Strong
	Border
	BorderFocused
	Title
	TitleFocused
	Selection      // a selected row or text
	SelectionFaint // a selection in a pane without focus
	CursorLine
	Gutter
	Status
	StatusKey
	Severe
	Warning
	Hint
	Match // a search result
	Good
	Link
	// syntax
	SynComment
	SynKeyword
	SynProperty
	SynType
	SynVariable
	SynValue
	SynString
	SynName
	SynPunct
	SynBad
	// states
	StateNotDeployed
	StateMoving // DEPLOYING, STARTING, STOPPING, UNDEPLOYING
	StateStopped
	StateUnresolved
	StateWaiting
	StateStarted
	StateProblem
	roleCount
)

// Theme contains the styles and symbols. It is immutable.
type Theme struct {
	name   string
	styles [roleCount]cell.Style
	glyphs *Glyphs
	curly  bool
	lang   diag.Language
}

// Name returns the name of the theme, such as "dark".
func (t *Theme) Name() string { return t.name }

// Style returns the style of a role.
func (t *Theme) Style(r Role) cell.Style {
	if r >= roleCount {
		return cell.Style{}
	}
	return t.styles[r]
}

// Underlined adds the underline for a level (Severe, Warning or Hint) to a style, curly if the terminal supports it.
func (t *Theme) Underlined(s cell.Style, r Role) cell.Style {
	s.Underline = uv.UnderlineSingle
	if t.curly {
		s.Underline = uv.UnderlineCurly
	}

	s.UnderlineColor = t.Style(r).Fg
	if !t.curly && s.UnderlineColor != nil {
		// terminals without curly underlines rarely support coloured ones, so the text gets the colour
		s.Fg = s.UnderlineColor
		s.UnderlineColor = nil
	}

	return s
}

// Caret returns the style of a cell under a cursor that the workbench draws itself.
func Caret(s cell.Style) cell.Style {
	s.Attrs ^= uv.AttrReverse
	return s
}

// On adds the background and attributes of a role to a style, so that a selected row keeps its colours.
func (t *Theme) On(s cell.Style, r Role) cell.Style {
	under := t.Style(r)
	if under.Bg != nil {
		s.Bg = under.Bg
	}

	s.Attrs |= under.Attrs

	if under.Underline != uv.UnderlineNone && s.Underline == uv.UnderlineNone {
		s.Underline = under.Underline
	}

	return s
}

// WithCurly returns a copy of the theme with curly underlines turned on or off.
func (t *Theme) WithCurly(curly bool) *Theme {
	c := *t
	c.curly = curly
	return &c
}

// WithGlyphs returns a copy of the theme with other characters.
func (t *Theme) WithGlyphs(g *Glyphs) *Theme {
	c := *t
	c.glyphs = g
	return &c
}

// Glyphs are the characters of a theme.
type Glyphs struct {
	H, V, TL, TR, BL, BR, TeeL, TeeR, TeeT, TeeB, Cross string // light lines; TeeL branches to the right, TeeT down
	HeavyH, HeavyV, HeavyTL, HeavyTR, HeavyBL, HeavyBR  string // heavy lines, for the pane with the focus
	ArrowL, ArrowR, ArrowU, ArrowD                      string
	Open, Closed                                        string // tree
	Dirty, Ellipsis                                     string
	// The glyphs of the states are one cell wide, and can be told apart without colours.
	NotDeployed, Moving, Stopped, Unresolved, Waiting, Started, Problem string
	// Unreachable marks an unreachable machine, and Unsure an instance that uses an unreachable instance.
	Unreachable, Unsure   string
	Outdated              string // marks an instance that runs an older version
	Severe, Warning, Hint string // gutter
	Thumb, Track          string // scroll bar
	Block                 string // a full cell of a chart
}

// Bars returns the characters of a bar chart, from the lowest bar to the bar that fills its cell.
func (g *Glyphs) Bars() string {
	if g.Block == "█" {
		return "▁▂▃▄▅▆▇█"
	}
	return "_.:" + g.Block
}

// Glyphs returns the characters of the theme.
func (t *Theme) Glyphs() *Glyphs { return t.glyphs }

// Unicode returns the characters of all themes except ASCII.
func Unicode() *Glyphs {
	return &Glyphs{
		H:           "─",
		V:           "│",
		TL:          "┌",
		TR:          "┐",
		BL:          "└",
		BR:          "┘",
		TeeL:        "├",
		TeeR:        "┤",
		TeeT:        "┬",
		TeeB:        "┴",
		Cross:       "┼",
		HeavyH:      "━",
		HeavyV:      "┃",
		HeavyTL:     "┏",
		HeavyTR:     "┓",
		HeavyBL:     "┗",
		HeavyBR:     "┛",
		ArrowL:      "◂",
		ArrowR:      "▸",
		ArrowU:      "▴",
		ArrowD:      "▾",
		Open:        "▾",
		Closed:      "▸",
		Dirty:       "●",
		Ellipsis:    "…",
		NotDeployed: "○",
		Moving:      "◐",
		Stopped:     "■",
		Unresolved:  "◇",
		Waiting:     "◌",
		Started:     "●",
		Problem:     "✗",
		Unreachable: "⊘",
		Unsure:      "◉",
		Outdated:    "↻",
		Severe:      "E",
		Warning:     "W",
		Hint:        "H",
		Thumb:       "┃",
		Track:       "│",
		Block:       "█",
	}
}

// Basic returns characters that every terminal supports.
func Basic() *Glyphs {
	return &Glyphs{
		H:           "-",
		V:           "|",
		TL:          "+",
		TR:          "+",
		BL:          "+",
		BR:          "+",
		TeeL:        "+",
		TeeR:        "+",
		TeeT:        "+",
		TeeB:        "+",
		Cross:       "+",
		HeavyH:      "=",
		HeavyV:      "#",
		HeavyTL:     "#",
		HeavyTR:     "#",
		HeavyBL:     "#",
		HeavyBR:     "#",
		ArrowL:      "<",
		ArrowR:      ">",
		ArrowU:      "^",
		ArrowD:      "v",
		Open:        "v",
		Closed:      ">",
		Dirty:       "*",
		Ellipsis:    "~",
		NotDeployed: ".",
		Moving:      "~",
		Stopped:     "-",
		Unresolved:  "?",
		Waiting:     "w",
		Started:     "*",
		Problem:     "!",
		Unreachable: "x",
		Unsure:      "%",
		Outdated:    "o",
		Severe:      "E",
		Warning:     "W",
		Hint:        "H",
		Thumb:       "#",
		Track:       ":",
		Block:       "#",
	}
}
