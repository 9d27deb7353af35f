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
	options  Options
	injectMu sync.Mutex // serializes the injection of faults
	work     sync.WaitGroup
	// stopRestart cancels a scheduled start of the broker, and is nil if there is none. injectMu guards it.
	stopRestart context.CancelFunc

	// mu guards the fields below. It is never held during calls to other packages.
	mu                sync.Mutex
	active            map[faultKey]api.Fault
	linkTrouble       map[machineRef]proxy.Trouble // the faults of the links, by machine
	links             []*link
	slowdowns         map[machineRef]*slowdown
	destroyedMachines map[target.Key]bool // machines that a fault destroyed; the manager may not know yet
	brokerBackAt      time.Time           // when the manager could last reach its broker again after a fault
}

// machineRef identifies a machine of an application. The zero value stands for all machines and the broker.
type machineRef struct{ app, path string }

// refOrAll returns the reference to a machine, or the zero value if path is empty.
func refOrAll(app, path string) machineRef {
	if path == "" {
		return machineRef{}
	}
	return machineRef{app, path}
}

// ref returns the reference to the machine.
func (m Machine) ref() machineRef { return machineRef{m.Key.App, m.Key.Scope} }

// isWithin reports whether a machine is the same as other, or is nested inside it.
func (p machineRef) isWithin(other machineRef) bool {
	return p.app == other.app && (p.path == other.path || strings.HasPrefix(p.path, other.path+"/"))
}

// faultKey identifies an active fault by its kind and its machine.
type faultKey struct {
	kind string
	machineRef
}

const (
	kindDown   = "down"   // an agent that a fault stopped
	kindPaused = "paused" // a suspended machine
	kindSlow   = "slow"
	kindBroker = "broker" // the stopped broker, which has no path
	// The kind of a link fault is its verb.
	kindPartition, kindDrop, kindDelay, kindLimit = "partition", "drop", "delay", "limit"
)

// Do injects a fault into an application. An error says why that is not possible.
func (s *Injector) Do(ctx context.Context, app string, f fault.Fault) error {
	s.injectMu.Lock()
	defer s.injectMu.Unlock()

	if err := s.injectFault(ctx, app, f); err != nil {
		return i18n.Errorf("%s: %w", f.Fault(), err)
	}

	s.options.OnEvent(feed.OfFault(fault.Words(f)))

	if err := s.restoreBroker(ctx, f); err != nil {
		return i18n.Errorf("%s: %w", f.Fault(), err)
	}

	return nil
}

// injectFault dispatches a fault to the code for its type.
func (s *Injector) injectFault(ctx context.Context, app string, f fault.Fault) error {
	switch f := f.(type) {
	case fault.Stop:
		if s.isActive(kindPaused, machineRef{app, f.Machine}) {
			return i18n.Errorf("it stands still; heal it first")
		}
		return s.stopAgent(ctx, machineRef{app, f.Machine}, "halt", target.EndAgent)

	case fault.Kill:
		return s.stopAgent(ctx, machineRef{app, f.Machine}, "kill", target.KillAgent)

	case fault.Crash:
		if m, found := s.hostOf(machineRef{app, f.Machine}); found {
			return killService(ctx, m, f.Machine)
		}
		return s.forEachNested(machineRef{app, f.Machine}, func(m Machine) error {
			return s.takeDown(ctx, m.ref(), "crash", target.PowerOff)
		})

	case fault.Destroy:
		return s.forEachNested(machineRef{app, f.Machine}, func(m Machine) error { return s.destroy(ctx, m) })

	case fault.Evict:
		return s.forEachNested(machineRef{app, f.Machine}, func(m Machine) error { return evict(ctx, m) })

	case fault.Wipe, fault.Split:
		return i18n.Errorf("only a simulation can do that; in a cluster, evict gives a machine an empty disk")

	case fault.Pause:
		return s.forEachNested(machineRef{app, f.Machine}, func(m Machine) error { return s.pause(ctx, m) })

	case fault.Heal:
		return s.heal(ctx, machineRef{app, f.Machine})

	case fault.Slow:
		return s.slowDown(ctx, machineRef{app, f.Path}, f.Factor)

	case fault.StopBroker, fault.StartBroker, fault.RestartBroker:
		return s.stopBroker(ctx, f)

	case fault.Fail:
		return i18n.Errorf("recipe failures can only be injected in a simulation, not on real machines")

	case fault.Duplicate:
		return i18n.Errorf("a broker repeats only what was not confirmed: " +
			"reset breaks a connection in the middle of that")
	}

	return s.changeLinks(ctx, app, f)
}

// listMachines returns the existing machines, outer ones first.
func (s *Injector) listMachines() ([]Machine, error) {
	all, err := s.options.Machines()
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(all, func(m Machine) bool { return s.destroyedMachines[m.Key] }), err
}

// findMachine returns an existing machine.
func (s *Injector) findMachine(ref machineRef) (Machine, error) {
	all, err := s.listMachines()
	if err != nil {
		return Machine{}, err
	}

	if i := slices.IndexFunc(all, func(m Machine) bool { return m.ref() == ref }); i >= 0 {
		return all[i], nil
	}

	return Machine{}, api.ErrNoInstance.With("path", ref.path).Errorf("there is no machine at %s now", ref.path)
}

