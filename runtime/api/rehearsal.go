package api

import (
	"fmt"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api/visit"
)

// Rehearsal is the result of simulating a plan.
type Rehearsal struct {
	Lasts   Span            `json:"lasts"`   // the time until the last step has its effect
	Started int             `json:"started"` // how many instances are started at the end
	Of      int             `json:"of"`      // how many instances there are at the end
	Steps   []RehearsedStep `json:"steps"`
	Cuts    int             `json:"cuts"`              // how many steps were tried with each fault
	Safe    int             `json:"safe"`              // how many tried steps end unaffected by the fault
	Unsafe  []UnsafeStep    `json:"unsafe,omitempty"`  // the other tried steps, once for each fault
	Untried int             `json:"untried,omitempty"` // steps that were not tried because that took too long
	// Back is how long a rollback takes after the last step. It is 0 if no rollback is possible, or if there is nothing
	// to roll back to.
	Back Span `json:"back,omitempty"`
	// Lost is the number of the first step after which stored data are lost even with a rollback, or 0 if there is no
	// such step.
	Lost int `json:"lost,omitempty"`
	// Losses are all steps that undeploy something.
	Losses []Loss `json:"losses,omitempty"`
	// Outages are the instances that run before and after the plan but stop in between, longest outage first.
	Outages []Outage `json:"outages,omitempty"`
	// New is set for a first deployment. Its plan lists instances, so the step numbers mean nothing to users.
	New bool `json:"new,omitempty"`
	// Profiled is set if the application's profile has the durations of its recipes. Otherwise the durations are
	// guesses.
	Profiled bool `json:"profiled,omitempty"`

	// Phases are the lines of a plan whose steps were ordered by a search. Only such a plan has the fields below. All
	// numbers in its rehearsal refer to phases, and Steps has one entry for each phase.
	Phases       []RehearsedPhase `json:"phases,omitempty"`
	Serving      []Series         `json:"serving,omitempty"`      // the types that change, stop, or have a minimum
	Held         []i18n.Text      `json:"held,omitempty"`         // the invariants that no step breaks, for users
	BrokenBefore []i18n.Text      `json:"brokenBefore,omitempty"` // the invariants that do not hold at the start
	Violations   []Violation      `json:"violations,omitempty"`   // the first violation of each invariant
	// why the rollout never finishes, even without a fault
	Unfinished i18n.Text `json:"unfinished,omitempty"`
	Promotions int       `json:"promotions,omitempty"` // how many gates wait for a user
	Faults     int       `json:"faults,omitempty"`     // how many faults were tried
	Skipped    []Trial   `json:"skipped,omitempty"`    // the faults that were not tried, to save time

	// Visitor is what a simulated HTTP client observes during the rollout. It is absent for a first deployment, and if
	// no instance has a port.
	Visitor *visit.Result `json:"visitor,omitempty"`
	// Quick is set if the faults and the rollback were not simulated.
	Quick bool `json:"quick,omitempty"`
	// Abandoned is set if the simulation took too long. There is no result then.
	Abandoned bool `json:"abandoned,omitempty"`
}

// RehearsalIn returns the query for the rehearsal that users see with a plan, and false if none is shown. Outside of
// environments, a plan without phases only gets a quick rehearsal, for its effect on HTTP clients.
func (p Plan) RehearsalIn(environment string) (q RehearsalQuery, wanted bool) {
	q = RehearsalQuery{Digest: p.Digest, Quick: environment == "" && p.Phases == 0}
	return q, !p.Empty && p.Conflict == nil && (!q.Quick || !p.New)
}

// Loss is a step after which the data that an instance has stored may be lost.
type Loss struct {
	Number int    `json:"number"`
	Path   string `json:"path"` // the path of the instance
}

// Outage is the time during which an instance is not started. It also covers the instances that run on it.
type Outage struct {
	Path  string `json:"path"`
	Lasts Span   `json:"lasts"`
}

// Span is a duration. In JSON it is text, such as "12.345s".
type Span time.Duration

// MarshalText formats the duration in seconds, with three decimals.
func (s Span) MarshalText() ([]byte, error) {
	return fmt.Appendf(nil, "%.3fs", time.Duration(s).Truncate(time.Millisecond).Seconds()), nil
}

// UnmarshalText parses a duration as time.ParseDuration does.
func (s *Span) UnmarshalText(text []byte) error {
	d, err := time.ParseDuration(string(text))
	*s = Span(d)
	return err
}

// RehearsedStep describes what happens during a step of a simulation.
type RehearsedStep struct {
	Number int  `json:"number"`
	Begins Span `json:"begins"`
	Lasts  Span `json:"lasts"`
	// Healthy is how many of the Kept instances are started at the worst moment. An instance is kept if it is started
	// both before and after the plan.
	Healthy int      `json:"healthy"`
	Kept    int      `json:"kept"`
	Waiting []string `json:"waiting,omitempty"` // the kept instances that wait for an import meanwhile
}

// UnsafeStep is a step at which a fault has consequences.
type UnsafeStep struct {
	Number int        `json:"number"`
	Fault  TrialFault `json:"fault"`
	Other  []string   `json:"other"` // the instances that end in a different state
}

// TrialFault is a kind of fault that is simulated during a step.
type TrialFault string

// The faults.
const (
	NetworkFault TrialFault = "network" // the network is cut when the step starts
	AgentFault   TrialFault = "agent"   // the step's agents are killed while a recipe runs
	// ManagerFault kills the manager while a recipe runs, together with the broker, which is part of its process.
	ManagerFault TrialFault = "manager"
	MachineFault TrialFault = "machine" // a serving machine dies and does not come back
	StartFault   TrialFault = "start"   // the next start recipe fails
	LinkFault    TrialFault = "link"    // the messages of the step's machines are delayed
)
