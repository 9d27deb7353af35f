package api

// Requirement is a prerequisite and whether it is met.
type Requirement struct {
	Name    string `json:"name"`
	Found   string `json:"found,omitempty"` // what was found
	Problem string `json:"lacks,omitempty"` // what is missing; "" if it is met
	Fix     string `json:"cure,omitempty"`  // how to fix it
}

// Fine reports whether it is met.
func (n Requirement) Fine() bool { return n.Problem == "" }
