package agent

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// After a reboot, instances start with what their exporters publish now. If no broker answers, they start with the
// last known imports, and are updated once there is a connection (LC-104).

const (
	// brokerWait is how long instances wait for a broker after a reboot.
	brokerWait = 15 * time.Second
	// othersReconnect is how much later than this agent an exporter may connect when the broker is back. The tries of
	// an agent are up to 36 s apart.
	othersReconnect = 40 * time.Second
)

// awaitsBroker reports whether instances wait for a connection to be started again after a reboot.
func (a *Agent) awaitsBroker() bool { return a.restored && len(a.again) > 0 }

// worksOffline reports whether a restored agent has work that must not wait for a broker for ever: starts after a
// reboot, or services to restart.
func (a *Agent) worksOffline() bool {
	service := func(i int32) bool { return a.insts[i].state != lifecycle.NotDeployed && a.policy(i).Service() }
	return a.awaitsBroker() || (a.restored && slices.ContainsFunc(a.order, service))
}

// startOffline goes on without a broker. Instances that ran before a reboot start with the imports of that time.
func (a *Agent) startOffline() {
	if a.worksOffline() && !a.leaving {
		a.again = a.exportersFirst(a.again)
		a.announceRestored()
	}
}

// exportersFirst orders instances so that each comes after its parent and after those that it imports from. In a
// cycle, the first one of the list begins. The list has parents first.
func (a *Agent) exportersFirst(list []int32) (ordered []int32) {
	left := slices.Clone(list)
	waits := func(i int32) bool {
		in := &a.insts[i]
		return slices.Contains(left, in.parent) || slices.ContainsFunc(in.flat(), func(held message.Import) bool {
			exporter, here := a.paths[held.Path]
			return here && held.App == a.cfg.App && slices.Contains(left, exporter)
		})
	}

	for len(left) > 0 {
		next := max(0, slices.IndexFunc(left, func(i int32) bool { return !waits(i) }))
		ordered = append(ordered, left[next])
		left = slices.Delete(left, next, next+1)
	}

	return ordered
}

// withdrawUnstarted withdraws the exports from before a reboot of the instances that have not started again. Those of
// the others were never withdrawn, so their importers are not stopped for an absence that is over.
func (a *Agent) withdrawUnstarted() {
	for _, i := range a.order {
		switch a.insts[i].state {
		case lifecycle.DeployedStarted, lifecycle.Stopping, lifecycle.Undeploying:
		case lifecycle.Starting:
			if a.policy(i).EarlyFor == "" {
				a.withdraw(i)
			}
		default:
			a.withdraw(i)
		}
	}
}

// timeSuspects sets the time after which unconfirmed imports are removed; a negative one stops the timer. It must
// only run with a connection, because no exporter can confirm anything without one.
func (a *Agent) timeSuspects(after time.Duration) {
	for _, h := range a.heard { // whether there is one does not depend on the order
		if h.suspect && !h.gone {
			a.do(fsm.Wait{Timer: timerResync, After: after})
			return
		}
	}
}
