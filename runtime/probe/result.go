package probe

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
)

// ErrTimeout is the error of a run that has reached its time limit.
var ErrTimeout = errors.New("timeout")

// timeoutExit is the exit code of a program that was killed at its time limit, as with timeout(1).
const timeoutExit = 124

// NoRows returns the measurement of a query that found nothing. It meets no condition.
func NoRows() Measurement { return Measurement{Info: "no rows", value: scalar{absent: true}} }

// ComparesText reports whether the check compares with a text rather than a number. Such a check also reads the output
// of a server or program that has failed, because health checks report their state together with an error.
func (c *Check) ComparesText() bool { return c.Operator != "" && !c.raise.numeric }

// AcceptsTooLow reports whether the check can safely use a value that is too low, such as a count over only a part of
// the interval, because that cannot raise the event by mistake.
func (c *Check) AcceptsTooLow() bool {
	return !c.Gauge && (c.Operator == "" || c.Operator[0] == '>' || (c.Operator == "!=" && c.raise.number == 0))
}

// canCompare reports whether the check can compare a value (PRB-30).
func (c *Check) canCompare(v scalar) bool {
	switch {
	case v.numeric || v.absent:
		return !c.Gauge || !math.IsInf(v.number, 0)
	case c.Gauge || c.Numeric() || strings.ContainsAny(c.Operator, "<>"):
		return false
	case v.text == "":
		return !c.raise.numeric
	}

	return c.ComparesText() || !strings.EqualFold(v.text, "NaN")
}

// Select returns the decisive measurement of a run, or the reason why the check has failed. If ok is false and failure
// is nil, the check needs another run to produce its first value.
func (c *Check) Select(all []Measurement, err error) (m Measurement, ok bool, failure error) {
	if errors.Is(err, ErrTimeout) {
		return c.timeoutMeasurement()
	}
	if err != nil || len(all) == 0 {
		return m, false, err
	}

	usable := slices.DeleteFunc(slices.Clone(all), func(m Measurement) bool { return !c.canCompare(m.value) })
	m, ok = c.Foremost(usable)
	if ok {
		return m, true, nil
	}

	if all[0].Value() == "" {
		return m, false, fmt.Errorf("%s is empty or null", c.Name)
	}

	return m, false, fmt.Errorf("%s is not a number: %s", c.Name, all[0].Value())
}

// timeoutMeasurement returns the measurement that a timeout implies for the quantity of the check, or an error if it
// implies none (PRB-31).
func (c *Check) timeoutMeasurement() (m Measurement, ok bool, failure error) {
	failure = fmt.Errorf("%w after %v", ErrTimeout, c.Timeout)

	switch c.Handler + " " + c.Name {
	case "rest status":
		m = Number("", 0)
		ok = true
	case "exec exit":
		m = Number("", timeoutExit)
		ok = true
	case "rest latency_ms", "tcp latency_ms":
		m = Number("", float64(c.Timeout.Milliseconds()+1))
		ok = m.Float() > c.raise.number // otherwise it is not known on which side of the threshold the latency is
	}

	if !ok {
		return Measurement{}, false, failure
	}

	m.Info = failure.Error()
	return m, true, nil
}
