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
func (s *Supervisor) openPublishedPorts() error {
	s.mu.Lock()
	defer s.mu.Unlock()

	for port, own := range s.options.Held {
		if s.publishedRelays[own] == nil {
			s.publishedRelays[own] = &relay.Relay{}
		}

		at := netip.AddrPortFrom(netip.IPv4Unspecified(), own)
		if err := s.publishedRelays[own].ListenBehind(&s.publishedGate, at, port); err != nil {
			return i18n.Errorf("relay the published port to %d: %w", port, err)
		}
	}

	return nil
}

func (s *Supervisor) watchedServices() []*service {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Values(s.watched))
}

// mayListen reports whether any service is running and is not known to be unready.
func (s *Supervisor) mayListen() bool {
	return slices.ContainsFunc(s.watchedServices(), func(svc *service) bool {
		svc.mu.Lock()
		defer svc.mu.Unlock()
		return !svc.hasExited() && svc.state.State != agent.ServiceUnready
	})
}
