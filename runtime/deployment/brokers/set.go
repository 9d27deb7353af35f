package brokers

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/managerd"
)

// Config configures the brokers of a deployment.
type Config struct {
	Deployment
	Drivers  Drivers
	Network  Network
	Choice   Choice            // the user's choice, or "" to keep the stored one
	Save     func(State) error // stores the state before it is used
	Secret   func(name string) (string, error)
	Progress func(i18n.Text) // receives the progress of a start
	Announce func(i18n.Text) // publishes a text as an event of the manager
	Log      *slog.Logger
}

// Set holds the broker of a running deployment, and a second broker during a switch.
type Set struct {
	cfg      Config
	manager  *managerd.Manager
	dial     DialFunc      // connects the manager through its link for fault injection
	gone     chan struct{} // see Gone
	goneOnce sync.Once
	quit     chan struct{}  // closed when no broker is needed any more
	switches sync.WaitGroup // These goroutines stop with the manager.
	watchers sync.WaitGroup // These goroutines stop with the brokers.

	mu     sync.Mutex
	state  State
	broker *broker // the broker in use
	next   *broker // the broker to which agents are switching, or nil
}

// Open starts the broker of a deployment. It starts both brokers if an earlier process exited during a switch.
func Open(ctx context.Context, cfg Config, stored State) (*Set, error) {
	s := &Set{cfg: cfg, state: stored, gone: make(chan struct{}), quit: make(chan struct{})}
	if err := s.openBrokers(ctx); err != nil {
		return nil, errors.Join(err, s.Close(context.WithoutCancel(ctx)))
	}
	return s, nil
}

// openBrokers opens and watches the stored broker, and also the next broker if a switch is under way. It abandons a
// switch that no agent was told about, and saves the address of the broker if it has changed.
func (s *Set) openBrokers(ctx context.Context) (err error) {
	if err := s.adaptToNetwork(); err != nil {
		return err
	}

	if s.state.Next != nil && !s.state.Next.Told {
		if err := s.abandonSwitch(ctx); err != nil {
			return err
		}
	}

	s.broker, err = s.cfg.openBroker(ctx, s.state.Broker, s.state.Address)
	if err != nil {
		return err
	}

	s.watch(s.broker)

	if next := s.state.Next; next != nil {
		s.next, err = s.cfg.openBroker(ctx, next.Broker, next.Address)
		if err != nil {
			return i18n.Errorf("switch to the broker %s, which the agents already use: %w; if that cannot be "+
				"fixed, roboconf down removes everything", next.Broker, err)
		}
		s.watch(s.next)
	}

	if s.state.Address == s.broker.address() {
		return nil
	}

	return s.updateState(func(st *State) { st.Address = s.broker.address() })
}

// adaptToNetwork replaces the embedded broker of a new deployment with a sidecar if its machines cannot reach this
// host.
func (s *Set) adaptToNetwork() error {
	apart := s.cfg.Network.Apart
	fit, err := s.state.Broker.For(s.cfg.Network)
	switch {
	case err != nil || fit == s.state.Broker:
		return err
	case s.state.Address != "" || s.state.Next != nil: // The machines already know its address.
		return i18n.Errorf("start the broker %s: the machines that know it do not reach it: %s; "+
			"use the engine that they were made with, or roboconf down first", s.state.Broker, apart)
	}

	s.cfg.Progress(i18n.Textf("the broker runs in a container beside the machines: %s", apart))
	return s.updateState(func(st *State) { st.Broker = fit })
}

// updateState applies a change to the state. It saves the result before it updates the state in memory.
func (s *Set) updateState(change func(*State)) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	next := s.state
	change(&next)
	if err := s.cfg.Save(next); err != nil {
		return err
	}

	s.state = next
	return nil
}

// current returns the state and the broker in use.
func (s *Set) current() (State, *broker) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state, s.broker
}

// OpenManager opens the manager on the broker in use. The manager connects with dial, unless the broker has its own way
// to connect.
func (s *Set) OpenManager(ctx context.Context, c managerd.Config, dial DialFunc) (_ *managerd.Manager, err error) {
	s.dial = dial
	c.Bus = s.opener(s.broker)
	c.Broker = s.broker.agentSettings
	c.Accounts = s.broker.accounts
	c.Switchable = true
	s.manager, err = managerd.Open(ctx, c)

	return s.manager, err
}

