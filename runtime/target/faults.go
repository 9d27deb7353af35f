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

// CPUThrottler is a FaultInjector that can slow down the processor of a machine.
type CPUThrottler interface {
	// Slow divides the processor speed of a machine by factor; 1 restores it. It returns an error that wraps
	// errors.ErrUnsupported if this infrastructure cannot do that.
	Slow(ctx context.Context, s Spec, factor float64) error
}

// ServiceKiller is a FaultInjector that can kill one service.
type ServiceKiller interface {
	// KillService kills the processes of the service of an instance on a machine, or returns ErrNoService.
	KillService(ctx context.Context, s Spec, path string) error
}

// Evicter is a Handler whose engine starts a machine anew after its end.
type Evicter interface {
	// Evict asks the engine to end a machine in order. Only its volumes stay. It does not wait for the next one.
	Evict(ctx context.Context, s Spec) error
}

// ErrNoService means that an instance has no process to kill.
var ErrNoService = i18n.Errorf("no process of a service runs there: it is not started, has no run, or is simulated")

// KillServiceCommand returns a command that kills the service of an instance, and fails if none runs. It reads the
// records of the package service in the folder of an agent. The kill of BusyBox takes "--" for a process.
func KillServiceCommand(folder, path string) []string {
	const script = `record=$(grep -shF "\"path\":$2," "$1"/services/*/service.json) || exit 1
pid=${record##*\"pid\":} started=${record##*\"started\":\"}
grep -qs " ${started%%\"*} " "/proc/${pid%%,*}/stat" && kill -KILL "-${pid%%,*}"`
	quoted, _ := json.Marshal(path) // every string has a JSON form
	return []string{"sh", "-c", script, "sh", folder, string(quoted)}
}

// Suspended is the Reason that Observe returns for a running machine whose processes are suspended.
const Suspended = "suspended"

// FaultKind is a kind of fault.
type FaultKind uint8

// The kinds of faults.
const (
	EndAgent  FaultKind = iota // asks the agent to end; it finishes its current work
	KillAgent                  // kills the agent; processes that recipes started continue
	PowerOff                   // ends all processes at once
	Suspend                    // suspends all processes
	Resume                     // ends Suspend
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
