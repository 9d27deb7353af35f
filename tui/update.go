package tui

import (
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
)

// Init asks the terminal for its background colour, and starts to watch for changes.
func (m *Model) Init() tea.Cmd {
	cmds := []tea.Cmd{tea.RequestBackgroundColor}
	if m.texts.watched {
		cmds = append(cmds, m.cfg.Watch(m.ws))
	}

	if m.cfg.WaitForSettings != nil {
		cmds = append(cmds, m.cfg.WaitForSettings())
	}

	return tea.Batch(cmds...)
}

// Update handles a message. It returns the commands that must run outside of the loop.
func (m *Model) Update(msg tea.Msg) (tea.Model, tea.Cmd) {
	m.handleInTurn(msg)
	m.markRead(msg)
	m.runs.reloadIfDue()
	m.weak.follow()
	m.lessons.checkTourStep()
	m.lessons.follow()
	m.rearrange()
	m.measureIfShown()
	m.runs.recheckDeployed()
	m.pulse()
	m.sessions.scheduleAutosave()

	cmds := m.cmds
	m.cmds = nil

	return m, tea.Batch(cmds...)
}

// handleMessage passes a message to the code that is responsible for its type.
func (m *Model) handle(msg tea.Msg) {
	m.dirty = true
	switch msg := msg.(type) {
	case tea.WindowSizeMsg:
		m.resize(msg.Width, msg.Height)
	case tea.BackgroundColorMsg:
		m.prefs.dark = msg.IsDark()
		m.prefs.retheme()
	case tea.ColorProfileMsg:
		m.prefs.colors = msg.Profile
		m.prefs.retheme()
	case tea.KeyPressMsg:
		cause := m.message.Cause
		m.message = pane.ShowStatus{}
		if cause != nil && m.opensCause(msg.String()) {
			m.do(cause)
			return
		}
		m.key(msg)
	case tea.PasteMsg:
		m.paste(msg)
	case pasteIgnored:
		m.do(pane.ShowStatus{Text: "pasted text was ignored, because letters are commands here"})
	case tea.MouseMsg:
		m.pointer(msg)
	case tick:
		m.advance(msg)
	case News:
		m.runs.labUpdated(msg)
	case Disk:
		m.texts.diskChanged(msg)
	case Settings:
		m.prefs.reread(msg)
	case outcome:
		msg()
	case tea.FocusMsg:
		m.prefs.away = false
		m.dirty = false
	case tea.BlurMsg:
		m.prefs.away = true
		m.dirty = false
	default:
		m.dirty = false
	}
}

// opensCause reports whether a key opens the cause of the problem in the status bar. That is true of the key for the
// next problem, and of Enter where it does not insert text.
func (m *Model) opensCause(key string) bool {
	if m.top() != nil {
		return false
	}

	if key == m.prefs.keys.Of("problems.next", "f8") {
		return true
	}

	return key == "enter" && !types(m.panes[m.layout.focus])
}

// resize changes the size of the screen. The explorer opens when the screen becomes wide; on smaller ones it opens on
// request.
func (m *Model) resize(w, h int) {
	before := sizeOf(m.layout.w, m.layout.h)
	m.layout.w = w
	m.layout.h = h

	if now := sizeOf(w, h); now != before && now != tiny {
		m.layout.explorer = now == wide && !m.layout.lesson
	}
}

// callbackMsg is a message that carries a function. A background command returns one to apply its result inside the
// event loop.
type outcome func()

// rearrange computes the layout of the panes again.
func (m *Model) rearrange() {
	m.layout.below = 0
	if m.lessons.tour != nil {
		m.layout.below = tourHeight
	}

	if m.runs.current().InOrderedRollout() {
		m.layout.below += m.rolloutBarHeight()
	}

	m.yieldRoom()

	for _, s := range m.slots {
		m.layout.shown[s.name] = s.shown
	}
}

