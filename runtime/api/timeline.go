package api

import (
	"github.com/roboconf/workbench/internal/i18n"
)

// RehearsedPhase is a sequence of steps that has one line in the plan.
type RehearsedPhase struct {
	Number   int       `json:"number"`
	Text     i18n.Text `json:"text"` // the phase's line in the plan
	Begins   Span      `json:"begins"`
	Lasts    Span      `json:"lasts"`
	NoReturn i18n.Text `json:"noReturn,omitempty"` // why the rollout cannot be aborted once this phase has started
}

// Series is the number of serving instances of a type over time.
type Series struct {
	Type    string   `json:"type"`    // a component or a facet
	Samples []Sample `json:"samples"` // one for the start, then one for each change
}

// Sample counts the serving instances from a point in time. Instances of an unchanged component are neither old nor
// new.
type Sample struct {
	At      Span `json:"at"`      // the time since the rollout started
	Serving int  `json:"serving"` // the number of serving instances
	Old     int  `json:"old"`     // how many of them have the old version
	New     int  `json:"new"`     // how many of them have the new version
}

// Gaps returns the types that lose all their serving instances for a while during the rollout, each with the total
// duration.
func (r Rehearsal) Gaps() (gaps []Gap) {
	for _, s := range r.Serving {
		gap := Gap{Type: s.Type}
		served := false
		for k, now := range s.Samples {
			if served && s.Samples[k-1].Serving == 0 {
				gap.Lasts += now.At - s.Samples[k-1].At
			}
			served = served || now.Serving > 0
		}

		if gap.Lasts > 0 {
			gaps = append(gaps, gap)
		}
	}

	return gaps
}
