package up

import (
	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
)

// SimulatedRollout is the result of sim --from.
type SimulatedRollout struct {
	OK        bool           `json:"ok"`
	Lines     []string       `json:"lines"` // of the plan
	Conflict  *api.Conflict  `json:"conflict,omitempty"`
	Rehearsal *api.Rehearsal `json:"rehearsal,omitempty"`
}

// Print prints the plan and its simulation.
func (r SimulatedRollout) Print(s cli.Streams) {
	w := newWriter(s, appdir.Selector{}, "text")
	if r.Rehearsal != nil {
		w.planLines(planline.Strings(present.Visitor(r.Rehearsal.Visitor)))
	}
	w.planLines(r.Lines)
	switch w.faults = true; {
	case r.Conflict != nil:
		w.conflict(*r.Conflict)
	case r.Rehearsal != nil:
		w.rehearsal(*r.Rehearsal)
	case r.OK:
		w.print("nothing to do, both folders give the same deployment")
	}
}
