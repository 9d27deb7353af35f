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
	travelTime = 700 * time.Millisecond
	stayTime   = time.Second
	crowd      = 200
	tail       = 3 // number of cells behind a message that are highlighted
)

// movingMessage is a message that is animated on its way from an exporter to an importer.
type passing struct {
	live.Delivery
	age time.Duration
	way []diagram.Point // the cells in pic from the exporter to the importer; empty if pic has no such wire
	pic *diagram.Picture
}

// send starts the animation of the messages between two views of a run.
func (p *Pane) send(before, after *live.View) {
	if before == nil || after == nil || before.Trace != after.Trace || after.Older(before) {
		p.messages = nil
		return
	}

	if before == after {
		return
	}

	for _, m := range live.Deliveries(before.Statuses, after.Statuses) {
		p.messages = append(p.messages, passing{Delivery: m})
	}

	if more := len(p.messages) - crowd; more > 0 {
		p.messages = append(p.messages[:0:0], p.messages[more:]...)
	}
}

// Still turns animations off or on. Without animations, a message highlights its wire instead.
func (p *Pane) Still(still bool) { p.still = still }

// Moving reports whether a message is being animated.
func (p *Pane) Moving() bool { return len(p.messages) > 0 }

// Pass advances the animation by the elapsed time d.
func (p *Pane) Pass(d time.Duration) {
	left := p.messages[:0]
	for _, m := range p.messages {
		m.age += d
		if m.age < p.lasting() {
			left = append(left, m)
		}
	}

	p.messages = left
}

func (p *Pane) lasting() time.Duration {
	if p.still {
		return stayTime
	}
	return travelTime
}

// route returns the path of a message in the current picture.
func (p *Pane) route(m *passing) []diagram.Point {
	if m.pic == p.pic {
		return m.way
	}

	m.pic = p.pic
	m.way = nil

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
					m.way = w.Trace(a, b)
					return m.way
				}
			}
		}
	}

	return nil
}

// drawMessages draws each message as a moving symbol with a short tail, or as a highlighted wire.
func (b *brush) messages() {
	for i := range b.p.messages {
		m := &b.p.messages[i]
		way := b.p.route(m)
		if len(way) == 0 {
			continue
		}

		sign := b.t.Glyphs().Started
		role := theme.Good
		if m.Gone {
			sign = b.t.Glyphs().NotDeployed
			role = theme.Warning
		}

		at := len(way) - 1
		from := 0
		if !b.p.still {
			at = min(at, int(int64(len(way))*int64(m.age)/int64(travelTime)))
			from = max(0, at-tail)
		}

		for _, c := range way[from:at] {
			b.relight(c, role)
		}

		if i := b.p.pic.At(way[at].X, way[at].Y); i < 0 || !b.p.pic.Boxes[i].Bare {
			b.g.Fill(b.cell(way[at]), sign, b.t.Style(role)) // in place of the wire, or of another message
		}
	}
}

// relight changes the colour of a cell.
func (b *brush) relight(c diagram.Point, role theme.Role) {
	at := b.cell(c)
	if text, _ := b.g.At(at.X, at.Y); text != "" && text != " " {
		b.g.Restyle(at, func(cell.Style) cell.Style { return b.t.Style(role) })
	}
}

// cell returns the cell of the pane that shows a point of the picture.
func (b *brush) cell(c diagram.Point) cell.Rect {
	return cell.Rect{X: c.X - b.p.at.X, Y: c.Y - b.p.at.Y, W: 1, H: 1}
}
