package topology

import (
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
)

// minPredictionWidth is the width below which a shortened prediction says too little to be shown.
const minPredictionWidth = 36

// markRole returns the colour of a weak point and its prediction. It is never that of a real problem.
func markRole(m pane.Mark) theme.Role {
	if m.Stale {
		return theme.Muted
	}

	return theme.Hint
}

// rowsForPrediction returns the number of rows that a usual prediction needs in a pane of some width.
func rowsForPrediction(width int) int {
	const usualLength, maxRows = 110, 3
	return min((usualLength+width-1)/width, maxRows)
}

// predictionText returns the weak point of the selected service after its mark, or else its capacity, or "".
func (p *Pane) predictionText(t *theme.Theme) string {
	id := p.nodeID(p.selectedID)
	mark, capacity := p.marks[id], p.capacities[id]

	switch {
	case p.subject != subjectServices:
		return ""
	case capacity.Asked || mark.Text == "":
		return t.Translate(capacity.Text)
	}

	return pane.WeakSign(t) + " " + t.Translate(mark.Text)
}

// predictionLines returns the prediction about the selected service, wrapped for the rows that are kept for it. It
// returns nil if there is none, or if it does not fit.
func (p *Pane) predictionLines(t *theme.Theme) []string {
	text := p.predictionText(t)
	if text == "" {
		return nil
	}

	if lines := cell.Wrap(text, p.w); len(lines) <= p.predictionRows {
		return lines
	}

	return nil
}

func (p *Pane) drawPrediction(g *cell.Grid, t *theme.Theme) {
	for y, line := range p.predictionLines(t) {
		g.Put(0, y, line, t.Style(markRole(p.marks[p.nodeID(p.selectedID)])))
	}
}
