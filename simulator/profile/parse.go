package profile

import (
	"errors"
	"fmt"
	"slices"

	"github.com/roboconf/workbench/internal/config/profiletext"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// Longest is the maximum duration in a profile.
const Longest = profiletext.Longest

// Error is a mistake in a profile.
type Error struct {
	File         string
	Line, Column int // from 1; the column counts characters
	Message      string
}

// Error returns file:line:column and the message.
func (e *Error) Error() string {
	return fmt.Sprintf("%s:%d:%d: %s", e.File, e.Line, e.Column, e.Message)
}

// Parse parses a profile in the format of docs/reference/simulator.md. file is only used in errors. The returned profile
// is never nil. Lines with a mistake are left out, and the error joins an *Error for each of them.
func Parse(file, text string) (*Profile, error) {
	p := &Profile{recipes: map[recipeKey]Rule{}, machines: map[machineKey]Rule{}}
	lines, mistakes := profiletext.Parse(text)
	for _, l := range lines {
		p.addLine(l)
	}

	var problems []error
	for _, m := range mistakes {
		problems = append(problems, &Error{File: file, Line: m.Line, Column: m.Column, Message: m.Reason.String()})
	}

	return p, errors.Join(problems...)
}

func (p *Profile) addLine(l profiletext.Line) {
	r := Rule(l.Rule)
	op, err := lifecycle.ParseOperation(l.What)
	switch act := slices.Index(actNames[:], l.What); {
	case l.What == profiletext.Latency:
		p.latency = &r
	case act >= 0:
		p.machines[machineKey{l.Subject, Act(act)}] = r
	case err == nil:
		p.recipes[recipeKey{l.Subject, int(op)}] = r
	default:
		p.recipes[recipeKey{l.Subject, anyOp}] = r
	}
}
