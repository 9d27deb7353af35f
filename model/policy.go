package model

import (
	"maps"
	"time"

	"github.com/roboconf/workbench/model/scalar"
)

// Policy defines how the instances of a component are started, and what happens to their exports when their machine
// is unreachable. It comes from recipe.properties, beside the scripts of the component.
type Policy struct {
	// Job means that the start recipe does its work and ends. No process remains that could be stopped or updated.
	Job bool `json:"job,omitempty"`
	// Retries is the number of times that a failed start is repeated; Unlimited for no limit.
	Retries int `json:"retries,omitempty"`
	// Delay is the time before the first of these tries. It doubles each time, up to MaxDelay.
	Delay time.Duration `json:"delay,omitempty"`
	// KeepLost means that importers keep the exports while the machine is unreachable. Otherwise the exports are
	// withdrawn.
	KeepLost bool `json:"keepLost,omitempty"`
}

// Unlimited is the value of Retries for no limit.
const Unlimited = 1 << 30

// MaxDelay is the maximum time between two tries of a start.
const MaxDelay = 5 * time.Minute

// DefaultPolicy applies to components whose recipe sets no policy.
var DefaultPolicy = Policy{Retries: 4, Delay: 2 * time.Second}

// Wait returns the time before a failed start is repeated; retry counts from 1.
func (p Policy) Wait(retry int) time.Duration {
	d := p.Delay
	for ; retry > 1 && d < MaxDelay; retry-- {
		d *= 2
	}
	return min(d, MaxDelay)
}

// Policy returns the policy of a component: from its own recipe, or from the one that it inherits.
func (g *Graph) Policy(component string) Policy {
	if p, ok := g.policies[component]; ok {
		return p
	}
	return DefaultPolicy
}

// Policies returns the policies that differ from DefaultPolicy, by component. Callers must not change the map.
func (g *Graph) Policies() map[string]Policy { return g.policies }

// WithPolicies returns the same graph with other policies, by component. The graph keeps the map.
func (g *Graph) WithPolicies(policies map[string]Policy) *Graph {
	if maps.Equal(g.policies, policies) {
		return g
	}
	u := *g
	u.policies = policies
	return &u
}

// MaxDuration is the longest duration in recipe.properties.
const MaxDuration = 24 * time.Hour

// ParseDuration parses a duration of recipe.properties, such as 90s or 15m. A number without unit is in seconds. The
// maximum is a day.
func ParseDuration(text string) (d time.Duration, ok bool) {
	d, err := scalar.Seconds(text)
	return d, err == nil && d > 0 && d <= MaxDuration
}
