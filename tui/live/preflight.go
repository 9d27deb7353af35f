package live

// Requirement is a prerequisite and whether it is met.
type Requirement struct {
	Name    string `json:"name"`
	Found   string `json:"found,omitempty"` // what was found
	Problem string `json:"lacks,omitempty"` // what is missing; "" if it is met
	Fix     string `json:"cure,omitempty"`  // how to fix it
}

// Fine reports whether it is met.
func (n Requirement) Fine() bool { return n.Problem == "" }

// Destination is a place where an application can be deployed, with its requirements and the plan.
type Destination struct {
	Lab string // name of the lab at this destination
	// Environment is the environment of the application; "" for this host.
	Environment string
	Title       string
	Needs       []Requirement
	Steps       []string // in order, with the reasons; empty if everything is up to date
	Remarks     int      // how many lines of Steps are no steps, such as those marked "!"
	Rehearsal   []string // what a simulation says of the steps
	Deployed    string   // description of an existing deployment; "" for none
	Off         string   // why the steps are unknown
	// Invalid is the error of Off if the files of an environment are wrong. Its findings have a translation.
	Invalid error
	// Unknown is why it is not known whether a deployment exists; "" if that is known.
	Unknown string
}

// Ready reports whether all requirements are met.
func (p Destination) Ready() bool {
	for _, n := range p.Needs {
		if !n.Fine() {
			return false
		}
	}
	return p.Off == ""
}

// Preflight lists where an application can be deployed. It creates nothing.
type Preflight struct {
	Destinations []Destination
	// Targets are the targets in the files of the application, with missing requirements.
	Targets []Requirement
}
