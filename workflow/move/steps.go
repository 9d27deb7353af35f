// Package move moves an environment from one place to another.
//
// A client stores nothing about a move but the files of the environment. It asks both places how far they have come,
// derives the next step from that, and takes it. It can therefore be killed at any time, and another one continues.
//
// These rules hold at every moment:
//
//   - The new place starts no program before it has a compared copy of the stopped old place.
//   - It accepts no visitor, and runs no schedule, before the old place has handed over.
//   - The old place either resumes or hands over. After a handover, it never runs the application again.
package move

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
)

// Step is one action of a client. Each may be interrupted and repeated.
type Step string

// These are the steps of a move, in their usual order.
const (
	Check    Step = "check"     // make sure that the old place runs the files of the project
	Switch   Step = "switch"    // make the files of the environment name the new place
	Announce Step = "announce"  // make the old place refuse deployments
	Prepare  Step = "prepare"   // set the new place up, with images and secrets
	Rehearse Step = "rehearse"  // copy and compare the data while the application runs
	Stop     Step = "stop"      // stop everything that writes, behind the maintenance page
	Copy     Step = "copy"      // copy what has changed, and compare all data
	Admit    Step = "admit"     // allow the new place to start programs
	Start    Step = "start"     // deploy at the new place
	HandOver Step = "hand-over" // make the old place give up; this cannot be undone
	TakeOver Step = "take-over" // tell the new place about that
	Open     Step = "open"      // let visitors and schedules in
	Finish   Step = "finish"    // record in the files that the move is complete
)

// These are the steps back, in their order.
const (
	Revoke   Step = "revoke"   // make sure that no client can hand over any more
	Withdraw Step = "withdraw" // remove the programs at the new place, and keep it from starting any
	Resume   Step = "resume"   // serve at the old place again
	Erase    Step = "erase"    // remove the data and the secrets from the new place
	Stay     Step = "stay"     // make the old place accept deployments again
	Restore  Step = "restore"  // restore the files of the environment
)

// Facts are what a client has just found out about a move.
type Facts struct {
	// Switched is set if the files of the environment name the new place.
	Switched bool
	// Old and New are the states of the two places. They are zero for a place that does not know of this move.
	Old, New api.Move
	// Exposed is set if clients could reach a program at the new place without passing the maintenance page.
	Exposed bool
}

// Done lists the steps that this client has taken, for those that no place remembers.
type Done map[Step]bool

// Record notes that a step has succeeded.
func (d Done) Record(step Step) {
	d[step] = true

	if step == Withdraw || step == Copy {
		delete(d, Start)
	}
}

// Next returns the step that brings a move forward. Finish is the last one.
func Next(f Facts, done Done) Step {
	switch {
	case f.New.Phase == api.MoveArrived:
		return Finish
	case f.New.Phase == api.MoveOpening && done[Start]:
		return Open
	case f.New.Phase == api.MoveOpening:
		return Start
	case f.Old.Phase != api.MoveLeft && !done[Check]:
		return Check
	case !f.Switched:
		return Switch
	case f.Old.Phase == "":
		return Announce
	case f.hasFinalCopy():
		return nextWithFinalCopy(f, done)
	case f.isGoingBack():
		return Back(f, done)
	case f.newMayRun():
		return Withdraw
	case !done[Prepare] || f.New.Phase == "":
		return Prepare
	case f.Old.Phase == api.MoveLeaving && !done[Rehearse]:
		return Rehearse
	case f.Old.Phase == api.MoveLeaving, f.Old.Phase == api.MoveStopping:
		return Stop
	}

	return Copy
}

// nextWithFinalCopy returns the next step once the new place has all data. The application is tried there before the
// old place gives up, unless clients could then write to it.
func nextWithFinalCopy(f Facts, done Done) Step {
	switch {
	case f.Old.Phase == api.MoveLeft:
		return TakeOver
	case f.Exposed, f.New.Phase == api.MoveTrying && done[Start]:
		return HandOver
	case f.New.Phase == api.MoveCopied:
		return Admit
	}

	return Start
}

// hasFinalCopy reports whether the new place has the data of the old one, which has not run since.
func (f Facts) hasFinalCopy() bool {
	isStopped := f.Old.Phase == api.MoveStopped || f.Old.Phase == api.MoveLeft
	isCopied := f.New.Phase == api.MoveCopied || f.New.Phase == api.MoveTrying

	return isStopped && isCopied && f.New.Attempt == f.Old.Attempt
}

// newMayRun reports whether the new place may run programs on data that can still be discarded.
func (f Facts) newMayRun() bool {
	return f.New.Phase == api.MoveTrying || f.New.Phase == api.MoveWithdrawing
}

// IsHandedOver reports whether the move can no longer be undone.
func (f Facts) IsHandedOver() bool {
	return f.Old.Phase == api.MoveLeft || f.New.Phase == api.MoveOpening || f.New.Phase == api.MoveArrived
}

// IsPaused reports whether the old place has stopped serving, and could serve again.
func (f Facts) IsPaused() bool {
	return f.Old.Phase == api.MoveStopping || f.Old.Phase == api.MoveStopped || f.isGoingBack()
}

// isGoingBack reports whether the old place has decided to serve again.
func (f Facts) isGoingBack() bool {
	return f.Old.Phase == api.MoveRevoked || f.Old.Phase == api.MoveResuming
}

// Back returns the step that undoes a move which is not handed over. Restore is the last one.
//
// The old place is asked first, because another client may be about to start the new one. That client then fails
// before the old place runs again.
func Back(f Facts, done Done) Step {
	switch {
	case f.IsPaused() && !f.isGoingBack():
		return Revoke
	case f.newMayRun(), f.New.Phase == api.MoveCopied:
		return Withdraw
	case f.IsPaused():
		return Resume
	case !done[Erase]:
		return Erase
	case f.Old.Phase != "":
		return Stay
	}

	return Restore
}

// Title tells users what a step does.
func (s Step) Title() i18n.Text { return titles[s] }

var titles = map[Step]i18n.Text{
	Check:    "checking that these files are what is deployed",
	Switch:   "writing the files for the new place",
	Announce: "blocking deployments at the old place",
	Prepare:  "preparing the new place",
	Rehearse: "copying the data while the application runs",
	Stop:     "stopping the application at the old place",
	Copy:     "copying the last changes",
	Admit:    "allowing the new place to start",
	Start:    "starting the application at the new place",
	HandOver: "closing the old place for good",
	TakeOver: "making the new place the only one",
	Open:     "opening the new place to visitors and schedules",
	Finish:   "updating the files",
	Revoke:   "calling off the handover",
	Withdraw: "stopping the application at the new place",
	Resume:   "starting the application at the old place again",
	Erase:    "removing the copy from the new place",
	Stay:     "allowing deployments at the old place again",
	Restore:  "restoring the files",
}
