package live

import "github.com/roboconf/workbench/present"

// Meter is a Lab whose agents can measure resource usage.
type Meter interface {
	// Measure turns measuring on while the user looks at the figures, and off otherwise. Views only have a Usage while
	// it is on.
	Measure(on bool)
}

// Address returns the address at which clients reach the application, or "" if it is not known.
func (v *View) Address() string {
	if v == nil {
		return ""
	}
	return present.Address(v.Statuses, v.Machines)
}
