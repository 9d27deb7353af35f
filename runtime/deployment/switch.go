package deployment

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"sync"
	"time"

	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/bus/amqp"
	"github.com/roboconf/workbench/runtime/managerd"
)

// Next is the broker to which the agents of a deployment are switching (MS-90).
//
// It is stored before that broker is started. As long as no agent knows it, the next process can remove it. Once Told is set, agents may use it, so
// each later process runs both brokers until the last agent has switched.
type Next struct {
	Broker  string `json:"broker"`
	Address string `json:"address,omitempty"`
	Told    bool   `json:"told"`
}

// brokers are the brokers of a Site.
type brokers struct {
	here   netip.Addr     // address of this host that machines reach
	apart  string         // why they reach none; otherwise ""
	gone   chan struct{}  // closed when a broker that is needed ended by itself and cannot be started again
	quit   chan struct{}  // closed when no broker is needed any more
	moves  sync.WaitGroup // switches to another broker; they end with the manager
	guards sync.WaitGroup // watchers of brokers; they end with the brokers

	mu     sync.Mutex     // guards the fields below, and the record and the requests of the Site
	broker *runningBroker // in use
	next   *runningBroker // to which agents switch; nil if they do not
	lost   bool           // gone is closed
}

// close ends the brokers, after the end of the manager.
func (b *brokers) close(ctx context.Context) error {
	b.moves.Wait()
	b.mu.Lock()
	for _, c := range []*runningBroker{b.next, b.broker} {
		if c != nil {
			c.unneeded = true
		}
	}
	b.mu.Unlock()
	close(b.quit)
	var err error
	for _, c := range []*runningBroker{b.next, b.broker} {
		if c != nil {
			err = errors.Join(err, c.close(ctx))
		}
	}
	b.guards.Wait()
	return err
}

const (
	// answerWithin is how long an agent may take to switch before it is told again.
	answerWithin = 10 * time.Second
	// shortAbsence is how long the broker may be unavailable when everything is undeployed.
	shortAbsence = time.Second
	// switchTimeout is how long a user waits for agents that do not switch, because they may be away for long.
	switchTimeout = 30 * time.Second
)

// afterSwitch returns the deployment as it will be when its agents have switched.
func (f Record) afterSwitch() Record {
	f.Broker, f.Address, f.Next = f.Next.Broker, f.Next.Address, nil
	return f
}

// uses reports whether a deployment has a broker, or switches to it.
func (f Record) uses(broker string) bool {
	return f.Broker == broker || f.Next != nil && f.Next.Broker == broker
}

// Current returns the folder with its current record. A change of the broker modifies the record while the site runs.
func (s *Running) Current() Record {
	s.mu.Lock()
	defer s.mu.Unlock()
	f := s.Record
	f.Application = s.Application
	return f
}

// changeRecord changes the record, first on disk.
func (s *Running) changeRecord(change func(*Stored)) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	next := s.Record
	change(&next.Stored)
	if err := next.save(); err != nil {
		return err
	}
	s.Broker, s.Address, s.Next = next.Broker, next.Address, next.Next // the other fields are read without a lock
	s.Stored.Application, s.More, s.Joined, s.Accepted = next.Stored.Application, next.More, next.Joined, next.Accepted
	return nil
}

// currentBroker returns the broker in use.
func (s *Running) currentBroker() *runningBroker {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.broker
}

// openBrokers starts the broker of the deployment; both brokers if an earlier process ended during a switch.
func (s *Running) openBrokers(ctx context.Context) (err error) {
	if s.Next != nil && !s.Next.Told {
		if err := s.abandonSwitch(ctx, nil); err != nil {
			return err
		}
	}
	if s.broker, err = openBroker(ctx, s.Record, s.here, s.opt, s.log); err != nil {
		return err
	}
	s.watchBroker(s.broker)
	if s.Next == nil {
		return nil
	}
	if s.next, err = openBroker(ctx, s.afterSwitch(), s.here, s.opt, s.log); err != nil {
		return fmt.Errorf("go on to the broker %s, to which agents have gone: %w; when that cannot be mended, roboconf down takes everything away", s.Next.Broker, err)
	}
	s.watchBroker(s.next)
	return nil
}

