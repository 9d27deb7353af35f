package tui

import (
	"cmp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/tui/external"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
)

// minStatusWidth is the width below which the state of a pane is left out, because too little of it could be read.
const minStatusWidth = 8

// drawStatus draws the last line: the current message or state, then the most useful keys.
func (m *Model) drawStatus(global []pane.Action) {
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
	keys := m.keyHints(global)
	if m.message.Text == "" {
		room = max(m.layout.width/2, m.layout.width-2-m.keysWidth(keys))
		mainKeys := slices.DeleteFunc(slices.Clone(keys), func(a pane.Action) bool { return !a.Main })
		if len(mainKeys) > 0 {
			room = min(room, m.layout.width-4-m.keysWidth(mainKeys))
		}
		if room < minStatusWidth {
			status, room = "", 0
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
	if s, ok := m.panes[m.layout.focus].(pane.StateProvider); ok {
		parts = append(parts, s.State())
	} else if m.layout.focus != "promote" { // the selection means nothing there
		parts = append(parts, i18n.Raw(cmp.Or(m.selection.Instance, m.selection.Type)))
	}

	inEditor := m.layout.focus == "editor"
	switch n := len(m.snap.Dirty); {
	case n == 1 && inEditor && m.snap.Dirty[m.editor.Place().File]:
		// The editor already shows that its file is unsaved.
	case n > 0:
		parts = append(parts, i18n.Textf("%d unsaved", n))
	case inEditor:
		parts = append(parts, "saved")
	}

	return i18n.Join("   ", parts...)
}

// keyHints returns the enabled actions for the status bar: those of the focused pane, global actions, and last the keys
// for help and for quitting.
func (m *Model) keyHints(global []pane.Action) []pane.Action {
	if m.topOverlay() != nil {
		return nil // the overlay gets all keys, and shows its own
	}

	var keys []pane.Action
	if m.layout.focus != "editor" {
		keys = m.paneKeyHints()
	}

	hasMainKeys := len(keys) > 0 && keys[0].Main
	for _, hint := range m.globalHints() {
		a, ok := findAction(global, hint.id)
		if !ok || a.Off != "" || a.Key == "" {
			continue
		}

		a.Title = hint.title
		a.Main = hasMainKeys && (isHelp(a) || isQuit(a))
		keys = append(keys, a)
	}

	keys = m.withKeyLabels(keys)

	if m.layout.focus == "editor" && external.Chosen(m.cfg.Getenv) != "" {
		edit := newAction(pane.EditOutside, m.prefs.withKeyNames("^K E"), "[[key]]editor", "", m.editExternally)
		keys = slices.Insert(keys, min(len(keys), 1), edit)
	}

	return keys
}

// hint names an action, with the short title that a bar shows for it.
type hint struct {
	id    string
	title i18n.Text
}

// globalHints returns the global actions of the status bar, the most useful one first.
func (m *Model) globalHints() []hint {
	var hints []hint
	if m.layout.focus == "editor" {
		hints = append(hints, hint{"app.both", "[[key]]diagram"})
	}

	switch {
	case m.showsGuide():
		// The guide names the key that starts or changes a run.
	case m.runs.run == nil, m.runs.offersChoiceOnStart(), m.runs.canMoveOnFromSimulation():
		hints = append(hints, hint{"run.start", "run"})
	default:
		hints = append(hints, hint{"run.start", "apply"})
	}

	if m.runs.run == nil {
		hints = append(hints, hint{"problems.next", "next problem"})
	}

	hints = append(hints, hint{"app.palette", "commands"}, hint{"app.next", "next pane"})

	if acceptsText(m.panes[m.layout.focus]) {
		return append(hints, hint{"app.help", "help"}, hint{"app.quit", "quit"})
	}

	return append(hints, hint{"list.help", "help"}, hint{"list.quit", "quit"})
}

// findAction returns the action with an ID.
func findAction(actions []pane.Action, id string) (pane.Action, bool) {
	at := slices.IndexFunc(actions, func(a pane.Action) bool { return a.ID == id })
	if at < 0 {
		return pane.Action{}, false
	}
	return actions[at], true
}

// withKeyLabels replaces the keys of actions by their labels, such as "^Q" for "ctrl+q".
func (m *Model) withKeyLabels(actions []pane.Action) []pane.Action {
	for i := range actions {
		actions[i].Key = m.theme.Translate(overlay.KeyName(actions[i].Key))
	}
	return actions
}

func isHelp(a pane.Action) bool { return a.ID == "app.help" || a.ID == "list.help" }

func isQuit(a pane.Action) bool { return a.ID == "app.quit" || a.ID == "list.quit" }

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

// keptMainKeys is the number of main keys of a pane that matter more than the key that quits.
const keptMainKeys = 3

// dropLastHint returns the keys without the least important one. The most important keys are help, the first main keys
// of the pane, and quit, in this order. Among the others, earlier ones matter more.
func dropLastHint(keys []pane.Action) []pane.Action {
	importance := func(i int) int {
		switch a := keys[i]; {
		case isHelp(a):
			return 3
		case isQuit(a):
			return 1
		case a.Main && i < keptMainKeys:
			return 2
		}
		return 0
	}

	drop := 0
	for i := range keys {
		if importance(i) <= importance(drop) {
			drop = i
		}
	}

	return slices.Delete(slices.Clone(keys), drop, drop+1)
}

// keysWidth returns the number of columns that the keys need in the status bar.
func (m *Model) keysWidth(keys []pane.Action) int {
	n := 0
	for _, a := range keys {
		n += cell.Width(a.Key) + 1 + cell.Width(m.theme.Translate(a.Title)) + 2
	}
	return n
}
