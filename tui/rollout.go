package tui

import (
	"path"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/widget"
)

// rolloutActions returns the actions that control the open rollout. Promoting is called "Next stage", because a lens
// has the name Promote.
func (rs *runs) rolloutActions() []pane.Action {
	var r manager.RolloutStatus
	if v := rs.current(); v != nil {
		r = v.Rollout
	}
	control := func(id, title string, op manager.Op) pane.Action {
		return wish(id, "", title, sanitize.Plain(explain.NotForRollout(r, op).String()), pane.Operate{Op: op})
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
	return act("rollout.at-once", key, title, off, func() { rs.propose(consent{atOnce: true}) })
}

// rolloutLines returns the text of the dialog of a plan with phases. Warnings come first, so they need no scrolling.
func (rs *runs) rolloutLines(p live.Plan) []string {
	const frame, widest = 6, 110
	n := 0
	for n < len(p.Rehearsal) && strings.HasPrefix(p.Rehearsal[n], "!") {
		n++
	}
	table := pane.ServingTable(rs.look, p.Timeline, min(rs.layout.w-frame, widest))
	return slices.Concat(p.Rehearsal[:n], p.Steps, table, []string{""}, p.Rehearsal[n:])
}

// showConflict shows why a change has no rollout, and offers the ways to get one.
func (rs *runs) showConflict(p live.Plan, lines []string) {
	c := pane.Choose{Title: "Conflict: nothing was changed", Lines: lines}
	if !p.Back {
		c.Options = append(c.Options, act("plan.edit", "e", "Edit the rollout file", "", rs.editRollout))
	}
	if !p.Back && !p.AtOnce {
		c.Options = append(c.Options, rs.atOnceAction("a"))
	}
	c.Options = append(c.Options, act("plan.close", "esc", "Close", "", func() {}))
	rs.do(c)
}

// editRollout opens the rollout file of the open environment, or else that of the application.
func (rs *runs) editRollout() {
	ws, own := rs.ws, ".roboconf/environments/"+rs.option.Environment+".rollout"
	file := path.Join(rs.snap.Result.Base, model.RolloutFile)
	rs.later(func() tea.Msg {
		if _, err := ws.Read(own); err == nil {
			file = own
		}
		return outcome(func() { rs.do(pane.Open{File: file}) })
	})
}

// rolloutBarHeight is the number of lines of the rollout bar: the stage, what it waits for, and the keys.
const rolloutBarHeight = 3

// drawRolloutBar draws an ordered rollout below the panes.
func (m *Model) drawRolloutBar() {
	v, t, w := m.runs.current(), m.look, m.layout.w
	if !v.InOrderedRollout() {
		return
	}
	top := m.layout.h - 1 - m.layout.below
	bar := m.grid.Sub(cell.Rect{Y: top, W: w, H: rolloutBarHeight})
	widget.Head(bar, t, []widget.Tab{{Title: pane.RolloutStage(t, v.Rollout), Active: true}}, "", false)
	room := m.drawRolloutKeys(top+2) - 3
	text, role := pane.RolloutWait(t, v)
	if lines := cell.Wrap(text, w-2); len(lines) > 0 {
		bar.Put(1, 1, lines[0], t.Style(role))
		bar.Put(1, 2, cell.Cut(strings.Join(lines[1:], " "), max(room, 0), t.Glyphs().Ellipsis), t.Style(role))
	}
}

// drawRolloutKeys draws the available actions of the rollout at the end of a line, and returns their first column.
func (m *Model) drawRolloutKeys(y int) int {
	t := m.look
	short := map[string]string{
		"rollout.pause": t.Say("pause"), "rollout.continue": t.Say("continue"),
		"rollout.promote": t.Say("next stage"), "rollout.abort": t.Say("abort"),
	}
	keys := slices.DeleteFunc(m.sheet(), func(a pane.Action) bool { return short[a.ID] == "" || a.Off != "" })
	for i, a := range keys {
		if keys[i].Title = short[a.ID]; a.Key != "" {
			keys[i].Key = m.prefs.withKeyNames("^K") + " " + overlay.KeyName(a.Key)
		}
	}
	left := m.drawKeys(y, keys, t.Style(theme.Link), t.Style(theme.Text))
	if r := m.runs.current().Rollout; r.NoReturn != "" || r.Returning {
		note := t.Say("no way back")
		if r.Returning {
			note = t.Say("this is the way back")
		}
		left -= cell.Width(note) + 2
		m.grid.Put(left, y, note, t.Style(theme.Warning))
	}
	return left
}
