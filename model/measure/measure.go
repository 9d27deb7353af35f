// Package measure describes what probes check, as plain values.
//
// Agents get these values instead of the text of probe files, because they have no parser.
package measure

import "time"

// Check is a valid section of a probe file. Checks can be compared with ==.
type Check struct {
	Handler string `json:"handler"`
	Event   string `json:"event"`
	// Gauge means that the check raises no event, and only measures. Event is then the name of its value.
	Gauge bool `json:"gauge,omitempty"`
	Measure
}

// Quantity returns the name by which rules and loads know the measured value.
func (c Check) Quantity() string {
	if c.Gauge {
		return c.Event
	}
	return c.Name
}

// Numeric reports whether the check always measures a number, so that its value can never equal a text.
func (c Check) Numeric() bool {
	switch c.Handler {
	case "exec":
		return c.Name == "exit"
	case "rest":
		return c.Name == "status" || c.Name == "latency_ms"
	case "log", "process", "prometheus", "system", "tcp":
		return true
	}

	return false
}

// ForAgents returns the checks in the form that is sent to agents. Agents before protocol 4 ignore Gauge and would
// raise an event for each value other than 0, so gauges get a comparison that is never true.
func ForAgents(checks []Check) (sent []Check) {
	for _, c := range checks {
		if c.Gauge {
			c.Comparison = Comparison{Operator: ">", Value: "+Inf"}
		}
		sent = append(sent, c)
	}
	return sent
}

// Measure describes what a check measures, how often, and when it raises its event. Measures can be compared with ==.
type Measure struct {
	// Source is what the handler looks at: a path, an address, a program, a container.
	Source string `json:"source,omitempty"`
	// Query is the query of the handler nagios. Its lines are separated by "\n".
	Query string `json:"query,omitempty"`
	// Delete makes the handler file delete the file that it finds.
	Delete bool `json:"delete,omitempty"`
	// Insecure makes the handlers rest and prometheus accept any certificate.
	Insecure bool `json:"insecure,omitempty"`
	Condition
	// Every is the time between two checks, and Timeout is the time limit of one check. Each is 0 if the section does
	// not set it.
	Every   time.Duration `json:"every,omitempty"`
	Timeout time.Duration `json:"timeout,omitempty"`
	// OnChange raises the event once when the condition becomes true, and a second event when it becomes false again.
	OnChange bool `json:"onChange,omitempty"`
}

// Condition says for which values of a measure the event is raised.
type Condition struct {
	// Name is the measured quantity, such as sessions or exit. For the handler log, it is a regular expression.
	Name string `json:"name"`
	Comparison
	// Clear is the comparison that clears the event once it has been raised. Without it, the event is cleared when the
	// main comparison becomes false.
	Clear Comparison `json:"clear,omitzero"`
	// For is how long the comparison must be true before the event is raised.
	For time.Duration `json:"for,omitempty"`
	// Within is the period in which the handler log counts lines. Zero counts the lines since the previous check.
	Within time.Duration `json:"within,omitempty"`
}

// Comparison compares a measured value with a given value. Without an operator, it is true for values other than empty,
// 0 and false.
type Comparison struct {
	Operator string `json:"operator,omitempty"`
	Value    string `json:"value,omitempty"`
}

// The quantities that the handlers measure if the content does not name one.
const (
	Exists  = "exists"  // file
	Running = "running" // docker
	Answers = "answers" // nagios
)

// Cleared is the suffix that turns the name of an event into the name of the event that is raised when its condition
// clears.
const Cleared = "-cleared"

// DefaultEvery is the time between two checks that set none (AU-4).
const DefaultEvery = 20 * time.Second

// DefaultTimeout is the time limit of checks that set none (AU-4).
const DefaultTimeout = 10 * time.Second

// OwnAddress in the source of a check stands for the address of its machine. The agent replaces it (PRB-15).
const OwnAddress = "{{ip}}"
