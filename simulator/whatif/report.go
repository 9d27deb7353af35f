package whatif

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api/visit"
	"github.com/roboconf/workbench/simulator/trace"
)

// The answer as JSON.
type (
	OutcomeJSON struct {
		Refused i18n.Text     `json:"refused,omitempty"`
		Started int           `json:"started"`
		Of      int           `json:"of"`
		Lasts   string        `json:"lasts"`
		Effects []effectJSON  `json:"effects"`
		Visitor *visit.Result `json:"visitor,omitempty"`
	}
	effectJSON struct {
		Path   string    `json:"path"`
		State  string    `json:"state"`
		Effect i18n.Text `json:"effect"`
	}
)

// JSON returns the JSON form of an outcome.
func JSON(o Outcome) OutcomeJSON {
	v := OutcomeJSON{Refused: o.Refused, Started: o.Started, Of: o.Of, Lasts: virtual(o.Lasts), Effects: []effectJSON{}}
	v.Visitor = o.Visitor
	for _, e := range o.Effects {
		v.Effects = append(v.Effects, effectJSON{Path: e.Path, State: e.To.String(), Effect: e.Text(virtual)})
	}
	return v
}

// virtual formats a duration of virtual time.
func virtual(d time.Duration) string { return strings.TrimSpace(trace.Seconds(d)) }

// Write prints an outcome. started is the number of started instances before the change.
func Write(w io.Writer, o Outcome, started int) error {
	var b strings.Builder
	switch {
	case o.Refused != "":
		fmt.Fprintf(&b, "It would be rejected: %s\n", o.Refused)
	case len(o.Effects) == 0:
		b.WriteString("It makes no difference.\n")
	default:
		fmt.Fprintf(&b, "Before, %d of %d are started; afterwards, %d", started, o.OfBefore, o.Started)
		if o.Of != o.OfBefore {
			fmt.Fprintf(&b, " of %d", o.Of)
		}
		fmt.Fprintf(&b, ". It takes %s.\n", virtual(o.Lasts))
	}
	for _, e := range o.Effects {
		fmt.Fprintf(&b, "  %s %s\n", e.Path, e.Text(virtual))
	}
	if o.Visitor != nil && len(o.Effects) > 0 {
		fmt.Fprintf(&b, "For visitors: %s.\n", o.Visitor)
	}
	_, err := io.WriteString(w, b.String())
	return err
}
