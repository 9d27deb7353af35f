package tui

import (
	"slices"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/tui/pane/weakpoints"
)

// lessonSlots returns the slots of a screen with an exercise. The text of the exercise uses the full height on the
// left. On small screens, the other slots are stacked.
func lessonSlots(a layoutParams, area cell.Rect) []slot {
	left, rest := splitColumns(area, clamp(area.W*3/10, 32, 56))
	slots := []slot{{name: "lesson", area: left, panes: []string{"exercise"}}}
	switch {
	case a.focus == "promote" || a.lens == Promote:
		return append(slots, promoteSlots(a, rest)...)
	case rest.W < 80:
		return append(slots, stackedSlots(a, rest)...)
	case a.lens == Run:
		return append(slots, runSlots(a, rest, mediumScreen)...)
	case rest.W < 100:
		return append(slots, designSlots(a, rest, mediumScreen)...)
	}

	return append(slots, designSlots(a, rest, wideScreen)...)
}

// stackedSlots returns two slots, one above the other, for an area that is too narrow for columns.
func stackedSlots(a layoutParams, area cell.Rect) []slot {
	top := slot{name: "centre", panes: []string{"editor", "topology", "files", "instances"}}
	bottom := slot{name: "bottom", panes: []string{"problems", "timeline", "rules", "logs", "inspector", "commands"}}
	if a.lens == Run {
		top = slot{name: "run", panes: []string{"instances", "topology", "inspector", "editor", "files"}}
		bottom = slot{name: "happened", panes: []string{"timeline", "rules", "logs", "problems", "commands"}}
	}

	height := clamp(area.H/4, 4, 12)
	cue := a.cuedPane()
	hasCue := cue != "" && cue != "problems"
	cueIsAtBottom := hasCue && (top.hasPane(a.focus) || !top.hasPane(cue))

	switch {
	case a.focus == weakpoints.ID || a.focus == "logs":
		height = area.H * 2 / 3
	case cueIsAtBottom, a.lens == Run && bottom.hasPane(a.focus):
		height = area.H / 2
	}

	top.area, bottom.area = splitRows(area, height)
	return []slot{top, bottom}
}

// cuedPane returns the first pane that the current step refers to and that does not have the focus, or "" if there is
// none. Until something runs, the editor keeps its space and the problems below it, and panes that would be empty are
// skipped.
func (a layoutParams) cuedPane() string {
	for _, id := range a.cues {
		switch {
		case id == a.focus, id == "promote" && a.lens != Promote:
			// The pane is already visible, or it belongs to another lens.
		case a.lens == Design && a.focus == "editor" && id != "problems":
			// The user is editing.
		case a.lens == Design && (id == "timeline" || id == "logs" || id == "rules"):
			// The pane is empty until something runs.
		default:
			return id
		}
	}

	return ""
}

// showCuedPane makes the pane that the current step refers to visible without moving the focus. If that pane shares its
// slot with the focused pane, it is shown in the last other slot instead. The first slot belongs to the exercise.
func showCuedPane(a layoutParams, slots []slot) {
	cue := a.cuedPane()
	slots = slots[1:]
	if cue == "" {
		return
	}

	home := slices.IndexFunc(slots, func(s slot) bool { return s.hasPane(cue) })
	if home >= 0 && !slots[home].hasPane(a.focus) {
		slots[home].shown = cue
		return
	}

	for i, s := range slices.Backward(slots) {
		if !s.hasPane(a.focus) {
			slots[i].panes = append([]string{cue}, s.panes...)
			slots[i].shown = cue
			return
		}
	}
}
