package manager

import (
	"time"

	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/message"
)

// ChangeKind says how an application, a template or a target changed.
type ChangeKind uint8

// The kinds of changes (MG-70).
const (
	Created ChangeKind = iota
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
		Reason string // why the application is damaged
		ID     string // id of the Do that caused the change, if any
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
	// Probed is an event that a probe reported. Each event is delivered once.
	Probed struct {
		App, Machine string
		*message.ProbeEvent
		At time.Time // time of the event by the clock of the machine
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
	Items     []string // SHA-256 digests of the files
	// Offset and Length have the same meaning as in message.BlobWant.
	Offset, Length int64
}

// Chunk is an event: a piece of a file for an agent.
type Chunk struct {
	App, Path string
	Data      *message.BlobChunk
}

// Restored is an event: a new process has replayed the journal of a previous process and continues its work. The
// manager repeats all open requests and queries every machine (LC-112, LC-113). (*Manager).Restored creates the event.
type Restored struct{ settings settings }

// MissedHeartbeats describes a machine whose agent sends no heartbeats.
type MissedHeartbeats struct {
	App, Path string
	Missed    int // number of missed heartbeats
}

// HeartbeatTimeout is an event: the agents of some machines missed too many heartbeats (LC-94). Only JournalEvent
// returns it: heartbeats are not in the journal, so the result of a check is stored instead of the check.
type HeartbeatTimeout struct{ Machines []MissedHeartbeats }

// JournalEvent returns the event to append to the journal. That is ev itself, except for a heartbeat check, whose
// result is stored instead.
func JournalEvent(ev fsm.Event, effects []fsm.Effect) fsm.Event {
	for _, e := range effects {
		if l, ok := e.(HeartbeatTimeout); ok {
			return l
		}
	}
	return ev
}
