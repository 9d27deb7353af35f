// Package rollout reads the lines of a rollout file.
package rollout

import (
	"fmt"
	"path"
	"strconv"
	"strings"
	"time"
)

// Kind is the kind of a line.
type Kind uint8

// The kinds. The first four are invariants.
const (
	AtLeast      Kind = iota + 1 // at least N T
	AtMost                       // at most N T
	NeverWith                    // never A with B
	NeverWithout                 // never A without B
	Roll                         // roll T by N
	Surge                        // surge T by N
	Canary                       // canary T at N, N
	Watch                        // watch T for D unless EVENT
	BlueGreen                    // blue-green T
)

// Invariant reports whether lines of this kind must be satisfied at every moment.
func (k Kind) Invariant() bool { return k >= AtLeast && k <= NeverWithout }

// Age tells the versions of a component apart while it changes.
type Age string

// The ages. An instance of a component that does not change has AnyAge, so it is neither old nor new.
const (
	AnyAge Age = ""
	Old    Age = "old"
	New    Age = "new"
)

// Subject selects the instances of a component or a facet.
type Subject struct {
	Age  Age // only in lines with never
	Type string
}

// String returns the subject as it is written.
func (s Subject) String() string { return strings.TrimSpace(string(s.Age) + " " + s.Type) }

// Amount is a number of instances, or a percentage.
type Amount struct {
	N       int
	Percent bool
}

// Ceil returns the amount as a number of instances out of all, rounded up.
func (a Amount) Ceil(all int) int {
	if a.Percent {
		return (a.N*all + 99) / 100
	}
	return a.N
}

// Floor returns the amount as a number of instances out of all, rounded down.
func (a Amount) Floor(all int) int {
	if a.Percent {
		return a.N * all / 100
	}
	return a.N
}

// String returns the amount as it is written.
func (a Amount) String() string {
	if a.Percent {
		return strconv.Itoa(a.N) + "%"
	}
	return strconv.Itoa(a.N)
}

// Line is a valid line of a rollout file.
type Line struct {
	File   string // in the folder of the application
	Number int    // from 1
	Kind   Kind
	// Subject is T or A in the forms that are listed for Kind.
	Subject Subject
	// Other is B in the forms that are listed for Kind.
	Other Subject
	// Amount is set for AtLeast, AtMost, Roll and Surge.
	Amount Amount
	// Stages is set for Canary.
	Stages []Amount
	// For is set for Watch.
	For time.Duration
	// Event is set for Watch. It is "" if only problems of new instances abort the rollout.
	Event string
}

// String returns the line as it is written.
func (l Line) String() string {
	switch l.Kind {
	case AtLeast:
		return fmt.Sprintf("at least %s %s", l.Amount, l.Subject)
	case AtMost:
		return fmt.Sprintf("at most %s %s", l.Amount, l.Subject)
	case NeverWith:
		return fmt.Sprintf("never %s with %s", l.Subject, l.Other)
	case NeverWithout:
		return fmt.Sprintf("never %s without %s", l.Subject, l.Other)
	case Roll:
		return fmt.Sprintf("roll %s by %s", l.Subject, l.Amount)
	case Surge:
		return fmt.Sprintf("surge %s by %s", l.Subject, l.Amount)
	case Canary:
		stages := make([]string, len(l.Stages))
		for k, s := range l.Stages {
			stages[k] = s.String()
		}
		return fmt.Sprintf("canary %s at %s", l.Subject, strings.Join(stages, ", "))
	case Watch:
		return strings.TrimSuffix(fmt.Sprintf("watch %s for %s unless %s",
			l.Subject, Duration(l.For), l.Event), " unless ")
	}

	return "blue-green " + l.Subject.Type
}

// Cite returns the line with its place, for messages: "at least 2 Web" (application.rollout:1).
func (l Line) Cite() string { return fmt.Sprintf(`"%s" (%s:%d)`, l, path.Base(l.File), l.Number) }

// Duration formats a duration without parts that are zero: 2m, not 2m0s.
func Duration(d time.Duration) string {
	return strings.Replace(strings.Replace(d.String(), "m0s", "m", 1), "h0m", "h", 1)
}
