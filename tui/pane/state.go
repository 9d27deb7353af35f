package pane

import (
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/tui/theme"
)

// StateStyle is the appearance of a state. Its glyph, its word and its colour each identify the state.
type StateStyle struct {
	Glyph, Word string
	Role        theme.Role
}

// StyleOf returns the appearance of a state.
func StyleOf(t *theme.Theme, s lifecycle.State) StateStyle {
	g := t.Glyphs()
	style := StateStyle{g.NotDeployed, t.Translate(s.Words()), theme.StateNotDeployed}
	switch s {
	case lifecycle.Deploying, lifecycle.Starting, lifecycle.Stopping, lifecycle.Undeploying:
		style.Glyph = g.Moving
		style.Role = theme.StateMoving
	case lifecycle.DeployedStopped:
		style.Glyph = g.Stopped
		style.Role = theme.StateStopped
	case lifecycle.Unresolved:
		style.Glyph = g.Unresolved
		style.Role = theme.StateUnresolved
	case lifecycle.WaitingForAncestor:
		style.Glyph = g.Waiting
		style.Role = theme.StateWaiting
	case lifecycle.DeployedStarted:
		style.Glyph = g.Started
		style.Role = theme.StateStarted
	case lifecycle.Problem:
		style.Glyph = g.Problem
		style.Role = theme.StateProblem
	}

	return style
}

// InstanceStyle returns the appearance of an instance. If its machine is unreachable, the last known state is not
// shown.
func InstanceStyle(t *theme.Theme, s manager.Status) StateStyle {
	style := StyleOf(t, s.State)
	g := t.Glyphs()
	style.Word = t.Translate(explain.Word(s))
	switch started := s.State == lifecycle.DeployedStarted; {
	case s.Unknown:
		style.Glyph = g.Unsure
		style.Role = theme.StateUnresolved
	case s.Unreachable != nil && !s.Machine:
		style.Glyph = g.Unreachable
		style.Role = theme.StateProblem
	case explain.IsFailing(s) && !s.State.Transitive(), RecipeFailed(s), JobRetries(s):
		style.Glyph = g.Problem
		style.Role = theme.StateProblem
	case len(s.Draining) > 0:
		style.Glyph = g.Moving
		style.Role = theme.StateMoving
	case started && explain.NeededUpgrade(s) != message.UpToDate:
		style.Glyph = g.Outdated
		style.Role = theme.Warning
	case started && len(s.UsesUnreachable) > 0:
		style.Glyph = g.Unsure
		style.Role = theme.StateUnresolved
	}

	return style
}

// JobRetries reports whether a job runs again after a failure.
func JobRetries(s manager.Status) bool {
	hasNextAttempt := s.Failure != nil && !s.Failure.Next.IsZero()
	return s.Job && s.State == lifecycle.Starting && hasNextAttempt
}

// Reason returns why an instance is in its current state, in the language of a theme. It returns "" if there is nothing
// to say.
func Reason(t *theme.Theme, p *explain.Present, s manager.Status) string {
	return t.TranslatePlain(p.Summary(s).Reason())
}

// IsWorking reports whether an instance is started and reachable, and has not failed.
func IsWorking(s manager.Status) bool {
	isObserved := s.Unreachable == nil && !s.Unknown
	return s.State == lifecycle.DeployedStarted && isObserved && !explain.IsFailing(s)
}

// StyleByName returns the appearance of a state, given its name in a trace. The empty name stands for a removed
// instance.
func StyleByName(t *theme.Theme, name string) StateStyle {
	s, err := lifecycle.ParseState(name)
	if err != nil {
		return StateStyle{t.Glyphs().NotDeployed, t.Translate("removed"), theme.Muted}
	}
	return StyleOf(t, s)
}
