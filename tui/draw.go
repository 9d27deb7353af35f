package tui

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/tui/external"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/widget"
)

// clickArea is a clickable part of the screen outside of panes.
type clickArea struct {
	y, from, to int
	do          func() []pane.Intent
}

// contains reports whether the cell at x, y is in the area.
func (a clickArea) contains(x, y int) bool { return y == a.y && x >= a.from && x < a.to }

// handleAreaClick runs the action of the clickable area at a position. It returns false if there is no such area.
func (m *Model) handleAreaClick(x, y int) bool {
	for _, h := range m.clickAreas {
		if h.contains(x, y) {
			m.dispatchAll(h.do())
			return true
		}
	}
	return false
}

// View returns the frame. It draws only if something has changed.
func (m *Model) View() tea.View {
	v := m.prepareView()

	if m.frame == "" {
		m.frame = m.grid.Render()
	}

	v.Content = m.frame
	return v
}

// prepareView redraws the grid if something has changed, and returns a view with the modes of the terminal. The view
// has no content; the cells are in Grid.
func (m *Model) prepareView() tea.View {
	if m.needsRedraw || m.grid == nil {
		m.draw()
		m.needsRedraw = false
		m.frame = ""
	}

	var v tea.View
	v.AltScreen = true
	v.Cursor = m.cursor
	v.ReportFocus = m.prefs.notificationsEnabled()

	v.WindowTitle = "roboconf"
	if m.ws != nil {
		v.WindowTitle = "roboconf " + filepath.Base(m.ws.Dir())
	}

	if m.prefs.mouse {
		v.MouseMode = tea.MouseModeCellMotion
	}

	return v
}

// Grid returns the last frame.
func (m *Model) Grid() *cell.Grid { return m.grid }

// draw redraws the whole screen into m.grid, and resets the click areas and the cursor. It draws the panes, the welcome
// screen or the screen for a tiny terminal, and then the overlays.
func (m *Model) draw() {
	if m.grid == nil || m.grid.Bounds() != (cell.Rect{W: m.layout.width, H: m.layout.height}) {
		m.grid = cell.New(m.layout.width, m.layout.height)
	}

	m.grid.Clear()
	m.clickAreas = m.clickAreas[:0]
	m.cursor = nil

	switch {
	case sizeClassOf(m.layout.width, m.layout.height) == tinyScreen:
		m.drawTiny()
	case m.apps.welcome != nil:
		m.welcomeScreen.drawWelcome()
	default:
		m.drawPanes()
	}

	m.drawOverlays()
}

// drawTiny shows a message if the screen is too small.
func (m *Model) drawTiny() {
	text := m.theme.Translate("This terminal is %d by %d; the workbench needs 60 by 15.",
		m.layout.width, m.layout.height)
	if m.snap != nil {
		text += " " + m.theme.Translate(i18n.Plural(len(m.snap.Problems), "%d problem", "%d problems")) + "."
	}

	for y, line := range cell.Wrap(text, max(m.layout.width, 1)) {
		m.grid.Put(0, y, line, m.theme.Style(theme.Text))
	}
}

// drawPanes draws the main screen: the title bar, the panes with the borders between them, the rollout bar, the tour
// and the status bar.
func (m *Model) drawPanes() {
	m.drawTitle()

	for _, s := range m.slots {
		m.drawSlot(s)

		if s.area.X > 0 {
			m.grid.Fill(cell.Rect{
				X: s.area.X - 1,
				Y: s.area.Y,
				W: 1,
				H: s.area.H,
			}, m.theme.Glyphs().V, m.theme.Style(theme.Border))
		}
	}

	m.drawRolloutBar()
	m.lessons.drawTour()
	m.drawStatus()
}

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

// lensActionIDs contains the ID of the action that selects each lens.
var lensActionIDs = [...]string{Design: "lens.design", Run: "lens.run", Promote: "lens.promote"}

