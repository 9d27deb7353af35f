package tui

import (
	"github.com/roboconf/workbench/internal/cell"
)

// Lens selects one of three layouts of the same panes.
type Lens uint8

// the text in the middle
const (
	Design  Lens = iota // the text in the middle
	Run                 // instances, topology, timeline
	Promote             // destinations, requirements, plan
)

// sizeClass classifies the size of the screen.
type size uint8

const (
	tiny   size = iota // only a message is shown
	narrow             // one pane is shown at a time
	medium             // the explorer opens on request, and the topology is a tab beside the text
	wide               // all panes are shown at once
)

// sizeOf returns the class of a screen size.
func sizeOf(w, h int) size {
	switch {
	case w < 60 || h < 15:
		return tiny
	case w < 80:
		return narrow
	case w < 120:
		return medium
	}

	return wide
}

// slot is an area of the screen that holds several panes as tabs, of which one is visible.
type slot struct {
	name  string
	area  cell.Rect // including the header
	panes []string
	shown string
	left  edge // the left border
	top   edge // the upper border, which is the header
}

// body returns the area in which the pane is drawn.
func (s slot) body() cell.Rect {
	return cell.Rect{X: s.area.X, Y: s.area.Y + 1, W: s.area.W, H: max(0, s.area.H-1)}
}

func (s slot) has(id string) bool {
	for _, p := range s.panes {
		if p == id {
			return true
		}
	}
	return false
}

// layoutParams contains everything that the layout depends on.
type arrangement struct {
	w, h int
	// reservedRows is the number of rows that are reserved below the panes.
	below int
	lens  Lens
	// inLesson is true while an exercise is open.
	lesson bool
	// cues lists the panes that the current step of the exercise refers to.
	cues []string
	// explorerOpen is true if the user has opened the explorer on a medium screen, or has not closed it on a wide one.
	explorer bool
	// hasWeakPointsTab is true if the weak points have a tab.
	weak bool
	// zoomed is true if the focused pane uses the whole screen.
	zoomed bool
	// bottomIsEmpty is true if the pane at the bottom has nothing to show.
	vacant bool
	// focus is the ID of the focused pane.
	focus string
	// shown maps the name of a slot to its selected tab.
	shown map[string]string
	// sizes maps the name of a border to the number of cells by which the user has changed its size.
	sizes map[string]int
}

// arrangeSlots returns the slots of a screen, in the order in which F6 visits them. The first and the last row are
// reserved for the title bar and the status bar.
func arrange(a arrangement) []slot {
	area := cell.Rect{X: 0, Y: 1, W: a.w, H: a.h - 2 - a.below}
	a.lesson = a.lesson || a.focus == "exercise"

	promoting := a.focus == "promote" || (a.lens == Promote && a.focus != "exercise")
	var slots []slot
	switch kind := sizeOf(a.w, a.h); {
	case kind == tiny:
		return nil

	case kind == narrow:
		slots = []slot{
			{
				name: "all",
				area: area,
				panes: []string{
					"files", "editor", "topology", "instances", "inspector",
					"problems", "timeline", "rules", "logs", "commands",
				},
				shown: a.focus,
			},
		}

		if a.lesson {
			slots[0].panes = append(slots[0].panes, "exercise")
		}
		if promoting {
			slots[0].panes = append([]string{"promote"}, slots[0].panes...)
		}

	case a.zoomed:
		slots = []slot{{name: "zoom", area: area, panes: []string{a.focus}}}

	case a.lesson:
		slots = lessonSlots(a, area)

	case promoting:
		slots = promoteSlots(a, area)

	case a.lens == Run:
		slots = runSlots(a, area, kind)

	default:
		slots = designSlots(a, area, kind)
	}

	for i := range slots {
		slots[i].withWeakPoints(a)
		slots[i].choose(a)
	}

	showCue(a, slots)
	return slots
}

// selectVisiblePane selects which pane of the slot is shown: the focused pane, or else the pane that was selected last,
// or else the first pane.
func (s *slot) choose(a arrangement) {
	s.shown = s.panes[0]
	if chosen := a.shown[s.name]; s.has(chosen) {
		s.shown = chosen
	}

	if s.has(a.focus) {
		s.shown = a.focus
	}
}

// emptyPaneHeight is the height of a pane that only says why it is empty, including its header.
const vacantHeight = 3

// bottomHeight returns the height of the panes at the bottom. The logs get most of the area while the user reads them.
func (a arrangement) bottom(border string, usual int, area cell.Rect) int {
	switch {
	case a.vacant:
		usual = vacantHeight
	case a.focus == "logs", a.lesson && a.focus == "weak":
		usual = max(usual, area.H*2/3)
	case a.lens == Run && (a.focus == "timeline" || a.focus == "rules"):
		usual = max(usual, area.H*2/5)
	}

	return a.size(a.bottomEdge(border).name, usual, vacantHeight, area.H-6)
}

// bottomEdge returns the border above the panes at the bottom. An empty pane has its own border, so that its size is
// stored separately.
func (a arrangement) bottomEdge(name string) edge {
	if a.vacant {
		name = "vacant"
	}
	return edge{name, -1}
}

