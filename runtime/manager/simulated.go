package manager

import (
	"slices"

	"github.com/roboconf/workbench/runtime/lifecycle"
)

// AssumeHeartbeats lets a simulation leave out the heartbeats of an agent, until it calls CountHeartbeats. It returns
// false if the manager is waiting for anything that a heartbeat would tell it. Like the heartbeats, this call is not
// recorded in the journal.
func (m *Manager) AssumeHeartbeats(app, path, epoch string) bool {
	a, h := m.hostAt(app, path)
	if h == nil || a.nodes[h.node].state != lifecycle.DeployedStarted || h.epoch != epoch || h.modelEpoch != epoch {
		return false
	}

	isWaiting := h.needsResend || h.awaitingReports || h.exportsWithdrawn || h.replay.paused || len(h.queue) > 0
	h.heartbeatsAssumed = !isWaiting

	return h.heartbeatsAssumed
}

// CountHeartbeats ends AssumeHeartbeats. missed is the number of checks since the last heartbeat that was left out.
func (m *Manager) CountHeartbeats(app, path string, missed int) {
	if _, h := m.hostAt(app, path); h != nil && h.heartbeatsAssumed {
		h.heartbeatsAssumed = false
		h.missedHeartbeats = missed
	}
}

// hostAt returns the machine at a path with its application, or nil if there is none.
func (m *Manager) hostAt(name, path string) (*app, *host) {
	a := m.apps[name]
	if a == nil {
		return nil, nil
	}

	i, ok := a.byPath[path]
	if !ok || !a.nodes[i].isMachine {
		return nil, nil
	}

	return a, &a.hosts[a.nodes[i].host]
}

// NotRunning returns the sorted paths of the instances that are not started, or whose machine is unreachable. It is
// much cheaper than Statuses.
func (m *Manager) NotRunning(app string) (paths []string) {
	a := m.apps[app]
	if a == nil {
		return nil
	}

	var visit func(list []int32)
	visit = func(list []int32) {
		for _, i := range list {
			if a.nodes[i].state != lifecycle.DeployedStarted || a.describeUnreachable(i) != nil {
				paths = append(paths, a.nodes[i].path)
			}

			visit(a.nodes[i].children)
		}
	}

	visit(a.roots)
	slices.Sort(paths)

	return paths
}