// lensTitles returns the titles of the lenses. If short is set, all lenses but the current one show only their number.
func (m *Model) lensTitles(short bool) []string {
	titles := []string{
		Design:  m.theme.Translate("Design"),
		Run:     m.theme.Translate("Run"),
		Promote: m.theme.Translate("Promote"),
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
		run += " " + pane.FormatClock(v.Now)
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

// drawSlot draws the header of a slot and its current pane.
func (m *Model) drawSlot(s slot) {
	focused := s.shown == m.layout.focus
	tabs := make([]widget.Tab, len(s.panes))
	for i, id := range s.panes {
		tabs[i] = widget.Tab{Title: m.panes[id].Title(), Active: id == s.shown}
	}

	var note i18n.Text
	if st, ok := m.panes[s.shown].(pane.NoteProvider); ok {
		note = st.Note()
	}

	if note == "" {
		note = m.runs.pastNote(s.shown)
	}

	widget.Head(m.grid.Sub(cell.Rect{X: s.area.X, Y: s.area.Y, W: s.area.W, H: 1}), m.theme, tabs, note, focused)

	for i, id := range s.panes {
		focusTab := func() []pane.Intent { return []pane.Intent{pane.Focus{Pane: id}} }
		m.clickAreas = append(m.clickAreas, clickArea{
			s.area.Y, s.area.X + tabs[i].From, s.area.X + tabs[i].To, focusTab,
		})
	}

	body := s.body()
	cursor := pane.Point{}
	m.panes[s.shown].Draw(m.grid.Sub(body), pane.Frame{
		Theme:   m.theme,
		Focused: focused && len(m.overlays) == 0,
		Cursor:  &cursor,
	})

	if focused && cursor.Show && len(m.overlays) == 0 {
		m.cursor = tea.NewCursor(body.X+cursor.X, body.Y+cursor.Y)
		if cursor.Bar {
			m.cursor.Shape = tea.CursorBar
		}
	}
}

// drawStatus draws the last line: the current message or state, then the most useful keys.
func (m *Model) drawStatus() {
	t := m.theme
	y := m.layout.height - 1
	m.grid.Fill(cell.Rect{Y: y, W: m.layout.width, H: 1}, " ", t.Style(theme.Status))
	status := m.message.Text

	role := theme.Text
	if m.message.Problem {
		role = theme.Severe
	}

	if status == "" {
		status = m.idleStatus()
	}
	if m.message.Cause != nil && m.topOverlay() == nil {
		status = i18n.Join("  ", status, m.causeHint())
	}

	room := m.layout.width - 2
	keys := m.keyHints()
	if m.message.Text == "" {
		room = max(m.layout.width/2, m.layout.width-2-m.keysWidth(keys))
		mainKeys := slices.DeleteFunc(slices.Clone(keys), func(a pane.Action) bool { return !a.Main })
		if len(mainKeys) > 0 {
			room = min(room, max(m.layout.width-4-m.keysWidth(mainKeys), 12))
		}
	}

	text := m.prefs.withKeyNames(t.Translate(status))
	style := t.On(t.Style(role), theme.Status)
	// A prompt leaves room for the reason why it asks again.
	_, isPrompt := m.topOverlay().(*overlay.Prompt)
	hasRoomAbove := m.topOverlay() == nil || isPrompt
	if m.message.Problem && hasRoomAbove && cell.Width(text) > room {
		text = m.drawAboveStatus(cell.Wrap(text, room), style)
	}

	x := m.grid.Put(1, y, cell.Cut(text, room, t.Glyphs().Ellipsis), style) + 3
	for x+m.keysWidth(keys) > m.layout.width && len(keys) > 0 {
		keys = dropLastHint(keys)
	}

	m.drawKeys(y, keys, t.On(t.Style(theme.StatusKey), theme.Status), t.Style(theme.Status))
}

// drawKeys draws clickable keys with their titles at the end of a line, and returns their first column.
func (m *Model) drawKeys(y int, keys []pane.Action, key, title cell.Style) int {
	left := m.layout.width - m.keysWidth(keys)
	x := left
	for _, a := range keys {
		from := x
		x = m.grid.Put(x, y, a.Key, key)
		x = m.grid.Put(x+1, y, m.theme.Translate(a.Title), title) + 2
		m.clickAreas = append(m.clickAreas, clickArea{y, from, x - 1, a.Do})
	}

	return left
}

// causeHint returns a hint about the key that opens the cause of the problem in the status bar. See opensCause.
func (m *Model) causeHint() i18n.Text {
	if acceptsText(m.panes[m.layout.focus]) {
		return "(F8 opens it)"
	}
	return "(Enter opens it)"
}

// drawAboveStatus draws the first lines of a long error over the panes, and returns the rest for the status bar. The
// error is not cut, because its reason is at its end.
func (m *Model) drawAboveStatus(lines []string, style cell.Style) string {
	above := min(len(lines)-1, m.layout.height/4)
	top := m.layout.height - 1 - above
	m.grid.Fill(cell.Rect{Y: top, W: m.layout.width, H: above}, " ", m.theme.Style(theme.Status))
	for i, line := range lines[:above] {
		m.grid.Put(1, top+i, line, style)
	}

	return strings.Join(lines[above:], " ")
}

// idleStatus returns the text of the status bar when there is no message.
func (m *Model) idleStatus() i18n.Text {
	var parts []i18n.Text
	if s, ok := m.panes[m.layout.focus].(pane.StateProvider); ok && s.State() != "" {
		parts = append(parts, s.State())
	} else if m.selection.Instance != "" {
		parts = append(parts, i18n.Raw(m.selection.Instance))
	} else if m.selection.Type != "" {
		parts = append(parts, i18n.Raw(m.selection.Type))
	}

	switch n := len(m.snap.Dirty); {
	case n == 1 && m.layout.focus == "editor" && m.snap.Dirty[m.editor.Place().File]:
		// The editor already shows that its file is unsaved.
	case n > 0:
		parts = append(parts, i18n.Textf("%d unsaved", n))
	default:
		parts = append(parts, "saved")
	}

	if m.files.watched {
		parts = append(parts, "watching")
	}

	return i18n.Join("   ", parts...)
}

// keyHints returns the enabled actions for the status bar: first the actions of the focused pane, then global actions.
func (m *Model) keyHints() []pane.Action {
	if m.topOverlay() != nil {
		return nil // the overlay gets all keys, and shows its own
	}

	short := map[string]i18n.Text{
		"app.help": "help", "app.palette": "commands", "run.start": "run", "problems.next": "next problem",
		"app.next": "next pane", "app.quit": "quit",
	}

	order := []string{"app.help", "app.palette", "run.start", "problems.next", "app.next", "app.quit"}
	if m.runs.run != nil {
		order = []string{"app.help", "app.palette", "run.start", "app.next", "app.quit"}
		short["run.start"] = "apply"
	}

	byID := map[string]pane.Action{}
	for _, a := range m.globalActions() {
		if short[a.ID] != "" {
			byID[a.ID] = a
		}
	}

	var keys []pane.Action
	if m.layout.focus != "editor" {
		keys = m.paneKeyHints()
	}

	for _, id := range order {
		if a := byID[id]; a.Off == "" {
			a.Title = short[id]
			a.Main = id == "app.help" && len(keys) > 0 && keys[0].Main // help stays visible along with the main keys
			keys = append(keys, a)
		}
	}

	for i := range keys {
		keys[i].Key = m.theme.Translate(overlay.KeyName(keys[i].Key))
	}

	if m.layout.focus == "editor" && external.Chosen(m.cfg.Getenv) != "" {
		edit := newAction(pane.EditOutside, m.prefs.withKeyNames("^K E"), "[[key]]editor", "", m.editExternally)
		keys = slices.Insert(keys, min(len(keys), 2), edit)
	}

	return keys
}

// paneKeyHints returns the enabled actions of the focused pane for the status bar, starting with the main ones. They
// are followed by the actions with a brief title if there are any. Otherwise letter keys follow, up to four actions in
// total.
func (m *Model) paneKeyHints() []pane.Action {
	var main, briefs, letters []pane.Action
	for _, a := range m.prefs.withKeys(m.panes[m.layout.focus].Actions()) {
		a.Title = i18n.Raw(locale.Lower(m.theme.Translate(a.Title)))
		switch {
		case a.Off != "" || a.Key == "":
			// The action has no key that works now.
		case a.Main:
			main = append(main, a)
		case a.Brief != "" && m.layout.lens == Run:
			a.Title = a.Brief
			a.Main = true
			briefs = append(briefs, a)
		case a.DesignBrief != "" && m.layout.lens == Design:
			a.Title = a.DesignBrief
			a.Main = true
			briefs = append(briefs, a)
		case len(a.Key) == 1:
			letters = append(letters, a)
		}
	}

	if briefs != nil {
		return append(main, briefs...)
	}

	return append(main, letters...)[:min(len(main)+len(letters), 4)]
}

// dropLastHint returns the keys without the least important one, which is the last. Help is dropped last.
func dropLastHint(keys []pane.Action) []pane.Action {
	last := len(keys) - 1
	if keys[last].ID == "app.help" && last > 0 {
		last--
	}
	return slices.Delete(slices.Clone(keys), last, last+1)
}

// keysWidth returns the number of columns that the keys need in the status bar.
func (m *Model) keysWidth(keys []pane.Action) int {
	n := 0
	for _, a := range keys {
		n += cell.Width(a.Key) + 1 + cell.Width(m.theme.Translate(a.Title)) + 2
	}
	return n
}

// drawOverlays draws the open overlays from the bottom up. Only the top one has the focus and the cursor.
func (m *Model) drawOverlays() {
	for i, layer := range m.overlays {
		area := layer.Place(m.layout.width, m.layout.height)
		cursor := pane.Point{}
		last := i == len(m.overlays)-1
		layer.Draw(m.grid.Sub(area), pane.Frame{Theme: m.theme, Focused: last, Cursor: &cursor})
		if last && cursor.Show {
			m.cursor = tea.NewCursor(area.X+cursor.X, area.Y+cursor.Y)
		}
	}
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

// redrawID and redrawKey are the ID and the default key of the action that redraws the whole screen.
const redrawID, redrawKey = "app.redraw", "ctrl+l"

// redraw draws the whole screen again, because another program may have written on it.
func (m *Model) redraw() { m.queueCmd(func() tea.Msg { return overwrittenMsg{} }) }