// handleKey passes a key to the top overlay. If there is no overlay, the key goes to the first of these that uses it:
// an action of the focused pane, a global action, or the focused pane as typed text.
func (m *Model) key(msg tea.KeyPressMsg) {
	key := msg.String()
	redraws := key == m.prefs.keys.Of(redrawID, redrawKey)
	if redraws { // this works in every dialog, although the search field also uses the key
		m.redraw()
	}

	if top := m.top(); top != nil {
		m.layer(top, msg)
		return
	}

	if m.apps.welcome != nil {
		m.first.welcomed(msg)
		return
	}

	focus := m.panes[m.layout.focus]
	if m.prefs.pressed(focus, msg) {
		return
	}

	if key != "esc" && !redraws { // Esc goes to the pane first, because the pane may have something to close
		if intents, ok := pane.Press(m.globals(), key); ok {
			m.doAll(intents)
			return
		}
	}

	if m.prefs.pressedRemoved(focus, key) {
		return
	}

	if !types(focus) {
		if intents, ok := pane.Press(m.listActions(), key); ok {
			m.doAll(intents)
			return
		}
	}

	intents := focus.Update(msg)
	m.doAll(intents)
	if key == "esc" && len(intents) == 0 {
		m.back()
	}
	if key == "ctrl+c" && len(intents) == 0 {
		m.do(pane.ShowStatus{Text: "^Q quits"})
	}
}

// topOverlay returns the overlay that receives the keys, or nil if none is open.
func (m *Model) top() overlay.Overlay {
	if len(m.layers) == 0 {
		return nil
	}
	return m.layers[len(m.layers)-1]
}

// updateOverlay passes a message to an overlay, and closes the overlay if it is done.
func (m *Model) layer(top overlay.Overlay, msg tea.Msg) {
	intents, done := top.Update(msg)
	if done {
		m.drop(top)
	}
	m.doAll(intents)
}

// closeOverlay removes an overlay if it is open, and cancels its background work.
func (m *Model) drop(l overlay.Overlay) {
	m.runs.search.pageClosed(l)

	if form, ok := l.(*destinationForm); ok {
		form.cancel()
	}

	for i, other := range m.layers {
		if other == l {
			m.layers = append(m.layers[:i], m.layers[i+1:]...)
			return
		}
	}
}

// handleEscape returns to the present, restores the size of a zoomed pane, or closes the explorer.
func (m *Model) back() {
	explorerIsTemporary := sizeOf(m.layout.w, m.layout.h) == medium && m.layout.lens == Design
	explorerIsVisible := m.layout.explorer || m.inExplorer()

	switch {
	case m.runs.past.away():
		m.runs.goToMoment(-1)
	case m.layout.zoomed:
		m.layout.zoomed = false
	case explorerIsTemporary && explorerIsVisible:
		m.hideExplorer()
	}
}

func (m *Model) inExplorer() bool { return m.layout.focus == "files" || m.layout.focus == "instances" }

func (m *Model) hideExplorer() {
	m.layout.explorer = false
	if m.inExplorer() {
		m.focus("editor")
	}
}

// focus moves the focus to a pane and makes it visible.
func (m *Model) focus(id string) {
	if m.panes[id] == nil {
		return
	}

	if m.layout.zoomed && m.layout.focus != id {
		m.layout.zoomed = false
	}

	leavesExplorer := m.inExplorer() && id != "files" && id != "instances"
	if leavesExplorer && sizeOf(m.layout.w, m.layout.h) == medium && m.layout.lens == Design {
		m.layout.explorer = false
	}

	m.layout.focus = id
	m.rearrange()

	// The keys of this pane apply to the selected row, so it needs a selection.
	if id == "instances" && m.sel.Instance == "" {
		m.doAll(m.tree.Share())
	}
}

// cycleFocus moves the focus forwards or backwards among all visible panes and their tabs.
func (m *Model) cycle(by int) {
	a := m.layout
	a.zoomed = false
	a.cues = nil

	var all []string
	for _, s := range arrange(a) {
		all = append(all, s.panes...)
	}

	for i, id := range all {
		if id == m.layout.focus {
			zoomed := m.layout.zoomed
			m.focus(all[(i+by+len(all))%len(all)])
			m.layout.zoomed = zoomed
			return
		}
	}

	m.focus("editor")
}

// handlePaste passes pasted text to the top overlay, or else to the focused pane.
func (m *Model) paste(msg tea.PasteMsg) {
	if top := m.top(); top != nil {
		m.layer(top, msg)
		return
	}

	if p := m.panes[m.layout.focus]; p != nil {
		m.doAll(p.Update(msg))
	}
}

