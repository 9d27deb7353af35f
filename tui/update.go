package tui

import (
	"maps"
	"slices"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/weakpoints"
)

// Init asks the terminal for its background colour, and starts to watch for changes.
func (m *Model) Init() tea.Cmd {
	cmds := []tea.Cmd{tea.RequestBackgroundColor}
	if m.files.watched {
		cmds = append(cmds, m.cfg.Watch(m.ws))
	}

	if m.cfg.WaitForSettings != nil {
		cmds = append(cmds, m.cfg.WaitForSettings())
	}

	return tea.Batch(cmds...)
}

// Update handles a message. It returns the commands that must run in the background.
func (m *Model) Update(msg tea.Msg) (tea.Model, tea.Cmd) {
	m.handleOrQueue(msg)
	m.markLogsRead(msg)
	m.runs.reloadIfDue()
	m.weak.updateAnalysis()
	m.capacity.updateMarks()
	m.lessons.checkTourStep()
	m.lessons.updateExercise()
	m.updateLayout()
	m.measureIfShown()
	m.runs.scheduleDeployedCheck()
	m.scheduleFrame()
	m.sessions.scheduleAutosave()

	cmds := m.cmds
	m.cmds = nil

	return m, tea.Batch(cmds...)
}

// handleMessage passes a message to the code that is responsible for its type.
func (m *Model) handleMessage(msg tea.Msg) {
	m.needsRedraw = true
	switch msg := msg.(type) {
	case tea.WindowSizeMsg:
		m.resize(msg.Width, msg.Height)
	case tea.BackgroundColorMsg:
		m.prefs.dark = msg.IsDark()
		m.prefs.updateTheme()
	case tea.ColorProfileMsg:
		m.prefs.colors = msg.Profile
		m.prefs.updateTheme()
	case tea.KeyPressMsg:
		cause := m.message.Cause
		m.message = pane.ShowStatus{}
		if cause != nil && m.opensCause(msg.String()) {
			m.dispatch(cause)
			return
		}
		m.handleKey(msg)
	case tea.PasteMsg:
		m.handlePaste(msg)
	case pasteIgnored:
		m.dispatch(pane.ShowStatus{Text: "pasted text was ignored, because letters are commands here"})
	case tea.MouseMsg:
		m.handleMouse(msg)
	case frameTick:
		m.advanceFrame(msg)
	case LabUpdate:
		m.runs.handleLabUpdate(msg)
	case Disk:
		m.files.handleDiskChange(msg)
	case Settings:
		m.prefs.reloadSettings(msg)
	case callbackMsg:
		msg()
	case tea.FocusMsg:
		m.prefs.unfocused = false
		m.needsRedraw = false
	case tea.BlurMsg:
		m.prefs.unfocused = true
		m.needsRedraw = false
	default:
		m.needsRedraw = false
	}
}

// opensCause reports whether a key opens the cause of the problem in the status bar. That is true of the key for the
// next problem, and of Enter where it does not insert text.
func (m *Model) opensCause(key string) bool {
	if m.topOverlay() != nil {
		return false
	}

	if key == m.prefs.keys.Of("problems.next", "f8") {
		return true
	}

	return key == "enter" && !acceptsText(m.panes[m.layout.focus])
}

// resize changes the size of the screen. The explorer opens when the screen becomes wide; on smaller ones it opens on
// request.
func (m *Model) resize(w, h int) {
	oldClass := sizeClassOf(m.layout.width, m.layout.height)
	m.layout.width = w
	m.layout.height = h

	if newClass := sizeClassOf(w, h); newClass != oldClass && newClass != tinyScreen {
		m.layout.explorerOpen = newClass == wideScreen && !m.layout.inLesson
	}
}

// callbackMsg is a message that carries a function. A background command returns one to apply its result inside the
// event loop.
type callbackMsg func()

// updateLayout computes the layout of the panes again.
func (m *Model) updateLayout() {
	m.layout.reservedRows = 0
	if m.lessons.tour != nil {
		m.layout.reservedRows = tourHeight
	}

	if m.showsGuide() {
		m.layout.reservedRows = guideHeight
	}

	if m.runs.currentView().InOrderedRollout() {
		m.layout.reservedRows += m.rolloutBarHeight()
	}

	m.updateSlots()

	for _, s := range m.slots {
		m.layout.shown[s.name] = s.shown
	}
}

