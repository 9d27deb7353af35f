// Package fault defines the faults that can be injected into a run.
package fault

import (
	"time"

	"github.com/roboconf/workbench/runtime/lifecycle"
)

// Fault is a fault or its end. A machine is named by the path of its scoped instance. A link is the connection between
// the agent of a machine and the broker.
type Fault interface{ Fault() string }

// The faults.
type (
	// Stop ends an agent in the regular way: it announces its end (LC-105). The machine stays.
	Stop struct{ Machine string }
	// Kill ends an agent at once. The machine stays, and so does its boot id.
	Kill struct{ Machine string }
	// Crash stops a machine; its disk stays. Its target cannot report whether it runs. With the path of a service, it
	// kills that process only.
	Crash struct{ Machine string }
	// Destroy removes a machine with its disk, from outside. It cannot be restored, and its target knows this (LC-96).
	Destroy struct{ Machine string }
	// Evict ends a machine in order, as the drain of a node does. It comes back with an empty disk and a new address.
	Evict struct{ Machine string }
	// Wipe is Evict without a warning.
	Wipe struct{ Machine string }
	// Split is Wipe, but the former copy of the machine lives on without a link. Heal brings it back.
	Split struct{ Machine string }
	// Pause suspends everything on a machine, as if it had no processor time.
	Pause struct{ Machine string }
	// Drop loses messages on a link with a probability from 0 to 1. The sender sends them again (MS-72).
	Drop struct {
		Machine string
		Rate    float64
	}
	// Delay slows a link down in both directions. Each message takes By longer. If Most is greater, the delay is random
	// between the two.
	Delay struct {
		Machine  string
		By, Most time.Duration
	}
	// Limit limits the rate of a link, in bytes per second and direction.
	Limit struct {
		Machine string
		Rate    int
	}
	// Duplicate delivers messages of a link twice with a probability.
	Duplicate struct {
		Machine string
		Rate    float64
	}
	// Partition cuts a link. Nothing is lost, but all messages wait. "" cuts every link: the broker is unreachable.
	Partition struct{ Machine string }
	// Reset breaks the connection of an agent, which may connect again at once. "" breaks all connections, like a
	// restart of the broker.
	Reset struct{ Machine string }
	// Heal ends all faults of a machine and of the machines that run on it: its link works again, and it resumes or
	// restarts. "" ends all faults, including those of the broker and of recipes. Destroyed machines are not restored.
	Heal struct{ Machine string }
	// StopBroker stops the broker. Its queues stay on its disk (MS-70). All clients notice at once.
	StopBroker struct{}
	// StartBroker starts the stopped broker.
	StartBroker struct{}
	// RestartBroker stops the broker and starts it again after Away; 0 means as soon as possible.
	RestartBroker struct{ Away time.Duration }
	// Fail makes the next runs of a recipe fail.
	Fail struct {
		Path  string
		Op    lifecycle.Operation
		Times int
	}
	// Slow multiplies the duration of an instance's recipes by a factor of at least 1; 1 ends the fault. For a machine,
	// it slows the processor.
	Slow struct {
		Path   string
		Factor float64
	}
)

// Fault returns the line of a scenario that makes it happen.
func (f Stop) Fault() string          { return words(f) }
func (f Kill) Fault() string          { return words(f) }
func (f Crash) Fault() string         { return words(f) }
func (f Destroy) Fault() string       { return words(f) }
func (f Evict) Fault() string         { return words(f) }
func (f Wipe) Fault() string          { return words(f) }
func (f Split) Fault() string         { return words(f) }
func (f Pause) Fault() string         { return words(f) }
func (f Drop) Fault() string          { return words(f) }
func (f Delay) Fault() string         { return words(f) }
func (f Limit) Fault() string         { return words(f) }
func (f Duplicate) Fault() string     { return words(f) }
func (f Partition) Fault() string     { return words(f) }
func (f Reset) Fault() string         { return words(f) }
func (f Heal) Fault() string          { return words(f) }
func (f StopBroker) Fault() string    { return words(f) }
func (f StartBroker) Fault() string   { return words(f) }
func (f RestartBroker) Fault() string { return words(f) }
func (f Fail) Fault() string          { return words(f) }
func (f Slow) Fault() string          { return words(f) }
