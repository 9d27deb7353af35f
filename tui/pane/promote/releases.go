package promote

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/widget"
)

// The messages about releases. The number 0 stands for the saved files.
type (
	// Released reports the releases of the open deployment, oldest first.
	Released []api.Release
	// Compare asks the root for the changes of a release.
	Compare int
	// Compared reports the changes of a release, or an error.
	Compared struct {
		Release int
		Diff    api.Diff
		Err     i18n.Text
	}
)

// history is the list of releases, which replaces the destinations and the plan while it is shown. It starts with the
// saved files, followed by the releases, newest first.
type history struct {
	shown bool
	list  widget.List
	area  cell.Rect // the area of the list in the last frame
	title i18n.Text
	lines []present.DiffLine // the diff of the selected row; nil until it is known
	rows  []diffRow          // the lines, wrapped for width
	width int
}

type diffRow struct {
	text string
	role theme.Role
}

// selectedRelease returns the selected release, or the zero value if the saved files are selected.
func (p *Pane) selectedRelease() api.Release {
	if at := p.history.list.At; p.history.shown && at > 0 {
		return p.releases[len(p.releases)-at]
	}
	return api.Release{}
}

// handleReleased stores a new list of releases and keeps the selected release. If that release is not in the list, it
// selects the saved files and requests their diff.
func (p *Pane) handleReleased(list Released) []pane.Intent {
	number := p.selectedRelease().Number
	p.releases = list
	p.history.list.Resize(len(list) + 1)

	if at := slices.IndexFunc(list, func(r api.Release) bool { return r.Number == number }); at >= 0 {
		p.history.list.Select(len(list) - at)
		return nil
	}

	p.history.list.Select(0)

	if !p.history.shown {
		return nil
	}

	return p.requestDiff()
}

// requestDiff clears the shown diff and returns the intent that requests the diff of the selected row.
func (p *Pane) requestDiff() []pane.Intent {
	p.history.title = "Comparing..."
	p.history.lines = nil
	p.history.rows = nil
	p.top = 0
	return []pane.Intent{Compare(p.selectedRelease().Number)}
}

// handleCompared shows a diff, unless the user has selected another row in the meantime.
func (p *Pane) handleCompared(c Compared) {
	h := &p.history
	if !h.shown || c.Release != p.selectedRelease().Number {
		return
	}

	h.title, h.lines, h.rows = present.DiffTitle(c.Diff), present.Diff(c.Diff), nil
	if c.Err != "" {
		h.title = "The changes are not known"
		h.lines = []present.DiffLine{{Kind: present.DiffMissing, Text: c.Err}}
	}

	if reason := p.selectedRelease().Reason; reason != "" {
		h.lines = slices.Insert(h.lines, 0, present.DiffLine{Kind: present.DiffMissing, Text: reason})
	}
}

// historyAction returns the action that shows or hides the history. The history opens at the saved files if they have a
// plan.
func (p *Pane) historyAction() pane.Action {
	a := pane.Action{ID: "promote.history", Key: "h", Title: "Releases and changes", Do: func() []pane.Intent {
		p.history.shown = !p.history.shown
		p.top = 0
		if !p.history.shown {
			return []pane.Intent{pane.ShowStatus{}}
		}

		p.history.list.Select(1)

		if len(p.open.Steps) > 0 && !p.showsExecution() {
			p.history.list.Select(0)
		}

		return p.requestDiff()
	}}

	if !p.history.shown && (!p.isOpenSelected() || len(p.releases) == 0) {
		a.Off = "open a deployment first"
	}

	return a
}

// rollbackAction returns the action that rolls back to the selected release, or else to the last good release.
func (p *Pane) rollbackAction(id DestinationID, off i18n.Text) pane.Action {
	r := p.selectedRelease()
	if p.history.shown && (r.Number == 0 || r.Current) {
		off = cmp.Or(off, "select an earlier release")
	}
	return pane.Action{ID: "promote.back", Key: "b", Title: "Roll back", Off: off, Do: emit(Back{id, r.Number})}
}

// handleHistoryInput handles the keys and clicks that move in the history.
func (p *Pane) handleHistoryInput(msg tea.Msg) []pane.Intent {
	h := &p.history
	before := h.list.At
	switch msg := msg.(type) {
	case tea.KeyPressMsg:
		if msg.String() == "esc" {
			return p.historyAction().Do()
		}
		h.list.Key(msg.String())
	case tea.MouseClickMsg:
		if msg.Y < h.area.Y+h.area.H {
			h.list.Click(msg.Y - h.area.Y)
		}
	}

	if h.list.At == before {
		return nil
	}

	return p.requestDiff()
}

