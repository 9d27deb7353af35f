package api

import (
	"fmt"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api/visit"
)

// Rehearsal is what a plan will do.
type Rehearsal struct {
	Lasts   Span            `json:"lasts"`   // the time until the last step has its effect
	Started int             `json:"started"` // how many instances are started at the end
	Of      int             `json:"of"`      // how many instances there are at the end
	Steps   []RehearsedStep `json:"steps"`
	Cuts    int             `json:"cuts"`              // how many steps were tried with each fault
	Safe    int             `json:"safe"`              // how many of the tried steps change nothing at the end
	Unsafe  []UnsafeStep    `json:"unsafe,omitempty"`  // the other tried steps, once for each fault
	Untried int             `json:"untried,omitempty"` // steps that were not tried because that took too long
	// Back is how long the way back takes from the end; 0 if there is none, or nothing to return to.
	Back Span `json:"back,omitempty"`
	// Lost is the number of the first step after which something stored is lost, even with a way back; 0 for none.
	Lost int `json:"lost,omitempty"`
	// Losses are all steps that undeploy something.
	Losses []Loss `json:"losses,omitempty"`
	// Outages are the instances that run before and after the plan, and stop meanwhile; the longest first.
	Outages []Outage `json:"outages,omitempty"`
	// New is set for a first deployment. Its plan lists instances, so the numbers of steps mean nothing to users.
	New bool `json:"new,omitempty"`
	// Profiled is set if the profile of the application has the durations of its recipes. Otherwise they are guesses.
	Profiled bool `json:"profiled,omitempty"`

	// Phases are the lines of a plan whose order was searched. Only such a plan has the fields below. All its numbers
	// are those of phases, and Steps has an entry for each phase.
	Phases       []RehearsedPhase `json:"phases,omitempty"`
	Serving      []Series         `json:"serving,omitempty"`      // the types that change, stop, or have a minimum
	Held         []i18n.Text      `json:"held,omitempty"`         // the invariants that no step breaks, for users
	BrokenBefore []i18n.Text      `json:"brokenBefore,omitempty"` // the invariants that do not hold at the start
	Violations   []Violation      `json:"violations,omitempty"`   // the first one of each invariant
	Unfinished   i18n.Text        `json:"unfinished,omitempty"`   // why the rollout does not end, even without a fault
	Promotions   int              `json:"promotions,omitempty"`   // how many gates wait for a user
	Faults       int              `json:"faults,omitempty"`       // how many faults were tried
	Skipped      []Trial          `json:"skipped,omitempty"`      // the faults that were not tried, to save time

	// Visitor is what a visitor sees meanwhile. It is absent for a first deployment, and if no instance has a port.
	Visitor *visit.Result `json:"visitor,omitempty"`
	// Quick is set if the faults and the way back were left out.
	Quick bool `json:"quick,omitempty"`
	// Abandoned is set if the simulation took too long. It has no result then.
	Abandoned bool `json:"abandoned,omitempty"`
}

// RehearsalIn returns the query for the rehearsal that users see with a plan; false for none. Outside of environments,
// a plan without phases shows only its visitor.
func (p Plan) RehearsalIn(environment string) (q RehearsalQuery, wanted bool) {
	q = RehearsalQuery{Digest: p.Digest, Quick: environment == "" && p.Phases == 0}
	return q, !p.Empty && p.Conflict == nil && (!q.Quick || !p.New)
}

// Loss is a step after which what an instance has stored may be lost.
type Loss struct {
	Number int    `json:"number"`
	Path   string `json:"path"` // the path of the instance
}

// Outage is how long an instance is not started. It includes the instances on it.
type Outage struct {
	Path  string `json:"path"`
	Lasts Span   `json:"lasts"`
}

// Span is a duration. In JSON it is text, such as "12.345s".
type Span time.Duration

// MarshalText implements encoding.TextMarshaler.
func (s Span) MarshalText() ([]byte, error) {
	return fmt.Appendf(nil, "%.3fs", time.Duration(s).Truncate(time.Millisecond).Seconds()), nil
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (s *Span) UnmarshalText(text []byte) error {
	d, err := time.ParseDuration(string(text))
	*s = Span(d)
	return err
}

// RehearsedStep is what happens during a step.
type RehearsedStep struct {
	Number int  `json:"number"`
	Begins Span `json:"begins"`
	Lasts  Span `json:"lasts"`
	// Healthy is how many of the Kept instances are started at the worst moment: those that are started before and
	// after the plan.
	Healthy int      `json:"healthy"`
	Kept    int      `json:"kept"`
	Waiting []string `json:"waiting,omitempty"` // the kept instances that wait for an import meanwhile
}

// UnsafeStep is a step at which a fault has consequences.
type UnsafeStep struct {
	Number int        `json:"number"`
	Fault  TrialFault `json:"fault"`
	Other  []string   `json:"other"` // instances with another state at the end
}

// TrialFault is what goes wrong during a step.
type TrialFault string

// The faults.
const (
	NetworkFault TrialFault = "network" // it is cut when the step begins
	AgentFault   TrialFault = "agent"   // those of the step are killed while a recipe runs
	// it is killed while a recipe runs, with the broker, which is a part of its process
	ManagerFault TrialFault = "manager"
	MachineFault TrialFault = "machine" // one that serves dies, and does not return
	StartFault   TrialFault = "start"   // the next start recipe fails
	LinkFault    TrialFault = "link"    // the messages of the machines of the step are delayed
)
