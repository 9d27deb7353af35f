package tui

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
)

// globalActions returns the actions that are available everywhere, with the user's key bindings. An action of the
// focused pane takes precedence over a global action with the same key.
func (m *Model) globals() []pane.Action { return m.prefs.withKeys(m.everywhere()) }

// everywhere returns the global actions with their default keys.
func (m *Model) everywhere() []pane.Action {
	var all []pane.Action
	for _, offered := range m.actions {
		all = append(all, offered()...)
	}
	return all
}

// newAction returns an action that calls do and has no intents. off is the reason why it is disabled, or "".
func act(id, key string, title, off i18n.Text, do func()) pane.Action {
	return pane.Action{ID: id, Key: key, Title: title, Off: off, Do: func() []pane.Intent {
		do()
		return nil
	}}
}

// actionWithIntent returns an action with a single intent.
func actionWithIntent(id, key string, title, off i18n.Text, intent pane.Intent) pane.Action {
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
	return []pane.Action{
		act("list.help", "?", "Help", "", m.help),
		act("list.find", "/", "Find an instance", "", func() { m.palette("#") }),
		act("list.command", ":", "Run a command", "", func() { m.palette(">") }),
		act("list.quit", "q", "Show how to quit", "", func() { m.message = pane.ShowStatus{Text: "^Q quits"} }),
		act("list.design", "1", "Design: files, text, picture", "", func() { m.actByID("lens.design") }),
		act("list.run", "2", "Run: instances, picture, timeline", "", func() { m.actByID("lens.run") }),
		act("list.promote", "3", "Promote: where it can go, what that needs, the plan", "", func() {
			m.actByID("lens.promote")
		}),
	}
}

// acceptsText reports whether keys insert text in a pane.
func types(p pane.Pane) bool {
	t, ok := p.(interface{ Typing() bool })
	return ok && t.Typing()
}

// screenActions returns the global actions that change the layout, the focus or the appearance of the screen.
func (m *Model) screenActions() []pane.Action {
	return []pane.Action{
		act("app.help", "f1", "Help", "", m.help),
		act("app.palette", "ctrl+p", "Search or run a command", "", func() { m.palette("") }),
		act("app.leader", "ctrl+k", "More keys", "", func() { m.push(overlay.NewLeader(m.sheet())) }),
		act("app.next", "f6", "Next pane", "", func() { m.cycle(1) }),
		act("app.previous", "shift+f6", "Previous pane", "", func() { m.cycle(-1) }),
		act("app.zoom", "f4", "Full screen", m.zoomOff(), func() { m.layout.zoomed = !m.layout.zoomed }),
		act("app.explorer", "ctrl+e", "Explorer", "", m.explorer),
		act("app.both", "ctrl+t", "Show the same object in text and picture", "", m.both),
		act(redrawID, redrawKey, "Redraw the screen", "", m.redraw),
		act("app.back", "esc", "Back", "", m.back),
		act("lens.design", "", "Design: files, text, picture", "", func() { m.lens(Design, "editor") }),
		act("lens.run", "", "Run: instances, picture, timeline", "", func() { m.lens(Run, "instances") }),
		act("lens.promote", "", "Promote: where it can go, what that needs, the plan", "", m.runs.showPromote),
		act("app.theme", "", "Next theme: dark, light, plain, high contrast, as the terminal", "", m.prefs.nextTheme),
		act("app.motion", "", m.prefs.motionTitle(), "", m.prefs.nextMotion),
		act("app.mouse", "", m.prefs.mouseTitle(), "", m.prefs.nextMouse),
		actionWithIntent("focus.files", "", "Go to the files", "", pane.Focus{Pane: "files"}),
		actionWithIntent("focus.editor", "", "Go to the text", "", pane.Focus{Pane: "editor"}),
		actionWithIntent("focus.topology", "", "Go to the picture", "", pane.Focus{Pane: "topology"}),
		actionWithIntent("focus.instances", "", "Go to the instances", "", pane.Focus{Pane: "instances"}),
		actionWithIntent("focus.problems", "", "Go to the problems", "", pane.Focus{Pane: "problems"}),
		actionWithIntent("focus.weak", "", "Go to the weak points", "", pane.ShowWeakPoints{}),
		actionWithIntent("focus.timeline", "", "Go to the timeline", "", pane.Focus{Pane: "timeline"}),
		actionWithIntent("focus.rules", "", "Go to the rules", "", pane.Focus{Pane: "rules"}),
		actionWithIntent("focus.logs", "", "Go to the logs", "", pane.Focus{Pane: "logs"}),
		actionWithIntent("focus.commands", "",
			"Go to the commands: they do the same in a shell", "", pane.Focus{Pane: "commands"}),
		actionWithIntent("focus.inspector", "", "Go to the inspector", "", pane.Focus{Pane: "inspector"}),
	}
}

// whyCannotZoom returns the reason why the focused pane cannot be zoomed, or "" if it can.
func (m *Model) zoomOff() i18n.Text {
	if sizeOf(m.layout.w, m.layout.h) <= narrow {
		return "a pane is already in full screen"
	}
	return ""
}

