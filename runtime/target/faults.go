package target

import (
	"context"
	"encoding/json"

	"github.com/roboconf/workbench/internal/i18n"
)

// FaultInjector is a Handler that can inject faults into machines, to test how an application reacts. No data is
// lost: the disk stays, and Advance starts what does not run.
type FaultInjector interface {
	// Harm injects a fault into an existing machine. The effect is complete when it returns, except for EndAgent,
	// which gives the agent time to finish. If the machine is in that state already, it succeeds. A fault that this
	// kind of machine does not support returns an error that wraps errors.ErrUnsupported and says why.
	Harm(ctx context.Context, s Spec, what FaultKind) error
}

// CPUThrottler is a FaultInjector that can slow down the CPU of a machine.
type CPUThrottler interface {
	// Slow divides the CPU speed of a machine by factor. A factor of 1 restores it. Slow returns an error that wraps
	// errors.ErrUnsupported if this infrastructure cannot do that.
	Slow(ctx context.Context, s Spec, factor float64) error
}

// ServiceKiller is a FaultInjector that can kill one service.
type ServiceKiller interface {
	// KillService kills the processes of the service of an instance on a machine, or returns ErrNoService.
	KillService(ctx context.Context, s Spec, path string) error
}

// Evicter is a Handler whose engine replaces a machine automatically after it has stopped.
type Evicter interface {
	// Evict asks the engine to shut down a machine gracefully. Only its volumes survive. It does not wait for the
	// replacement.
	Evict(ctx context.Context, s Spec) error
}

// ErrNoService means that an instance has no process to kill.
var ErrNoService = i18n.Errorf("no process of a service runs there: it is not started, has no run, or is simulated")

// KillServiceCommand returns a command that kills the service of an instance, and fails if none runs. The command reads
// the records that package service keeps in the folder of an agent. It avoids "--", which the kill of BusyBox mistakes
// for a process.
func KillServiceCommand(folder, path string) []string {
	const script = `record=$(grep -shF "\"path\":$2," "$1"/services/*/service.json) || exit 1
pid=${record##*\"pid\":} started=${record##*\"started\":\"}
grep -qs " ${started%%\"*} " "/proc/${pid%%,*}/stat" || exit 1
test "${pid%%,*}" != 1 || { kill -TERM 1; exit; } # process 1 cannot be killed from inside its container
kill -KILL "-${pid%%,*}"`
	quoted, _ := json.Marshal(path) // every string has a JSON form
	return []string{"sh", "-c", script, "sh", folder, string(quoted)}
}

// Suspended is the Reason that Observe returns for a running machine whose processes are suspended.
const Suspended = "suspended"

// FaultKind is a kind of fault.
type FaultKind uint8

// The kinds of faults.
const (
	EndAgent  FaultKind = iota // asks the agent to exit after its current work
	KillAgent                  // kills the agent; processes that recipes started continue
	PowerOff                   // kills all processes at once
	Suspend                    // suspends all processes
	Resume                     // undoes Suspend
	Unplug                     // disconnects the network
	Plug                       // reconnects the network, with the same address
)

var faultNames = [...]string{
	"end the agent", "kill the agent", "switch the machine off", "suspend the machine",
	"resume the machine", "unplug the machine", "plug the machine in",
}

// String returns the action for users.
func (h FaultKind) String() string { return faultNames[h] }

// Old names of types of this file.
//
// Deprecated: use FaultInjector, CPUThrottler, FaultKind.
//
//go:fix inline
type (
	Breaker = FaultInjector
	Slower  = CPUThrottler
	Harm    = FaultKind
)
