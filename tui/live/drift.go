package live

import "context"

// Drift is a change that was made to a machine outside of Roboconf.
type Drift struct {
	Path, What, Want, Has string
	Choices               []string // what can be done about it: Repair, Replace, Accept
}

// The ways to resolve a Drift. The command roboconf drift has flags with these names.
const (
	Repair  = "repair"
	Replace = "replace"
	Accept  = "accept"
)

// Watched is a Lab whose machines can be changed outside of Roboconf.
type Watched interface {
	// Drifts returns the changes that were made to the machines. It can be slow.
	Drifts(ctx context.Context) ([]Drift, error)
	// Resolve returns the work that resolves a drift in one of the ways in d.Choices.
	Resolve(d Drift, choice string) Work
}
