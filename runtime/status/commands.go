package status

import (
	"cmp"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// Origin says who ran a command (AU-65).
type Origin uint8

// The origins of commands, with the numbers of the historical platform.
const (
	FromSchedule Origin = iota + 1
	FromUser
	FromRule
	FromCommand
)

var originNames = [...]string{"", "schedule", "user", "rule", "command"}

// String returns the name of an origin.
func (o Origin) String() string { return originNames[o] }

// Caller describes who ran a command. name is the name of the rule, the job, the calling command or the user, and may
// be empty.
func (o Origin) Caller(name string) i18n.Text {
	words := [...]i18n.Text{"", "[[run by]]schedule", "[[run by]]user", "[[run by]]rule", "[[run by]]command"}
	return i18n.Join(" ", words[o], i18n.Raw(name))
}

// Outcome is the result of one instruction of a command.
type Outcome struct {
	Line    int
	Text    string
	Skipped bool      // a variable had no value
	Error   i18n.Text // empty if the instruction succeeded
}

// String is Words in English.
func (o Outcome) String() string { return o.Words().String() }

// Words returns the line, the instruction and its result.
func (o Outcome) Words() i18n.Text {
	switch {
	case o.Error != "":
		return i18n.Textf("line %d: %s (failed: %s)", o.Line, o.Text, o.Error)
	case o.Skipped:
		return i18n.Textf("line %d: %s (skipped)", o.Line, o.Text)
	}
	return i18n.Textf("line %d: %s", o.Line, o.Text)
}

// CommandStatus describes a command that is running or queued.
type CommandStatus struct {
	ID      string    `json:"id"`
	Command string    `json:"command"`
	Origin  string    `json:"origin"`
	By      string    `json:"by,omitempty"`
	Started time.Time `json:"started,omitzero"` // zero while the command is queued
	Line    string    `json:"line,omitempty"`   // the instruction that it executes
}

// Caller describes who ran the command, as Origin.Caller does.
func (c CommandStatus) Caller() i18n.Text {
	return Origin(max(slices.Index(originNames[:], c.Origin), 0)).Caller(c.By)
}

// RunBy returns the text "run by" followed by the caller.
func (c CommandStatus) RunBy() i18n.Text { return i18n.Textf("run by %s", c.Caller()) }

// CommandRun is what the history keeps of a finished command (AU-65).
type CommandRun struct {
	Command string        `json:"command"`
	Origin  Origin        `json:"origin"`
	By      string        `json:"by,omitempty"`
	Took    time.Duration `json:"took,omitempty"`
	Failed  bool          `json:"failed,omitempty"`
	Skipped bool          `json:"skipped,omitempty"` // some or all of its instructions were skipped
}

// Result is the result of the last command of a rule or a job.
type Result struct {
	Command    string    `json:"command"`
	At         time.Time `json:"at"`
	Ending     Ending    `json:"ending"`
	ReasonText i18n.Text `json:"reason,omitempty"` // why it failed or was skipped
	Reason     string    `json:"-"`                // ReasonText in English
}

// ReasonWords returns the reason as a translatable text.
func (r Result) ReasonWords() i18n.Text { return cmp.Or(r.ReasonText, i18n.Raw(r.Reason)) }

// Ending is the kind of a Result.
type Ending string

// The ways in which a command ends.
const (
	CommandDone      Ending = "done"
	CommandFailed    Ending = "failed"
	CommandSkipped   Ending = "skipped"
	CommandCancelled Ending = "cancelled"
	RepairPending    Ending = "pending" // a repair has made its requests, but not all of its instances are started yet
)
