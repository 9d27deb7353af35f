// Package fault defines the faults that can be injected into a run.
package fault

import (
	"time"

	"github.com/roboconf/workbench/runtime/lifecycle"
)

// Fault injects or removes a fault. Machines are identified by the path of their scoped instance. A link is the
// connection between the agent of a machine and the broker.
type Fault interface{ Fault() string }

// The faults.
type (
	// Stop shuts an agent down gracefully, so that it announces its exit (LC-105). The machine keeps running.
	Stop struct{ Machine string }
	// Kill terminates an agent immediately. The machine keeps running with the same boot id.
	Kill struct{ Machine string }
	// Crash stops a machine but keeps its disk. The machine's target cannot report whether it is running. If Machine is
	// the path of a service, Crash only kills that process.
	Crash struct{ Machine string }
	// Destroy deletes a machine and its disk without the manager's involvement. The machine cannot be restored, and its
	// target knows that (LC-96).
	Destroy struct{ Machine string }
	// Evict shuts a machine down gracefully, as draining a node does. The machine comes back with an empty disk and a
	// new address.
	Evict struct{ Machine string }
	// Wipe is like Evict, but the machine gets no warning.
	Wipe struct{ Machine string }
	// Split is like Wipe, but the previous copy of the machine keeps running without a link. Heal reconnects that copy.
	Split struct{ Machine string }
	// Pause suspends everything on a machine, as if it got no CPU time.
	Pause struct{ Machine string }
	// Drop loses messages on a link with a probability from 0 to 1. The sender sends them again (MS-72).
	Drop struct {
		Machine string
		Rate    float64
	}
	// Delay slows a link down in both directions. Each message is delayed by By or, if Most is greater, by a random
	// time between By and Most.
	Delay struct {
		Machine  string
		By, Most time.Duration
	}
	// Limit restricts the bandwidth of a link, in bytes per second in each direction.
	Limit struct {
		Machine string
		Rate    int
	}
	// Duplicate delivers each message of a link twice, with the probability Rate.
	Duplicate struct {
		Machine string
		Rate    float64
	}
	// Partition cuts a link. No message is lost, but all messages wait. An empty Machine cuts every link, which makes
	// the broker unreachable.
	Partition struct{ Machine string }
	// Reset breaks the connection of an agent, which may reconnect immediately. An empty Machine breaks all
	// connections, like a restart of the broker.
	Reset struct{ Machine string }
	// Heal removes all faults of a machine and of the machines that run on it. The link works again, and the machine
	// resumes or restarts. An empty Machine removes all faults, including the faults of the broker and of recipes.
	// Destroyed machines are not restored.
	Heal struct{ Machine string }
	// StopBroker stops the broker. Its queues stay on its disk (MS-70). All clients notice immediately.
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
	// Slow multiplies the duration of an instance's recipes by a factor of at least 1. The factor 1 removes the fault.
	// For a machine, it slows the CPU.
	Slow struct {
		Path   string
		Factor float64
	}
)

// Fault returns the scenario line that injects the fault. The methods below do the same for the other faults.
func (f Stop) Fault() string          { return formatLine(f) }
func (f Kill) Fault() string          { return formatLine(f) }
func (f Crash) Fault() string         { return formatLine(f) }
func (f Destroy) Fault() string       { return formatLine(f) }
func (f Evict) Fault() string         { return formatLine(f) }
func (f Wipe) Fault() string          { return formatLine(f) }
func (f Split) Fault() string         { return formatLine(f) }
func (f Pause) Fault() string         { return formatLine(f) }
func (f Drop) Fault() string          { return formatLine(f) }
func (f Delay) Fault() string         { return formatLine(f) }
func (f Limit) Fault() string         { return formatLine(f) }
func (f Duplicate) Fault() string     { return formatLine(f) }
func (f Partition) Fault() string     { return formatLine(f) }
func (f Reset) Fault() string         { return formatLine(f) }
func (f Heal) Fault() string          { return formatLine(f) }
func (f StopBroker) Fault() string    { return formatLine(f) }
func (f StartBroker) Fault() string   { return formatLine(f) }
func (f RestartBroker) Fault() string { return formatLine(f) }
func (f Fail) Fault() string          { return formatLine(f) }
func (f Slow) Fault() string          { return formatLine(f) }