// updateSlots arranges the panes so that an empty pane at the bottom is small. While the user is in the editor, the
// bottom pane neither shrinks nor grows over the cursor.
func (m *Model) yieldRoom() {
	first := len(m.slots) == 0

	m.slots = arrange(m.layout)
	if len(m.slots) < 2 {
		return
	}

	next := m.layout
	last := len(m.slots) - 1
	switch m.slots[last].shown {
	case "problems":
		next.vacant = m.snap == nil || len(m.snap.Problems) == 0
	case "timeline", "logs":
		next.vacant = m.runs.current() == nil
	default:
		next.vacant = false
	}

	if next.vacant == m.layout.vacant {
		return
	}

	slots := arrange(next)
	growsBelowCursor := !next.vacant && (m.cursor == nil || m.cursor.Y < slots[last].area.Y)
	if first || next.focus != "editor" || growsBelowCursor {
		m.layout = next
		m.slots = slots
	}
}

// designSlots returns the slots of the Design lens.
func designSlots(a arrangement, area cell.Rect, kind size) []slot {
	top, bottom := split(area, a.bottom("problems", clamp(area.H/4, 4, 12), area))
	var slots []slot
	var explorer edge
	explorerHasFocus := a.focus == "files" || a.focus == "instances"
	showsOnWide := kind == wide && a.explorer
	showsOnMedium := kind == medium && (a.explorer || explorerHasFocus)
	if showsOnWide || showsOnMedium {
		left, rest := column(top, a.size("explorer", clamp(area.W/5, 26, 40), 14, area.W/2))
		upper, lower := split(left, a.size("tree", left.H*5/10, 3, left.H-3))
		slots = append(slots,
			slot{name: "files", area: upper, panes: []string{"files"}},
			slot{name: "instances", area: lower, panes: []string{"instances"}, top: edge{"tree", -1}})
		top = rest
		explorer = edge{"explorer", 1}
	}

	if kind == wide {
		centre, right := column(top, top.W-a.size("picture", clamp(area.W*3/8, 40, 90), 20, top.W-30))
		slots = append(slots,
			slot{name: "centre", area: centre, panes: []string{"editor"}, left: explorer},
			slot{name: "right", area: right, panes: []string{"topology"}, left: edge{"picture", -1}})
	} else {
		slots = append(slots, slot{name: "centre", area: top, panes: []string{"editor", "topology"}, left: explorer})
	}

	return append(slots, slot{
		name:  "bottom",
		area:  bottom,
		top:   a.bottomEdge("problems"),
		panes: []string{"problems", "timeline", "rules", "logs", "inspector", "commands"},
	})
}

// runSlots returns the slots of the Run lens.
func runSlots(a arrangement, area cell.Rect, kind size) []slot {
	top, bottom := split(area, a.bottom("happened", clamp(area.H*3/10, 5, 24), area))
	left, right := column(top, a.size("instances", clamp(area.W*2/5, 38, 70), 20, area.W-20))
	happened := slot{
		name:  "happened",
		area:  bottom,
		top:   a.bottomEdge("happened"),
		panes: []string{"timeline", "rules", "logs", "problems", "commands"},
	}

	picture := edge{"instances", 1}

	if kind < wide || left.H < 20 {
		return []slot{
			{name: "instances", area: left, panes: []string{"instances", "files"}},
			{name: "run", area: right, panes: []string{"topology", "inspector", "editor"}, left: picture},
			happened,
		}
	}

	upper, lower := split(left, a.size("inspector", left.H/2, 3, left.H-3))
	return []slot{
		{name: "instances", area: upper, panes: []string{"instances", "files"}},
		{name: "inspector", area: lower, panes: []string{"inspector"}, top: edge{"inspector", -1}},
		{name: "run", area: right, panes: []string{"topology", "editor"}, left: picture},
		happened,
	}
}

// minPlanHeight is the minimum number of rows in which a first plan for a cloud fits above other panes.
const roomForPlan = 28

// promoteSlots returns the slots of the Promote lens.
func promoteSlots(a arrangement, area cell.Rect) []slot {
	if area.H < roomForPlan {
		only := slot{
			name:  "promote",
			area:  area,
			panes: []string{"promote", "topology", "timeline", "logs", "problems"},
		}

		if !only.has(a.focus) && a.focus != "exercise" {
			only.panes = append(only.panes, a.focus)
		}

		return []slot{only}
	}

	top, bottom := split(area, a.bottom("planned", clamp(area.H/4, 4, 14), area))
	return []slot{
		{
			name:  "promote",
			area:  top,
			panes: []string{"promote", "topology", "instances", "files", "editor", "inspector"},
		},
		{
			name:  "happened",
			area:  bottom,
			top:   a.bottomEdge("planned"),
			panes: []string{"timeline", "rules", "logs", "problems", "commands"},
		},
	}
}

// splitRows splits an area into an upper part and a lower part of the given height.
func split(r cell.Rect, lower int) (top, bottom cell.Rect) {
	lower = clamp(lower, 0, r.H)
	return cell.Rect{X: r.X, Y: r.Y, W: r.W, H: r.H - lower}, cell.Rect{X: r.X, Y: r.Y + r.H - lower, W: r.W, H: lower}
}

// splitColumns splits an area into a left part of the given width and a right part. One column between the parts is
// reserved for a line.
func column(r cell.Rect, left int) (a, b cell.Rect) {
	left = clamp(left, 0, r.W-1)
	return cell.Rect{X: r.X, Y: r.Y, W: left, H: r.H}, cell.Rect{X: r.X + left + 1, Y: r.Y, W: r.W - left - 1, H: r.H}
}

func clamp(n, low, high int) int { return max(low, min(n, high)) }