// watchBroker restarts a broker that ended by itself while it is needed. If that fails, it closes gone.
func (s *Running) watchBroker(c *runningBroker) {
	l := c.current()
	if l == nil || l.ended == nil {
		return
	}
	begun := time.Now()
	s.guards.Go(func() {
		<-l.ended
		if !s.needsBroker(c) || l.stopping.Load() {
			return
		}
		if c.shortRuns++; time.Since(begun) > stableAfter {
			c.shortRuns = 0
		}
		if c.shortRuns < mostShortRuns && s.restartBroker(c, l) == nil {
			s.watchBroker(c)
			return
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		if !c.unneeded && !s.lost {
			s.lost = true
			close(s.gone)
		}
	})
}

const (
	// stableAfter is how long a broker must run to count as stable. A stable one is restarted any number of times.
	stableAfter = time.Minute
	// mostShortRuns limits the runs in a row that are shorter.
	mostShortRuns = 3
	// restartTimeout limits one start.
	restartTimeout = time.Minute
)

func (s *Running) needsBroker(c *runningBroker) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !c.unneeded
}

// restartBroker restarts a broker that ended by itself, with its data, at the same address.
func (s *Running) restartBroker(c *runningBroker, ended *brokerRun) error {
	ctx, cancel := context.WithTimeout(context.Background(), restartTimeout) // the context of the Site may have ended
	defer cancel()
	go func() {
		select {
		case <-s.quit:
			cancel()
		case <-ctx.Done():
		}
	}()
	s.announce("the broker ended by itself; starting it again")
	if err := c.forget(ctx, ended); err != nil {
		s.log.Warn("clear up after the broker", "error", err)
	}
	err := c.start(ctx)
	if err != nil {
		s.announce("the broker cannot be started again: " + err.Error())
	}
	return err
}

// resumeSwitch completes a switch that an earlier process began, then switches to the broker that the user chose.
func (s *Running) resumeSwitch(ctx context.Context) error {
	progress := s.opt.Progress
	if progress == nil {
		progress = func(string) {}
	}
	if s.next != nil {
		if err := s.forwardTexts(progress, func() error { return s.moveAgents(ctx, s.next) }); err != nil {
			return err
		}
	}
	if s.opt.Broker == "" {
		return nil
	}
	return s.UseBroker(ctx, s.opt.Broker, progress)
}

// UseBroker switches to another broker, see Options.Broker, while machines and recipes keep running (MS-90). The old one ends when the last agent has
// switched, which may be after the return, or in a later process. If it returns an error, the old one stays in use. progress receives progress.
func (s *Running) UseBroker(ctx context.Context, choice string, progress func(string)) error {
	if err := CheckBroker(choice); err != nil {
		return err
	}
	name := choice
	if !isOwn(choice) {
		name = withoutSecrets(choice)
	}
	name, err := suitableBroker(name, s.Machines, s.apart)
	if err != nil {
		return err
	}
	now := s.Current()
	if now.Next != nil && now.Next.Broker != name {
		return fmt.Errorf("use the broker %s: agents are still going from %s to %s; try again when that is over", name, now.Broker, now.Next.Broker)
	}
	if now.Next != nil || now.Broker == name {
		return nil
	}
	err = s.forwardTexts(progress, func() error { return s.switchTo(ctx, name, choice) })
	if err != nil {
		return fmt.Errorf("use the broker %s: %w; the deployment stays with %s", name, err, now.Broker)
	}
	return nil
}

// switchTo starts another broker, then moves the agents to it.
func (s *Running) switchTo(ctx context.Context, name, choice string) error {
	if err := s.awaitBroker(ctx, answerWithin); err != nil {
		return err
	}
	busy := false
	err := s.changeRecord(func(r *Stored) {
		if busy = r.Next != nil; !busy {
			r.Next = &Next{Broker: name}
		}
	})
	if err != nil {
		return err
	}
	if busy {
		return bus.ErrBusy
	}
	o := s.opt
	o.Broker, o.Progress = choice, s.announce
	next, err := openBroker(ctx, s.Current().afterSwitch(), s.here, o, s.log)
	if err != nil {
		return errors.Join(err, s.abandonSwitch(ctx, nil))
	}
	s.mu.Lock()
	s.next = next
	s.mu.Unlock()
	return s.moveAgents(ctx, next)
}

// awaitBroker waits until the manager is connected to the broker.
func (s *Running) awaitBroker(ctx context.Context, within time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		st := s.manager.Bus().State()
		if st.Status == bus.Ready {
			return nil
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return fmt.Errorf("the broker cannot be used, so nobody can ask the agents (%s)", cmp.Or(st.Reason, st.Status.String()))
		}
	}
}

// moveAgents moves the manager and all agents to the next broker. It returns when that is done, or when the rest may take long.
func (s *Running) moveAgents(ctx context.Context, next *runningBroker) error {
	over := make(chan error, 1)
	s.moves.Go(func() { over <- s.moveAll(ctx, next) })
	late := time.NewTimer(switchTimeout)
	defer late.Stop()
	select {
	case err := <-over:
		return err
	case <-late.C:
		return nil
	case <-ctx.Done(): // the switch continues without the caller
		return ctx.Err()
	}
}

