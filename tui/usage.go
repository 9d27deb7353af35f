package tui

import (
	"slices"

	"github.com/roboconf/workbench/tui/live"
)

// measureIfShown lets the agents measure resource usage only while a pane or the rollout bar shows the figures.
func (m *Model) measureIfShown() {
	meter, ok := m.runs.lab.(live.Meter)
	if !ok {
		return
	}

	shows := func(s slot) bool {
		return s.shown == "inspector" || (s.shown == "instances" && m.layout.lens != Design)
	}
	isShown := m.apps.welcome == nil && (slices.ContainsFunc(m.slots, shows) || m.runs.currentView().InOrderedRollout())
	meter.Measure(isShown)
}
