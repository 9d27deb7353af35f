package pane

import (
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/tui/theme"
)

// Look is the appearance of a state. Its glyph, its word and its colour each identify the state.
type Look struct {
	Glyph, Word string
	Role        theme.Role
}

// LookOf returns the look of a state.
func LookOf(t *theme.Theme, s lifecycle.State) Look {
	g := t.Glyphs()
	look := Look{g.NotDeployed, t.Say(s.Words()), theme.StateNotDeployed}
	switch s {
	case lifecycle.Deploying, lifecycle.Starting, lifecycle.Stopping, lifecycle.Undeploying:
		look.Glyph = g.Moving
		look.Role = theme.StateMoving
	case lifecycle.DeployedStopped:
		look.Glyph = g.Stopped
		look.Role = theme.StateStopped
	case lifecycle.Unresolved:
		look.Glyph = g.Unresolved
		look.Role = theme.StateUnresolved
	case lifecycle.WaitingForAncestor:
		look.Glyph = g.Waiting
		look.Role = theme.StateWaiting
	case lifecycle.DeployedStarted:
		look.Glyph = g.Started
		look.Role = theme.StateStarted
	case lifecycle.Problem:
		look.Glyph = g.Problem
		look.Role = theme.StateProblem
	}
	return look
}

// LookAt returns the look of an instance. If its machine is unreachable, the last known state is not shown.
func LookAt(t *theme.Theme, s manager.Status) Look {
	look := LookOf(t, s.State)
	g := t.Glyphs()
	look.Word = t.Say(explain.Word(s))
	switch started := s.State == lifecycle.DeployedStarted; {
	case s.Unknown:
		look.Glyph = g.Unsure
		look.Role = theme.StateUnresolved
	case s.Unreachable != nil && !s.Machine:
		look.Glyph = g.Unreachable
		look.Role = theme.StateProblem
	case explain.Failing(s) && !s.State.Transitive(), RecipeFailed(s), JobRetries(s):
		look.Glyph = g.Problem
		look.Role = theme.StateProblem
	case len(s.Draining) > 0:
		look.Glyph = g.Moving
		look.Role = theme.StateMoving
	case started && explain.Needs(s) != message.UpToDate:
		look.Glyph = g.Outdated
		look.Role = theme.Warning
	case started && len(s.UsesUnreachable) > 0:
		look.Glyph = g.Unsure
		look.Role = theme.StateUnresolved
	}
	return look
}

// JobRetries reports whether a job runs again after a failure.
func JobRetries(s manager.Status) bool {
	return s.Job && s.State == lifecycle.Starting && s.Failure != nil && !s.Failure.Next.IsZero()
}

// Reason returns why an instance is in its state now, in the language of a theme; "" if there is nothing to say.
func Reason(t *theme.Theme, p *explain.Present, s manager.Status) string {
	return t.SayPlain(p.Summary(s).Reason())
}

// Works reports whether an instance is started and reachable, and has not failed.
func Works(s manager.Status) bool {
	return s.State == lifecycle.DeployedStarted && s.Unreachable == nil && !s.Unknown && !explain.Failing(s)
}

// LookNamed returns the look of a state by its name in a trace; "" is a removed instance.
func LookNamed(t *theme.Theme, name string) Look {
	s, err := lifecycle.ParseState(name)
	if err != nil {
		return Look{t.Glyphs().NotDeployed, t.Say("removed"), theme.Muted}
	}
	return LookOf(t, s)
}
