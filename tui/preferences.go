package tui

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	tea "charm.land/bubbletea/v2"
	"github.com/charmbracelet/colorprofile"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/settings"
	"github.com/roboconf/workbench/tui/theme"
)

// preferences applies the user's settings: theme, keys, mouse, motion.
type preferences struct {
	*shared
	configured settings.Settings
	actions    []settings.Action // all actions that can have a key, with their default keys
	keys       settings.Keys
	dark       bool
	colors     colorprofile.Profile // the colour profile of the terminal
	themeName  string               // the selected theme, or "" for the theme that fits the terminal
	mouse      bool                 // false if the terminal handles the mouse itself
	unfocused  bool                 // another window has the focus
}

// Settings is the user's settings file. As a message, it reports that the file has changed.
type Settings struct {
	File string // the path of the file, or "" if there is none
	Text string
	Err  error // the error from reading the file
}

// loadSettings applies a settings file and returns its problems. Without a file, the preferences of the configuration
// are used.
func (pf *preferences) loadSettings(s Settings) []settings.Problem {
	pf.cfg.Settings = s
	var problems []settings.Problem
	if s.File != "" {
		pf.configured, problems = settings.Read(s.Text)
		for _, known := range settings.All {
			delete(pf.cfg.Preferences, known.Name)
		}
		maps.Copy(pf.cfg.Preferences, pf.configured.Values)
	}

	pf.applySettings()
	return append(problems, pf.bindKeys()...)
}

// applySettings updates everything that depends on settings.
func (pf *preferences) applySettings() {
	pf.mouse = pf.cfg.Preferences["mouse"] != "off"
	pf.themeName = pf.cfg.Preferences["theme"]
	pf.updateTheme()

	if pf.panes != nil {
		pf.diagram.SetNoAnimations(pf.isMotionReduced())
		pf.editor.Update(pf.editorPreferences())
	}
}

// reloadSettings applies a changed settings file, shows its first problem, and waits for the next change.
func (pf *preferences) reloadSettings(s Settings) {
	if pf.cfg.WaitForSettings != nil {
		pf.queueCmd(pf.cfg.WaitForSettings())
	}

	if s.Err != nil {
		pf.message = errorStatus(s.Err)
		return
	}

	if s.Text == pf.cfg.Settings.Text {
		return
	}

	oldPreferences := maps.Clone(pf.cfg.Preferences)
	oldKeys := pf.configured.Keys
	problems := pf.loadSettings(s)
	switch {
	case len(problems) > 0:
		pf.reportProblems(problems)
	case !maps.Equal(oldPreferences, pf.cfg.Preferences) || !slices.Equal(oldKeys, pf.configured.Keys):
		pf.message = pane.ShowStatus{Text: "the settings were read again"}
	}
}

// settingsProblems returns the problems of the settings file.
func (pf *preferences) settingsProblems() []settings.Problem {
	if pf.cfg.Settings.Err != nil {
		return []settings.Problem{{Text: i18n.FromError(pf.cfg.Settings.Err)}}
	}
	_, problems := settings.Read(pf.cfg.Settings.Text)
	return append(problems, pf.bindKeys()...)
}

// reportProblems shows the first problem of the settings, and the number of others.
func (pf *preferences) reportProblems(problems []settings.Problem) {
	text := problems[0].Words()
	if more := len(problems) - 1; more > 0 {
		text = i18n.Textf("%s (%d more: ^P settings)", text, more)
	}
	pf.message = pane.ShowStatus{Text: text, Problem: true}
}

// bindKeys applies the user's key bindings and returns their problems. It is called for each application, because the
// newly created panes list all their actions.
func (pf *preferences) bindKeys() []settings.Problem {
	if pf.panes == nil {
		return nil
	}

	if pf.actions == nil {
		pf.actions = pf.bindableActions()
	}

	var problems []settings.Problem
	pf.keys, problems = settings.Bind(pf.actions, pf.configured.Keys)
	return problems
}