// hostOf returns the machine that an instance runs on. found is false if the instance is itself a machine.
func (s *Injector) hostOf(ref machineRef) (m Machine, found bool) {
	all, _ := s.listMachines() // The caller's fallback reports the error.
	for _, m := range slices.Backward(all) {
		if ref.isWithin(m.ref()) {
			return m, ref != m.ref()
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
func (s *Injector) forEachNested(ref machineRef, do func(Machine) error) error {
	if _, err := s.findMachine(ref); err != nil {
		return err
	}

	all, err := s.listMachines()
	for _, m := range slices.Backward(all) {
		if err == nil && m.ref().isWithin(ref) {
			err = do(m)
		}
	}

	return err
}

// inject asks the target of a machine to inject a fault.
func inject(ctx context.Context, m Machine, kind target.FaultKind) error {
	b, ok := m.Handler.(target.FaultInjector)
	if !ok {
		return i18n.Errorf("%s: the target %s cannot do that: %w", kind, m.Describe().Handler, errors.ErrUnsupported)
	}
	return b.Harm(ctx, m.Spec, kind)
}

// takeDown stops an agent, alone or with its machine. It records the fault first, so that the manager does not start
// the machine again.
func (s *Injector) takeDown(ctx context.Context, ref machineRef, verb string, kind target.FaultKind) error {
	m, err := s.findMachine(ref)
	if err != nil {
		return err
	}

	before := s.activate(kindDown, ref, verb+" "+ref.path, "heal "+ref.path)

	if err := inject(ctx, m, kind); err != nil {
		s.revert(kindDown, ref, before)
		return err
	}

	if kind == target.PowerOff {
		s.deactivate(kindPaused, ref)
	}

	return nil
}

// destroy removes a machine with its disk. The machine is reported as gone from the start, because its removal may take
// longer than the manager needs to notice the silent agent, and the manager checks only once.
func (s *Injector) destroy(ctx context.Context, m Machine) error {
	s.pauseSlowdown(m.ref()) // A suspended machine could not shut down.

	s.mu.Lock()
	s.destroyedMachines[m.Key] = true
	s.mu.Unlock()

	// Powering off keeps the agent from sending a message. It may fail because the machine is already off.
	_ = inject(ctx, m, target.PowerOff)

	if _, err := target.Converge(ctx, m.Handler, m.Spec, target.Gone, target.Options{}); err != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.destroyedMachines, m.Key)
		return err
	}

	s.forgetMachine(m.Key)
	return nil
}

// stopAgent stops an agent, and fails if a fault has already stopped it.
func (s *Injector) stopAgent(ctx context.Context, ref machineRef, verb string, kind target.FaultKind) error {
	if s.isActive(kindDown, ref) {
		return i18n.Errorf("no agent runs at %s now", ref.path)
	}
	return s.takeDown(ctx, ref, verb, kind)
}

// Silenced reports whether a fault is silencing an agent or has removed its machine. back is when the manager could
// last reach its broker again, from which point it gives all agents time to reconnect.
func (s *Injector) Silenced() (silent bool, back time.Time) {
	all, _ := s.options.Machines()

	s.mu.Lock()
	defer s.mu.Unlock()

	for key := range s.active {
		silent = silent ||
			(key.path != "" && (key.kind == kindDown || key.kind == kindPaused || key.kind == kindPartition))
	}

	return silent ||
		slices.ContainsFunc(all, func(m Machine) bool { return s.destroyedMachines[m.Key] }), s.brokerBackAt
}

// markBrokerReachable records that the manager can reach its broker again.
func (s *Injector) markBrokerReachable() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.brokerBackAt = time.Now()
}

func (s *Injector) pause(ctx context.Context, m Machine) error {
	ref := m.ref()
	s.pauseSlowdown(ref) // The slowdown would resume the machine.

	before := s.activate(kindPaused, ref, "pause "+ref.path, "heal "+ref.path)
	err := inject(ctx, m, target.Suspend)
	if err != nil {
		s.revert(kindPaused, ref, before)
	}

	return err
}

// awaitAgentExit waits until an agent has exited, because it would otherwise still be seen as running.
func awaitAgentExit(ctx context.Context, m Machine) error {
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
	s.deactivate(kindPaused, m.ref())
	s.resumeSlowdown(m.ref())
	return inject(ctx, m, target.Resume)
}

// activate records an active fault, and returns the fault that it replaces. line describes the fault, and ends is the
// command that ends it.
func (s *Injector) activate(kind string, ref machineRef, line, ends string) (before api.Fault) {
	s.mu.Lock()
	defer s.mu.Unlock()

	key := faultKey{kind, ref}
	before = s.active[key]
	s.active[key] = api.Fault{Fault: line, Since: time.Now().UTC(), Ends: ends}

	return before
}

// revert undoes activate.
func (s *Injector) revert(kind string, ref machineRef, before api.Fault) {
	s.deactivate(kind, ref)
	if before.Fault != "" {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.active[faultKey{kind, ref}] = before
	}
}

func (s *Injector) deactivate(kind string, ref machineRef) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.active, faultKey{kind, ref})
}

func (s *Injector) isActive(kind string, ref machineRef) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, holds := s.active[faultKey{kind, ref}]
	return holds
}

// List returns the active faults that concern an application, the oldest first.
func (s *Injector) List(app string) []api.Fault {
	s.mu.Lock()
	defer s.mu.Unlock()

	list := make([]api.Fault, 0, len(s.active))
	for key, a := range s.active {
		if key.app == app || key.machineRef == (machineRef{}) {
			list = append(list, a)
		}
	}

	slices.SortFunc(list, func(x, y api.Fault) int {
		return cmp.Or(x.Since.Compare(y.Since), strings.Compare(x.Fault, y.Fault))
	})

	return list
}
