// Package movestate keeps the part that one place has in the move of an environment.
//
// The old place decides every move: it either resumes or hands over, and stores that before it answers. The client of a
// move stores nothing, see package workflow/move.
package movestate

import (
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
)

// These steps end the work that another step has begun. Clients do not send them.
const (
	Stopped   api.MoveStep = "stopped"
	Resumed   api.MoveStep = "resumed"
	Receive   api.MoveStep = "receive"
	Received  api.MoveStep = "received"
	Withdrawn api.MoveStep = "withdrawn"
	Opened    api.MoveStep = "opened"
	Erased    api.MoveStep = "erased"
)

type phases = []api.MovePhase

// transition is the effect of a step on a place that takes part in the move.
type transition struct {
	from phases
	to   api.MovePhase
	// needsAttempt is set if the step only applies to the data that its client has seen.
	needsAttempt bool
}

var transitions = map[api.MoveStep]transition{
	api.MoveStop:     {from: phases{api.MoveLeaving, api.MoveStopping, api.MoveStopped}, to: api.MoveStopping},
	Stopped:          {from: phases{api.MoveStopping}, to: api.MoveStopped},
	api.MoveRevoke:   {from: phases{api.MoveStopping, api.MoveStopped, api.MoveRevoked}, to: api.MoveRevoked},
	api.MoveResume:   {from: phases{api.MoveRevoked, api.MoveResuming}, to: api.MoveResuming, needsAttempt: true},
	Resumed:          {from: phases{api.MoveResuming}, to: api.MoveLeaving},
	api.MoveHandOver: {from: phases{api.MoveStopped, api.MoveLeft}, to: api.MoveLeft, needsAttempt: true},
	api.MoveStay:     {from: phases{api.MoveLeaving}},

	Receive:          {from: phases{api.MoveArriving, api.MoveCopied}, to: api.MoveArriving},
	Received:         {from: phases{api.MoveArriving}, to: api.MoveCopied},
	api.MoveTry:      {from: phases{api.MoveCopied, api.MoveTrying}, to: api.MoveTrying, needsAttempt: true},
	api.MoveWithdraw: {from: phases{api.MoveCopied, api.MoveTrying, api.MoveWithdrawing}, to: api.MoveWithdrawing},
	Withdrawn:        {from: phases{api.MoveWithdrawing}, to: api.MoveArriving},
	api.MoveTakeOver: {
		from: phases{api.MoveCopied, api.MoveTrying, api.MoveOpening}, to: api.MoveOpening, needsAttempt: true,
	},
	api.MoveOpen:  {from: phases{api.MoveOpening}, to: api.MoveOpening},
	Opened:        {from: phases{api.MoveOpening}, to: api.MoveArrived},
	api.MoveErase: {from: phases{api.MoveArriving, api.MoveCopied}, to: api.MoveArriving},
	Erased:        {from: phases{api.MoveArriving}},
}

// Advance returns the state of a place after a step, or an error if the place must not take that step.
func Advance(m api.Move, q api.MoveRequest) (api.Move, error) {
	t, isKnown := transitions[q.Step]

	switch {
	case q.ID == "":
		return m, api.ErrBadRequest.Errorf("the request names no move")
	case q.Step == api.MoveLeave:
		return join(m, q, api.MoveLeaving, m.Phase == "" || m.Phase == api.MoveArrived)
	case q.Step == api.MoveArrive:
		return join(m, q, api.MoveArriving, m.Phase == "" || m.Phase == api.MoveArrived || m.Phase == api.MoveLeft)
	case !isKnown:
		return m, api.ErrBadRequest.Errorf("%q is not a step of a move", q.Step)
	case m.ID != q.ID, !slices.Contains(t.from, m.Phase), t.needsAttempt && m.Attempt != q.Attempt:
		return m, ErrOvertaken
	case t.to == "":
		return api.Move{}, nil
	}

	if q.Step == api.MoveStop && m.Phase == api.MoveLeaving {
		m.Attempt++
	}
	if q.Step == Received {
		m.Attempt = q.Attempt
	}

	m.Phase = t.to
	return m, nil
}

// ErrOvertaken refuses a step that was right when its client last looked.
var ErrOvertaken = api.ErrRefused.Errorf("another command has continued or undone the move in the meantime")

// join returns the state of a place that begins its part in a move, or has begun it before.
func join(m api.Move, q api.MoveRequest, first api.MovePhase, isFree bool) (api.Move, error) {
	switch {
	case m.ID == q.ID && IsOld(m.Phase) == IsOld(first):
		return m, nil
	case m.ID == q.ID:
		return m, api.ErrRefused.Errorf("the environment already runs at that place; choose another one")
	case !isFree:
		return m, api.ErrRefused.Errorf("%s", Describe(m, "the environment"))
	}

	return api.Move{ID: q.ID, Phase: first, Peer: q.Peer}, nil
}

// IsOld reports whether a phase is one of the place that the environment leaves.
func IsOld(phase api.MovePhase) bool {
	return phase == api.MoveLeaving || phase == api.MoveResuming || IsFenced(phase)
}

// IsFenced reports whether the old place keeps all programs stopped in a phase.
func IsFenced(phase api.MovePhase) bool {
	return phase == api.MoveStopping || phase == api.MoveStopped || phase == api.MoveRevoked || phase == api.MoveLeft
}

// IsOpen reports whether a place is in the middle of a move, or has given its environment up.
func IsOpen(phase api.MovePhase) bool { return phase != "" && phase != api.MoveArrived }

// IsIncoming reports whether a phase is one of a new place that is not an ordinary deployment yet.
func IsIncoming(phase api.MovePhase) bool { return IsOpen(phase) && !IsOld(phase) }

// MayRun reports whether programs may be started in a phase.
func MayRun(phase api.MovePhase) bool {
	if IsIncoming(phase) {
		return phase == api.MoveTrying || phase == api.MoveOpening
	}

	return !IsFenced(phase)
}

// IsServing reports whether users, schedules and backups may act on the application in a phase.
func IsServing(phase api.MovePhase) bool { return !IsOpen(phase) || phase == api.MoveLeaving }

// Describe tells users why a place does not act as usual. It returns "" for a place that does.
func Describe(m api.Move, environment i18n.Text) i18n.Text {
	switch {
	case !IsOpen(m.Phase):
		return ""
	case m.Phase == api.MoveLeft:
		return i18n.Textf("%s has moved to %s, and only its old data are still here; to reach it, update the files "+
			"in .roboconf, for example with git pull", environment, m.Peer)
	case IsOld(m.Phase):
		return i18n.Textf("%s is being moved to %s; finish or undo that with roboconf env move, in the folder where "+
			"it was begun", environment, m.Peer)
	}

	return i18n.Textf("%s is being moved here from %s; finish or undo that with roboconf env move, in the folder "+
		"where it was begun", environment, m.Peer)
}
