package deployment

import (
	"slices"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/runtime/platform/price"
)

// priceOf returns the bill of the machine that a step creates; nil for other steps. A machine is created when it is
// started.
func (c Plan) priceOf(kind plan.Kind, path string) *price.Bill {
	if b := c.bills[path]; kind == plan.Start && len(b.Lines) > 0 {
		return &b
	}
	return nil
}

// priced adds a price to the line of a step.
func priced(line string, b *price.Bill) string {
	if b == nil {
		return line
	}
	return line + "  " + b.Sum()
}

// expenseLines describes the expenses for users.
func expenseLines(e *api.Expenses) (lines []string) {
	if e == nil {
		return nil
	}
	if text := e.Bill.String(); text != "" {
		lines = append(lines, text)
	}
	if e.Elastic != "" {
		lines = append(lines, e.Elastic)
	}
	lines = append(lines, e.Limits...)
	for _, why := range e.Refused {
		if !slices.Contains(e.Limits, why) {
			lines = append(lines, "refused: "+why)
		}
	}
	if e.Warning != "" {
		lines = append(lines, e.Warning)
	}
	return lines
}

// refuse returns an error if new machines cannot be created.
func (c Plan) refuse() error {
	return api.Plan{Blockers: c.Blockers, Expenses: c.Expenses}.Blocked()
}
