package tui

import (
	"github.com/roboconf/workbench/internal/i18n"

	tea "charm.land/bubbletea/v2"
)

// edge is a movable border. It has the name of the size that it changes, and a sign: 1 if that size grows when the
// border moves right or down, -1 if it shrinks.
type edge struct {
	name string
	sign int
}

// adjustedSize returns a default size plus the user's adjustment, limited to a range.
func (a layoutParams) adjustedSize(name string, usual, low, high int) int {
	return clamp(usual+a.sizes[name], min(low, usual), max(usual, high))
}

// draggedBorder is the border that the user drags with the mouse, with its last position.
type draggedBorder struct {
	edge
	vertical bool
	position int
}

// dragBorder moves a border with the mouse. It returns false if no border is being dragged.
func (m *Model) dragBorder(msg tea.MouseMsg) bool {
	mouse := msg.Mouse()
	switch msg.(type) {
	case tea.MouseClickMsg:
		m.border = m.borderAt(mouse.X, mouse.Y)
		return m.border.name != ""

	case tea.MouseReleaseMsg:
		held := m.border.name != ""
		m.border = draggedBorder{}
		return held

	case tea.MouseMotionMsg:
		if m.border.name == "" {
			return false
		}

		to := mouse.Y
		if m.border.vertical {
			to = mouse.X
		}
		if m.moveBorder(m.border.edge, to-m.border.position) {
			m.border.position = to
		}

		return true
	}

	return false
}

// borderAt returns the border at a cell: the line to the left of a pane, or an unused part of its header.
func (m *Model) borderAt(x, y int) draggedBorder {
	for _, h := range m.clickAreas {
		if h.contains(x, y) {
			return draggedBorder{}
		}
	}

	for _, s := range m.slots {
		isInRows := y >= s.area.Y && y < s.area.Y+s.area.H
		isInColumns := x >= s.area.X && x < s.area.X+s.area.W

		switch {
		case s.left.name != "" && x == s.area.X-1 && isInRows:
			return draggedBorder{s.left, true, x}
		case s.top.name != "" && y == s.area.Y && isInColumns:
			return draggedBorder{s.top, false, y}
		}
	}

	return draggedBorder{}
}

// moveBorder moves a border by a number of cells to the right or down. It returns false if there is no room.
func (m *Model) moveBorder(e edge, by int) bool {
	before := arrangeSlots(m.layout)
	m.layout.sizes[e.name] += e.sign * by
	for i, s := range arrangeSlots(m.layout) {
		if s.area != before[i].area {
			return true
		}
	}

	m.layout.sizes[e.name] -= e.sign * by
	return false
}

// resizeFocusedPane enlarges the focused pane, or shrinks it if the arguments are negative.
func (m *Model) resizeFocusedPane(wider, higher int) {
	for _, s := range m.slots {
		if s.shown != m.layout.focus {
			continue
		}

		for _, next := range m.slots {
			isToTheRight := next.area.X == s.area.X+s.area.W+1
			isBelow := next.area.Y == s.area.Y+s.area.H && next.area.X <= s.area.X

			switch {
			case wider != 0 && next.left.name != "" && isToTheRight:
				m.moveBorder(next.left, wider)
				return
			case higher != 0 && next.top.name != "" && isBelow:
				m.moveBorder(next.top, higher)
				return
			}
		}

		if wider != 0 && s.left.name != "" {
			m.moveBorder(s.left, -wider)
		}
		if higher != 0 && s.top.name != "" {
			m.moveBorder(s.top, -higher)
		}
	}
}

// whyCannotResize returns the reason why the size of the focused pane cannot be changed, or "" if it can.
func (m *Model) whyCannotResize() i18n.Text {
	if m.layout.zoomed || sizeClassOf(m.layout.width, m.layout.height) <= narrowScreen {
		return "one pane has the whole screen"
	}
	return ""
}
