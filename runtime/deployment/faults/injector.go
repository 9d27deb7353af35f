// Package faults injects the faults of scenarios into real machines.
//
// Agents reach the broker through links, which are TCP proxies that this package can disturb. Faults of machines are
// injected by their target. A fault lasts until a user ends it, or until the process that injected it exits.
package faults

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/proxy"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/target"
)

// Options configure an Injector.
type Options struct {
	// Ours reports whether the broker at an address belongs to the deployment. Only such brokers are reached through
	// links.
	Ours func(address string) bool
	// File is the file that stores the link addresses that agents have received.
	File string
	// Machines returns the existing machines, outer ones first.
	Machines func() ([]Machine, error)
	// StopBroker stops the broker of the deployment, which keeps its data, or returns why that is not possible.
	// StartBroker starts it again.
	StopBroker, StartBroker func(ctx context.Context) error
	// OnEvent receives events about faults that begin or end.
	OnEvent func(feed.Event)
}

// Machine is an existing machine with its handler.
type Machine struct {
	target.Handler
	target.Spec
	Ending bool // The machine is being undeployed, so its faults are not undone.
}

// Injector injects faults into the machines of one deployment. Its methods may be called from any goroutine.
type Injector struct {
	o     Options
	doing sync.Mutex // serializes the injection of faults
	work  sync.WaitGroup
	// stopRestart cancels a scheduled start of the broker, and is nil if there is none. injectMu guards it.
	stopRestart context.CancelFunc

	// mu guards the fields below. It is never held during calls to other packages.
	mu     sync.Mutex
	active map[subject]api.Fault
	wrong  map[machineRef]proxy.Trouble // the faults of the links, by machine
	links  []*link
	slow   map[machineRef]*slowdown
	gone   map[target.Key]bool // machines that a fault destroyed; the manager may not know yet
	back   time.Time           // when the manager could last reach its broker again after a fault
}

// machineRef identifies a machine of an application. The zero value stands for all machines and the broker.
type machineRef struct{ app, path string }

// refOrAll returns the reference to a machine, or the zero value if path is empty.
func placeOf(app, path string) machineRef {
	if path == "" {
		return machineRef{}
	}
	return machineRef{app, path}
}

// ref returns the reference to the machine.
func (m Machine) at() machineRef { return machineRef{m.Key.App, m.Key.Scope} }

// isWithin reports whether a machine is the same as other, or is nested inside it.
func (p machineRef) in(other machineRef) bool {
	return p.app == other.app && (p.path == other.path || strings.HasPrefix(p.path, other.path+"/"))
}

// faultKey identifies an active fault by its kind and its machine.
type subject struct {
	what string
	machineRef
}

const (
	down   = "down"   // an agent that a fault stopped
	paused = "paused" // a suspended machine
	slow   = "slow"
	ended  = "broker" // the stopped broker, which has no path
	// The kind of a link fault is its verb.
	cut, drop, delay, limit = "partition", "drop", "delay", "limit"
)

// Do injects a fault into an application. An error says why that is not possible.
func (s *Injector) Do(ctx context.Context, app string, f fault.Fault) error {
	s.doing.Lock()
	defer s.doing.Unlock()

	if err := s.do(ctx, app, f); err != nil {
		return i18n.Errorf("%s: %w", f.Fault(), err)
	}

	s.o.OnEvent(feed.OfFault(fault.Words(f)))

	if err := s.restoreBroker(ctx, f); err != nil {
		return i18n.Errorf("%s: %w", f.Fault(), err)
	}

	return nil
}

