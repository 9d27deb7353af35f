// Package profile reads the durations of simulated recipes.
//
// A profile also sets how often recipes fail, and with which message.
package profile

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/runtime/lifecycle"
)

// Rule sets the duration and the failures of one simulated recipe or action. The zero value takes no time and never
// fails.
type Rule struct {
	Min, Max time.Duration // the duration is random in this range, both ends included
	// Rate is the probability of a failure, from 0 to 1.
	Rate float64
	// First is the number of initial runs that fail, regardless of Rate.
	First   int
	Exit    int    // exit code of a failure; 1 when zero
	Message string // the message of a failure; a default message when empty
}

// Act is an action of a target on a machine.
type Act uint8

// The acts of a target.
const (
	Create Act = iota
	Configure
	Boot
	Terminate
	Query
	numActs
)

var actNames = [numActs]string{"create", "configure", "boot", "terminate", "query"}

// String returns the name of the act in a profile.
func (a Act) String() string { return actNames[a] }

const numOperations = int(lifecycle.Undeploy) + 1

// Profile is the content of .roboconf/profile. The zero value and nil both give the default durations.
type Profile struct {
	recipes  map[recipeKey]Rule
	machines map[machineKey]Rule
	// latency is the time that a message takes between a client and the broker; nil for the default.
	latency *Rule
}

type recipeKey struct {
	subject string // a path, a component, or "*"
	op      int    // an operation, or anyOp
}

type machineKey struct {
	subject string
	act     Act
}

// anyOp means that a line applies to every operation.
const anyOp = -1

var (
	defaultRecipes = [numOperations]Rule{
		lifecycle.Initialize: {},
		lifecycle.Deploy:     {Min: 1 * time.Second, Max: 4 * time.Second},
		lifecycle.Start:      {Min: 1 * time.Second, Max: 3 * time.Second},
		lifecycle.Update:     {Min: 200 * time.Millisecond, Max: time.Second},
		lifecycle.Stop:       {Min: 500 * time.Millisecond, Max: 2 * time.Second},
		lifecycle.Undeploy:   {Min: 500 * time.Millisecond, Max: 2 * time.Second},
	}
	defaultActs = [numActs]Rule{
		Create:    {Min: 2 * time.Second, Max: 4 * time.Second},
		Configure: {Min: 200 * time.Millisecond, Max: 500 * time.Millisecond},
		Boot:      {Min: 3 * time.Second, Max: 6 * time.Second},
		Terminate: {Min: 1 * time.Second, Max: 3 * time.Second},
		Query:     {Min: 100 * time.Millisecond, Max: 300 * time.Millisecond},
	}
	defaultLatency = Rule{Min: 1 * time.Millisecond, Max: 5 * time.Millisecond}

	// Join is how long a new agent takes to connect to the broker. A profile cannot set it.
	Join = Rule{Min: 50 * time.Millisecond, Max: 300 * time.Millisecond}
	// Restart is how long a broker is unreachable during a restart: a moment for the embedded broker, and some seconds
	// for RabbitMQ. A profile cannot set it.
	Restart = Rule{Min: 100 * time.Millisecond, Max: 5 * time.Second}
)

// Span formats the duration of the rule as it is written in a profile.
func (r Rule) Span() string {
	if r.Min == r.Max {
		return r.Min.String()
	}
	return r.Min.String() + ".." + r.Max.String()
}

// Line returns the rule for exactly this subject in the profile: a component, a path, "machine" or "network". what is
// an operation, an act of a target, or "latency". A rule for all operations of the subject also counts.
func (p *Profile) Line(subject, what string) (Rule, bool) {
	if subject == "network" && what == "latency" {
		if p.latency == nil {
			return Rule{}, false
		}
		return *p.latency, true
	}

	if i := slices.Index(actNames[:], what); i >= 0 {
		r, ok := p.machines[machineKey{subject, Act(i)}]
		return r, ok
	}

	op, err := lifecycle.ParseOperation(what)
	if err != nil {
		return Rule{}, false
	}

	return p.lookupRecipe(subject, op)
}

// Recipe returns the rule for a recipe. kinds lists the component of the instance, followed by the components that it
// extends, nearest first. A rule for the path takes precedence over a rule for a component, which takes precedence over
// *. For the same subject, a named operation takes precedence over *.
func (p *Profile) Recipe(path string, kinds []string, op lifecycle.Operation) Rule {
	if p != nil && len(p.recipes) > 0 {
		if r, ok := p.lookupRecipe(path, op); ok {
			return r
		}

		for _, k := range kinds {
			if r, ok := p.lookupRecipe(k, op); ok {
				return r
			}
		}

		if r, ok := p.lookupRecipe("*", op); ok {
			return r
		}
	}

	return defaultRecipes[op]
}

func (p *Profile) lookupRecipe(subject string, op lifecycle.Operation) (Rule, bool) {
	if r, ok := p.recipes[recipeKey{subject, int(op)}]; ok {
		return r, true
	}
	r, ok := p.recipes[recipeKey{subject, anyOp}]
	return r, ok
}

// Machine returns the rule for an action of a target, with the same precedence as Recipe.
func (p *Profile) Machine(path string, kinds []string, act Act) Rule {
	if p != nil && len(p.machines) > 0 {
		if r, ok := p.machines[machineKey{path, act}]; ok {
			return r
		}

		for _, k := range kinds {
			if r, ok := p.machines[machineKey{k, act}]; ok {
				return r
			}
		}

		if r, ok := p.machines[machineKey{"machine", act}]; ok {
			return r
		}
	}

	return defaultActs[act]
}

// Latency returns how long a message takes between a client and the broker.
func (p *Profile) Latency() Rule {
	if p != nil && p.latency != nil {
		return *p.latency
	}
	return defaultLatency
}