// handleKey passes a key to the top overlay. If there is no overlay, the key goes to the first of these that uses it:
// an action of the focused pane, a global action, or the focused pane as typed text.
func (m *Model) handleKey(msg tea.KeyPressMsg) {
	key := msg.String()
	redraws := key == m.prefs.keys.Of(redrawID, redrawKey)
	if redraws { // this works in every dialog, although the search field also uses the key
		m.redraw()
	}

	if top := m.topOverlay(); top != nil {
		m.updateOverlay(top, msg)
		return
	}

	if m.apps.welcome != nil {
		m.welcomeScreen.handleInput(msg)
		return
	}

	focus := m.panes[m.layout.focus]
	if key == "esc" && isDisabled(focus, key) {
		m.handleEscape()
		return
	}

	if m.prefs.runBoundAction(focus, msg) {
		return
	}

	if key != "esc" && !redraws { // Esc goes to the pane first, because the pane may have something to close
		if intents, ok := pane.Press(m.globalActions(), key); ok {
			m.dispatchAll(intents)
			return
		}
	}

	if m.prefs.interceptUnboundKey(focus, key) {
		return
	}

	if !acceptsText(focus) {
		if intents, ok := pane.Press(m.listActions(), key); ok {
			m.dispatchAll(intents)
			return
		}
	}

	intents := focus.Update(msg)
	m.dispatchAll(intents)
	if key == "esc" && len(intents) == 0 {
		m.handleEscape()
	}
	if key == "ctrl+c" && len(intents) == 0 {
		m.dispatch(pane.ShowStatus{Text: "^Q quits"})
	}
}

// isDisabled reports whether a pane has an action for a key, and that action is disabled. A pane that takes text
// handles all keys itself.
func isDisabled(p pane.Pane, key string) bool {
	if acceptsText(p) {
		return false
	}

	actions := p.Actions()
	at := slices.IndexFunc(actions, func(a pane.Action) bool { return a.Key == key })
	return at >= 0 && actions[at].Off != ""
}

// topOverlay returns the overlay that receives the keys, or nil if none is open.
func (m *Model) topOverlay() overlay.Overlay {
	if len(m.overlays) == 0 {
		return nil
	}
	return m.overlays[len(m.overlays)-1]
}

// updateOverlay passes a message to an overlay, and closes the overlay if it is done.
func (m *Model) updateOverlay(top overlay.Overlay, msg tea.Msg) {
	intents, done := top.Update(msg)
	if done {
		m.closeOverlay(top)
	}
	m.dispatchAll(intents)
}

// closeOverlay removes an overlay if it is open, and cancels its background work.
func (m *Model) closeOverlay(layer overlay.Overlay) {
	m.runs.remedySearch.cancelIfPage(layer)

	if form, ok := layer.(*destinationForm); ok {
		form.cancel()
	}

	for i, other := range m.overlays {
		if other == layer {
			m.overlays = append(m.overlays[:i], m.overlays[i+1:]...)
			return
		}
	}
}

// handleEscape returns to the present, restores the size of a zoomed pane, closes the explorer, or returns from a side
// pane to the main pane of the lens.
func (m *Model) handleEscape() {
	explorerIsTemporary := sizeClassOf(m.layout.width, m.layout.height) == mediumScreen && m.layout.lens == Design
	explorerIsVisible := m.layout.explorerOpen || m.explorerHasFocus()

	switch {
	case m.runs.past.showsPast():
		m.runs.goToMoment(-1)
	case m.layout.zoomed:
		m.layout.zoomed = false
	case explorerIsTemporary && explorerIsVisible:
		m.hideExplorer()
	case m.layout.focus != "editor" && m.layout.designPane == "topology" && !m.layout.inLesson:
		m.focusPane(m.layout.mainPane(m.layout.lens))
	}
}

func (m *Model) explorerHasFocus() bool {
	return m.layout.focus == "files" || m.layout.focus == "instances"
}

func (m *Model) hideExplorer() {
	m.layout.explorerOpen = false
	if m.explorerHasFocus() {
		m.focusPane(m.layout.designPane)
	}
}

// focusPane moves the focus to a pane and makes it visible.
func (m *Model) focusPane(id string) {
	if m.panes[id] == nil {
		return
	}

	if m.layout.zoomed && m.layout.focus != id {
		m.layout.zoomed = false

		// The weak points needed the whole screen. A few of their rows below the panes would look like an outage.
		maps.DeleteFunc(m.layout.shown, func(_, shown string) bool { return shown == weakpoints.ID })
	}

	leavesExplorer := m.explorerHasFocus() && id != "files" && id != "instances"
	if leavesExplorer && sizeClassOf(m.layout.width, m.layout.height) == mediumScreen && m.layout.lens == Design {
		m.layout.explorerOpen = false
	}

	m.layout.setFocus(id)
	m.updateLayout()

	// The keys of this pane apply to the selected row, so it needs a selection.
	if id == "instances" && m.selection.Instance == "" {
		m.dispatchAll(m.tree.Share())
	}
}

// cycleFocus moves the focus forwards or backwards among all visible panes and their tabs.
func (m *Model) cycleFocus(by int) {
	layout := m.layout
	layout.zoomed = false
	layout.listOpen = true
	layout.cues = nil

	var paneIDs []string
	for _, s := range arrangeSlots(layout) {
		paneIDs = append(paneIDs, s.panes...)
	}

	for i, id := range paneIDs {
		if id == m.layout.focus {
			zoomed := m.layout.zoomed
			m.focusPane(paneIDs[(i+by+len(paneIDs))%len(paneIDs)])
			m.layout.zoomed = zoomed
			return
		}
	}

	m.focusPane("editor")
}

