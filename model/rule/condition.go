package rule

import (
	"math"
	"slices"
	"strconv"
	"strings"
)

// Aggregation says how a Condition combines the results of several instances.
type Aggregation string

// The aggregations, as rules name them.
const (
	All  Aggregation = "all"
	Mean Aggregation = "mean"
	Max  Aggregation = "max"
	Min  Aggregation = "min"
)

// Condition is an event about all serving instances: "all idle", or "mean sessions of Tomcat > 200".
type Condition struct {
	Aggregation Aggregation
	// Event is set for the aggregation All.
	Event string

	Quantity, Component string
	Operator            string // <, <=, > or >=
	Threshold           float64
}

// ConditionOf parses the text of an event. It returns false if the event is not a Condition.
func ConditionOf(event string) (c Condition, ok bool) {
	words := strings.Fields(event)
	n := len(words)
	if n < 2 {
		return c, false
	}

	c.Aggregation = Aggregation(strings.ToLower(words[0]))
	switch c.Aggregation {
	case All:
		c.Event = words[1]
		return c, n == 2 && !IsPlatform(c.Event)

	case Mean, Max, Min:
		if n < 6 || !strings.EqualFold(words[2], "of") {
			return c, false
		}

		threshold, err := strconv.ParseFloat(words[n-1], 64)
		c.Quantity = words[1]
		c.Component = strings.Join(words[3:n-2], " ")
		c.Operator = words[n-2]
		c.Threshold = threshold

		return c, err == nil && !math.IsNaN(threshold) && slices.Contains([]string{"<", "<=", ">", ">="}, c.Operator)
	}

	return c, false
}

// Select returns the value that the condition compares, according to its aggregation.
func (c Condition) Select(mean, minimum, greatest float64) float64 {
	switch c.Aggregation {
	case Min:
		return minimum
	case Max:
		return greatest
	}
	return mean
}

// Below reports whether the condition is true for values below its threshold.
func (c Condition) Below() bool { return strings.HasPrefix(c.Operator, "<") }

// Holds reports whether the condition is true for a value.
func (c Condition) Holds(value float64) bool {
	if value == c.Threshold {
		return strings.HasSuffix(c.Operator, "=")
	}
	return (c.Below() && value < c.Threshold) || (!c.Below() && value > c.Threshold)
}

// OneSuffices reports whether the condition is true as soon as it is true for one instance.
func (c Condition) OneSuffices() bool {
	return (c.Aggregation == Max && !c.Below()) || (c.Aggregation == Min && c.Below())
}
