package brokers

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/managerd"
)

// Next is the broker to which the agents of a deployment are switching (MS-90).
//
// It is stored before that broker is started. As long as no agent knows it, the next process can remove it. Once Told
// is set, agents may use it, so each later process runs both brokers until the last agent has switched.
type Next struct {
	Broker  Choice `json:"broker"`
	Address string `json:"address,omitempty"`
	Told    bool   `json:"told"`
}

const (
	// answerTimeout is how long an agent may take to switch before it is told again.
	answerTimeout = 10 * time.Second
	// switchTimeout is how long a user waits for agents that do not switch, because they may be unreachable for a long
	// time.
	switchTimeout = 30 * time.Second
)

// Resume completes a switch that an earlier process began, then switches to the broker that the user chose.
func (s *Set) Resume(ctx context.Context) error {
	if s.next != nil {
		if err := s.forwardAnnouncements(s.cfg.Progress,
			func() error { return s.moveAgents(ctx, s.next) }); err != nil {
			return err
		}
	}

	if s.cfg.Choice == "" {
		return nil
	}

	return s.Switch(ctx, s.cfg.Choice, s.cfg.Progress)
}

// Switch moves the deployment to another broker while machines and recipes keep running (MS-90). The old broker stops
// when the last agent has switched, which may happen after Switch returns, or in a later process. After an error, the
// old broker stays in use.
func (s *Set) Switch(ctx context.Context, choice Choice, progress func(i18n.Text)) error {
	if err := choice.Check(); err != nil {
		return api.ErrBadRequest.Errorf("%w", err)
	}

	name, err := choice.Redacted().For(s.cfg.Network)
	if err != nil {
		return err
	}

	state, _ := s.current()
	if state.Next != nil && state.Next.Broker != name {
		return i18n.Errorf("use the broker %s: agents are still going from %s to %s; try again when that is over",
			name, state.Broker, state.Next.Broker)
	}

	if state.Next != nil || state.Broker == name {
		return nil
	}

	if err := s.forwardAnnouncements(progress, func() error { return s.switchTo(ctx, name, choice) }); err != nil {
		return i18n.Errorf("use the broker %s: %w; the deployment stays with %s", name, err, state.Broker)
	}

	return nil
}

// switchTo starts another broker, then moves the agents to it.
func (s *Set) switchTo(ctx context.Context, name, choice Choice) error {
	if err := s.Await(ctx, answerTimeout); err != nil {
		return err
	}

	busy := false
	err := s.updateState(func(st *State) {
		busy = st.Next != nil
		if !busy {
			st.Next = &Next{Broker: name}
		}
	})
	if err != nil {
		return err
	}
	if busy {
		return bus.ErrBusy
	}

	cfg := s.cfg
	cfg.Choice = choice
	cfg.Progress = cfg.Announce

	next, err := cfg.openBroker(ctx, name, "")
	if err != nil {
		return errors.Join(err, s.abandonSwitch(ctx))
	}

	s.mu.Lock()
	s.next = next
	s.mu.Unlock()

	return s.moveAgents(ctx, next)
}

// Await waits until the manager is connected to the broker.
func (s *Set) Await(ctx context.Context, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	var st bus.State
	isReady := retry.Poll(ctx, 20*time.Millisecond, func() bool {
		st = s.manager.Bus().State()
		return st.Status == bus.Ready
	})
	if !isReady {
		reason := cmp.Or(i18n.Raw(st.Reason), st.Status.Label())
		return i18n.Errorf("the broker cannot be used, so nobody can ask the agents (%s)", reason)
	}

	return nil
}

// moveAgents moves the manager and all agents to the next broker. After switchTimeout, it returns nil and the switch
// continues in the background.
func (s *Set) moveAgents(ctx context.Context, next *broker) error {
	done := make(chan error, 1)
	s.switches.Go(func() { done <- s.runSwitch(ctx, next) })
	select {
	case err := <-done:
		return err
	case <-time.After(switchTimeout):
		return nil
	case <-ctx.Done(): // The switch continues without the caller.
		return ctx.Err()
	}
}

// runSwitch performs the switch, then removes the old broker. If it fails before agents were told, it removes the next
// broker instead.
func (s *Set) runSwitch(ctx context.Context, next *broker) error {
	state, _ := s.current()
	told := state.Next.Told
	_, err := s.manager.Switch(ctx, managerd.NewBroker{
		Bus:      s.opener(next),
		Broker:   next.agentSettings,
		Accounts: next.accounts,
		Within:   answerTimeout,
		Patient:  true,
		Proved: func() error {
			if told {
				return nil
			}

			err := s.updateState(func(st *State) { st.Next = &Next{next.kind, next.address(), true} })
			told = err == nil
			if told {
				s.watch(next)
			}

			return err
		},
	})

	switch {
	case err != nil && told: // The next process continues the switch.
		return err
	case err != nil:
		return errors.Join(err, s.abandonSwitch(ctx))
	}

	return s.finishSwitch(context.WithoutCancel(ctx), next)
}

// finishSwitch removes the old broker with its data. After a crash here, the next process finds both brokers and
// repeats this step.
func (s *Set) finishSwitch(ctx context.Context, next *broker) error {
	s.mu.Lock()
	old := s.broker
	s.broker = next
	s.next = nil
	s.mu.Unlock()

	if err := errors.Join(old.close(ctx), s.cfg.Drivers.removeBroker(ctx, s.cfg.Deployment, old.kind)); err != nil {
		s.cfg.Log.Warn("end the old broker", "error", err)
	}

	s.cfg.Announce(i18n.Textf("all agents use the broker %s; %s is not needed any more", next.kind, old.kind))
	return s.updateState(func(st *State) { *st = State{Broker: next.kind, Address: next.address()} })
}

// abandonSwitch removes the next broker, which no agent knows yet.
func (s *Set) abandonSwitch(ctx context.Context) error {
	ctx = context.WithoutCancel(ctx)

	s.mu.Lock()
	next := s.next
	kind := s.state.Next.Broker
	s.next = nil
	s.mu.Unlock()

	return errors.Join(next.close(ctx), s.cfg.Drivers.removeBroker(ctx, s.cfg.Deployment, kind),
		s.updateState(func(st *State) { st.Next = nil }))
}

// forwardAnnouncements passes the announcements of the manager to progress while do runs.
func (s *Set) forwardAnnouncements(progress func(i18n.Text), do func() error) error {
	sub := s.manager.Feed().Subscribe(0, 0)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for e := range sub.Events {
			if e.What == feed.Said && e.Path == "" && e.Machine == "" {
				progress(e.Text)
			}
		}
	}()

	err := do()
	sub.Close()
	<-done

	return err
}
