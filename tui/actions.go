package tui

import (
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
)

// globalActions returns the actions that are available everywhere, with the user's key bindings. An action of the
// focused pane takes precedence over a global action with the same key.
func (m *Model) globalActions() []pane.Action { return m.prefs.withKeys(m.defaultGlobalActions()) }

// defaultGlobalActions returns the global actions with their default keys.
func (m *Model) defaultGlobalActions() []pane.Action {
	var all []pane.Action
	for _, actionsOf := range m.actions {
		all = append(all, actionsOf()...)
	}
	return all
}

// newAction returns an action that calls do and has no intents. off is the reason why it is disabled, or "".
func newAction(id, key string, title, off i18n.Text, do func()) pane.Action {
	return pane.Action{ID: id, Key: key, Title: title, Off: off, Do: func() []pane.Intent {
		do()
		return nil
	}}
}

// newIntentAction returns an action with a single intent.
func newIntentAction(id, key string, title, off i18n.Text, intent pane.Intent) pane.Action {
	return pane.Action{
		ID:    id,
		Key:   key,
		Title: title,
		Off:   off,
		Do:    func() []pane.Intent { return []pane.Intent{intent} },
	}
}

// listActions returns actions with the keys of k9s, lazygit and less. They work where no text is typed, unless the
// pane uses the key.
func (m *Model) listActions() []pane.Action {
	return append([]pane.Action{
		newAction("list.help", "?", "Help", "", m.showHelp),
		newAction("list.find", "/", "Find an instance", "", func() { m.openPalette("#") }),
		newAction("list.command", ":", "Run a command", "", func() { m.openPalette(">") }),
		newAction("list.quit", "q", "Quit", "", m.quit),
		newAction("list.design", "1", designTitle, "", func() { m.runGlobalAction("lens.design") }),
		newAction("list.run", "2", runTitle, "", func() { m.runGlobalAction("lens.run") }),
		newAction("list.promote", "3", deployTitle, "", func() { m.runGlobalAction("lens.promote") }),
		newIntentAction("list.weak-points", "W", "Weak points", "", pane.ShowWeakPoints{}),
	}, m.capacity.actions()...)
}

// The titles of the actions that select a lens.
const (
	designTitle i18n.Text = "Design: the diagram and its files"
	runTitle    i18n.Text = "Run: states, events and logs"
	deployTitle i18n.Text = "Deploy: promote it to a server, cluster or cloud"
)

// activeGlobalActions returns the global actions, preceded by the list actions if the focused pane takes no text. A
// global action without a key is left out if a list action does the same.
func (m *Model) activeGlobalActions() []pane.Action {
	global := m.globalActions()
	if acceptsText(m.panes[m.layout.focus]) {
		return global
	}

	list := m.listActions()
	isRepeated := func(a pane.Action) bool {
		return a.Key == "" && slices.ContainsFunc(list, func(other pane.Action) bool { return other.Title == a.Title })
	}

	return append(list, slices.DeleteFunc(global, isRepeated)...)
}

// acceptsText reports whether keys insert text in a pane.
func acceptsText(p pane.Pane) bool {
	t, ok := p.(interface{ Typing() bool })
	return ok && t.Typing()
}

// screenActions returns the global actions that change the layout, the focus or the appearance of the screen.
func (m *Model) screenActions() []pane.Action {
	return []pane.Action{
		newAction("app.help", "f1", "Help", "", m.showHelp),
		newAction("app.palette", "ctrl+p", "Search or run a command", "", func() { m.openPalette("") }),
		newAction("app.leader", "ctrl+k", "More keys", "", func() {
			m.pushOverlay(overlay.NewLeader(m.leaderActions()))
		}),
		newAction("app.next", "f6", "Next pane", "", func() { m.cycleFocus(1) }),
		newAction("app.previous", "shift+f6", "Previous pane", "", func() { m.cycleFocus(-1) }),
		newAction("app.zoom", "f4", "Full screen", m.whyCannotZoom(), func() { m.layout.zoomed = !m.layout.zoomed }),
		newAction("app.explorer", "ctrl+e", "Explorer", "", m.toggleExplorer),
		newAction("app.both", "ctrl+t", "Switch between the diagram and its text", "", m.toggleTextAndDiagram),
		newAction(redrawID, redrawKey, "Redraw the screen", "", m.redraw),
		newAction("app.back", "esc", "Back", "", m.handleEscape),
		newAction("lens.design", "", designTitle, "", m.showDesign),
		newAction("lens.run", "", runTitle, "", func() { m.showLens(Run) }),
		newAction("lens.promote", "", deployTitle, "", m.runs.showPromote),
		newAction("app.theme", "",
			"Next theme: dark, light, plain, high contrast, as the terminal", "", m.prefs.nextTheme),
		newAction("app.motion", "", m.prefs.motionTitle(), "", m.prefs.toggleMotion),
		newAction("app.mouse", "", m.prefs.mouseTitle(), "", m.prefs.toggleMouse),
		newIntentAction("focus.files", "", "Go to the files", "", pane.Focus{Pane: "files"}),
		newIntentAction("focus.editor", "", "Go to the editor", "", pane.Focus{Pane: "editor"}),
		newIntentAction("focus.topology", "", "Go to the diagram", "", pane.Focus{Pane: "topology"}),
		newIntentAction("focus.instances", "", "Go to the services", "", pane.Focus{Pane: "instances"}),
		newIntentAction("focus.problems", "", "Go to the problems", "", pane.Focus{Pane: "problems"}),
		newIntentAction("focus.weak", "", "Go to the weak points", "", pane.ShowWeakPoints{}),
		newIntentAction("focus.timeline", "", "Go to the timeline", "", pane.Focus{Pane: "timeline"}),
		newIntentAction("focus.rules", "", "Go to the rules", "", pane.Focus{Pane: "rules"}),
		newIntentAction("focus.logs", "", "Go to the logs", "", pane.Focus{Pane: "logs"}),
		newIntentAction("focus.commands", "",
			"Go to the commands: they do the same in a shell", "", pane.Focus{Pane: "commands"}),
		newIntentAction("focus.inspector", "", "Go to the inspector", "", pane.Focus{Pane: "inspector"}),
	}
}

