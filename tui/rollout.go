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
func (rs *runs) rolloutActions() []pane.Action {
	var r manager.RolloutStatus
	if v := rs.current(); v != nil {
		r = v.Rollout
	}

	control := func(id string, title i18n.Text, op manager.Op) pane.Action {
		off := explain.NotForRollout(r, op).MapRaw(sanitize.Plain)
		return actionWithIntent(id, "", title, off, pane.Operate{Op: op})
	}

	return []pane.Action{
		control("rollout.pause", "Pause the rollout", manager.PauseRollout{}),
		control("rollout.continue", "Continue the rollout", manager.ContinueRollout{}),
		control("rollout.promote", "Next stage: promote the rollout", manager.PromoteRollout{}),
		control("rollout.abort", "Abort the rollout", manager.AbortRollout{}),
		rs.atOnceAction(""),
	}
}

// atOnceAction returns the action that shows the plan of a full update.
func (rs *runs) atOnceAction(key string) pane.Action {
	off := rs.jobs.busy()
	if rs.run == nil {
		off = pane.NothingRuns
	} else if rs.past.view != nil {
		off = "time is paused while you look at the past"
	}

	const title = "Apply at once: stop all that changes, then upgrade it"
	return act("rollout.at-once", key, title, off, func() { rs.propose(consent.Request{AtOnce: true}) })
}

// editRollout opens the rollout file of the open environment, or else the rollout file of the application.
func (rs *runs) editRollout() {
	ws := rs.ws
	own := ".roboconf/environments/" + rs.option.Environment + ".rollout"
	file := path.Join(rs.snap.Result.Base, model.RolloutFile)
	rs.later(func() tea.Msg {
		if _, err := ws.Read(own); err == nil {
			file = own
		}
		return outcome(func() { rs.do(pane.Open{File: file}) })
	})
}

// rolloutBarHeight returns the number of rows of the rollout bar. The bar shows the stage, the table of a gate, what
// the rollout waits for, and the keys.
func (m *Model) rolloutBarHeight() int {
	if sides := len(m.gate().Sides); sides > 0 {
		return 4 + sides
	}
	return 3
}

// visibleGate returns the comparison at the current gate, cut to the components that fit below the panes.
func (m *Model) gate() api.Gate {
	v := m.runs.current()
	g := v.Gate
	n := min(len(v.Gate.Sides), m.layout.h/10)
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
	v := m.runs.current()
	t := m.th
	w := m.layout.w

	if !v.InOrderedRollout() {
		return
	}

	top := m.layout.h - 1 - m.layout.below
	height := m.rolloutBarHeight()
	gate := m.gate()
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
	t := m.th

	short := map[string]i18n.Text{
		"rollout.pause":    "pause",
		"rollout.continue": "continue",
		"rollout.promote":  "next stage",
		"rollout.abort":    "abort",
	}

	keys := slices.DeleteFunc(m.sheet(), func(a pane.Action) bool { return short[a.ID] == "" || a.Off != "" })
	for i, a := range keys {
		keys[i].Title = short[a.ID]
		if a.Key != "" {
			keys[i].Key = m.prefs.withKeyNames("^K") + " " + t.Translate(overlay.KeyName(a.Key))
		}
	}

	left := m.drawKeys(y, keys, t.Style(theme.Link), t.Style(theme.Text))
	if r := m.runs.current().Rollout; r.NoReturn != "" || r.Returning {
		note := t.Translate("no way back")
		if r.Returning {
			note = t.Translate("this is the way back")
		}
		left -= cell.Width(note) + 2
		m.grid.Put(left, y, note, t.Style(theme.Warning))
	}

	return left
}
