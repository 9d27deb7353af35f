package live

import (
	"context"

	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
)

// Meter is a Lab whose agents can measure resource usage.
type Meter interface {
	// Measure turns measuring on while the user looks at the figures, and off otherwise. Views only have a Usage while
	// it is on.
	Measure(on bool)
}

// LoadTarget is a Lab that a load test can observe. Status and Usage ask the manager, so they must not be called in the
// event loop.
type LoadTarget interface {
	Status(context.Context) (api.Status, error)
	Usage(context.Context) (api.Usage, error)
	// InDevelopment returns the components that run in development mode.
	InDevelopment() []string
}

// Address returns the address at which clients reach the application, or "" if it is not known.
func (v *View) Address() string {
	if v == nil {
		return ""
	}
	return present.Address(v.Statuses, v.Machines)
}
