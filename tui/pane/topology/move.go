package topology

import (
	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/diagram"
	"github.com/roboconf/workbench/tui/pane"
)

// alias maps keys to equivalent keys.
var alias = map[string]string{
	"k": "up", "j": "down", "h": "left", "l": "right",
	"K": "shift+up", "J": "shift+down", "H": "shift+left", "L": "shift+right",
	"=": "+", "p": "shift+tab", "n": "tab",
}

func (p *Pane) key(msg tea.KeyPressMsg) []pane.Intent {
	if p.typing {
		p.typed(msg)
		return nil
	}

	key := msg.String()
	if other, ok := alias[key]; ok {
		key = other
	}

	intents, _ := pane.Press(p.Actions(), key)
	return intents
}

// editFilter handles a key while the filter is edited. The picture is updated after each character.
func (p *Pane) typed(msg tea.KeyPressMsg) {
	switch msg.String() {
	case "enter":
		p.typing = false
	case "esc":
		p.typing = false
		p.narrow("")
	default:
		p.input.Update(msg)
		p.narrow(p.input.Text)
	}
}

// narrow sets the filter.
func (p *Pane) narrow(text string) {
	p.filter = parseFilter(text)
	p.stale = true
}

// step moves the selection to the nearest box in a direction. If nothing is selected, it selects the first box.
func (p *Pane) step(side diagram.Side) []pane.Intent {
	i := p.box()
	if i < 0 {
		return p.selectBox(0)
	}

	next := p.pic.Next(i, side)
	if next < 0 {
		p.pan(side, 2) // there is no box in this direction, so scroll instead
		return nil
	}

	return p.selectBox(next)
}

// cycleSelection selects the next or the previous box in the order of the picture.
func (p *Pane) turn(by int) []pane.Intent {
	if p.pic == nil || len(p.pic.Boxes) == 0 {
		return nil
	}

	i := p.box()
	n := len(p.pic.Boxes)
	if i < 0 && by < 0 {
		i = 0
	}

	return p.selectBox((i + by + n) % n)
}

// selectBox selects a box and shares the selection with the other panes.
func (p *Pane) selectBox(i int) []pane.Intent {
	if p.pic == nil || i < 0 || i >= len(p.pic.Boxes) {
		return nil
	}

	p.sel = p.pic.Boxes[i].ID
	p.wanted = ""

	if p.subject == folded {
		p.sel = p.speaker(p.sel)
	}

	p.light()
	p.reveal()

	if p.subject == types {
		return []pane.Intent{pane.Select{Type: p.sel}}
	}

	return []pane.Intent{pane.Select{Instance: p.sel}}
}

// reveal scrolls as little as possible to show the selected box, or at least its name.
func (p *Pane) reveal() {
	i := p.box()
	if i < 0 || p.w <= 0 || p.h <= 0 {
		return
	}

	b := p.pic.Boxes[i]
	p.at.X = nearest(p.at.X, p.w, b.X, b.W)
	p.at.Y = nearest(p.at.Y, p.sight(), b.Y, b.H)
	p.clamp()
}

// scrollToInclude returns the nearest start for the window [at, at+size) at which it contains [x, x+n). If that range
// is too long, the window contains its start.
func nearest(at, size, x, n int) int {
	if x+n > at+size {
		at = x + n - size
	}
	return min(at, x)
}

// pan moves the window.
func (p *Pane) pan(side diagram.Side, n int) {
	switch side {
	case diagram.North:
		p.at.Y -= n
	case diagram.South:
		p.at.Y += n
	case diagram.West:
		p.at.X -= 2 * n
	default:
		p.at.X += 2 * n
	}

	p.clamp()
}

// clamp keeps the window inside the picture, and centres a picture that is smaller than the window.
func (p *Pane) clamp() {
	if p.pic == nil {
		return
	}
	p.at.X = within(p.at.X, p.w, p.pic.W)
	p.at.Y = within(p.at.Y, p.sight(), p.pic.H)
}

// clampOffset limits the scroll offset of a window to a picture of the given size, or centres a picture that is smaller
// than the window.
func within(at, window, size int) int {
	if size <= window {
		return -(window - size) / 2
	}
	return max(0, min(at, size-window))
}

func (p *Pane) mouse(msg tea.MouseMsg) []pane.Intent {
	at := msg.Mouse()
	switch msg := msg.(type) {
	case tea.MouseWheelMsg:
		p.wheel(msg)

	case tea.MouseClickMsg:
		if at.Button != tea.MouseLeft || p.pic == nil {
			return nil
		}

		p.drag = &diagram.Point{X: at.X, Y: at.Y}

		if at.Y < p.sight() {
			return p.click(diagram.Point{X: at.X, Y: at.Y})
		}

	case tea.MouseMotionMsg:
		if p.drag != nil {
			p.at.X += p.drag.X - at.X
			p.at.Y += p.drag.Y - at.Y
			*p.drag = diagram.Point{X: at.X, Y: at.Y}
			p.clamp()
		}

	case tea.MouseReleaseMsg:
		p.drag = nil
	}

	return nil
}

// wheel scrolls. With Ctrl it zooms, with Shift it scrolls horizontally.
func (p *Pane) wheel(msg tea.MouseWheelMsg) {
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
		p.at.Y += pane.Wheel(msg)
		p.clamp()
	}
}

// zoomTo changes the zoom level and ignores values outside of the range. Zoom is unsigned, so one below the first level
// is 255.
func (p *Pane) zoomTo(z diagram.Zoom) {
	if z > diagram.Details {
		return
	}

	if p.subject == folded {
		p.turnTo(instances)
		if z > p.zoom {
			return
		}
	}

	p.zoom = z
	p.stale = true
	p.refresh()
}
