package session

import "github.com/roboconf/workbench/simulator/visitor"

// Visit starts a simulated client that sends requests from now on, and returns it. It replaces any earlier client.
func (s *Session) Visit() *visitor.Visitor { return s.world.Visit() }

// AtRest reports whether nothing more will happen without a new operation.
func (s *Session) AtRest() bool { return s.world.AtRest() }
