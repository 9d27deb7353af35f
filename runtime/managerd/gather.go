package managerd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/target"
)

// switchRemainingAgents repeats the broker switch until all agents use the new broker, as Other.Patient requires.
// Agents that were unreachable are informed once they send heartbeats again, and agents whose machine is gone are
// skipped. It returns early if the manager is closed.
func (m *Manager) switchRemainingAgents(ctx context.Context, to NewBroker, list, missed []agentRef) {
	moved := map[target.Key]bool{}
	for lastNames := ""; ; {
		for _, x := range list {
			moved[x.key] = !slices.Contains(missed, x)
		}

		changed, running, silent := m.unswitchedMachines(moved)
		if len(running)+len(silent) == 0 {
			return
		}

		if names := machineNames(append(slices.Clone(running), silent...)); names != lastNames {
			lastNames = names
			m.reportProgress(i18n.Textf("the old broker stays until these agents use the new one: %s", names))
		}

		if len(running) == 0 || len(missed) > 0 { // wait before the next attempt
			select {
			case <-changed:
			case <-time.After(switchRetryDelay):
			case <-m.ended:
			}
		}

		if m.isStopped() {
			return
		}

		list = slices.DeleteFunc(running, func(x agentRef) bool {
			err := m.prepareAgent(ctx, brokerAccess{to.Broker, to.Accounts}, x)
			if err != nil {
				m.log.Warn("create the account of an agent on the new broker",
					"app", x.app, "instance", x.path, "error", err)
			}
			return err != nil
		})

		missed, _ = m.switchAgents(ctx, list, to.Within)
	}
}

// isStopped reports whether the event loop has stopped.
func (m *Manager) isStopped() bool {
	select {
	case <-m.ended:
		return true
	default:
		return false
	}
}

// switchRetryDelay is the delay before an agent that could not switch is asked again.
const switchRetryDelay = time.Second

// unswitchedMachines returns the machines whose agents have not yet connected to the new broker, split into machines
// with a running agent and machines without one. changed is closed when the result may have changed.
func (m *Manager) unswitchedMachines(moved map[target.Key]bool) (changed <-chan struct{}, running, silent []agentRef) {
	m.mu.Lock()
	changed = m.viewsChanged
	m.mu.Unlock()

	for _, a := range m.Apps() {
		for _, s := range a.Statuses {
			x := m.agentRefOf(a, s)
			switch {
			case !s.Machine || moved[x.key]:
			case s.State == lifecycle.DeployedStarted:
				running = append(running, x)
			case s.State == lifecycle.Deploying, s.State == lifecycle.Problem:
				silent = append(silent, x)
			}
		}
	}

	return changed, running, silent
}

// machineNames returns a sorted, comma-separated list of the machines, for messages.
func machineNames(list []agentRef) string {
	names := make([]string, len(list))
	for i, x := range list {
		names[i] = fmt.Sprint(x.app, " ", x.path)
	}

	slices.Sort(names)
	return strings.Join(names, ", ")
}
