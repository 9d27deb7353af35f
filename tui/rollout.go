package tui

import (
	"path"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/consent"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/widget"
)

// rolloutActions returns the actions that control the open rollout. Promoting is called "Next stage", because a lens is
// already named Promote.
func (rc *runController) rolloutActions() []pane.Action {
	var r manager.RolloutStatus
	if v := rc.currentView(); v != nil {
		r = v.Rollout
	}

	control := func(id string, title i18n.Text, op manager.Op) pane.Action {
		off := explain.NotForRollout(r, op).MapRaw(sanitize.Plain)
		return newIntentAction(id, "", title, off, pane.Operate{Op: op})
	}

	return []pane.Action{
		control("rollout.pause", "Pause the rollout", manager.PauseRollout{}),
		control("rollout.continue", "Continue the rollout", manager.ContinueRollout{}),
		control("rollout.promote", "Next stage: promote the rollout", manager.PromoteRollout{}),
		control("rollout.abort", "Abort the rollout", manager.AbortRollout{}),
		rc.atOnceAction(""),
	}
}

// atOnceAction returns the action that shows the plan of a full update.
func (rc *runController) atOnceAction(key string) pane.Action {
	off := rc.jobs.whyBusy()
	if rc.run == nil {
		off = pane.NothingRuns
	} else if rc.past.view != nil {
		off = "time is paused while you look at the past"
	}

	const title = "Apply at once: stop all that changes, then upgrade it"
	return newAction("rollout.at-once", key, title, off, func() { rc.proposePlan(consent.Request{AtOnce: true}) })
}

// editRollout opens the rollout file of the open environment, or else the rollout file of the application.
func (rc *runController) editRollout() {
	ws := rc.ws
	own := ".roboconf/environments/" + rc.labConfig.Environment + ".rollout"
	file := path.Join(rc.snap.Result.Base, model.RolloutFile)
	rc.queueCmd(func() tea.Msg {
		if _, err := ws.Read(own); err == nil {
			file = own
		}
		return callbackMsg(func() { rc.dispatch(pane.Open{File: file}) })
	})
}

// rolloutBarHeight returns the number of rows of the rollout bar. The bar shows the stage, the table of a gate, what
// the rollout waits for, and the keys.
func (m *Model) rolloutBarHeight() int {
	if sides := len(m.visibleGate().Sides); sides > 0 {
		return 4 + sides
	}
	return 3
}

// visibleGate returns the comparison at the current gate, cut to the components that fit below the panes.
func (m *Model) visibleGate() api.Gate {
	v := m.runs.currentView()
	g := v.Gate
	n := min(len(v.Gate.Sides), m.layout.height/10)
	if n > 0 && !g.Sides[n-1].New { // do not separate an old side from the new side that follows it
		n--
	}

	g.Sides = g.Sides[:n]

	if v.Rollout.Stage == "" || v.Silent {
		return api.Gate{}
	}

	return g
}

// drawRolloutBar draws an ordered rollout below the panes.
func (m *Model) drawRolloutBar() {
	v := m.runs.currentView()
	t := m.theme
	w := m.layout.width

	if !v.InOrderedRollout() {
		return
	}

	top := m.layout.height - 1 - m.layout.reservedRows
	height := m.rolloutBarHeight()
	gate := m.visibleGate()
	bar := m.grid.Sub(cell.Rect{Y: top, W: w, H: height})
	stage := present.RolloutStage(v.Rollout).MapRaw(sanitize.Plain)
	widget.Head(bar, t, []widget.Tab{{Title: stage, Active: true}}, "", false)

	for n, line := range present.GateTable(gate, t.TranslatePlain) {
		role := theme.Text
		if n == 0 {
			role = theme.Muted
		} else if present.IsWorse(gate, gate.Sides[n-1]) {
			role = theme.Severe
		}
		bar.Put(1, 1+n, sanitize.Plain(line), t.Style(role))
	}

	room := m.drawRolloutKeys(top+height-1) - 3
	text, role := pane.RolloutWait(t, v)
	if lines := cell.Wrap(text, w-2); len(lines) > 0 {
		bar.Put(1, height-2, lines[0], t.Style(role))
		bar.Put(1, height-1, cell.Cut(strings.Join(lines[1:], " "), max(room, 0), t.Glyphs().Ellipsis), t.Style(role))
	}
}

// drawRolloutKeys draws the available actions of the rollout at the end of a line, and returns their first column.
func (m *Model) drawRolloutKeys(y int) int {
	t := m.theme

	short := map[string]i18n.Text{
		"rollout.pause":    "pause",
		"rollout.continue": "continue",
		"rollout.promote":  "next stage",
		"rollout.abort":    "abort",
	}

	keys := slices.DeleteFunc(m.leaderActions(), func(a pane.Action) bool { return short[a.ID] == "" || a.Off != "" })
	for i, a := range keys {
		keys[i].Title = short[a.ID]
		if a.Key != "" {
			keys[i].Key = m.prefs.withKeyNames("^K") + " " + t.Translate(overlay.KeyName(a.Key))
		}
	}

	left := m.drawKeys(y, keys, t.Style(theme.Link), t.Style(theme.Text))
	if r := m.runs.currentView().Rollout; r.NoReturn != "" || r.Returning {
		note := t.Translate("no rollback")
		if r.Returning {
			note = t.Translate("this is the rollback")
		}
		left -= cell.Width(note) + 2
		m.grid.Put(left, y, note, t.Style(theme.Warning))
	}

	return left
}