func (s *Set) opener(b *broker) bus.Opener {
	c := Connection{Settings: b.settings, Dial: b.dial, VerifySender: b.accounts != nil, Log: s.cfg.Log}
	if c.Dial == nil {
		c.Dial = s.dial
	}
	return s.cfg.Drivers.Opener(c)
}

// Agents returns the settings with which agents connect to the broker in use.
func (s *Set) Agents() bus.Settings {
	_, b := s.current()
	return b.agentSettings
}

// Linked reports whether the broker at an address is a managed broker that clients reach through the fault injection
// links of this process.
func (s *Set) Linked(address string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	linked := func(b *broker) bool { return b != nil && b.kind.Own() && b.dial == nil && b.address() == address }
	return linked(s.broker) || linked(s.next)
}

// Letters lists, shows, replays or purges the dead letters on the broker in use, as q asks. It returns the letters that
// were listed or shown, or the number that were replayed or purged.
func (s *Set) Letters(ctx context.Context, q api.LetterRequest) (api.Letters, error) {
	_, b := s.current()
	return s.cfg.Drivers.DeadLetters(ctx, Connection{Settings: b.settings, Dial: b.dial}, s.cfg.Domain, q)
}

// Stop stops the broker as an injected fault. It fails for an external broker, and during a switch.
func (s *Set) Stop(ctx context.Context) error {
	st, b := s.current()
	if b.driver == nil {
		return i18n.Errorf("%s is somebody else's broker: it is stopped and started where it runs", st.Broker)
	}

	if st.Next != nil {
		return i18n.Errorf("agents are still going from the broker %s to %s; try again when that is over",
			st.Broker, st.Next.Broker)
	}

	if err := b.stop(ctx, b.currentProcess()); err != nil {
		// The broker counts as stopped, whatever the error is.
		s.cfg.Log.Warn("stop the broker", "error", err)
	}

	return nil
}

// Start starts a stopped broker again.
func (s *Set) Start(ctx context.Context) error {
	_, b := s.current()
	if err := b.restart(ctx); err != nil {
		return err
	}

	s.watch(b)
	return nil
}

// Gone returns a channel that is closed when a managed broker has exited unexpectedly and cannot be restarted.
func (s *Set) Gone() <-chan struct{} { return s.gone }

// Close stops the brokers. The manager must be closed first.
func (s *Set) Close(ctx context.Context) error {
	s.switches.Wait()
	close(s.quit)
	defer s.watchers.Wait()
	return errors.Join(s.next.close(ctx), s.broker.close(ctx))
}

const (
	// stableAfter is how long a broker must run to count as stable. A stable broker is restarted any number of times.
	stableAfter = time.Minute
	// maxShortRuns limits the consecutive runs that are shorter than stableAfter.
	maxShortRuns = 3
	// restartTimeout limits one restart.
	restartTimeout = time.Minute
)

// watch starts a goroutine that restarts a broker if it exits unexpectedly while it is needed. If that fails, it closes
// s.gone.
func (s *Set) watch(b *broker) {
	p := b.currentProcess()
	if p == nil || p.Ended == nil {
		return
	}

	begun := time.Now()
	s.watchers.Go(func() {
		<-p.Ended

		if !s.isNeeded(b) || b.currentProcess() != p { // The broker was stopped on purpose.
			return
		}

		b.shortRuns++
		if time.Since(begun) > stableAfter {
			b.shortRuns = 0
		}

		if b.shortRuns < maxShortRuns && s.restartExited(b, p) == nil {
			s.watch(b)
		} else if s.isNeeded(b) {
			s.goneOnce.Do(func() { close(s.gone) })
		}
	})
}

func (s *Set) isNeeded(b *broker) bool {
	select {
	case <-s.quit:
		return false
	default:
		return !b.isClosed.Load()
	}
}

// restartExited cleans up after a broker that exited unexpectedly, and starts it again.
func (s *Set) restartExited(b *broker, ended *Process) error {
	ctx, cancel := context.WithTimeout(context.Background(), restartTimeout)
	defer cancel()

	go func() {
		select {
		case <-s.quit:
			cancel()
		case <-ctx.Done():
		}
	}()

	s.cfg.Announce("the broker exited unexpectedly; starting it again")

	if err := b.stop(ctx, ended); err != nil {
		s.cfg.Log.Warn("clear up after the broker", "error", err)
	}

	err := b.restart(ctx)
	if err != nil {
		s.cfg.Announce(i18n.Textf("the broker cannot be started again: %s", err))
	}

	return err
}
