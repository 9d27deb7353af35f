package tui

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/pane"
)

// editorPreferences returns the editor's settings.
func (pf *preferences) editorPreferences() pane.EditorSettings {
	return pane.EditorSettings{Wrap: pf.cfg.Preferences["wrap"] == "on", Vim: pf.cfg.Preferences["keys"] == "vim"}
}

// editorPreferenceActions returns the actions that change the editor's settings.
func (pf *preferences) editorPreferenceActions() []pane.Action {
	if pf.layout.focus == "logs" {
		return []pane.Action{newAction("text.wrap", "", pf.logsPane().WrapTitle(), "", pf.logsPane().ToggleWrap)}
	}

	title := i18n.Text("Wrap long lines")
	next := "on"
	if pf.editorPreferences().Wrap {
		title = "Cut long lines"
		next = "off"
	}

	return []pane.Action{newAction("text.wrap", "", title, "", func() { pf.changeSetting("wrap", next) })}
}
