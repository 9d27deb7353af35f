package topology

import (
	"time"

	"github.com/roboconf/workbench/diagram"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/theme"
)

// A message takes travelTime to move along its wire. Without animations, its wire is highlighted for highlightTime
// instead. Only the latest maxMessages messages are drawn.
const (
	travelTime    = 700 * time.Millisecond
	highlightTime = time.Second
	maxMessages   = 200
	tailLength    = 3 // number of cells behind a message that are highlighted
)

// movingMessage is a message that is animated on its way from an exporter to an importer.
type movingMessage struct {
	live.Delivery
	age  time.Duration
	path []diagram.Point // the cells in pic from the exporter to the importer; empty if pic has no such wire
	pic  *diagram.Picture
}

// animateDeliveries starts the animation of the messages between two views of a run.
func (p *Pane) animateDeliveries(before, after *live.View) {
	if before == nil || after == nil || before.Trace != after.Trace || after.Older(before) {
		p.messages = nil
		return
	}

	if before == after {
		return
	}

	for _, m := range live.Deliveries(before.Statuses, after.Statuses) {
		p.messages = append(p.messages, movingMessage{Delivery: m})
	}

	if more := len(p.messages) - maxMessages; more > 0 {
		p.messages = append(p.messages[:0:0], p.messages[more:]...)
	}
}

// SetNoAnimations turns animations off or on. Without animations, a message highlights its wire instead.
func (p *Pane) SetNoAnimations(still bool) { p.noAnimations = still }

// Moving reports whether a message is being animated.
func (p *Pane) Moving() bool { return len(p.messages) > 0 }

// AdvanceAnimation advances the animation by the elapsed time d.
func (p *Pane) AdvanceAnimation(d time.Duration) {
	left := p.messages[:0]
	for _, m := range p.messages {
		m.age += d
		if m.age < p.messageDuration() {
			left = append(left, m)
		}
	}

	p.messages = left
}

func (p *Pane) messageDuration() time.Duration {
	if p.noAnimations {
		return highlightTime
	}
	return travelTime
}

// messagePath returns the path of a message in the current picture.
func (p *Pane) messagePath(m *movingMessage) []diagram.Point {
	if m.pic == p.pic {
		return m.path
	}

	m.pic = p.pic
	m.path = nil

	from := p.boxOf(m.From)
	to := p.boxOf(m.To)
	if from < 0 || to < 0 || from == to {
		return nil
	}

	for i := range p.pic.Wires {
		w := &p.pic.Wires[i]
		for _, a := range w.Ends {
			if a.Box != from || !a.Exports {
				continue
			}

			for _, b := range w.Ends {
				if b.Box == to && b.Imports {
					m.path = w.Trace(a, b)
					return m.path
				}
			}
		}
	}

	return nil
}

// drawMessages draws each message as a moving symbol with a short tail, or as a highlighted wire.
func (pt *painter) drawMessages() {
	for i := range pt.p.messages {
		m := &pt.p.messages[i]
		way := pt.p.messagePath(m)
		if len(way) == 0 {
			continue
		}

		sign := pt.t.Glyphs().Started
		role := theme.Good
		if m.Gone {
			sign = pt.t.Glyphs().NotDeployed
			role = theme.Warning
		}

		at := len(way) - 1
		from := 0
		if !pt.p.noAnimations {
			at = min(at, int(int64(len(way))*int64(m.age)/int64(travelTime)))
			from = max(0, at-tailLength)
		}

		for _, c := range way[from:at] {
			pt.recolorCell(c, role)
		}

		if i := pt.p.pic.At(way[at].X, way[at].Y); i < 0 || !pt.p.pic.Boxes[i].Bare {
			pt.g.Fill(pt.screenCell(way[at]), sign, pt.t.Style(role)) // in place of the wire, or of another message
		}
	}
}

// recolorCell changes the colour of a cell.
func (pt *painter) recolorCell(c diagram.Point, role theme.Role) {
	at := pt.screenCell(c)
	if text, _ := pt.g.At(at.X, at.Y); text != "" && text != " " {
		pt.g.Restyle(at, func(cell.Style) cell.Style { return pt.t.Style(role) })
	}
}

// screenCell returns the cell of the pane that shows a point of the picture.
func (pt *painter) screenCell(c diagram.Point) cell.Rect {
	return cell.Rect{X: c.X - pt.p.scroll.X, Y: c.Y - pt.p.scroll.Y, W: 1, H: 1}
}
