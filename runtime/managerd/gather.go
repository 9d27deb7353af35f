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
func (m *Manager) gather(ctx context.Context, to Other, list, missed []machine) {
	moved := map[target.Key]bool{}
	for said := ""; ; {
		for _, x := range list {
			moved[x.key] = !slices.Contains(missed, x)
		}

		changed, speak, away := m.behind(moved)
		if len(speak)+len(away) == 0 {
			return
		}

		if names := named(append(slices.Clone(speak), away...)); names != said {
			said = names
			m.reportProgress(i18n.Textf("the old broker stays until these agents use the new one: %s", names))
		}

		if len(speak) == 0 || len(missed) > 0 { // wait before the next attempt
			select {
			case <-changed:
			case <-time.After(pause):
			case <-m.ended:
			}
		}

		if m.stopped() {
			return
		}

		list = slices.DeleteFunc(speak, func(x machine) bool {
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
func (m *Manager) stopped() bool {
	select {
	case <-m.ended:
		return true
	default:
		return false
	}
}

// switchRetryDelay is the delay before an agent that could not switch is asked again.
const pause = time.Second

// unswitchedMachines returns the machines whose agents have not yet connected to the new broker, split into machines
// with a running agent and machines without one. changed is closed when the result may have changed.
func (m *Manager) behind(moved map[target.Key]bool) (changed <-chan struct{}, speak, away []machine) {
	m.mu.Lock()
	changed = m.changed
	m.mu.Unlock()

	for _, a := range m.Apps() {
		for _, s := range a.Statuses {
			x := m.machine(a, s)
			switch {
			case !s.Machine || moved[x.key]:
			case s.State == lifecycle.DeployedStarted:
				speak = append(speak, x)
			case s.State == lifecycle.Deploying, s.State == lifecycle.Problem:
				away = append(away, x)
			}
		}
	}

	return changed, speak, away
}

// machineNames returns a sorted, comma-separated list of the machines, for messages.
func named(list []machine) string {
	names := make([]string, len(list))
	for i, x := range list {
		names[i] = fmt.Sprint(x.app, " ", x.path)
	}

	slices.Sort(names)
	return strings.Join(names, ", ")
}
