package tui

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
)

// drawTitle draws the first line: the application, the lenses and the state of the run.
func (m *Model) drawTitle() {
	t := m.theme
	m.grid.Fill(cell.Rect{W: m.layout.width, H: 1}, " ", t.Style(theme.Status))

	name := m.snap.Result.App.Descriptor.Name
	if name == "" {
		name = filepath.Base(m.ws.Dir())
	}

	address := m.titleAddress()
	addressWidth := 0
	if address != "" {
		addressWidth = cell.Width(address) + 2
	}

	name = cell.Cut(name, max(m.layout.width/3-addressWidth, m.layout.width/8), t.Glyphs().Ellipsis)
	x := m.grid.Put(1, 0, name, t.On(t.Style(theme.Strong), theme.Status)) + 2
	x = m.drawLensPrefix(x)
	runStateX := m.drawRunState(x+lensWidth(m.lensTitles(true))+addressWidth) - addressWidth
	titles := m.lensTitles(false)
	if x+lensWidth(titles) >= runStateX {
		titles = m.lensTitles(true)
	}

	for i, title := range titles {
		style := t.Style(theme.Status)
		lens := Lens(i)
		if m.layout.lens == lens {
			style = t.On(t.Style(theme.TitleFocused), theme.Status)
		}

		to := m.grid.Put(x, 0, title, style)
		m.clickAreas = append(m.clickAreas, clickArea{
			0, x, to, func() []pane.Intent { return []pane.Intent{pane.Act{ID: lensActionIDs[lens]}} },
		})
		x = to + 1
	}

	m.drawAddress(x, address)
}

// drawLensPrefix draws the leader key before the numbers of the lenses if the focused pane would take a number as text.
// It returns the next free column.
func (m *Model) drawLensPrefix(x int) int {
	if !acceptsText(m.panes[m.layout.focus]) {
		return x
	}

	t := m.theme
	return m.grid.Put(x, 0, m.prefs.withKeyNames("^K"), t.On(t.Style(theme.StatusKey), theme.Status)) + 1
}

// lensActionIDs contains the ID of the action that selects each lens.
var lensActionIDs = [...]string{Design: "lens.design", Run: "lens.run", Promote: "lens.promote"}

// lensTitles returns the titles of the lenses. If short is set, all lenses but the current one show only their number.
func (m *Model) lensTitles(short bool) []string {
	titles := []string{
		Design:  m.theme.Translate("Design"),
		Run:     m.theme.Translate("Run"),
		Promote: m.theme.Translate("Deploy"),
	}
	for i, title := range titles {
		switch {
		case m.layout.lens == Lens(i):
			titles[i] = fmt.Sprintf("[%d %s]", i+1, title)
		case short:
			titles[i] = fmt.Sprintf(" %d ", i+1)
		default:
			titles[i] = fmt.Sprintf(" %d %s ", i+1, title)
		}
	}

	return titles
}

func lensWidth(titles []string) int { return cell.Width(strings.Join(titles, " ")) + 1 }

// drawRunState draws the state of the run at the right end of the title bar, no further left than the column left. It
// returns the first column that it has used.
func (m *Model) drawRunState(left int) int {
	t := m.theme
	text, role := m.problemCounts()
	if m.jobs.current != nil {
		run := ""
		if m.runs.kind() == live.Deployment {
			run = m.runSummary(m.runs.run.View(), 0) + "  "
		}
		text = run + m.jobs.progressLine(m.layout.width-left-cell.Width(run+text)-3) + "  " + text
	} else if v := m.runs.currentView(); v != nil && v.Past != nil {
		text = t.Translate(m.runs.pastTitle(v))
		role = theme.Match
	} else if v != nil {
		run := m.runSummary(v, max(m.layout.width/2-left, 16))
		text = strings.TrimLeft(run+t.Translate(m.runHint(v))+"  "+text, " ")
		reload := " " + t.Translate(m.runs.reloadTitle())
		if reload != " " && m.runs.lag != lagging && cell.Width(strings.TrimSpace(text)) >= m.layout.width-left {
			text = strings.Replace(text, reload, "", 1) // the rollout and the hint matter more than the setting
		}
	} else if deployed := m.runs.deployedTitle(); deployed != "" {
		text = strings.TrimRight(cell.Cut(t.Translate(deployed), m.layout.width/3, t.Glyphs().Ellipsis)+"  "+text, " ")
	}

	text = m.prefs.withKeyNames(text)
	style := t.On(t.Style(role), theme.Status)
	if role == theme.Match {
		style = t.Style(role) // highlight that the past is shown
	}
	if cell.Width(text) >= m.layout.width-left {
		text = cell.Cut(strings.TrimRight(text, " "), max(m.layout.width-left-1, 0), t.Glyphs().Ellipsis)
	}

	at := m.layout.width - cell.Width(text) - 1
	m.grid.Put(at, 0, text, style)
	return at
}

