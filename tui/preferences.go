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
	theme      string               // the selected theme, or "" for the theme that fits the terminal
	mouse      bool                 // false if the terminal handles the mouse itself
	away       bool                 // another window has the focus
}

// Settings is the user's settings file. As a message, it reports that the file has changed.
type Settings struct {
	File string // the path of the file, or "" if there is none
	Text string
	Err  error // the error from reading the file
}

// loadSettings applies a settings file and returns its problems. Without a file, the preferences of the configuration
// are used.
func (pf *preferences) read(s Settings) []settings.Problem {
	pf.cfg.Settings = s
	var problems []settings.Problem
	if s.File != "" {
		pf.configured, problems = settings.Read(s.Text)
		for _, known := range settings.All {
			delete(pf.cfg.Preferences, known.Name)
		}
		maps.Copy(pf.cfg.Preferences, pf.configured.Values)
	}

	pf.apply()
	return append(problems, pf.bind()...)
}

// apply updates everything that depends on settings.
func (pf *preferences) apply() {
	pf.mouse = pf.cfg.Preferences["mouse"] != "off"
	pf.theme = pf.cfg.Preferences["theme"]
	pf.retheme()

	if pf.panes != nil {
		pf.picture.Still(pf.still())
		pf.editor.Update(pf.editorPreferences())
	}
}

// reloadSettings applies a changed settings file, shows its first problem, and waits for the next change.
func (pf *preferences) reread(s Settings) {
	if pf.cfg.WaitForSettings != nil {
		pf.later(pf.cfg.WaitForSettings())
	}

	if s.Err != nil {
		pf.message = problem(s.Err)
		return
	}

	if s.Text == pf.cfg.Settings.Text {
		return
	}

	habits := maps.Clone(pf.cfg.Preferences)
	keys := pf.configured.Keys
	problems := pf.read(s)
	switch {
	case len(problems) > 0:
		pf.report(problems)
	case !maps.Equal(habits, pf.cfg.Preferences) || !slices.Equal(keys, pf.configured.Keys):
		pf.message = pane.ShowStatus{Text: "the settings were read again"}
	}
}

// problems returns the problems of the settings file.
func (pf *preferences) problems() []settings.Problem {
	if pf.cfg.Settings.Err != nil {
		return []settings.Problem{{Text: i18n.FromError(pf.cfg.Settings.Err)}}
	}
	_, problems := settings.Read(pf.cfg.Settings.Text)
	return append(problems, pf.bind()...)
}

// report shows the first problem of the settings, and the number of others.
func (pf *preferences) report(problems []settings.Problem) {
	text := problems[0].Words()
	if more := len(problems) - 1; more > 0 {
		text = i18n.Textf("%s (%d more: ^P settings)", text, more)
	}
	pf.message = pane.ShowStatus{Text: text, Problem: true}
}

// bindKeys applies the user's key bindings and returns their problems. It is called for each application, because the
// newly created panes list all their actions.
func (pf *preferences) bind() []settings.Problem {
	if pf.panes == nil {
		return nil
	}

	if pf.actions == nil {
		pf.actions = pf.allKeyed()
	}

	var problems []settings.Problem
	pf.keys, problems = settings.Bind(pf.actions, pf.configured.Keys)
	return problems
}

