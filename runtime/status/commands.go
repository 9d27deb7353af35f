package status

import (
	"fmt"
	"time"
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

// Outcome is the result of one instruction.
type Outcome struct {
	Line    int
	Text    string
	Skipped bool   // a variable had no value
	Error   string // "" when it was done
}

// String returns the line, the instruction and its result.
func (o Outcome) String() string {
	text := fmt.Sprintf("line %d: %s", o.Line, o.Text)
	switch {
	case o.Error != "":
		return text + " (failed: " + o.Error + ")"
	case o.Skipped:
		return text + " (skipped)"
	}
	return text
}

// CommandStatus is a command that runs or waits for its turn.
type CommandStatus struct {
	ID      string    `json:"id"`
	Command string    `json:"command"`
	Origin  string    `json:"origin"`
	By      string    `json:"by,omitempty"`
	Started time.Time `json:"started,omitzero"` // zero while it waits for its turn
	Line    string    `json:"line,omitempty"`   // the instruction that it executes
}

// CommandRun is what the history keeps of a command that has ended (AU-65).
type CommandRun struct {
	Command string        `json:"command"`
	Origin  Origin        `json:"origin"`
	By      string        `json:"by,omitempty"`
	Took    time.Duration `json:"took,omitempty"`
	Failed  bool          `json:"failed,omitempty"`
	Skipped bool          `json:"skipped,omitempty"` // some of its instructions, or all
}

// Result is how the last command of a rule or a job ended.
type Result struct {
	Command string    `json:"command"`
	At      time.Time `json:"at"`
	Ending  Ending    `json:"ending"`
	Reason  string    `json:"reason,omitempty"` // why it failed or was skipped
}

// Ending is the kind of a Result.
type Ending string

// The ways in which a command ends.
const (
	CommandDone      Ending = "done"
	CommandFailed    Ending = "failed"
	CommandSkipped   Ending = "skipped"
	CommandCancelled Ending = "cancelled"
)