// whyCannotZoom returns the reason why the focused pane cannot be zoomed, or "" if it can.
func (m *Model) whyCannotZoom() i18n.Text {
	if sizeClassOf(m.layout.width, m.layout.height) <= narrowScreen {
		return "a pane is already in full screen"
	}
	return ""
}

// workspaceActions returns the global actions that open and save files and applications, fix problems, and quit.
func (m *Model) workspaceActions() []pane.Action {
	var saveOff, nextProblemOff i18n.Text
	if len(m.snap.Dirty) == 0 {
		saveOff = "everything is saved"
	}

	if len(m.snap.Problems) == 0 {
		nextProblemOff = "there is no problem"
	}

	current := m.language.currentProblem()
	quickFixOff := i18n.Text("there is no problem here")
	if current != nil {
		quickFixOff = ""
		if len(m.language.fixes.Titles(m.snap, *current, m.cfg.Language)) == 0 {
			quickFixOff = "there is no quick fix for this problem"
		}
	}

	snap := m.snap
	fix := func() []pane.Intent {
		if current == nil {
			return nil
		}
		return pane.OfferFixes(m.language.fixes.Of(snap, *current, m.cfg.Language), m.cfg.Language)
	}

	return []pane.Action{
		newIntentAction("app.save", "ctrl+s", "Save all", saveOff, pane.Save{}),
		newAction("app.open", "ctrl+o", "Open a file", "", m.openFilePalette),
		newAction("problems.next", "f8", "Next problem", nextProblemOff, m.language.nextProblem),
		{ID: "problems.cure", Key: "f7", Title: "Quick fix", Off: quickFixOff, Do: fix},
		newIntentAction("app.folder", "", "Open a folder", m.apps.whyUnsaved(), pane.Ask{
			Title: "Open a folder",
			Hint:  "its path",
			Then: func(dir string) []pane.Intent {
				m.apps.openFolder(dir)
				return nil
			},
		}),
		newAction("app.switch", "", "Show another open application", m.apps.whyCannotSwitch(), func() {
			m.pushOverlay(overlay.NewSearchList("Applications side by side", m.apps.otherApplicationItems()))
		}),
		newAction("app.welcome", "", "Open a sample", m.apps.whyUnsaved(), m.welcomeScreen.show),
		newIntentAction("app.new", "", "New application",
			pane.FirstReason(m.apps.whyCannotCreate(), m.apps.whyUnsaved()), m.apps.newApplicationPrompt()),
		newAction("app.quit", "ctrl+q", "Quit", "", m.quit),
		newAction("app.save-quit", "", "Save everything, then quit", "", func() {
			m.files.saveAllThen(func() { m.runs.confirmLeave(m.sessions.quitNow) })
		}),
	}
}

// leaderActions returns the actions that follow the leader key ^K. A test checks that their letters are unique.
func (m *Model) leaderActions() []pane.Action {
	byID := map[string]pane.Action{}
	for _, a := range m.globalActions() {
		byID[a.ID] = a
	}

	actions := make([]pane.Action, 0, len(leaderKeys))
	for _, l := range leaderKeys {
		a := byID[l.id]
		a.Key = m.prefs.keys.After(l.id, l.key)
		actions = append(actions, a)
	}

	return append(actions, m.prefs.userLeaderActions()...)
}

