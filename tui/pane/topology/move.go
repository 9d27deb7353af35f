package topology

import (
	"slices"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/diagram"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/tui/pane"
)

// keyAliases maps keys to equivalent keys.
var keyAliases = map[string]string{
	"k": "up", "j": "down", "h": "left", "l": "right",
	"K": "shift+up", "J": "shift+down", "H": "shift+left", "L": "shift+right",
	"=": "+", "p": "shift+tab", "n": "tab",
}

func (p *Pane) handleKey(msg tea.KeyPressMsg) []pane.Intent {
	if p.typing {
		p.editFilter(msg)
		return nil
	}

	key := msg.String()
	if other, ok := keyAliases[key]; ok {
		key = other
	}

	intents, _ := pane.Press(p.Actions(), key)
	return intents
}

// editFilter handles a key while the filter is edited. The picture is updated after each character.
func (p *Pane) editFilter(msg tea.KeyPressMsg) {
	switch msg.String() {
	case "enter":
		p.typing = false
	case "esc":
		p.typing = false
		p.setFilter("")
	default:
		p.input.Update(msg)
		p.setFilter(p.input.Text)
	}
}

// setFilter sets the filter.
func (p *Pane) setFilter(text string) {
	p.filter = parseFilter(text)
	p.stale = true
}

// moveSelection moves the selection to the nearest box in a direction. If nothing is selected, it selects the first
// box.
func (p *Pane) moveSelection(side diagram.Side) []pane.Intent {
	i := p.selectedBox()
	if i < 0 {
		return p.selectBox(0)
	}

	next := p.pic.Next(i, side)
	if next < 0 && p.subject == subjectServices && p.pic.Flow == diagram.Right && p.pic.H <= p.pictureHeight() {
		// Down and Up follow the arrows, as they do when a narrow pane draws the same services from top to bottom.
		switch side {
		case diagram.South:
			next = p.pic.Next(i, diagram.East)
		case diagram.North:
			next = p.pic.Next(i, diagram.West)
		}
	}

	if next < 0 {
		p.pan(side, 2) // there is no box in this direction, so scroll instead
		return nil
	}

	return p.selectBox(next)
}

// cycleSelection selects the next or the previous box in the order of the picture.
func (p *Pane) cycleSelection(by int) []pane.Intent {
	if p.pic == nil || len(p.pic.Boxes) == 0 {
		return nil
	}

	i := p.selectedBox()
	n := len(p.pic.Boxes)
	if i < 0 && by < 0 {
		i = 0
	}

	return p.selectBox((i + by + n) % n)
}

// SelectEntry selects the service that users reach first, or else the first service, so that the keys for a service
// work from the start.
func (p *Pane) SelectEntry() []pane.Intent {
	if p.subject != subjectServices || p.services == nil || len(p.services.Services) == 0 {
		return nil
	}

	all := p.services.Services
	entry := max(slices.IndexFunc(all, func(s services.Service) bool { return s.Entry }), 0)
	p.selectedID = p.representative(all[entry].Name)
	p.pendingSelection = ""
	p.highlightWires()

	return []pane.Intent{pane.Select{Instance: p.selectedID}}
}

// selectBox selects a box and shares the selection with the other panes.
func (p *Pane) selectBox(i int) []pane.Intent {
	if p.pic == nil || i < 0 || i >= len(p.pic.Boxes) {
		return nil
	}

	p.selectedID = p.pic.Boxes[i].ID
	p.pendingSelection = ""

	if p.subject == subjectServices {
		p.selectedID = p.representative(p.selectedID)
	}

	p.highlightWires()
	p.revealSelection()

	if p.subject == subjectTypes {
		return []pane.Intent{pane.Select{Type: p.selectedID}}
	}

	return []pane.Intent{pane.Select{Instance: p.selectedID}}
}