// bindableActions returns all actions that can have a key.
func (pf *preferences) bindableActions() []settings.Action {
	letters := map[string]string{}
	for _, l := range leaderKeys {
		letters[l.id] = l.key
	}

	var all []settings.Action
	add := func(place string, typing bool, actions []pane.Action) {
		for _, a := range actions {
			all = append(all, settings.Action{
				ID:     a.ID,
				Key:    a.Key,
				Place:  place,
				Leader: letters[a.ID],
				Typing: typing,
			})
		}
	}

	add("", true, pf.defaultGlobalActions())

	for _, id := range paneOrder {
		if p := pf.panes[id]; p != nil {
			add(id, id == "editor", p.Actions())
		}
	}

	return all
}

// withKeys returns actions with the user's keys.
func (pf *preferences) withKeys(actions []pane.Action) []pane.Action {
	if !pf.keys.Any() {
		return actions
	}

	bound := slices.Clone(actions)
	for i := range bound {
		bound[i].Key = pf.keys.Of(bound[i].ID, bound[i].Key)
	}

	return bound
}

// withKeyNames replaces default keys in a text by the user's keys.
func (pf *preferences) withKeyNames(text string) string {
	return pf.keys.Renamed(text, pf.actions, func(key string) string { return overlay.KeyName(key).String() })
}

// runBoundAction runs the action of the focused pane that is bound to the pressed key. It returns false if there is
// none.
func (pf *preferences) runBoundAction(focus pane.Pane, msg tea.KeyPressMsg) bool {
	key := msg.String()
	defaults := focus.Actions()
	for i, a := range pf.withKeys(defaults) {
		switch {
		case a.Key != key:
			continue
		case defaults[i].Key == key:
			pf.dispatchAll(focus.Update(msg))
		default:
			intents, _ := pane.Press([]pane.Action{a}, key)
			pf.dispatchAll(intents)
		}

		return true
	}

	return false
}

// interceptUnboundKey reports whether the settings have removed this key from an action of the pane, and tells the user
// if so. The pane must not receive the key in that case.
func (pf *preferences) interceptUnboundKey(focus pane.Pane, key string) bool {
	if !pf.keys.Any() || key == "esc" {
		return false
	}

	for _, a := range focus.Actions() {
		if boundKey := pf.keys.Of(a.ID, a.Key); a.Key == key && boundKey != key {
			pf.message = pane.ShowStatus{
				Text: i18n.Textf("%s does nothing here by your settings", overlay.KeyName(key)),
			}
			if boundKey != "" {
				pf.message.Text = i18n.Textf("%s is on %s by your settings", a.Title, overlay.KeyName(boundKey))
			}
			return true
		}
	}

	return false
}

// userLeaderActions returns the actions that follow the leader key only because the user's settings say so.
func (pf *preferences) userLeaderActions() []pane.Action {
	var result []pane.Action
	for _, a := range pf.actions {
		key := pf.keys.After(a.ID, a.Leader)
		if a.Leader != "" || key == "" {
			continue
		}

		actions := pf.defaultGlobalActions()
		if a.Place != "" {
			actions = pf.panes[a.Place].Actions()
		}

		for _, found := range actions {
			if found.ID == a.ID {
				found.Key = key
				result = append(result, found)
			}
		}
	}

	return result
}

// showSettings lists all settings with their values, and the problems of the file. Selecting one asks for a new
// value.
func (pf *preferences) showSettings() {
	var items []overlay.Item
	for _, p := range pf.settingsProblems() {
		items = append(items, overlay.Item{
			Title: i18n.FromError(p),
			Do: func() []pane.Intent {
				pf.editSettings()
				return nil
			},
		})
	}

	for _, s := range settings.All {
		current := cmp.Or(pf.cfg.Preferences[s.Name], s.Usual())
		items = append(items, overlay.Item{
			Title:  i18n.Textf("%s = %s", s.Name, current),
			Detail: s.Title,
			Do: func() []pane.Intent {
				return []pane.Intent{pf.settingChoices(s, current)}
			},
		})
	}

	for _, a := range pf.actions {
		if current := pf.keys.Of(a.ID, a.Key); current != a.Key {
			items = append(items, overlay.Item{
				Title:  i18n.Raw(settings.KeyOf + a.ID + " = " + cmp.Or(current, "none")),
				Detail: i18n.Textf("usually %s", cmp.Or(overlay.KeyName(a.Key), "none")),
				Do: func() []pane.Intent {
					pf.editSettings()
					return nil
				},
			})
		}
	}

	pf.pushOverlay(overlay.NewSearchList("Settings", items))
}