// leaderKeys lists the keys that follow the leader key, in the order in which the leader sheet shows their actions.
var leaderKeys = []struct{ key, id string }{
	{"1", "lens.design"},
	{"2", "lens.run"},
	{"3", "lens.promote"},
	{"0", "tour.end"},
	{"f", "focus.files"},
	{"e", "focus.editor"},
	{"t", "focus.topology"},
	{"i", "focus.instances"},
	{"p", "focus.problems"},
	{"l", "focus.timeline"},
	{"R", "focus.rules"},
	{"g", "focus.logs"},
	{"n", "focus.inspector"},
	{"k", "focus.commands"},
	{"j", "learn"},
	{"r", "run.start"},
	{"F", "run.reload"},
	{"A", "run.eager"},
	{"M", "run.migrate"},
	{"x", "run.stop"},
	{"space", "run.pause"},
	{".", "run.step"},
	{"+", "run.faster"},
	{"-", "run.slower"},
	{"w", "run.why"},
	{"W", "run.console"},
	{"h", "time.menu"},
	{"v", "run.what-if"},
	{"P", "rollout.pause"},
	{"G", "rollout.continue"},
	{"N", "rollout.promote"},
	{"X", "rollout.abort"},
	{"C", pane.AddComponent},
	{"I", "app.init"},
	{"a", "text.actions"},
	{"d", "text.format"},
	{"b", "text.back"},
	{"u", "text.take-back"},
	{"L", "text.wrap"},
	{"E", pane.EditOutside},
	{"B", "run.browse"},
	{"y", "text.past"},
	{"/", "text.search"},
	{"s", "app.save"},
	{"o", "app.folder"},
	{"z", "app.zoom"},
	{"c", "app.theme"},
	{"m", "app.mouse"},
	{"right", "pane.wider"},
	{"left", "pane.narrower"},
	{"up", "pane.higher"},
	{"down", "pane.lower"},
	{"q", "app.quit"},
}

// showHelp lists the available actions, starting with the actions of the focused pane.
func (m *Model) showHelp() {
	focus := m.panes[m.layout.focus]
	paneActions := m.prefs.withKeys(focus.Actions())
	taken := map[string]bool{}
	for _, a := range paneActions {
		taken[a.Key] = true
	}

	var global []pane.Action
	for _, a := range m.activeGlobalActions() {
		if !taken[a.Key] {
			global = append(global, a)
		}
	}

	m.pushOverlay(overlay.Help([]overlay.Context{
		{Title: focus.Title(), Actions: paneActions},
		{Title: "Everywhere", Actions: global},
		{Title: m.prefs.translateWithUserKeys("After ^K"), Actions: m.leaderActions()},
	}))
}

// pushOverlay opens an overlay on top of all others.
func (m *Model) pushOverlay(layer overlay.Overlay) {
	overlay.SetLanguage(layer, m.theme)
	m.overlays = append(m.overlays, layer)
}

// textActions returns the actions that search all files and bring back earlier versions of their text.
func (m *Model) textActions() []pane.Action {
	var lostOff i18n.Text
	if len(m.sessions.drafts.lost) == 0 {
		lostOff = "nothing was left unsaved"
	}

	return []pane.Action{
		newAction("text.search", "", "Find in all files: also replace", "", m.language.openSearch),
		newAction("text.next-hit", "", "Next hit in all files", m.language.whyNoHits(), m.language.nextHit),
		newAction("text.past", "", "Earlier texts: the versions of this file", m.language.whyNoFile(), func() {
			m.dispatchAll(m.editor.Update(pane.ShowFileHistory{}))
		}),
		newAction("text.lost", "", "Unsaved text of an earlier time", lostOff, m.sessions.offerLostDraft),
	}
}

// settingsActions returns the actions that edit the settings, check this host and resize panes.
func (m *Model) settingsActions() []pane.Action {
	var editOff i18n.Text
	if m.cfg.Settings.File == "" {
		editOff = "this terminal has no file of settings"
	}

	return []pane.Action{
		newAction("app.settings", "", "Settings", "", m.prefs.showSettings),
		newAction("app.settings-file", "", "Edit the file of settings", editOff, m.prefs.editSettings),
		newAction("app.doctor", "", "This host: what it has, what it lacks",
			m.jobs.whyCannotCheckHost(), m.jobs.checkHost),
		newAction("pane.wider", "", "Wider pane", m.whyCannotResize(), func() { m.resizeFocusedPane(4, 0) }),
		newAction("pane.narrower", "", "Narrower pane", m.whyCannotResize(), func() { m.resizeFocusedPane(-4, 0) }),
		newAction("pane.higher", "", "Taller pane", m.whyCannotResize(), func() { m.resizeFocusedPane(0, 2) }),
		newAction("pane.lower", "", "Shorter pane", m.whyCannotResize(), func() { m.resizeFocusedPane(0, -2) }),
		newAction("pane.usual", "", "Give all panes their usual sizes", "", func() { clear(m.layout.sizes) }),
	}
}