// revealSelection scrolls as little as possible to show the selected box, or at least its name.
func (p *Pane) revealSelection() {
	i := p.selectedBox()
	if i < 0 || p.w <= 0 || p.h <= 0 {
		return
	}

	b := p.pic.Boxes[i]
	p.scroll.X = scrollToInclude(p.scroll.X, p.w, b.X, b.W)
	p.scroll.Y = scrollToInclude(p.scroll.Y, p.pictureHeight(), b.Y, b.H)
	p.clampWindow()
}

// scrollToInclude returns the nearest start for the window [at, at+size) at which it contains [x, x+n). If that range
// is too long, the window contains its start.
func scrollToInclude(at, size, x, n int) int {
	if x+n > at+size {
		at = x + n - size
	}
	return min(at, x)
}

// pan moves the window.
func (p *Pane) pan(side diagram.Side, n int) {
	switch side {
	case diagram.North:
		p.scroll.Y -= n
	case diagram.South:
		p.scroll.Y += n
	case diagram.West:
		p.scroll.X -= 2 * n
	default:
		p.scroll.X += 2 * n
	}

	p.clampWindow()
}

// clampWindow keeps the window inside the picture, and centres a picture that is smaller than the window.
func (p *Pane) clampWindow() {
	if p.pic == nil {
		return
	}
	p.scroll.X = clampOffset(p.scroll.X, p.w, p.pic.W)
	p.scroll.Y = clampOffset(p.scroll.Y, p.pictureHeight(), p.pic.H)
}

// clampOffset limits the scroll offset of a window to a picture of the given size, or centres a picture that is smaller
// than the window.
func clampOffset(at, window, size int) int {
	if size <= window {
		return -(window - size) / 2
	}
	return max(0, min(at, size-window))
}

// handleMouse passes wheel events and left clicks in the diagram to their handlers, and scrolls the diagram while the
// user drags it. Only a click returns intents.
func (p *Pane) handleMouse(msg tea.MouseMsg) []pane.Intent {
	at := msg.Mouse()
	switch msg := msg.(type) {
	case tea.MouseWheelMsg:
		p.handleWheel(msg)

	case tea.MouseClickMsg:
		if at.Button != tea.MouseLeft || p.pic == nil {
			return nil
		}

		p.drag = &diagram.Point{X: at.X, Y: at.Y}

		if at.Y < p.pictureHeight() {
			return p.handleClick(diagram.Point{X: at.X, Y: at.Y})
		}

	case tea.MouseMotionMsg:
		if p.drag != nil {
			p.scroll.X += p.drag.X - at.X
			p.scroll.Y += p.drag.Y - at.Y
			*p.drag = diagram.Point{X: at.X, Y: at.Y}
			p.clampWindow()
		}

	case tea.MouseReleaseMsg:
		p.drag = nil
	}

	return nil
}

// handleWheel scrolls. With Ctrl it zooms, with Shift it scrolls horizontally.
func (p *Pane) handleWheel(msg tea.MouseWheelMsg) {
	switch {
	case msg.Mod.Contains(tea.ModCtrl) && msg.Button == tea.MouseWheelUp:
		p.zoomTo(p.zoom + 1)
	case msg.Mod.Contains(tea.ModCtrl) && msg.Button == tea.MouseWheelDown:
		p.zoomTo(p.zoom - 1)
	case msg.Button == tea.MouseWheelLeft, msg.Button == tea.MouseWheelUp && msg.Mod.Contains(tea.ModShift):
		p.pan(diagram.West, 3)
	case msg.Button == tea.MouseWheelRight, msg.Button == tea.MouseWheelDown && msg.Mod.Contains(tea.ModShift):
		p.pan(diagram.East, 3)
	default:
		p.scroll.Y += pane.WheelRows(msg)
		p.clampWindow()
	}
}

// zoomTo changes the zoom level and ignores values outside of the range. Zoom is unsigned, so one below the first level
// is 255.
func (p *Pane) zoomTo(z diagram.Zoom) {
	if z > diagram.Details {
		return
	}

	if p.subject == subjectServices {
		p.switchSubject(subjectInstances)
		if z > p.zoom {
			return
		}
	}

	p.zoom = z
	p.stale = true
	p.refresh()
}
