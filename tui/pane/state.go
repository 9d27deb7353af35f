package pane

import (
	"strings"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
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
	look := Look{g.NotDeployed, t.Say(s.Word()), theme.StateNotDeployed}
	switch s {
	case lifecycle.Deploying, lifecycle.Starting, lifecycle.Stopping, lifecycle.Undeploying:
		look.Glyph, look.Role = g.Moving, theme.StateMoving
	case lifecycle.DeployedStopped:
		look.Glyph, look.Role = g.Stopped, theme.StateStopped
	case lifecycle.Unresolved:
		look.Glyph, look.Role = g.Unresolved, theme.StateUnresolved
	case lifecycle.WaitingForAncestor:
		look.Glyph, look.Role = g.Waiting, theme.StateWaiting
	case lifecycle.DeployedStarted:
		look.Glyph, look.Role = g.Started, theme.StateStarted
	case lifecycle.Problem:
		look.Glyph, look.Role = g.Problem, theme.StateProblem
	}
	return look
}

// LookAt returns the look of an instance. If its machine is unreachable, the last known state is not shown.
func LookAt(t *theme.Theme, s manager.Status) Look {
	look := LookOf(t, s.State)
	switch {
	case s.Unknown:
		return Look{t.Glyphs().Unsure, t.Say("not known"), theme.StateUnresolved}
	case s.Unreachable != nil && !s.Machine:
		return Look{t.Glyphs().Unreachable, t.Say("unreachable"), theme.StateProblem}
	case s.Job && s.State == lifecycle.DeployedStarted:
		look.Word = t.Say("done")
	case len(s.UsesUnreachable) > 0 && s.State == lifecycle.DeployedStarted:
		look.Glyph, look.Role = t.Glyphs().Unsure, theme.StateUnresolved
	}
	return look
}

// Doubt explains why a started instance may not work; "" if nothing indicates this.
func Doubt(s manager.Status) string {
	switch {
	case s.Unknown:
		return "its agent or the manager has not answered"
	case s.Unreachable != nil && !s.Machine:
		return "its machine " + s.Unreachable.Machine + " does not answer"
	case len(s.UsesUnreachable) > 0:
		return "uses an unreachable " + strings.Join(s.UsesUnreachable, ", ")
	}
	return ""
}

// Works reports whether an instance is started and reachable.
func Works(s manager.Status) bool {
	return s.State == lifecycle.DeployedStarted && s.Unreachable == nil && !s.Unknown
}

// LookNamed returns the look of a state by its name in a trace; "" is a removed instance.
func LookNamed(t *theme.Theme, name string) Look {
	s, err := lifecycle.ParseState(name)
	if err != nil {
		return Look{t.Glyphs().NotDeployed, t.Say("removed"), theme.Muted}
	}
	return LookOf(t, s)
}
