package faults

import (
	"context"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/fault"
)

// stopBroker stops the broker for a fault. For a fault.StartBroker, it only checks that the broker is stopped.
func (s *Injector) stopBroker(ctx context.Context, f fault.Fault) error {
	_, isStart := f.(fault.StartBroker)
	switch isStopped := s.isActive(kindBroker, machineRef{}); {
	case isStart && isStopped:
		return nil
	case isStart:
		return i18n.Errorf("the broker runs already")
	case isStopped:
		return i18n.Errorf("the broker is stopped already; broker start ends that")
	}

	s.activate(kindBroker, machineRef{}, f.Fault(), "broker start")

	if err := s.options.StopBroker(ctx); err != nil {
		s.deactivate(kindBroker, machineRef{})
		return err
	}

	return nil
}

// restoreBroker starts the broker again, now or later, if the fault says so.
func (s *Injector) restoreBroker(ctx context.Context, f fault.Fault) error {
	switch f := f.(type) {
	case fault.StartBroker:
		return s.startBroker(ctx)
	case fault.RestartBroker:
		if f.Away == 0 {
			// The broker must come back even if the client disconnects.
			return s.startBroker(context.WithoutCancel(ctx))
		}
		s.scheduleBrokerStart(f.Away)
	}

	return nil
}

// startBroker starts the broker. If that fails, the fault stays active.
func (s *Injector) startBroker(ctx context.Context) error {
	s.cancelRestart()

	if err := s.options.StartBroker(ctx); err != nil {
		return i18n.Errorf("%w; broker start tries again", err)
	}

	s.deactivate(kindBroker, machineRef{})
	s.markBrokerReachable()
	s.options.OnEvent(feed.Event{What: feed.Said, Text: "the broker runs again"})

	return nil
}

// scheduleBrokerStart starts the broker after a delay, unless it is started earlier.
func (s *Injector) scheduleBrokerStart(away time.Duration) {
	// The context lasts as long as the fault.
	ctx, stay := context.WithCancel(context.Background())
	s.stopRestart = stay
	s.work.Go(func() {
		if retry.Sleep(ctx, away) != nil {
			return
		}

		s.injectMu.Lock()
		defer s.injectMu.Unlock()

		if ctx.Err() != nil {
			return
		}

		if err := s.startBroker(context.WithoutCancel(ctx)); err != nil {
			s.options.OnEvent(feed.Event{What: feed.Said, Text: i18n.Textf("the broker does not come back: %s", err)})
		}
	})
}

// cancelRestart cancels a scheduled start of the broker. The caller holds injectMu.
func (s *Injector) cancelRestart() {
	if s.stopRestart != nil {
		s.stopRestart()
		s.stopRestart = nil
	}
}

// BrokerStopped reports whether the broker is stopped by a fault.
func (s *Injector) BrokerStopped() bool { return s.isActive(kindBroker, machineRef{}) }