// handlePaste passes pasted text to the top overlay, or else to the focused pane.
func (m *Model) handlePaste(msg tea.PasteMsg) {
	if top := m.topOverlay(); top != nil {
		m.updateOverlay(top, msg)
		return
	}

	if p := m.panes[m.layout.focus]; p != nil {
		m.dispatchAll(p.Update(msg))
	}
}

// handleMouse passes a mouse message to the overlay, tab or pane under the pointer. The pane in which a button was
// pressed gets all movements until the button is released.
func (m *Model) handleMouse(msg tea.MouseMsg) {
	mouse := msg.Mouse()

	if top := m.topOverlay(); top != nil {
		m.sendMouseToOverlay(top, msg)
		return
	}

	if m.apps.welcome != nil {
		m.welcomeScreen.handleInput(msg)
		return
	}

	if m.dragBorder(msg) {
		return
	}

	switch msg.(type) {
	case tea.MouseClickMsg:
		if m.handleAreaClick(mouse.X, mouse.Y) {
			return
		}

		for _, s := range m.slots {
			if s.body().Contains(mouse.X, mouse.Y) {
				m.focusPane(s.shown)
				m.mousePane = s.shown
				m.sendMouseToPane(s, msg)
			}
		}

	case tea.MouseWheelMsg:
		for _, s := range m.slots {
			if s.area.Contains(mouse.X, mouse.Y) {
				m.sendMouseToPane(s, msg)
			}
		}

	default:
		for _, s := range m.slots {
			if s.shown == m.mousePane {
				m.sendMouseToPane(s, msg)
			}
		}

		if _, released := msg.(tea.MouseReleaseMsg); released {
			m.mousePane = ""
		}
	}
}

// sendMouseToPane passes a mouse message to the pane of a slot, with coordinates relative to it.
func (m *Model) sendMouseToPane(s slot, msg tea.MouseMsg) {
	if p := m.panes[s.shown]; p != nil {
		m.dispatchAll(p.Update(relativeMouseMsg(msg, s.body())))
	}
}

// sendMouseToOverlay passes a mouse message to an overlay. A click outside the overlay closes it.
func (m *Model) sendMouseToOverlay(top overlay.Overlay, msg tea.MouseMsg) {
	place := top.Place(m.layout.width, m.layout.height)
	mouse := msg.Mouse()
	if _, click := msg.(tea.MouseClickMsg); click && !place.Contains(mouse.X, mouse.Y) {
		m.closeOverlay(top)
		return
	}

	m.updateOverlay(top, relativeMouseMsg(msg, place))
}

// relativeMouseMsg returns a mouse message with coordinates relative to r.
func relativeMouseMsg(msg tea.MouseMsg, r cell.Rect) tea.Msg {
	mouse := msg.Mouse()
	mouse.X -= r.X
	mouse.Y -= r.Y

	switch msg.(type) {
	case tea.MouseClickMsg:
		return tea.MouseClickMsg(mouse)
	case tea.MouseReleaseMsg:
		return tea.MouseReleaseMsg(mouse)
	case tea.MouseWheelMsg:
		return tea.MouseWheelMsg(mouse)
	}

	return tea.MouseMotionMsg(mouse)
}

// frameInterval is the time between two frames during animations.
const frameInterval = 33 * time.Millisecond

// frameTick reports that it is time for the next frame.
type frameTick struct{ at time.Time }

// isAnimating reports whether the screen changes without input, because of a simulation, a job or a message that moves
// in the topology.
func (m *Model) isAnimating() bool {
	return m.runs.isTimeAdvancing() || m.jobs.current != nil || (m.diagram != nil && m.diagram.Moving())
}

// scheduleFrame schedules the next frame if the screen changes without input. An idle program draws nothing.
func (m *Model) scheduleFrame() {
	if m.frameScheduled || !m.isAnimating() {
		return
	}
	m.frameScheduled = true
	m.queueCmd(m.cfg.After(frameInterval, func(t time.Time) tea.Msg { return frameTick{t} }))
}

// advanceFrame passes the real time since the last frame to the simulation and the topology. After a pause, that time
// is limited to a few frames.
func (m *Model) advanceFrame(t frameTick) {
	m.frameScheduled = false

	if !m.isAnimating() {
		m.lastFrameTime = time.Time{}
		m.needsRedraw = false
		return
	}

	passed := frameInterval
	if !m.lastFrameTime.IsZero() {
		passed = max(0, min(t.at.Sub(m.lastFrameTime), 4*frameInterval))
	}

	m.lastFrameTime = t.at

	if m.runs.isTimeAdvancing() {
		m.runs.sim.Advance(passed)
		m.runs.checkSimulatedPlan()
		m.runs.run.Compare(m.snap.Result.App)
		m.runs.showRun()
	}

	if m.diagram != nil {
		m.diagram.AdvanceAnimation(passed)
	}
	if !m.isAnimating() {
		m.lastFrameTime = time.Time{}
	}
}
