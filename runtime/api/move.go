package api

import (
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// These are the routes with which a client moves an environment from one place to another. A place is a server or a
// namespace of a cluster.
var (
	GetMove = route[None, MovePlace]("GET /v1/move", Admin, GatewayOnly|AnyHost,
		"The part that this place has in a move of the environment")
	PostMove = route[MoveRequest, Report]("POST /v1/move", Admin, Stream,
		"Takes one step of a move, with texts about the progress")
	GetMoveSettings = route[None, MoveSettings]("GET /v1/move/settings", Admin, 0,
		"The secrets, tokens and certificates that the new place needs, not encrypted")
	PostMoveInventory = withMedia("application/zstd", route[MoveID, Bytes]("POST /v1/move/inventory", Admin, GatewayOnly,
		"At the new place: the checksums of the files that it has received"))
	PostMoveExport = withMedia("application/zstd", route[MoveExport, Bytes]("POST /v1/move/export", Admin, GatewayOnly,
		"At the old place: the files that differ from the inventory in the body, not encrypted"))
	PostMoveImport = route[MoveImport, MoveCopy]("POST /v1/move/import", Admin, GatewayOnly,
		"At the new place: installs the export in the body, and compares the result with its checksums")
)

// MovePhase is how far one place has come in a move. It is empty for a place that takes part in none.
type MovePhase string

// These are the phases of the old place.
const (
	MoveLeaving  MovePhase = "leaving"  // it serves, but accepts no deployment
	MoveStopping MovePhase = "stopping" // it is stopping its programs
	MoveStopped  MovePhase = "stopped"  // nothing writes
	MoveRevoked  MovePhase = "revoked"  // it will not hand over the data that were copied, and waits to resume
	MoveResuming MovePhase = "resuming" // it is starting its programs again
	MoveLeft     MovePhase = "left"     // it has given the environment up for good
)

// These are the phases of the new place.
const (
	MoveArriving    MovePhase = "arriving"    // its data are incomplete or out of date
	MoveCopied      MovePhase = "copied"      // it has the data of the stopped old place
	MoveTrying      MovePhase = "trying"      // programs may run, without visitors and schedules
	MoveWithdrawing MovePhase = "withdrawing" // it is removing those programs
	MoveOpening     MovePhase = "opening"     // its data are the only valid ones
	MoveArrived     MovePhase = "arrived"     // it is an ordinary deployment
)

// MoveStep is what a client asks one place to do. Each step may be repeated.
type MoveStep string

// These are the steps of the old place.
const (
	MoveLeave    MoveStep = "leave"
	MoveStop     MoveStep = "stop"
	MoveRevoke   MoveStep = "revoke"
	MoveResume   MoveStep = "resume"
	MoveHandOver MoveStep = "handOver"
	MoveStay     MoveStep = "stay"
)

// These are the steps of the new place.
const (
	MoveArrive   MoveStep = "arrive"
	MoveTry      MoveStep = "try"
	MoveWithdraw MoveStep = "withdraw"
	MoveTakeOver MoveStep = "takeOver"
	MoveOpen     MoveStep = "open"
	MoveErase    MoveStep = "erase"
)

// Move is the state of a move at one of its two places.
type Move struct {
	ID    string    `json:"id,omitempty"` // the same at both places
	Phase MovePhase `json:"phase,omitempty"`
	Peer  string    `json:"peer,omitempty"` // the other place, for users
	// Attempt counts how often the old place has stopped. At the new place, it is the attempt that the data are from.
	Attempt int `json:"attempt,omitempty"`
	// Stopped is when the old place last began to refuse writes.
	Stopped time.Time `json:"stopped,omitzero"`
}

// MovePlace describes a place for a move.
type MovePlace struct {
	Move
	// Occupied is set if the place has the application or its volumes, and they have not come with an open move.
	Occupied bool `json:"occupied,omitempty"`
	// Addresses are the names or addresses at which visitors reach a place that the environment has arrived at.
	Addresses []string `json:"addresses,omitempty"`
}

// MoveID selects a move.
type MoveID struct {
	ID string `json:"id"`
}

// MoveRequest asks a place for a step.
type MoveRequest struct {
	ID string `json:"id"`
	// Step is leave, stop, revoke, resume, handOver or stay at the old place, and arrive, try, withdraw, takeOver, open
	// or erase at the new one.
	Step     MoveStep     `json:"step"`
	Peer     string       `json:"peer,omitempty"`    // for leave and arrive: the other place, for users
	Attempt  int          `json:"attempt,omitempty"` // for resume, handOver, try and takeOver
	Settings MoveSettings `json:"settings,omitzero"` // for arrive
}

// MoveSettings is what an environment has besides its files and its data.
type MoveSettings struct {
	Content []byte `json:"content,omitempty"` // only managers read it
	Tokens  []byte `json:"tokens,omitempty"`  // the digests of the tokens
}

// MoveExport asks the old place for its data. The body is the inventory of the new place.
type MoveExport struct {
	Body
	ID string `json:"id"`
	// LeaveBehind accepts that some data cannot be copied. Otherwise such data are reported with the code loses_data.
	LeaveBehind bool `json:"leaveBehind,omitempty"`
}

// MoveImport gives the new place its data. The body is the export of the old place.
type MoveImport struct {
	Body
	ID string `json:"id"`
	// LeaveBehind accepts that a cluster keeps no files outside of named volumes. Otherwise such files are reported
	// with the code loses_data.
	LeaveBehind bool `json:"leaveBehind,omitempty"`
}

// MoveCopy describes data that were installed and found equal to their originals.
type MoveCopy struct {
	Files   int         `json:"files"`
	Bytes   int64       `json:"bytes"`
	Sent    int64       `json:"sent"`              // how many of these bytes the new place did not have yet
	Omitted []i18n.Text `json:"omitted,omitempty"` // the data that stay behind
}