// handleMouse passes a mouse message to the overlay, tab or pane under the pointer. The pane in which a button was
// pressed gets all movements until the button is released.
func (m *Model) pointer(msg tea.MouseMsg) {
	at := msg.Mouse()

	if top := m.top(); top != nil {
		m.pointLayer(top, msg)
		return
	}

	if m.apps.welcome != nil {
		m.first.welcomed(msg)
		return
	}

	if m.drag(msg) {
		return
	}

	switch msg.(type) {
	case tea.MouseClickMsg:
		if m.clickArea(at.X, at.Y) {
			return
		}

		for _, s := range m.slots {
			if s.body().Contains(at.X, at.Y) {
				m.focus(s.shown)
				m.grabbed = s.shown
				m.point(s, msg)
			}
		}

	case tea.MouseWheelMsg:
		for _, s := range m.slots {
			if s.area.Contains(at.X, at.Y) {
				m.point(s, msg)
			}
		}

	default:
		for _, s := range m.slots {
			if s.shown == m.grabbed {
				m.point(s, msg)
			}
		}

		if _, released := msg.(tea.MouseReleaseMsg); released {
			m.grabbed = ""
		}
	}
}

// point passes a mouse message to the pane of a slot, with coordinates relative to it.
func (m *Model) point(s slot, msg tea.MouseMsg) {
	if p := m.panes[s.shown]; p != nil {
		m.doAll(p.Update(shifted(msg, s.body())))
	}
}

// sendMouseToOverlay passes a mouse message to an overlay. A click outside the overlay closes it.
func (m *Model) pointLayer(top overlay.Overlay, msg tea.MouseMsg) {
	place := top.Place(m.layout.w, m.layout.h)
	at := msg.Mouse()
	if _, click := msg.(tea.MouseClickMsg); click && !place.Contains(at.X, at.Y) {
		m.drop(top)
		return
	}

	m.layer(top, shifted(msg, place))
}

// relativeMouseMsg returns a mouse message with coordinates relative to r.
func shifted(msg tea.MouseMsg, r cell.Rect) tea.Msg {
	at := msg.Mouse()
	at.X -= r.X
	at.Y -= r.Y

	switch msg.(type) {
	case tea.MouseClickMsg:
		return tea.MouseClickMsg(at)
	case tea.MouseReleaseMsg:
		return tea.MouseReleaseMsg(at)
	case tea.MouseWheelMsg:
		return tea.MouseWheelMsg(at)
	}

	return tea.MouseMotionMsg(at)
}

// frameInterval is the time between two frames during animations.
const frameInterval = 33 * time.Millisecond

// tick reports that it is time for the next frame.
type tick struct{ at time.Time }

// isAnimating reports whether the screen changes without input, because of a simulation, a job or a message that moves
// in the topology.
func (m *Model) alive() bool {
	return m.runs.advancing() || m.jobs.job != nil || (m.picture != nil && m.picture.Moving())
}

// scheduleFrame schedules the next frame if the screen changes without input. An idle program draws nothing.
func (m *Model) pulse() {
	if m.ticking || !m.alive() {
		return
	}
	m.ticking = true
	m.later(m.cfg.After(frameInterval, func(t time.Time) tea.Msg { return tick{t} }))
}

// advanceFrame passes the real time since the last frame to the simulation and the topology. After a pause, that time
// is limited to a few frames.
func (m *Model) advance(t tick) {
	m.ticking = false

	if !m.alive() {
		m.ticked = time.Time{}
		m.dirty = false
		return
	}

	passed := frameInterval
	if !m.ticked.IsZero() {
		passed = max(0, min(t.at.Sub(m.ticked), 4*frameInterval))
	}

	m.ticked = t.at

	if m.runs.advancing() {
		m.runs.sim.Advance(passed)
		m.runs.applied()
		m.runs.run.Compare(m.snap.Result.App)
		m.runs.showRun()
	}

	if m.picture != nil {
		m.picture.Pass(passed)
	}
	if !m.alive() {
		m.ticked = time.Time{}
	}
}