// settingChoices returns a dialog for the value of a setting.
func (pf *preferences) settingChoices(s settings.Setting, current string) pane.Intent {
	c := pane.Choose{Title: i18n.Textf("%s: %s", s.Name, s.Title)}
	for i, v := range s.Values {
		if v.Word == current {
			c.At = i
		}
		title := i18n.Textf("%s: %s", v.Word, v.Means)
		c.Options = append(c.Options,
			newAction("settings."+v.Word, fmt.Sprint(i+1), title, "", func() { pf.changeSetting(s.Name, v.Word) }))
	}

	return c
}

// changeSetting changes a setting, and stores it.
func (pf *preferences) changeSetting(name, value string) {
	pf.savePreference(name, value)
	pf.applySettings()
	pf.message = pane.ShowStatus{Text: i18n.Textf("%s = %s", name, value)}
}

// editSettings opens the settings in the user's editor ($VISUAL, $EDITOR).
func (pf *preferences) editSettings() {
	pf.runEditor(pf.cfg.Settings.File, 0, func() {})
}

// nextTheme selects the next theme.
func (pf *preferences) nextTheme() {
	words := settings.All[0].Values
	at := slices.IndexFunc(words, func(v settings.Value) bool { return v.Word == pf.themeName })
	pf.changeSetting("theme", words[(max(at, 0)+1)%len(words)].Word)

	pf.message = pane.ShowStatus{Text: i18n.Textf("theme: %s", pf.themeName)}
	if pf.themeName == "auto" {
		pf.message.Text = i18n.Textf("theme: %s, as the terminal is", pf.theme.Name())
	}
}

func (pf *preferences) toggleMouse() {
	if pf.mouse {
		pf.changeSetting("mouse", "off")
		return
	}
	pf.changeSetting("mouse", "on")
}

// isMotionReduced reports whether animations are disabled.
func (pf *preferences) isMotionReduced() bool { return pf.cfg.Preferences["motion"] == "less" }

func (pf *preferences) motionTitle() i18n.Text {
	if pf.isMotionReduced() {
		return "Animate messages in the diagram"
	}
	return "Less motion: messages highlight their connection"
}

func (pf *preferences) toggleMotion() {
	next := "less"
	if pf.isMotionReduced() {
		next = "all"
	}

	pf.savePreference("motion", next)
	pf.diagram.SetNoAnimations(pf.isMotionReduced())
}

func (pf *preferences) mouseTitle() i18n.Text {
	if pf.mouse {
		return "Mouse off: the terminal selects and copies"
	}
	return "Mouse on: use it in the workbench"
}

// updateTheme selects the theme that matches the settings and the terminal.
func (pf *preferences) updateTheme() {
	pf.theme = theme.Choose(pf.cfg.Getenv, pf.dark)
	switch pf.themeName {
	case "dark", "light":
		pf.theme = theme.Choose(pf.cfg.Getenv, pf.themeName == "dark")
	case "plain":
		pf.theme = theme.Plain().WithGlyphs(pf.theme.Glyphs())
	case "contrast":
		pf.theme = theme.Contrast(pf.dark).WithGlyphs(pf.theme.Glyphs())
	case "ascii":
		pf.theme = theme.ASCII()
	}

	pf.theme = pf.theme.In(pf.colors).WithLanguage(pf.cfg.Language)
	pf.needsRedraw = true
}

// savePreference changes a preference and stores it in the background. A failure is only shown, because the user can
// choose again.
func (pf *preferences) savePreference(name, value string) {
	if pf.cfg.Preferences[name] == value {
		return
	}

	pf.cfg.Preferences[name] = value

	if pf.cfg.SavePreference == nil {
		return
	}

	pf.queueCmd(func() tea.Msg {
		if err := pf.cfg.SavePreference(name, value); err != nil {
			return callbackMsg(func() { pf.message = errorStatus(err) })
		}
		return nil
	})
}
