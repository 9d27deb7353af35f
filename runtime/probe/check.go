// Package probe decides when a check of an instance raises its event.
package probe

import (
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/model/measure"
)

// These are the defaults for checks that do not set their own interval or timeout (AU-4).
const (
	Every   = measure.DefaultEvery
	Timeout = measure.DefaultTimeout
)

// Check is a measure.Check with its defaults filled in and its thresholds parsed. Checks can be compared with ==.
type Check struct {
	measure.Check
	raise, clear scalar // the thresholds that raise and clear the event
}

// New returns a Check with defaults filled in. every is the interval for a check that has none. If every is 0, the
// constant Every is used.
func New(of measure.Check, every time.Duration) Check {
	c := Check{Check: of}
	if c.Gauge {
		c.Comparison = measure.Comparison{} // see measure.ForAgents
	}

	if every <= 0 {
		every = Every
	}
	if c.Every == 0 {
		c.Every = every
	}
	if c.Timeout == 0 {
		c.Timeout = Timeout
	}

	c.raise = parseScalar(c.Comparison.Value)
	c.clear = parseScalar(c.Clear.Value)
	return c
}

// Threshold returns the number with which the measured value is compared. numeric is false if the check does not
// compare with a number.
func (c *Check) Threshold() (value float64, numeric bool) {
	return c.raise.number, c.raise.numeric && c.Operator != ""
}

// scalar is a measured value or a threshold. It is a text, and also a number if the text can be parsed as one.
type scalar struct {
	text    string
	number  float64
	numeric bool
	absent  bool // see NoRows
}

func parseScalar(text string) scalar {
	text = strings.TrimSpace(text)
	n, err := strconv.ParseFloat(text, 64)
	if err != nil || math.IsNaN(n) {
		return scalar{text: text}
	}

	return scalar{text: text, number: n, numeric: true}
}

// compare applies a comparison operator. Numbers can be ordered, but texts can only be equal or different (PRB-21).
// Without an operator, it reports whether the measured value is neither zero, empty nor "false".
func compare(measured scalar, operator string, with scalar) bool {
	equal := measured.text == with.text
	if both := measured.numeric && with.numeric; both {
		equal = measured.number == with.number
	} else if strings.ContainsAny(operator, "<>") {
		return false
	}

	switch operator {
	case "=", "==":
		return equal
	case "!=":
		return !equal
	case ">":
		return measured.number > with.number
	case ">=":
		return measured.number >= with.number
	case "<":
		return measured.number < with.number
	case "<=":
		return measured.number <= with.number
	}

	if measured.numeric {
		return measured.number != 0
	}

	return measured.text != "" && !strings.EqualFold(measured.text, "false")
}

// Measurement is the result of one run of a check.
type Measurement struct {
	// Name is the measured quantity, such as sessions. Checks of other quantities ignore the measurement. An empty Name
	// matches any check.
	Name string
	// Info is the text that goes with the event.
	Info  string
	value scalar
}

// Float returns the value of a measurement that is a number.
func (m Measurement) Float() float64 { return m.value.number }

// Number returns the measurement of a number.
func Number(name string, n float64) Measurement {
	if math.IsNaN(n) {
		return Text(name, "NaN")
	}
	return Measurement{Name: name, value: scalar{number: n, numeric: true}}
}

// Text returns the measurement of a text, without surrounding quotes. A text that is a number counts as that number.
func Text(name, text string) Measurement {
	text = strings.TrimSpace(text)
	if len(text) > 1 && text[0] == '"' && text[len(text)-1] == '"' {
		text = text[1 : len(text)-1]
	}
	return Measurement{Name: name, value: parseScalar(text)}
}

// Value returns the measured value as a text.
func (m Measurement) Value() string {
	if m.value.text == "" && m.value.numeric {
		return strconv.FormatFloat(m.value.number, 'f', -1, 64)
	}
	return m.value.text
}

// Foremost returns the measurement that decides whether the event is raised. For the operators > and <, that is the
// greatest or the smallest number. Otherwise it is the first measurement that meets the condition, or else the first of
// all. ok is false if all is empty.
func (c *Check) Foremost(all []Measurement) (first Measurement, ok bool) {
	for i, m := range all {
		switch {
		case i == 0:
			first = m
		case strings.ContainsAny(c.Operator, "<>"):
			if m.value.numeric && (!first.value.numeric || compare(m.value, c.Operator[:1], first.value)) {
				first = m
			}
		case !compare(first.value, c.Operator, c.raise) && compare(m.value, c.Operator, c.raise):
			first = m
		}
	}

	return first, len(all) > 0
}
