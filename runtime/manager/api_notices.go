package manager

import (
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/message"
)

// ChangeKind says how an application, a template or a target changed.
type ChangeKind uint8

// The kinds of changes (MG-70).
const (
	Born ChangeKind = iota
	Edited
	Deleted
	Damaged // could not be read at a restart; its data are kept unchanged (MG-53)
)

var changeNames = [...]string{"CREATED", "CHANGED", "DELETED", "DAMAGED"}

// String returns the name that notifications use (MG-71).
func (t ChangeKind) String() string { return changeNames[t] }

// Effects that notify users, the history and subscribers (MG-70). Nothing depends on them.
type (
	// AppChanged reports a change of an application as a whole: its description, bindings, graph or recipes.
	AppChanged struct {
		App    string
		Kind   ChangeKind
		Reason string // why it is damaged
		ID     string // of the Do that caused it, if any
	}
	// TemplateChanged reports a change of a template.
	TemplateChanged struct {
		Template TemplateID
		Kind     ChangeKind
		ID       string
	}
	// TargetChanged reports a change of a target. An edited target applies to machines that are created later
	// (MG-41).
	TargetChanged struct {
		Target string
		Kind   ChangeKind
		ID     string
	}
	// Output is a piece of what a recipe printed. It may arrive twice; its offset identifies it.
	Output struct {
		App, Machine string
		*message.RecipeOutput
		ID string
	}
	// Probed is an event that a probe reported. Each is delivered once.
	Probed struct {
		App, Machine string
		*message.ProbeEvent
		At time.Time // by the clock of the machine
	}
	// Ponged is the answer to a Ping.
	Ponged struct {
		App, Machine string
		*message.Pong
	}
	// Logged is a piece of the logs of an agent.
	Logged struct {
		App, Machine string
		*message.LogsChunk
	}
)

// DropApplication is an effect: delete the broker objects of a deleted application.
type DropApplication struct{ App string }

// Supply is an effect: an agent requests the content of files. For each file, its Chunks follow, or one Chunk with
// Missing (MS-65).
type Supply struct {
	App, Path string
	Items     []string // SHA-256
	// Offset and Length are those of message.BlobWant.
	Offset, Length int64
}

// Chunk is an event: a piece of a file for an agent.
type Chunk struct {
	App, Path string
	Data      *message.BlobChunk
}

// Restored is an event: a new process replayed the journal of an earlier one and continues. The manager repeats all
// open requests and queries every machine (LC-112, LC-113). (*Manager).Restored makes it.
type Restored struct{ settings settings }

// MissedHeartbeats describes a machine whose agent sends no heartbeats.
type MissedHeartbeats struct {
	App, Path string
	Missed    int // heartbeats
}

// HeartbeatTimeout is an event: the agents of some machines missed too many heartbeats (LC-94). Only JournalEvent
// returns it: heartbeats are not in the journal, so the result of a check is stored instead of the check.
type HeartbeatTimeout struct{ Machines []MissedHeartbeats }

// JournalEvent returns the event to append to the journal. It is ev, except for heartbeat checks, whose result is
// stored instead.
func JournalEvent(ev fsm.Event, effects []fsm.Effect) fsm.Event {
	for _, e := range effects {
		if l, ok := e.(HeartbeatTimeout); ok {
			return l
		}
	}
	return ev
}

// CheckFile is the kind of an Outside that writes nothing, but fails if commands may not write its file.
const CheckFile = "check-file"

// Effects and events of commands and rules.
type (
	// RuleRan is an effect: a rule reacted to an event. Its commands follow, unless it only observes.
	RuleRan struct {
		ID, App, Rule, Event, Instance string
		Observed                       bool
		Cause                          i18n.Text // Event for users; a sentence for a rule that scales
	}
	// Alarm is an effect: a rule, a job or a probe does not do its work, and a user should look at it. It comes once
	// for each cause.
	Alarm struct {
		App  string
		Text i18n.Text

		instance  string // that it is about; "" for none
		eventless bool   // it raises no rule.Alarm, because that could cause it again
		unsent    bool   // no channel gets it, for the same reason
	}
	// CommandBegan is an effect: it is the turn of a command of a user, a rule or a job, and its first instruction
	// follows.
	CommandBegan struct {
		ID, App, Command string
		Origin           Origin
		By               string // the rule, the job or the user
	}
	// CommandEnded is an effect: a command has ended (AU-65).
	CommandEnded struct {
		ID, App, Command string
		Origin           Origin
		By               string // the rule, the job, the calling command or the user
		Started          time.Time
		Took             time.Duration
		Error            i18n.Text // "" if it succeeded
		Cancelled        bool      // a user has ended it
		Skipped          bool      // it did not begin, for the reason in Error
		Lines            []Outcome
	}
	// Requested is an effect: a command requested an operation, which was accepted.
	Requested struct {
		ID, App string
		Op      Op
	}
	// Outside is an effect: execute an instruction that sends a message or writes a file, then report OutsideDone. Again
	// means that an earlier process may have done it already.
	Outside struct {
		ID, App, Kind string // of the instruction: email, webhook, write, append; or CheckFile, TestAlarm
		To            []string
		Text, File    string
		Again         bool
	}
	// OutsideDone is an event: the result of an Outside or of a Notify.
	OutsideDone struct {
		App, ID string
		Error   i18n.Text
		Partial bool // some recipients got the message in spite of the error
	}
)