// runHint returns a hint about the key that brings the run up to date, or "" if the run is up to date.
func (m *Model) runHint(v *live.View) i18n.Text {
	// A run differs from its files until its rollout is done, which needs no hint.
	isExpectedLag := v.Rollout.HasSteps() && len(m.snap.Dirty) == 0
	behind := v.Behind && !isExpectedLag
	switch {
	case m.runs.lag == lagging:
		return "  Shift+F4 reloads"
	case behind && m.runs.offersChoiceOnStart():
		return "  F5 shows the plan"
	case behind:
		return "  F5 applies the text"
	case m.runs.shouldOfferReload(v):
		return "  Shift+F4 reloads"
	}

	return ""
}

// runSummary returns the name of a run, its pace, and the counts of its instances. The pace is cut to paceWidth
// columns.
func (m *Model) runSummary(v *live.View, paceWidth int) string {
	t := m.theme
	g := m.theme.Glyphs()
	run := t.Translate(v.Place)
	if name := m.runs.labConfig.Environment; name != "" {
		run = cell.Cut(strings.ToUpper(name), m.layout.width/5, g.Ellipsis)
	}

	if m.runs.kind() == live.Simulation {
		run += " " + t.Translate(i18n.Textf("%s", pane.FormatClock(v.Now))) // French has a decimal comma
	}

	if v.Silent {
		return fmt.Sprintf("%s %s  ?/%d", run, t.Translate("does not answer"), len(v.Statuses))
	}

	if v.Pace != "" && paceWidth > 0 {
		run += " " + cell.Cut(t.Translate(v.Pace), paceWidth, g.Ellipsis)
	}

	if reload := m.runs.reloadTitle(); reload != "" && paceWidth > 0 {
		run += " " + t.Translate(reload)
	}

	n := countInstances(v)
	run += fmt.Sprintf("  %s%d/%d", g.Started, n.started, len(v.Statuses)-n.unknown)
	for _, c := range []struct {
		sign string
		n    int
	}{{g.Unresolved, n.waiting}, {g.Problem, n.failed}, {g.Outdated, n.outdated}, {"?", n.unknown}} {
		if c.n > 0 {
			run += fmt.Sprintf(" %s%d", c.sign, c.n)
		}
	}

	if rollout := m.runs.rolloutTitle(v.Rollout); rollout != "" {
		run += "  " + t.Translate(rollout)
	}

	if n := len(v.Faults); n > 0 {
		run += "  " + t.Translate(i18n.Plural(n, "%d fault", "%d faults"))
	}

	return run
}

// problemCounts returns the number of problems of each level as text, and the colour of the most severe level.
func (m *Model) problemCounts() (string, theme.Role) {
	var n [3]int
	for _, p := range m.snap.Problems {
		n[p.Level()]++
	}

	g := m.theme.Glyphs()
	text := ""
	role := theme.Text
	for _, l := range []struct {
		level diag.Level
		sign  string
		role  theme.Role
	}{
		{diag.Hint, g.Hint, theme.Text},
		{diag.Warning, g.Warning, theme.Warning},
		{diag.Severe, g.Severe, theme.Severe},
	} {
		if n[l.level] > 0 {
			text = fmt.Sprintf("%s%d ", l.sign, n[l.level]) + text
			role = l.role
		}
	}

	return strings.TrimRight(text, " "), role
}

// instanceCounts counts the instances of a run by state. Each instance counts once, except that an outdated instance
// also counts as started.
type instanceCounts struct{ started, waiting, failed, outdated, unknown int }

// countInstances returns how many instances of a view are unknown, failed, started and waiting. Outdated instances also
// count as started, and instances in other states are not counted.
func countInstances(v *live.View) (n instanceCounts) {
	for _, s := range v.Statuses {
		switch {
		case s.Unknown:
			n.unknown++
		case explain.IsFailing(s), pane.JobRetries(s):
			n.failed++
		case pane.IsWorking(s):
			n.started++
			if explain.NeededUpgrade(s) != message.UpToDate {
				n.outdated++
			}
		case s.State.Waits():
			n.waiting++
		}
	}

	return n
}
