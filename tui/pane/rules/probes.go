package rules

import (
	"math"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/status"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/widget"
)

// The heights of the chart below the list, without its title.
const (
	minChartHeight = 2
	maxChartHeight = 8
)

// probeRow returns the row of a probe, with its value, notes and a chart that is chartWidth cells wide. The sign shows
// whether the probe fails, its condition holds, or no instance reports it.
func (p *Pane) probeRow(t *theme.Theme, s *manager.ProbeStatus, chartWidth int) row {
	glyphs := t.Glyphs()
	out := row{
		sign:  glyphs.Started,
		role:  theme.Muted,
		name:  s.Component + " " + s.Name(),
		what:  s.Value(),
		probe: s,
	}

	if s.Event != "" {
		out.what = strings.TrimSpace(s.Quantity + " " + out.what)
	}

	switch {
	case s.Failing > 0:
		out.sign = glyphs.Problem
		out.role = theme.Severe
	case s.Holding > 0:
		out.sign = glyphs.ArrowU
		out.role = theme.Warning
	case s.Instances == 0:
		out.sign = glyphs.NotDeployed
	}

	notes := s.NotesWords()
	if n := s.Numbers; n != nil && n.Count > 1 && !s.Code() {
		minimum := status.Figure(n.Min)
		maximum := status.Figure(n.Max)
		notes = append(notes, i18n.Textf("mean of %d, min %s, max %s", n.Count, minimum, maximum))
	}

	if s.Instances > 0 {
		notes = append(notes, i18n.Textf("checked at %s", p.formatTime(s.At)))
	}

	out.note = translateAll(t, notes)
	means, _ := s.Series(chartWidth, p.view.Time)
	lines, _, _ := widget.Chart(glyphs, means, 1)
	out.chart = lines[0]

	return out
}

// probeForRule returns the probe whose measurements a rule depends on, or nil if no such probe has measured anything.
func (p *Pane) probeForRule(r manager.RuleStatus) (found *manager.ProbeStatus) {
	all := p.view.Automation.Probes
	for i := range all {
		switch s := &all[i]; {
		case len(s.History) == 0:
		case r.Scale != nil && s.Quantity == r.Scale.Quantity && (found == nil || s.Component == r.Scale.Component):
			found = s
		case len(r.Events) > 0 && s.Event == r.Events[0]:
			return s
		}
	}

	return found
}

// drawChart draws the history of a probe, starting at line y, if there is room.
func (p *Pane) drawChart(g *cell.Grid, t *theme.Theme, y int, s *manager.ProbeStatus) {
	const labels = 16 // the width of the axis labels
	w, h := g.Size()
	means, span := s.Series(min(w-labels, int(manager.HistorySpan/manager.HistoryStep)), p.view.Time)
	if h-y-1 < minChartHeight || means == nil {
		return
	}

	if h-y-1 > 2*minChartHeight {
		y++
	}

	title := t.Translate("mean of the last %d min", span/time.Minute)
	g.Put(3, y, strings.TrimSpace(s.Component+" "+s.Quantity)+t.Colon()+title, t.Style(theme.Muted))

	lines, low, high := widget.Chart(t.Glyphs(), means, min(h-y-1, maxChartHeight))
	marks := map[int]string{0: status.Figure(high), len(lines) - 1: status.Figure(low)}
	for i, line := range lines {
		g.Put(3, y+1+i, line, t.Style(theme.Good))
		g.Put(3+len(means), y+1+i, t.Glyphs().V+marks[i], t.Style(theme.Muted))
	}

	for x, mean := range means {
		if math.IsNaN(mean) { // a short history would seem to float otherwise
			g.Put(3+x, y+len(lines), ".", t.Style(theme.Muted))
		}
	}
}