// injectFault dispatches a fault to the code for its type.
func (s *Injector) do(ctx context.Context, app string, f fault.Fault) error {
	switch f := f.(type) {
	case fault.Stop:
		if s.holds(paused, machineRef{app, f.Machine}) {
			return i18n.Errorf("it stands still; heal it first")
		}
		return s.endAgent(ctx, machineRef{app, f.Machine}, "halt", target.EndAgent)

	case fault.Kill:
		return s.endAgent(ctx, machineRef{app, f.Machine}, "kill", target.KillAgent)

	case fault.Crash:
		if m, found := s.hostOf(machineRef{app, f.Machine}); found {
			return killService(ctx, m, f.Machine)
		}
		return s.withInner(machineRef{app, f.Machine}, func(m Machine) error {
			return s.end(ctx, m.at(), "crash", target.PowerOff)
		})

	case fault.Destroy:
		return s.withInner(machineRef{app, f.Machine}, func(m Machine) error { return s.destroy(ctx, m) })

	case fault.Evict:
		return s.withInner(machineRef{app, f.Machine}, func(m Machine) error { return evict(ctx, m) })

	case fault.Wipe, fault.Split:
		return i18n.Errorf("only a simulation can do that; in a cluster, evict gives a machine an empty disk")

	case fault.Pause:
		return s.withInner(machineRef{app, f.Machine}, func(m Machine) error { return s.pause(ctx, m) })

	case fault.Heal:
		return s.heal(ctx, machineRef{app, f.Machine})

	case fault.Slow:
		return s.slowDown(ctx, machineRef{app, f.Path}, f.Factor)

	case fault.StopBroker, fault.StartBroker, fault.RestartBroker:
		return s.stopBroker(ctx, f)

	case fault.Fail:
		return i18n.Errorf("recipes of real machines fail by themselves: the simulation alone can make them")

	case fault.Duplicate:
		return i18n.Errorf("a broker repeats only what was not confirmed: " +
			"reset breaks a connection in the middle of that")
	}

	return s.changeLinks(ctx, app, f)
}

// machines returns the existing machines, outer ones first.
func (s *Injector) machines() ([]Machine, error) {
	all, err := s.o.Machines()
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(all, func(m Machine) bool { return s.gone[m.Key] }), err
}

// machine returns an existing machine.
func (s *Injector) machine(at machineRef) (Machine, error) {
	all, err := s.machines()
	if err != nil {
		return Machine{}, err
	}

	if i := slices.IndexFunc(all, func(m Machine) bool { return m.at() == at }); i >= 0 {
		return all[i], nil
	}

	return Machine{}, api.ErrNoInstance.With("path", at.path).Errorf("there is no machine at %s now", at.path)
}

// hostOf returns the machine that an instance runs on. found is false if the instance is itself a machine.
func (s *Injector) hostOf(at machineRef) (m Machine, found bool) {
	all, _ := s.machines() // The caller's fallback reports the error.
	for _, m := range slices.Backward(all) {
		if at.in(m.at()) {
			return m, at != m.at()
		}
	}
	return m, false
}

func evict(ctx context.Context, m Machine) error {
	e, ok := target.As[target.Evicter](m.Handler, m.Properties)
	if !ok {
		return i18n.Errorf("no engine brings this machine back; destroy loses its disk too: %w", errors.ErrUnsupported)
	}
	return e.Evict(ctx, m.Spec)
}

func killService(ctx context.Context, m Machine, path string) error {
	k, ok := m.Handler.(target.ServiceKiller)
	if !ok {
		return i18n.Errorf("the target %s cannot kill a service: %w", m.Describe().Handler, errors.ErrUnsupported)
	}
	return k.KillService(ctx, m.Spec, path)
}

// forEachNested calls do for a machine and the machines inside it, inner machines first. It stops at the first error.
func (s *Injector) withInner(at machineRef, do func(Machine) error) error {
	if _, err := s.machine(at); err != nil {
		return err
	}

	all, err := s.machines()
	for _, m := range slices.Backward(all) {
		if err == nil && m.at().in(at) {
			err = do(m)
		}
	}

	return err
}

// inject asks the target of a machine to inject a fault.
func inject(ctx context.Context, m Machine, what target.FaultKind) error {
	b, ok := m.Handler.(target.FaultInjector)
	if !ok {
		return i18n.Errorf("%s: the target %s cannot do that: %w", what, m.Describe().Handler, errors.ErrUnsupported)
	}
	return b.Harm(ctx, m.Spec, what)
}

// takeDown stops an agent, alone or with its machine. It records the fault first, so that the manager does not start
// the machine again.
func (s *Injector) end(ctx context.Context, at machineRef, verb string, what target.FaultKind) error {
	m, err := s.machine(at)
	if err != nil {
		return err
	}

	before := s.set(down, at, verb+" "+at.path, "heal "+at.path)

	if err := inject(ctx, m, what); err != nil {
		s.restore(down, at, before)
		return err
	}

	if what == target.PowerOff {
		s.clear(paused, at)
	}

	return nil
}

