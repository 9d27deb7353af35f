package manager

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// The set-up of a machine gives it its volumes and addresses, and runs the script of its target (LC-81.7). Its agent
// may connect earlier. It gets no model until the set-up has succeeded, so no recipe runs.

// setupFailed reports whether the last set-up of the machine ended with an error.
func (h *host) setupFailed() bool { return h.needsSetup && h.ready }

// configured continues after the set-up of a machine.
func (m *Manager) configured(a *app, k int32, text i18n.Text) {
	h := &a.hosts[k]
	n := &a.nodes[h.node]
	if n.state == lifecycle.NotDeployed || h.ready {
		return
	}

	connected := h.needsSetup && h.epoch != ""
	h.ready = true
	h.needsSetup = h.needsSetup && text != ""
	m.dirty = true

	switch {
	case n.state == lifecycle.Undeploying:
	case text != "":
		m.corr = h.corr
		failure := m.failure(lifecycle.ConfigureMachine, text)
		m.moveMachine(a, h.node, lifecycle.Problem, "its machine could not be configured", failure)
		m.finished(a, k, message.Failed, text)
	case connected:
		m.heartbeat(a, k, h.epoch, &message.AgentHeartbeat{
			Address:       h.address,
			ModelRequired: true,
			Protocol:      h.protocol,
		})
	}
}

// earlyHeartbeat records an agent that connected before the end of the set-up, so that the machine is started at that
// end without waiting for the next heartbeat.
func (m *Manager) earlyHeartbeat(a *app, k int32, epoch string, b *message.AgentHeartbeat) {
	if a.hosts[k].epoch != epoch {
		m.registerProcess(a, k, epoch, b)
	}
	m.address(a, k, b.Address)
}

// retrySetup repeats a set-up that failed. The machine stays the same.
func (m *Manager) retrySetup(a *app, k int32) {
	h := &a.hosts[k]
	h.ready = false
	h.corr = m.corr
	h.missed = 0
	h.epoch = "" // its agent may have ended since
	m.moveMachine(a, h.node, lifecycle.Deploying, "its set-up is tried again", nil)
	m.do(CreateMachine{a.machine(k)})
}

// restoreSetup continues with a set-up after a restart of the manager. It also recognises one of an earlier version,
// which did not store that a machine needs it.
func (m *Manager) restoreSetup(a *app, k int32) {
	h := &a.hosts[k]
	n := &a.nodes[h.node]
	running := n.state == lifecycle.Deploying && !h.ready
	failed := n.state == lifecycle.Problem && n.failure != nil && n.failure.Operation == lifecycle.ConfigureMachine
	if h.model == "" && (h.needsSetup || running || failed) {
		// its agent may have ended since
		h.needsSetup = m.settings.since(formatSetup)
		h.epoch = ""
	}
}
