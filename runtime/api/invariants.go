package api

import (
	"fmt"
	"strings"
	"time"

	"github.com/roboconf/workbench/model/rollout"
)

// Conflict says why no rollout keeps the invariants of a change.
type Conflict struct {
	Headline string   `json:"headline"`          // names the lines of the rollout file
	Reasons  []string `json:"reasons,omitempty"` // why they cannot be kept
	Cures    []Cure   `json:"cures,omitempty"`   // only those whose simulation succeeded, the best first
}

// Cure is another way to apply a change that has a conflict.
type Cure struct {
	Text string `json:"text"`           // what the user has to do
	Gaps []Gap  `json:"gaps,omitempty"` // the types of which no instance serves meanwhile
}

// Gap is how long no instance of a type serves.
type Gap struct {
	Type  string `json:"type"`  // a component or a facet
	Lasts Span   `json:"lasts"` // the sum of all such times
}

// String returns the gap for users.
func (g Gap) String() string { return fmt.Sprintf("no %s serves for about %s", g.Type, about(g.Lasts)) }

// Lines returns the conflict for users.
func (c Conflict) Lines() []string {
	lines := []string{c.Headline}
	if len(c.Reasons) > 0 {
		lines[0] += ":"
	}
	for _, reason := range c.Reasons {
		lines = append(lines, "  "+reason)
	}
	for _, cure := range c.Cures {
		lines = append(lines, "This gives a plan: "+cure.Text)
		for _, g := range cure.Gaps {
			lines = append(lines, "  "+g.String())
		}
	}
	return lines
}

// Violation is a step that breaks an invariant in a simulation, or makes a broken one worse.
type Violation struct {
	Invariant string `json:"invariant"`      // its line in the rollout file, with the place
	Number    int    `json:"number"`         // the number of the phase
	Path      string `json:"path"`           // the instance whose change broke it
	Trial     Trial  `json:"trial,omitzero"` // the fault before it, if any
}

// String returns the violation for users.
func (v Violation) String() string {
	text := fmt.Sprintf("step %d breaks %s at %s", v.Number, v.Invariant, v.Path)
	if v.Trial.Fault == "" {
		return text
	}
	return fmt.Sprintf("if %s at step %d, %s", v.Trial.Fault.words(), v.Trial.Number, text)
}

// Trial is a fault during the first step of a kind.
type Trial struct {
	Kind   string     `json:"kind"`   // the kind of the step, such as restart
	Number int        `json:"number"` // the number of its phase
	Fault  TrialFault `json:"fault"`
}

// phaseLines returns the result of the simulation of a plan with phases.
func (r Rehearsal) phaseLines() (lines []string) {
	if r.Unfinished != "" {
		lines = append(lines, "! the simulated rollout does not end: "+r.Unfinished)
	}
	for _, v := range r.Violations {
		lines = append(lines, "! "+v.String())
	}
	for _, invariant := range r.BrokenBefore {
		lines = append(lines, fmt.Sprintf("! %s is broken before the rollout begins", invariant))
	}
	for _, g := range r.Gaps() {
		lines = append(lines, g.String())
	}
	lines = append(lines, r.verdict())
	if n := len(r.Skipped); n > 0 {
		lines = append(lines, fmt.Sprintf("faults that were not tried, to save time: %d of %d", n, n+r.Faults))
	}
	if r.Promotions > 0 {
		lines = append(lines, fmt.Sprintf("gates that wait for promote rollout, which adds to that time: %d", r.Promotions))
	}
	if r.Back > 0 {
		lines = append(lines, "the way back takes about "+about(r.Back))
	}
	if !r.Profiled {
		lines = append(lines, "times are guesses, see roboconf calibrate")
	}
	return lines
}

// verdict returns the line with the duration and the invariants that hold.
func (r Rehearsal) verdict() string {
	const most = 3
	text := "simulated: about " + about(r.Lasts)
	switch n := len(r.Held); {
	case n == 0:
		return text
	case n > most:
		text += fmt.Sprintf("; %d invariants hold", n)
	default:
		text += "; " + strings.Join(r.Held, "; ")
	}
	switch r.Faults {
	case 0:
		return text
	case 1:
		return text + ", also with 1 fault"
	}
	return fmt.Sprintf("%s, also with %d faults", text, r.Faults)
}

// about formats a simulated duration as rollout files do, and no more exactly than it is known.
func about(s Span) string {
	d := max(time.Duration(s), time.Second).Round(time.Second)
	if d >= 2*time.Minute {
		d = d.Round(time.Minute)
	}
	return rollout.Duration(d)
}
