package tui

import (
	"github.com/roboconf/workbench/internal/cell"
)

// Lens selects one of three layouts of the same panes.
type Lens uint8

// The lenses. Users know them as the views Design, Run and Deploy.
const (
	Design  Lens = iota // diagram, text, problems
	Run                 // services, diagram, timeline
	Promote             // environments, requirements, plan
)

// sizeClass classifies the size of the screen.
type sizeClass uint8

const (
	tinyScreen   sizeClass = iota // only a message is shown
	narrowScreen                  // one pane is shown at a time
	mediumScreen                  // the explorer opens on request, and the topology is a tab beside the text
	wideScreen                    // all panes are shown at once
)

// sizeClassOf returns the class of a screen size.
func sizeClassOf(w, h int) sizeClass {
	switch {
	case w < 60 || h < 15:
		return tinyScreen
	case w < 80:
		return narrowScreen
	case w < 120:
		return mediumScreen
	}

	return wideScreen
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

func (s slot) hasPane(id string) bool {
	for _, p := range s.panes {
		if p == id {
			return true
		}
	}
	return false
}

// layoutParams contains everything that the layout depends on.
type layoutParams struct {
	width, height int
	// reservedRows is the number of rows that are reserved below the panes.
	reservedRows int
	lens         Lens
	// inLesson is true while an exercise is open.
	inLesson bool
	// cues lists the panes that the current step of the exercise refers to.
	cues []string
	// explorerOpen is true if the user has opened the explorer on a medium screen, or has not closed it on a wide one.
	explorerOpen bool
	// designPane is the pane in which the user designs: "topology" or "editor".
	designPane string
	// textOpen is true if the text is beside the diagram in the Design lens of a wide screen.
	textOpen bool
	// listOpen is true if the list of services is beside the diagram in the Run lens of a medium screen.
	listOpen bool
	// hasWeakPointsTab is true if the weak points have a tab.
	hasWeakPointsTab bool
	// zoomed is true if the focused pane uses the whole screen.
	zoomed bool
	// bottomIsEmpty is true if the pane at the bottom has nothing to show.
	bottomIsEmpty bool
	// focus is the ID of the focused pane.
	focus string
	// shown maps the name of a slot to its selected tab.
	shown map[string]string
	// sizes maps the name of a border to the number of cells by which the user has changed its size.
	sizes map[string]int
}

// setFocus moves the focus to a pane, and makes room for that pane.
func (a *layoutParams) setFocus(id string) {
	a.focus = id

	switch id {
	case "topology":
		a.listOpen = false
	case "editor":
		a.textOpen = true
		a.listOpen = a.designPane != "topology"
	case "instances", "files", "inspector":
		a.listOpen = true
	}

	if a.lens == Design && (id == "topology" || id == "editor") {
		a.designPane = id
	}
}

// mainPane returns the pane that gets the focus when a lens is selected. A user who designs in the diagram also follows
// the run there.
func (a layoutParams) mainPane(l Lens) string {
	switch {
	case l == Promote:
		return "promote"
	case l == Run && a.designPane != "topology":
		return "instances"
	}

	return a.designPane
}

// arrangeSlots returns the slots of a screen, in the order in which F6 visits them. The first and the last row are
// reserved for the title bar and the status bar.
func arrangeSlots(a layoutParams) []slot {
	area := cell.Rect{X: 0, Y: 1, W: a.width, H: a.height - 2 - a.reservedRows}
	a.inLesson = a.inLesson || a.focus == "exercise"

	promoting := a.focus == "promote" || (a.lens == Promote && a.focus != "exercise")
	var slots []slot
	switch class := sizeClassOf(a.width, a.height); {
	case class == tinyScreen:
		return nil

	case class == narrowScreen:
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

		if a.inLesson {
			slots[0].panes = append(slots[0].panes, "exercise")
		}
		if promoting {
			slots[0].panes = append([]string{"promote"}, slots[0].panes...)
		}

	case a.zoomed:
		slots = []slot{{name: "zoom", area: area, panes: []string{a.focus}}}

	case a.inLesson:
		slots = lessonSlots(a, area)

	case promoting:
		slots = promoteSlots(a, area)

	case a.lens == Run:
		slots = runSlots(a, area, class)

	default:
		slots = designSlots(a, area, class)
	}

	for i := range slots {
		slots[i].addWeakPointsTab(a)
		slots[i].selectVisiblePane(a)
	}

	showCuedPane(a, slots)
	return slots
}

// selectVisiblePane selects which pane of the slot is shown: the focused pane, or else the pane that was selected last,
// or else the first pane.
func (s *slot) selectVisiblePane(a layoutParams) {
	s.shown = s.panes[0]
	if chosen := a.shown[s.name]; s.hasPane(chosen) {
		s.shown = chosen
	}

	if s.hasPane(a.focus) {
		s.shown = a.focus
	}
}

// emptyPaneHeight is the height of a pane that only says why it is empty, including its header.
const emptyPaneHeight = 3

// minDiagramHeight is the height, with the header, in which the diagram of a usual application fits.
const minDiagramHeight = 18

// bottomHeight returns the height of the panes at the bottom. The logs get most of the area while the user reads them.
func (a layoutParams) bottomHeight(border string, usual int, area cell.Rect) int {
	inSmallDiagram := a.focus == "topology" && sizeClassOf(a.width, a.height) == mediumScreen && !a.inLesson

	switch {
	case a.bottomIsEmpty && inSmallDiagram:
		return 1 // only the tabs, because the diagram needs every row
	case a.bottomIsEmpty:
		usual = emptyPaneHeight
	case inSmallDiagram && a.lens != Promote:
		usual = max(emptyPaneHeight, min(usual, area.H-minDiagramHeight))
	case a.focus == "logs", a.inLesson && a.focus == "weak":
		usual = max(usual, area.H*2/3)
	case a.lens == Run && (a.focus == "timeline" || a.focus == "rules"):
		usual = max(usual, area.H*2/5)
	}

	return a.adjustedSize(a.bottomEdge(border).name, usual, emptyPaneHeight, area.H-6)
}

// bottomEdge returns the border above the panes at the bottom. An empty pane has its own border, so that its size is
// stored separately.
func (a layoutParams) bottomEdge(name string) edge {
	if a.bottomIsEmpty {
		name = "vacant"
	}
	return edge{name, -1}
}

// updateSlots arranges the panes so that an empty pane at the bottom is small. While the user is in the editor, the
// bottom pane neither shrinks nor grows over the cursor.
func (m *Model) updateSlots() {
	isFirstLayout := len(m.slots) == 0

	m.slots = arrangeSlots(m.layout)
	if len(m.slots) < 2 {
		return
	}

	next := m.layout
	last := len(m.slots) - 1
	switch m.slots[last].shown {
	case "problems":
		next.bottomIsEmpty = m.snap == nil || len(m.snap.Problems) == 0
	case "timeline", "logs":
		next.bottomIsEmpty = m.runs.currentView() == nil
	default:
		next.bottomIsEmpty = false
	}

	if next.bottomIsEmpty == m.layout.bottomIsEmpty {
		return
	}

	slots := arrangeSlots(next)
	growsBelowCursor := !next.bottomIsEmpty && (m.cursor == nil || m.cursor.Y < slots[last].area.Y)
	if isFirstLayout || next.focus != "editor" || growsBelowCursor {
		m.layout = next
		m.slots = slots
	}
}

// designSlots returns the slots of the Design lens.
func designSlots(a layoutParams, area cell.Rect, class sizeClass) []slot {
	top, bottom := splitRows(area, a.bottomHeight("problems", clamp(area.H/4, 4, 12), area))
	var slots []slot
	var explorer edge
	explorerHasFocus := a.focus == "files" || a.focus == "instances"
	showsOnWide := class == wideScreen && a.explorerOpen
	showsOnMedium := class == mediumScreen && (a.explorerOpen || explorerHasFocus)
	if showsOnWide || showsOnMedium {
		left, rest := splitColumns(top, a.adjustedSize("explorer", clamp(area.W/5, 26, 40), 14, area.W/2))
		upper, lower := splitRows(left, a.adjustedSize("tree", left.H*5/10, 3, left.H-3))
		slots = append(slots,
			slot{name: "files", area: upper, panes: []string{"files"}},
			slot{name: "instances", area: lower, panes: []string{"instances"}, top: edge{"tree", -1}})
		top = rest
		explorer = edge{"explorer", 1}
	}

	if class == wideScreen && a.textOpen {
		centre, right := splitColumns(top, top.W-a.adjustedSize("picture", clamp(area.W*3/8, 40, 90), 20, top.W-30))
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
func runSlots(a layoutParams, area cell.Rect, class sizeClass) []slot {
	eventsHeight, listWidth := area.H*3/10, area.W*2/5
	if a.designPane == "topology" && !a.inLesson { // the user follows the run in the diagram
		eventsHeight, listWidth = area.H/5, max(area.W*3/10, min(listWidth, 48))
	}

	top, bottom := splitRows(area, a.bottomHeight("happened", clamp(eventsHeight, 5, 24), area))
	left, right := splitColumns(top, a.adjustedSize("instances", clamp(listWidth, 38, 70), 20, area.W-20))
	happened := slot{
		name:  "happened",
		area:  bottom,
		top:   a.bottomEdge("happened"),
		panes: []string{"timeline", "rules", "logs", "problems", "commands"},
	}

	if class < wideScreen && !a.listOpen && !a.inLesson {
		panes := []string{"instances", "files", "topology", "inspector", "editor"}
		return []slot{{name: "run", area: top, panes: panes}, happened}
	}

	picture := edge{"instances", 1}

	if class < wideScreen || left.H < 20 {
		return []slot{
			{name: "instances", area: left, panes: []string{"instances", "files"}},
			{name: "run", area: right, panes: []string{"topology", "inspector", "editor"}, left: picture},
			happened,
		}
	}

	upper, lower := splitRows(left, a.adjustedSize("inspector", left.H/2, 3, left.H-3))
	return []slot{
		{name: "instances", area: upper, panes: []string{"instances", "files"}},
		{name: "inspector", area: lower, panes: []string{"inspector"}, top: edge{"inspector", -1}},
		{name: "run", area: right, panes: []string{"topology", "editor"}, left: picture},
		happened,
	}
}

// minPlanHeight is the minimum number of rows in which a first plan for a cloud fits above other panes.
const minPlanHeight = 28

// promoteSlots returns the slots of the Promote lens.
func promoteSlots(a layoutParams, area cell.Rect) []slot {
	if area.H < minPlanHeight {
		only := slot{
			name:  "promote",
			area:  area,
			panes: []string{"promote", "topology", "timeline", "logs", "problems"},
		}

		if !only.hasPane(a.focus) && a.focus != "exercise" {
			only.panes = append(only.panes, a.focus)
		}

		return []slot{only}
	}

	top, bottom := splitRows(area, a.bottomHeight("planned", clamp(area.H/4, 4, 14), area))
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
func splitRows(r cell.Rect, lower int) (top, bottom cell.Rect) {
	lower = clamp(lower, 0, r.H)
	return cell.Rect{X: r.X, Y: r.Y, W: r.W, H: r.H - lower}, cell.Rect{X: r.X, Y: r.Y + r.H - lower, W: r.W, H: lower}
}

// splitColumns splits an area into a left part of the given width and a right part. One column between the parts is
// reserved for a line.
func splitColumns(r cell.Rect, left int) (a, b cell.Rect) {
	left = clamp(left, 0, r.W-1)
	return cell.Rect{X: r.X, Y: r.Y, W: left, H: r.H}, cell.Rect{X: r.X + left + 1, Y: r.Y, W: r.W - left - 1, H: r.H}
}

func clamp(n, low, high int) int { return max(low, min(n, high)) }
