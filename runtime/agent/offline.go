package agent

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// After a reboot, instances start with the values that their exporters publish now. If no broker answers, they start
// with the last known imports, and are updated once there is a connection (LC-104).

const (
	// brokerWait is how long instances wait for a broker after a reboot.
	brokerWait = 15 * time.Second
	// exporterReconnectDelay is how much later than this agent an exporter may connect when the broker is back. The
	// connection attempts of an agent are up to 36 s apart.
	exporterReconnectDelay = 40 * time.Second
)

// awaitsBroker reports whether instances are waiting for a connection before they start again after a reboot.
func (a *Agent) awaitsBroker() bool { return a.restored && len(a.startAfterReboot) > 0 }

// hasOfflineWork reports whether a restored agent has work that must not wait for a broker forever: starts after a
// reboot, or services to restart.
func (a *Agent) hasOfflineWork() bool {
	if a.awaitsBroker() {
		return true
	}

	isService := func(i int32) bool { return a.instances[i].state != lifecycle.NotDeployed && a.policyOf(i).Service() }
	return a.restored && slices.ContainsFunc(a.order, isService)
}

// startOffline continues without a broker. Instances that were running before a reboot start with the imports that they
// had then.
func (a *Agent) startOffline() {
	if a.hasOfflineWork() && !a.shuttingDown {
		a.startAfterReboot = a.sortExportersFirst(a.startAfterReboot)
		a.announceRestored()
	}
}

// sortExportersFirst returns the instances ordered so that each comes after its parent and after the instances that it
// imports from. A cycle is broken at the first remaining instance of the list. The list must have parents before their
// children.
func (a *Agent) sortExportersFirst(list []int32) (ordered []int32) {
	remaining := slices.Clone(list)
	isFromRemaining := func(held message.Import) bool {
		exporter, here := a.slotByPath[held.Path]
		return here && held.App == a.cfg.App && slices.Contains(remaining, exporter)
	}
	waits := func(i int32) bool {
		inst := &a.instances[i]
		return slices.Contains(remaining, inst.parent) || slices.ContainsFunc(inst.allImports(), isFromRemaining)
	}

	for len(remaining) > 0 {
		next := max(0, slices.IndexFunc(remaining, func(i int32) bool { return !waits(i) }))
		ordered = append(ordered, remaining[next])
		remaining = slices.Delete(remaining, next, next+1)
	}

	return ordered
}

// withdrawUnstarted withdraws the exports from before a reboot of the instances that have not started again. The
// exports of the other instances were never withdrawn, so their importers are not stopped for an outage that is already
// over.
func (a *Agent) withdrawUnstarted() {
	for _, i := range a.order {
		switch a.instances[i].state {
		case lifecycle.DeployedStarted, lifecycle.Stopping, lifecycle.Undeploying:
			// The instance has started again, or its stop has already withdrawn the exports.
		case lifecycle.Starting:
			if a.policyOf(i).EarlyFor == "" {
				a.withdrawExports(i)
			}
		default:
			a.withdrawExports(i)
		}
	}
}

// setResyncTimer sets the time after which unconfirmed imports are removed, if there are any. A negative duration stops
// the timer. The timer must only run while the agent is connected, because no exporter can confirm anything otherwise.
func (a *Agent) setResyncTimer(after time.Duration) {
	for _, h := range a.received { // The result does not depend on the order of the entries.
		if h.unconfirmed && !h.withdrawn {
			a.emit(fsm.Wait{Timer: timerResync, After: after})
			return
		}
	}
}
