package pane

import "github.com/roboconf/workbench/internal/i18n"

// NothingRuns explains why an action needs a run. A deployment may be running without being open.
const NothingRuns i18n.Text = "no run is open; press F5"

// FirstReason returns the first reason that is not empty.
func FirstReason(reasons ...i18n.Text) i18n.Text {
	for _, r := range reasons {
		if r != "" {
			return r
		}
	}
	return ""
}

// Disabled returns the message for an action that the user chose although it is disabled.
func Disabled(title, reason i18n.Text) ShowStatus {
	return ShowStatus{Text: i18n.Textf("%s: %s", title, reason)}
}