// drawHistory draws the saved files and the releases as a list, the newest first, with the diff and the footer below.
// It wraps the diff again if the width has changed.
func (p *Pane) drawHistory(g *cell.Grid, f pane.Frame) {
	t := f.Theme
	h := &p.history

	w, height := g.Size()
	h.area = cell.Rect{W: w, H: min(h.list.Len, max(height/4, 2))}

	list := g.Sub(h.area)
	from, to := h.list.Fit(h.area.H)
	for i := from; i < to; i++ {
		if i == 0 {
			list.Put(6, 0, t.Translate("your saved files"), t.Style(theme.Text))
		} else {
			p.drawRelease(list, t, i-from, p.releases[len(p.releases)-i])
		}

		if i == h.list.At {
			widget.Row(list, i-from, t, f.Focused)
		}
	}

	h.list.Bar(list, t)
	body := g.Sub(cell.Rect{Y: h.area.H, W: w, H: height - h.area.H})
	widget.Head(body, t, []widget.Tab{{Title: h.title, Active: true}}, "", false)

	if h.rows == nil || h.width != w {
		h.rows = diffRows(t, h.lines, max(w-2, 10))
		h.width = w
	}

	p.visibleSteps = max(height-h.area.H-2, 0)
	p.rows = len(h.rows)
	p.scrollSteps(0)
	for y, row := range h.rows[p.top:min(p.rows, p.top+p.visibleSteps)] {
		body.Put(1, y+1, row.text, t.Style(row.role))
	}

	var back i18n.Text
	if r := p.selectedRelease(); r.Number != 0 && !r.Current && r.Result != api.ReleaseFailed {
		back = i18n.Textf("b: return to release %d", r.Number)
	}

	p.drawFooter(g, t, back, "Esc: plan")
}

var diffRoles = map[present.DiffKind]theme.Role{
	present.DiffPlain: theme.Text, present.DiffFile: theme.Strong, present.DiffHunk: theme.Muted,
	present.DiffAdded: theme.Good, present.DiffRemoved: theme.Severe, present.DiffMissing: theme.Warning,
}

// diffRows wraps the lines of a diff. Sentences are wrapped between words. Code is wrapped at the edge, because a
// change may be at the end of a line.
func diffRows(t *theme.Theme, lines []present.DiffLine, w int) (rows []diffRow) {
	expand := func(s string) string { return strings.ReplaceAll(s, "\t", "    ") }
	for _, l := range lines {
		text := t.TranslatePlain(l.Text.MapRaw(expand))
		role := diffRoles[l.Kind]

		if l.Kind == present.DiffMissing {
			for _, part := range cell.Wrap(text, w) {
				rows = append(rows, diffRow{part, role})
			}
			continue
		}

		start := 0
		used := 0
		margin := ""
		for at, r := range text {
			used += cell.Width(string(r))
			if used > w {
				rows = append(rows, diffRow{margin + text[start:at], role})
				start = at
				used = 2 + cell.Width(string(r))
				margin = t.Glyphs().V + " "
			}
		}

		rows = append(rows, diffRow{margin + text[start:], role})
	}

	return rows
}

// drawReleases draws up to maxRows of the latest releases, newest first, after the cause of a recent
// automatic rollback. It returns the next free line.
func (p *Pane) drawReleases(g *cell.Grid, t *theme.Theme, y, maxRows int) int {
	if len(p.releases) == 0 {
		return y
	}

	if failed, ok := present.UndoneRelease(p.releases); ok {
		y = drawParagraph(g, t, 1, y, present.FailedAndRolledBack(failed), theme.Severe)
	}

	x := g.Put(1, y, t.Translate("Releases"), t.Style(theme.Strong))
	g.Put(x+2, y, t.Translate("h: what they change"), t.Style(theme.Link))

	for _, r := range slices.Backward(p.releases[max(0, len(p.releases)-maxRows):]) {
		y++
		p.drawRelease(g, t, y, r)
	}

	return y + 1
}

// drawRelease draws the number, the result and a distinguishing description of a release, followed by its time and user
// as far as there is room.
func (p *Pane) drawRelease(g *cell.Grid, t *theme.Theme, y int, r api.Release) {
	const roomForSummary = 34
	w, _ := g.Size()
	x := g.Put(1, y, fmt.Sprintf("%3d  ", r.Number), t.Style(theme.Text))
	g.Put(x, y, t.Translate(releaseLabel(r)), t.Style(resultRole(r.Result)))

	widest := 0
	for _, other := range p.releases {
		widest = max(widest, cell.Width(t.Translate(releaseLabel(other))))
	}

	x += widest + 2
	end := w - 2
	applied := r.Applied.Local()
	long := t.TranslatePlain(i18n.Raw(r.By + "  " + applied.Format("2006-01-02 15:04")))
	for _, facts := range []string{long, applied.Format("01-02 15:04")} {
		if at := end - cell.Width(facts); at-x >= roomForSummary+cell.Width(facts)/2 {
			g.Put(at, y, facts, t.Style(theme.Muted))
			end = at - 1
			break
		}
	}

	g.Put(x, y, cell.Cut(t.TranslatePlain(present.ReleaseSummary(r)), max(end-x, 0), t.Glyphs().Ellipsis),
		t.Style(theme.Text))
}

// releaseLabel returns the state of a release. It omits the progress of a rollout, because the title shows the current
// progress.
func releaseLabel(r api.Release) i18n.Text {
	if r.Rollout != nil {
		return present.RolloutLabel(*r.Rollout)
	}
	return present.ReleaseState(r)
}

// resultRole returns the colour of the result of a release.
func resultRole(r api.Result) theme.Role {
	switch r {
	case api.ReleasePending:
		return theme.StateMoving
	case api.ReleaseGood:
		return theme.Good
	case api.ReleaseApplied, api.ReleaseAborted:
		return theme.Warning
	case api.ReleaseFailed:
		return theme.Severe
	}

	return theme.Muted
}