// destroy removes a machine with its disk. The machine is reported as gone from the start, because its removal may take
// longer than the manager needs to notice the silent agent, and the manager checks only once.
func (s *Injector) destroy(ctx context.Context, m Machine) error {
	s.pauseSlowdown(m.at()) // A suspended machine could not shut down.

	s.mu.Lock()
	s.gone[m.Key] = true
	s.mu.Unlock()

	// Powering off keeps the agent from sending a message. It may fail because the machine is already off.
	_ = inject(ctx, m, target.PowerOff)

	if _, err := target.Converge(ctx, m.Handler, m.Spec, target.Gone, target.Options{}); err != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.gone, m.Key)
		return err
	}

	s.forget(m.Key)
	return nil
}

// stopAgent stops an agent, and fails if a fault has already stopped it.
func (s *Injector) endAgent(ctx context.Context, at machineRef, verb string, what target.FaultKind) error {
	if s.holds(down, at) {
		return i18n.Errorf("no agent runs at %s now", at.path)
	}
	return s.end(ctx, at, verb, what)
}

// Silenced reports whether a fault is silencing an agent or has removed its machine. back is when the manager could
// last reach its broker again, from which point it gives all agents time to reconnect.
func (s *Injector) Silenced() (silent bool, back time.Time) {
	all, _ := s.o.Machines()

	s.mu.Lock()
	defer s.mu.Unlock()

	for about := range s.active {
		silent = silent || (about.path != "" && (about.what == down || about.what == paused || about.what == cut))
	}

	return silent || slices.ContainsFunc(all, func(m Machine) bool { return s.gone[m.Key] }), s.back
}

// markBrokerReachable records that the manager can reach its broker again.
func (s *Injector) reunited() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.back = time.Now()
}

func (s *Injector) pause(ctx context.Context, m Machine) error {
	at := m.at()
	s.pauseSlowdown(at) // The slowdown would resume the machine.

	before := s.set(paused, at, "pause "+at.path, "heal "+at.path)
	err := inject(ctx, m, target.Suspend)
	if err != nil {
		s.restore(paused, at, before)
	}

	return err
}

// awaitAgentExit waits until an agent has exited, because it would otherwise still be seen as running.
func over(ctx context.Context, m Machine) error {
	for {
		seen, err := m.Observe(ctx, m.Spec)
		if err != nil || seen.Phase != target.Running {
			return err
		}

		if err := retry.Sleep(ctx, 20*time.Millisecond); err != nil {
			return i18n.Errorf("its agent still finishes what it does: %w", err)
		}
	}
}

func (s *Injector) resume(ctx context.Context, m Machine) error {
	s.clear(paused, m.at())
	s.resumeSlowdown(m.at())
	return inject(ctx, m, target.Resume)
}

// activate records an active fault, and returns the fault that it replaces. line describes the fault, and ends is the
// command that ends it.
func (s *Injector) set(what string, at machineRef, line, ends string) (before api.Fault) {
	s.mu.Lock()
	defer s.mu.Unlock()

	about := subject{what, at}
	before = s.active[about]
	s.active[about] = api.Fault{Fault: line, Since: time.Now().UTC(), Ends: ends}

	return before
}

// revert undoes activate.
func (s *Injector) restore(what string, at machineRef, before api.Fault) {
	s.clear(what, at)
	if before.Fault != "" {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.active[subject{what, at}] = before
	}
}

func (s *Injector) clear(what string, at machineRef) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.active, subject{what, at})
}

func (s *Injector) holds(what string, at machineRef) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, holds := s.active[subject{what, at}]
	return holds
}

// List returns the active faults that concern an application, the oldest first.
func (s *Injector) List(app string) []api.Fault {
	s.mu.Lock()
	defer s.mu.Unlock()

	list := make([]api.Fault, 0, len(s.active))
	for about, a := range s.active {
		if about.app == app || about.machineRef == (machineRef{}) {
			list = append(list, a)
		}
	}

	slices.SortFunc(list, func(x, y api.Fault) int {
		return cmp.Or(x.Since.Compare(y.Since), strings.Compare(x.Fault, y.Fault))
	})

	return list
}
