package manager

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// noteMessageReceived records a message of an agent other than a heartbeat, which also proves that the agent is
// running. If the message was queued for longer than the interval of the checks, heartbeats have expired in the same
// queue. The next check then counts no missed heartbeats.
func (m *Manager) messageReceived(h *host, sent time.Time) {
	// The message may have been sent before the broker became unreachable, so the extra time from allowReconnect is
	// kept.
	h.missed = min(h.missed, 0)
	m.behind = m.behind || m.now.Sub(sent) > m.cfg.CheckEvery
}

// ExcuseSilence makes the next check count no missed heartbeats, because machines are paused on purpose. Like the
// heartbeats, this call is not recorded in the journal.
func (m *Manager) ExcuseSilence() { m.behind = true }

// setBrokerBlocked records whether the broker refuses messages. When the broker accepts messages again, agents get time
// to send heartbeats.
func (m *Manager) block(on bool) {
	if m.blocked && !on {
		m.allowReconnect()
	}
	m.blocked = on
}

// hasExportsToWithdraw reports whether a silent machine has exports to withdraw.
func (h *host) withdrawable() bool { return !h.withdrawn && h.model != "" }

// areAllSilent reports whether several machines are running and all of them are unreachable. In that case it is
// probably the manager that is cut off. A withdrawal would reach no importer at first, and would later stop the
// importers that come back first.
func (m *Manager) hearsNone() bool {
	silent := 0
	for _, a := range m.apps { // the result does not depend on the order
		for k := range a.hosts {
			if h := &a.hosts[k]; h.node >= 0 && h.model != "" {
				if a.nodes[h.node].state != lifecycle.Problem {
					return false
				}
				silent++
			}
		}
	}

	return silent > 1
}

// graceChecks returns how many more checks a machine may miss before its exports are withdrawn. The number doubles with
// each withdrawal, so that an unstable machine does not restart its importers again and again.
func (m *Manager) grace(h *host) int {
	const maxDoublings = 3
	return int(m.cfg.Grace/m.cfg.CheckEvery) << min(h.losses, maxDoublings)
}

// withdrawUnreachable withdraws the exports of an unreachable machine, so that importers do without them or use another
// machine. This ends the generation of the exports. A machine that returns publishes in the next generation, so that
// late messages of the old generation are ignored.
func (m *Manager) lose(a *app, k int32) {
	h := &a.hosts[k]
	if !h.withdrawable() {
		return
	}

	const heardForLong = time.Hour
	if m.now.Sub(h.running) > heardForLong {
		h.losses = 0
	}

	h.losses++
	h.withdrawn = true
	m.withdrawScope(a, k, h.gen, true)
	m.touch(a)

	var cause i18n.Text = "unreachable for too long: its exports are withdrawn"
	if a.keepsAllLost(k) {
		cause = "unreachable for too long: its exports are kept"
	}

	n := &a.nodes[h.node]
	m.do(Changed{App: a.name, Path: n.path, From: n.state, To: n.state, Cause: cause, Failure: n.failure})
}

// keepsExportsWhenLost reports whether importers keep the exports of an instance while its machine is unreachable.
func (a *app) keepsLost(i int32) bool { return a.graph.Policy(a.nodes[i].decl.Component).KeepLost }

// keepsAllExportsWhenLost reports whether importers keep everything that the instances of an unreachable machine
// export.
func (a *app) keepsAllLost(k int32) bool {
	kept := false
	for _, i := range a.scope(k) {
		if prefixes, _ := a.prefixes(i); len(prefixes) > 0 {
			if !a.keepsLost(i) {
				return false
			}
			kept = true
		}
	}

	return kept
}

// Undecided reports whether the manager will act later without any input: it will withdraw the exports of a silent
// machine, count the machine as dead, or continue an ordered stop, a drain, a replay, a rollout or a command.
func (m *Manager) Undecided() bool {
	for _, a := range m.apps { // the result does not depend on the order
		isStopping := len(a.descents) > 0 || m.drains > 0
		hasTimer := (m.online && a.waitsLimited()) || a.rollout.HasTimer(m.now)
		if isStopping || hasTimer || a.auto.Busy() || !m.engine(a).NextDeath().IsZero() {
			return true
		}

		for k := range a.hosts {
			if a.hosts[k].replays.held && m.ready(a, int32(k)) {
				return true
			}

			h := &a.hosts[k]
			isSilent := h.node >= 0 && a.nodes[h.node].state == lifecycle.Problem
			mayWithdraw := m.online && !m.cutOff
			if mayWithdraw && isSilent && h.withdrawable() {
				return true
			}
		}
	}

	return false
}

// describeUnreachable describes the unreachable machine of an instance. It returns nil if the machine is reachable or
// the instance is not deployed.
func (a *app) unreachable(i int32) *Unreachable {
	h := a.hostOf(i)
	n := &a.nodes[h.node]
	silent := n.state == lifecycle.Problem || (i != h.node && a.endsUnheard(h))
	if !silent || h.model == "" || a.nodes[i].state == lifecycle.NotDeployed {
		return nil
	}

	u := &Unreachable{Machine: n.path, Since: n.since, Withdrawn: h.withdrawn && !a.keepsLost(i)}
	if n.failure != nil {
		u.Why = n.failure.Message
	}

	return u
}

// isUndeployingSilent reports whether a machine is being undeployed after its agent became silent.
func (a *app) endsUnheard(h *host) bool {
	return a.nodes[h.node].state == lifecycle.Undeploying && h.before == lifecycle.Problem
}

// isUnconfirmed reports whether a machine only counts as started because that state was stored, without confirmation
// from its agent.
func (a *app) unheard(k int32) bool {
	h := &a.hosts[k]
	return (h.unsure || h.reporting) && a.nodes[h.node].state == lifecycle.DeployedStarted
}

// anyUnreachable reports whether any machine is unreachable.
func (m *Manager) troubled() bool {
	for _, a := range m.apps { // the result does not depend on the order
		for k := range a.hosts {
			h := &a.hosts[k]
			if h.node < 0 {
				continue
			}

			if a.nodes[h.node].state == lifecycle.Problem || a.endsUnheard(h) {
				return true
			}
		}
	}

	return false
}

// unreachableExporters returns the sorted paths of the instances on unreachable machines that an instance imports from.
func (m *Manager) usesUnreachable(a *app, i int32) []string {
	var list []string
	for _, imp := range a.nodes[i].imports {
		from := a
		if imp.App != a.name {
			from = m.apps[imp.App]
		}

		if from == nil {
			continue
		}

		if e, ok := from.paths[imp.Path]; ok && !slices.Contains(list, imp.Path) && from.unreachable(e) != nil {
			list = append(list, imp.Path)
		}
	}

	slices.Sort(list)
	return list
}

// markImportingAppsChanged marks the applications that import from the named application as changed, because the
// reachability of their imports has changed.
func (m *Manager) touchUsers(name string) {
	for _, other := range m.names() {
		for _, apps := range m.apps[other].bindings { // the order does not matter
			if slices.Contains(apps, name) {
				m.touch(m.apps[other])
				break
			}
		}
	}
}