// workspaceActions returns the global actions that open and save files and applications, fix problems, and quit.
func (m *Model) workActions() []pane.Action {
	var clean, sound i18n.Text
	if len(m.snap.Dirty) == 0 {
		clean = "everything is saved"
	}

	if len(m.snap.Problems) == 0 {
		sound = "there is no problem"
	}

	current := m.language.currentProblem()
	remedy := i18n.Text("there is no problem here")
	if current != nil {
		remedy = ""
		if len(m.language.fixes.Titles(m.snap, *current, m.cfg.Language)) == 0 {
			remedy = "there is no quick fix for this problem"
		}
	}

	snap := m.snap
	fix := func() []pane.Intent {
		if current == nil {
			return nil
		}
		return pane.Cured(m.language.fixes.Of(snap, *current, m.cfg.Language), m.cfg.Language)
	}

	return []pane.Action{
		actionWithIntent("app.save", "ctrl+s", "Save all", clean, pane.Save{}),
		act("app.open", "ctrl+o", "Open a file", "", m.openFile),
		act("problems.next", "f8", "Next problem", sound, m.language.nextProblem),
		{ID: "problems.cure", Key: "f7", Title: "Quick fix", Off: remedy, Do: fix},
		actionWithIntent("app.folder", "", "Open a folder", m.apps.dirtyOff(), pane.Ask{
			Title: "Open a folder",
			Hint:  "its path",
			Then: func(dir string) []pane.Intent {
				m.apps.openFolder(dir)
				return nil
			},
		}),
		act("app.switch", "", "Show another open application", m.apps.switchOff(), func() {
			m.push(overlay.NewChoiceOf("Applications side by side", m.apps.others()))
		}),
		act("app.welcome", "", "Open a sample", m.apps.dirtyOff(), m.first.show),
		actionWithIntent("app.new", "", "New application",
			pane.First(m.apps.createOff(), m.apps.dirtyOff()), m.apps.askNew()),
		act("app.quit", "ctrl+q", "Quit", "", m.quit),
		act("app.save-quit", "", "Save everything, then quit", "", func() {
			m.texts.savedAll(func() { m.runs.confirmLeave(m.sessions.quitNow) })
		}),
	}
}

// leaderActions returns the actions that follow the leader key ^K. A test checks that their letters are unique.
func (m *Model) sheet() []pane.Action {
	byID := map[string]pane.Action{}
	for _, a := range m.globals() {
		byID[a.ID] = a
	}

	actions := make([]pane.Action, 0, len(leaders))
	for _, l := range leaders {
		a := byID[l.id]
		a.Key = m.prefs.keys.After(l.id, l.key)
		actions = append(actions, a)
	}

	return append(actions, m.prefs.ownLeaders()...)
}

// leaderKeys lists the keys that follow the leader key, in the order in which the leader sheet shows their actions.
var leaders = []struct{ key, id string }{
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
func (m *Model) help() {
	focus := m.panes[m.layout.focus]
	own := m.prefs.withKeys(focus.Actions())
	taken := map[string]bool{}
	for _, a := range own {
		taken[a.Key] = true
	}

	var global []pane.Action
	for _, a := range m.globals() {
		if !taken[a.Key] {
			global = append(global, a)
		}
	}

	m.push(overlay.Help([]overlay.Context{
		{Title: focus.Title(), Actions: own},
		{Title: "Everywhere", Actions: global},
		{Title: m.prefs.withUserKeys("After ^K"), Actions: m.sheet()},
	}))
}

// pushOverlay opens an overlay on top of all others.
func (m *Model) push(l overlay.Overlay) {
	overlay.Speak(l, m.th)
	m.layers = append(m.layers, l)
}

// textActions returns the actions that search all files and bring back earlier versions of their text.
func (m *Model) textActions() []pane.Action {
	var none i18n.Text
	if len(m.sessions.drafts.lost) == 0 {
		none = "nothing was left unsaved"
	}

	return []pane.Action{
		act("text.search", "", "Find in all files: also replace", "", m.language.searchAll),
		act("text.next-hit", "", "Next hit in all files", m.language.hitsOff(), m.language.nextHit),
		act("text.past", "", "Earlier texts: the versions of this file", m.language.textOff(), func() {
			m.doAll(m.editor.Update(pane.Past{}))
		}),
		act("text.lost", "", "Unsaved text of an earlier time", none, m.sessions.offerLost),
	}
}

// settingsActions returns the actions that edit the settings, check this host and resize panes.
func (m *Model) personalActions() []pane.Action {
	var file i18n.Text
	if m.cfg.Settings.File == "" {
		file = "this terminal has no file of settings"
	}

	return []pane.Action{
		act("app.settings", "", "Settings", "", m.prefs.showSettings),
		act("app.settings-file", "", "Edit the file of settings", file, m.prefs.editSettings),
		act("app.doctor", "", "This host: what it has, what it lacks", m.jobs.healthOff(), m.jobs.examine),
		act("pane.wider", "", "Wider pane", m.fixed(), func() { m.grow(4, 0) }),
		act("pane.narrower", "", "Narrower pane", m.fixed(), func() { m.grow(-4, 0) }),
		act("pane.higher", "", "Taller pane", m.fixed(), func() { m.grow(0, 2) }),
		act("pane.lower", "", "Shorter pane", m.fixed(), func() { m.grow(0, -2) }),
		act("pane.usual", "", "Give all panes their usual sizes", "", func() { clear(m.layout.sizes) }),
	}
}
