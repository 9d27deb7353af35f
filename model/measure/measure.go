// Package measure describes what probes check, as plain values.
//
// Agents get these values instead of the text of probe files, because they have no parser.
package measure

import "time"

// Check is a valid section of a probe file. Checks can be compared with ==.
type Check struct {
	Handler string `json:"handler"`
	Event   string `json:"event"`
	// Gauge means that the check raises nothing, and only measures. Event is then the name of its value.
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

// Numeric reports whether the check always measures a number, so that no text can be equal to it.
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

// ForAgents returns checks in the form that is sent. Agents before protocol 4 ignore Gauge and would raise an event for
// each value other than 0, so gauges get a comparison that never holds.
func ForAgents(checks []Check) (sent []Check) {
	for _, c := range checks {
		if c.Gauge {
			c.Comparison = Comparison{Operator: ">", Value: "+Inf"}
		}
		sent = append(sent, c)
	}
	return sent
}

// Measure is what a check asks for. Measures can be compared with ==.
type Measure struct {
	// Source is what the handler looks at: a path, an address, a program, a container.
	Source   string `json:"source,omitempty"`
	Query    string `json:"query,omitempty"`    // of nagios: lines separated by "\n"
	Delete   bool   `json:"delete,omitempty"`   // of file: delete what exists
	Insecure bool   `json:"insecure,omitempty"` // of rest and prometheus: accept any certificate
	Condition
	// Every is the time between two checks, Timeout the limit for one. 0 if the section does not say it.
	Every   time.Duration `json:"every,omitempty"`
	Timeout time.Duration `json:"timeout,omitempty"`
	// OnChange raises the event once when the condition begins to hold, and another one when it ends.
	OnChange bool `json:"onChange,omitempty"`
}

// Condition says for which values of a measure the event is raised.
type Condition struct {
	// Name is the measured quantity, such as sessions or exit; for log, a regular expression.
	Name string `json:"name"`
	Comparison
	// Clear ends the event once it was raised. Without it, the event ends when the comparison no longer holds.
	Clear Comparison `json:"clear,omitzero"`
	// For is how long the comparison must hold before the event is raised.
	For time.Duration `json:"for,omitempty"`
	// Within is the time in which log counts lines. 0 counts the lines since the last check.
	Within time.Duration `json:"within,omitempty"`
}

// Comparison compares a measured value with another one. Without operator it holds for values that are not empty, 0 or
// false.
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

// Cleared is appended to the name of an event for the one that says that its condition has ended.
const Cleared = "-cleared"

// DefaultEvery is the time between two checks that set none (AU-4).
const DefaultEvery = 20 * time.Second

// DefaultTimeout is the time limit of checks that set none (AU-4).
const DefaultTimeout = 10 * time.Second

// OwnAddress in the source of a check stands for the address of its machine. The agent replaces it (PRB-15).
const OwnAddress = "{{ip}}"
