package topology

import (
	"cmp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/diagram"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
)

// minLegendHeight is the height from which the pane gives a row to the legend.
const minLegendHeight = 13

// legend collects the marks that a frame shows, and explains them.
type legend struct {
	states   []pane.StateStyle
	replicas string // one of the replica counts, such as "×2"
	missing  string // one of the missing imports, such as "?sql"

	hasWeakPoints, hasGuesses, hasDashes, hasArrows bool
}

func (l *legend) addState(s pane.StateStyle) {
	if !slices.Contains(l.states, s) {
		l.states = append(l.states, s)
	}
}

// entries returns the marks with their meanings, the most important first. States that share a sign share an entry.
func (l *legend) entries(t *theme.Theme, lines *diagram.Charset) (list []pane.StateStyle) {
	isNoProblem := func(s pane.StateStyle) int {
		if s.Role == theme.StateProblem {
			return 0
		}
		return 1
	}
	slices.SortStableFunc(l.states, func(a, b pane.StateStyle) int { return cmp.Compare(isNoProblem(a), isNoProblem(b)) })

	for _, s := range l.states {
		if k := slices.IndexFunc(list, func(o pane.StateStyle) bool { return o.Glyph == s.Glyph }); k >= 0 {
			list[k].Word += ", " + s.Word
		} else {
			list = append(list, s)
		}
	}

	const horizontal = diagram.ArmE | diagram.ArmW
	add := func(isShown bool, mark string, role theme.Role, meaning i18n.Text) {
		if isShown {
			list = append(list, pane.StateStyle{Glyph: mark, Word: t.Translate(meaning), Role: role})
		}
	}

	add(l.missing != "", l.missing, theme.Severe, "[[legend]]missing import")
	add(l.hasWeakPoints, pane.WeakSign(t), theme.Hint, "[[legend]]weak point")
	add(l.hasGuesses, diagram.GuessMark, theme.Text, "[[legend]]guessed")
	add(l.hasDashes, strings.Repeat(lines.Dashed[horizontal], 2), theme.Text, "[[legend]]optional")
	add(l.replicas != "", l.replicas, theme.SynType, "[[legend]]replicas")
	add(l.hasArrows, lines.Light[horizontal]+lines.Head[diagram.East], theme.Text, "[[legend]]needs")

	return list
}

// draw draws the entries that fit into a row. None is cut.
func (l *legend) draw(g *cell.Grid, t *theme.Theme, lines *diagram.Charset) {
	const gap = 3

	w, h := g.Size()
	if h == 0 {
		return
	}

	x := 0
	for _, e := range l.entries(t, lines) {
		if x+cell.Width(e.Glyph)+1+cell.Width(e.Word) > w {
			continue
		}

		x = g.Put(x, 0, e.Glyph, t.Style(e.Role))
		x = g.Put(x+1, 0, e.Word, t.Style(theme.Muted)) + gap
	}
}

// overflowText says what lies outside of the window. For services, it counts the boxes above and below it, and repeats
// the sign of one that has failed there. It returns "" if the whole picture is visible.
func (p *Pane) overflowText(t *theme.Theme) string {
	if p.subject != subjectServices || p.pic.H <= p.pictureHeight() {
		return p.overflowArrows(t.Glyphs())
	}

	var above, below []string
	for _, b := range p.pic.Boxes {
		if y := b.Texts[0].Y - p.scroll.Y; y < 0 {
			above = append(above, b.ID)
		} else if y >= p.pictureHeight() {
			below = append(below, b.ID)
		}
	}

	parts := []string{p.hiddenText(t, t.Glyphs().ArrowU, above), p.hiddenText(t, t.Glyphs().ArrowD, below)}
	if p.scroll.X > 0 {
		parts = append(parts, t.Glyphs().ArrowL)
	}
	if p.scroll.X+p.w < p.pic.W {
		parts = append(parts, t.Glyphs().ArrowR)
	}

	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), " ")
}

// hiddenText returns the number of the services in the direction of an arrow, or "" if there are none.
func (p *Pane) hiddenText(t *theme.Theme, arrow string, ids []string) string {
	if len(ids) == 0 {
		return ""
	}

	text := arrow + " " + t.Translate("%d more", len(ids))
	for _, id := range ids {
		if s, ok := p.statusOf(id); ok {
			if style := pane.InstanceStyle(t, s); style.Role == theme.StateProblem {
				return text + " (" + style.Glyph + " " + id + ")"
			}
		}
	}

	return text
}
