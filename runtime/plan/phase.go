package plan

import (
	"strings"

	"github.com/roboconf/workbench/model/rollout"
)

// Phase is a run of steps that users see as one line, such as the upgrade of a group of equal instances.
type Phase struct {
	First, Last int // numbers of steps
	Text        string
	NoReturn    string // why the rollout cannot be aborted once this phase has begun; "" if it can
}

// Conflict says why a change has no plan.
type Conflict struct {
	Lines   []rollout.Line // the fewest that no order keeps together; nil if the search gave up
	Reasons []string
	Cures   []Cure // the best first; each has a plan, which is not simulated yet
}

// Cure is another way to apply the same change.
type Cure struct {
	Text string // such as `add the line "surge Web by 1"`, or "push --at-once"
	Plan Plan
}

// Headline returns the first line of the message for users.
func (c *Conflict) Headline() string {
	if c.Lines == nil {
		return "the search for a rollout gave up"
	}
	cited := make([]string, len(c.Lines))
	for k, l := range c.Lines {
		cited[k] = l.Cite()
	}
	return "no rollout keeps " + strings.Join(cited, " and ")
}
