package tui

import (
	"path/filepath"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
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
// or the guide, and the status bar.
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

	global := m.activeGlobalActions() // listing them takes a noticeable part of a frame
	m.drawGuide(global)
	m.drawStatus(global)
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

// redrawID and redrawKey are the ID and the default key of the action that redraws the whole screen.
const redrawID, redrawKey = "app.redraw", "ctrl+l"

// redraw draws the whole screen again, because another program may have written on it.
func (m *Model) redraw() { m.queueCmd(func() tea.Msg { return overwrittenMsg{} }) }
