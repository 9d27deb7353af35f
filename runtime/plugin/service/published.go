package service

import (
	"maps"
	"net/netip"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/plugin/relay"
)

// openPublishedPorts opens the ports that the engine of a lab publishes for the program. They stay open as long as the
// agent runs.
func (s *Supervisor) publish() error {
	s.mu.Lock()
	defer s.mu.Unlock()

	for port, own := range s.o.Held {
		if s.published[own] == nil {
			s.published[own] = &relay.Relay{}
		}

		at := netip.AddrPortFrom(netip.IPv4Unspecified(), own)
		if err := s.published[own].ListenBehind(&s.visitors, at, port); err != nil {
			return i18n.Errorf("relay the published port to %d: %w", port, err)
		}
	}

	return nil
}

func (s *Supervisor) services() []*service {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Values(s.watched))
}

// mayListen reports whether any service is running and is not known to be unready.
func (s *Supervisor) mayListen() bool {
	return slices.ContainsFunc(s.services(), func(v *service) bool {
		v.mu.Lock()
		defer v.mu.Unlock()
		return !v.exited() && v.state.State != agent.ServiceUnready
	})
}