func (s *Running) moveAll(ctx context.Context, next *runningBroker) error {
	told := s.Current().Next.Told
	_, err := s.manager.Switch(ctx, managerd.Other{
		Bus: s.busOpener(next), Broker: next.agents, Accounts: next.accounts, Within: answerWithin, Patient: true,
		Proved: func() error {
			if told {
				return nil
			}
			err := s.changeRecord(func(r *Stored) { r.Next = &Next{next.kind, next.settings.Addresses[0], true} })
			if told = err == nil; told {
				s.watchBroker(next)
			}
			return err
		},
	})
	switch {
	case err != nil && told: // the next process continues
		return err
	case err != nil:
		return errors.Join(err, s.abandonSwitch(context.WithoutCancel(ctx), next))
	}
	return s.finishSwitch(context.WithoutCancel(ctx), next)
}

// finishSwitch removes the old broker with its data. After a crash here, the next process finds both brokers in the record and repeats it.
func (s *Running) finishSwitch(ctx context.Context, next *runningBroker) error {
	s.mu.Lock()
	old, was := s.broker, s.Record
	s.broker, s.next = next, nil
	old.unneeded = true
	s.mu.Unlock()
	if err := errors.Join(old.close(ctx), removeBroker(ctx, was)); err != nil {
		s.log.Warn("end the old broker", "error", err)
	}
	s.announce(fmt.Sprintf("all agents use the broker %s; %s is not needed any more", next.kind, was.Broker))
	return s.changeRecord(func(r *Stored) { r.Broker, r.Address, r.Next = next.kind, next.settings.Addresses[0], nil })
}

// abandonSwitch removes a broker that no agent knows; c is nil if it does not run.
func (s *Running) abandonSwitch(ctx context.Context, c *runningBroker) error {
	ctx = context.WithoutCancel(ctx)
	var err error
	if c != nil {
		s.mu.Lock()
		c.unneeded, s.next = true, nil
		s.mu.Unlock()
		err = c.close(ctx)
	}
	err = errors.Join(err, removeBroker(ctx, s.Current().afterSwitch()))
	return errors.Join(err, s.changeRecord(func(r *Stored) { r.Next = nil }))
}

// removeBroker removes the data of a broker on this host. It does not run any more, or no process manages it.
func removeBroker(ctx context.Context, f Record) error {
	switch f.Broker {
	case Embedded:
		return os.RemoveAll(f.path("broker"))
	case Sidecar:
		return removeSidecar(ctx, f)
	case RabbitMQ:
		if err := stopRabbit(ctx, f); err != nil {
			return err
		}
		return os.RemoveAll(f.path("rabbitmq"))
	case Container:
		return removeRabbitContainer(ctx, f)
	}
	return changeSecrets(f, func(all *secrets) { delete(all.Brokers, f.Broker) })
}

func (s *Running) busOpener(c *runningBroker) bus.Opener {
	connect := c.connect
	if connect == nil {
		connect = s.faults.Connect
	}
	return amqp.Opener(amqp.Config{Settings: c.settings, VerifySender: c.accounts != nil, Connect: connect, Log: s.log})
}

// announce publishes a text as an event.
func (s *Running) announce(text string) { s.Feed().Publish(feed.Event{What: feed.Said, Text: text}) }

// forwardTexts passes the texts of events to tell while do runs.
func (s *Running) forwardTexts(progress func(string), do func() error) error {
	sub := s.Feed().Subscribe(0, 0)
	told := make(chan struct{})
	go func() {
		defer close(told)
		for e := range sub.Events {
			if e.What == feed.Said && e.Path == "" && e.Machine == "" {
				progress(e.Text)
			}
		}
	}()
	err := do()
	sub.Close()
	<-told
	return err
}

// UseBroker asks the manager of a deployment to switch to another broker, see Site.UseBroker.
func UseBroker(ctx context.Context, root, what, choice string, progress func(string)) error {
	f, err := (Host{Root: root}).Find(what)
	if err != nil {
		return err
	}
	if !isOwn(choice) { // the credentials may be in the environment of this process, files relative to it
		settings, err := parseBroker(choice)
		if err != nil {
			return err
		}
		choice = settings.URL()
	}
	return f.ask(ctx, postBroker, brokerQuery{choice}, func(part json.RawMessage) error {
		var words string
		if err := json.Unmarshal(part, &words); err != nil {
			return err
		}
		progress(words)
		return nil
	})
}