// allKeyed returns all actions that can have a key.
func (pf *preferences) allKeyed() []settings.Action {
	letters := map[string]string{}
	for _, l := range leaders {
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

	add("", true, pf.everywhere())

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

	own := slices.Clone(actions)
	for i := range own {
		own[i].Key = pf.keys.Of(own[i].ID, own[i].Key)
	}

	return own
}

// withKeyNames replaces default keys in a text by the user's keys.
func (pf *preferences) withKeyNames(text string) string {
	return pf.keys.Renamed(text, pf.actions, func(key string) string { return overlay.KeyName(key).String() })
}

// runBoundAction runs the action of the focused pane that is bound to the pressed key. It returns false if there is
// none.
func (pf *preferences) pressed(focus pane.Pane, msg tea.KeyPressMsg) bool {
	key := msg.String()
	usual := focus.Actions()
	for i, a := range pf.withKeys(usual) {
		switch {
		case a.Key != key:
			continue
		case usual[i].Key == key:
			pf.doAll(focus.Update(msg))
		default:
			intents, _ := pane.Press([]pane.Action{a}, key)
			pf.doAll(intents)
		}

		return true
	}

	return false
}

// interceptUnboundKey reports whether the settings have removed this key from an action of the pane, and tells the user
// if so. The pane must not receive the key in that case.
func (pf *preferences) pressedRemoved(focus pane.Pane, key string) bool {
	if !pf.keys.Any() || key == "esc" {
		return false
	}

	for _, a := range focus.Actions() {
		if now := pf.keys.Of(a.ID, a.Key); a.Key == key && now != key {
			pf.message = pane.ShowStatus{
				Text: i18n.Textf("%s does nothing here by your settings", overlay.KeyName(key)),
			}
			if now != "" {
				pf.message.Text = i18n.Textf("%s is on %s by your settings", a.Title, overlay.KeyName(now))
			}
			return true
		}
	}

	return false
}

// userLeaderActions returns the actions that follow the leader key only because the user's settings say so.
func (pf *preferences) ownLeaders() []pane.Action {
	var own []pane.Action
	for _, a := range pf.actions {
		key := pf.keys.After(a.ID, a.Leader)
		if a.Leader != "" || key == "" {
			continue
		}

		actions := pf.everywhere()
		if a.Place != "" {
			actions = pf.panes[a.Place].Actions()
		}

		for _, found := range actions {
			if found.ID == a.ID {
				found.Key = key
				own = append(own, found)
			}
		}
	}

	return own
}

// showSettings lists all settings with their values, and the problems of the file. Selecting one asks for a new
// value.
func (pf *preferences) showSettings() {
	var items []overlay.Item
	for _, p := range pf.problems() {
		items = append(items, overlay.Item{
			Title: i18n.FromError(p),
			Do: func() []pane.Intent {
				pf.editSettings()
				return nil
			},
		})
	}

	for _, s := range settings.All {
		now := cmp.Or(pf.cfg.Preferences[s.Name], s.Usual())
		items = append(items, overlay.Item{
			Title:  i18n.Textf("%s = %s", s.Name, now),
			Detail: s.Title,
			Do: func() []pane.Intent {
				return []pane.Intent{pf.settingChoices(s, now)}
			},
		})
	}

	for _, a := range pf.actions {
		if now := pf.keys.Of(a.ID, a.Key); now != a.Key {
			items = append(items, overlay.Item{
				Title:  i18n.Raw(settings.KeyOf + a.ID + " = " + cmp.Or(now, "none")),
				Detail: i18n.Textf("usually %s", cmp.Or(overlay.KeyName(a.Key), "none")),
				Do: func() []pane.Intent {
					pf.editSettings()
					return nil
				},
			})
		}
	}

	pf.push(overlay.NewChoiceOf("Settings", items))
}

// settingChoices returns a dialog for the value of a setting.
func (pf *preferences) settingChoices(s settings.Setting, now string) pane.Intent {
	c := pane.Choose{Title: i18n.Textf("%s: %s", s.Name, s.Title)}
	for i, v := range s.Values {
		if v.Word == now {
			c.At = i
		}
		title := i18n.Textf("%s: %s", v.Word, v.Means)
		c.Options = append(c.Options,
			act("settings."+v.Word, fmt.Sprint(i+1), title, "", func() { pf.set(s.Name, v.Word) }))
	}

	return c
}

// set changes a setting, and stores it.
func (pf *preferences) set(name, value string) {
	pf.keep(name, value)
	pf.apply()
	pf.message = pane.ShowStatus{Text: i18n.Textf("%s = %s", name, value)}
}

// editSettings opens the settings in the user's editor ($VISUAL, $EDITOR).
func (pf *preferences) editSettings() {
	pf.runEditor(pf.cfg.Settings.File, 0, func() {})
}

// nextTheme selects the next theme.
func (pf *preferences) nextTheme() {
	words := settings.All[0].Values
	at := slices.IndexFunc(words, func(v settings.Value) bool { return v.Word == pf.theme })
	pf.set("theme", words[(max(at, 0)+1)%len(words)].Word)

	pf.message = pane.ShowStatus{Text: i18n.Textf("theme: %s", pf.theme)}
	if pf.theme == "auto" {
		pf.message.Text = i18n.Textf("theme: %s, as the terminal is", pf.th.Name())
	}
}

func (pf *preferences) nextMouse() {
	if pf.mouse {
		pf.set("mouse", "off")
		return
	}
	pf.set("mouse", "on")
}

// still reports whether animations are disabled.
func (pf *preferences) still() bool { return pf.cfg.Preferences["motion"] == "less" }

func (pf *preferences) motionTitle() i18n.Text {
	if pf.still() {
		return "Animate messages on the picture"
	}
	return "Less motion: messages highlight their connection"
}

func (pf *preferences) nextMotion() {
	next := "less"
	if pf.still() {
		next = "all"
	}

	pf.keep("motion", next)
	pf.picture.Still(pf.still())
}

func (pf *preferences) mouseTitle() i18n.Text {
	if pf.mouse {
		return "Mouse off: the terminal selects and copies"
	}
	return "Mouse on: use it in the workbench"
}

// updateTheme selects the theme that matches the settings and the terminal.
func (pf *preferences) retheme() {
	pf.th = theme.Choose(pf.cfg.Getenv, pf.dark)
	switch pf.theme {
	case "dark", "light":
		pf.th = theme.Choose(pf.cfg.Getenv, pf.theme == "dark")
	case "plain":
		pf.th = theme.Plain().WithGlyphs(pf.th.Glyphs())
	case "contrast":
		pf.th = theme.Contrast(pf.dark).WithGlyphs(pf.th.Glyphs())
	case "ascii":
		pf.th = theme.ASCII()
	}

	pf.th = pf.th.In(pf.colors).Speaking(pf.cfg.Language)
	pf.dirty = true
}

// savePreference changes a preference and stores it in the background. A failure is only shown, because the user can
// choose again.
func (pf *preferences) keep(name, value string) {
	if pf.cfg.Preferences[name] == value {
		return
	}

	pf.cfg.Preferences[name] = value

	if pf.cfg.SavePreference == nil {
		return
	}

	pf.later(func() tea.Msg {
		if err := pf.cfg.SavePreference(name, value); err != nil {
			return outcome(func() { pf.message = problem(err) })
		}
		return nil
	})
}
