package session

import "github.com/roboconf/workbench/simulator/visitor"

// Visit starts a simulated client that sends requests from now on, and returns it. It replaces any earlier client.
func (s *Session) Visit() *visitor.Visitor { return s.world.Visit() }

// AtRest reports whether nothing more will happen without a new operation.
func (s *Session) AtRest() bool { return s.world.AtRest() }

// Primaries returns the path of the primary of each cluster that has one.
func (s *Session) Primaries() (paths []string) {
	for _, c := range s.world.Clusters() {
		if c.Primary != "" {
			paths = append(paths, c.Primary)
		}
	}

	return paths
}
