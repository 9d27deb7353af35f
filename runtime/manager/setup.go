package manager

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// The setup of a machine gives the machine its volumes and addresses, and runs the script of its target (LC-81.7). The
// agent may connect earlier. It gets no model until the setup has succeeded, so no recipe runs.

// setupFailed reports whether the last setup of the machine failed.
func (h *host) setupFailed() bool { return h.needsSetup && h.ready }

// handleMachineConfigured continues after the setup of a machine has finished. errText is "" on success.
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
	// the result of the setup no longer matters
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

// handleEarlyHeartbeat records an agent that has connected before the setup has finished. The machine then starts as
// soon as the setup finishes, without waiting for the next heartbeat.
func (m *Manager) earlyHeartbeat(a *app, k int32, epoch string, b *message.AgentHeartbeat) {
	if a.hosts[k].epoch != epoch {
		m.registerProcess(a, k, epoch, b)
	}
	m.address(a, k, b.Address)
}

// retrySetup repeats a setup that failed, on the same machine.
func (m *Manager) retrySetup(a *app, k int32) {
	h := &a.hosts[k]
	h.ready = false
	h.corr = m.corr
	h.missed = 0
	h.epoch = "" // the agent may have exited in the meantime
	m.moveMachine(a, h.node, lifecycle.Deploying, "its set-up is tried again", nil)
	m.do(CreateMachine{a.machine(k)})
}

// restoreSetup continues a setup after a restart of the manager. It also recognizes a setup that was begun by an
// earlier version, which did not store needsSetup.
func (m *Manager) restoreSetup(a *app, k int32) {
	h := &a.hosts[k]
	n := &a.nodes[h.node]
	running := n.state == lifecycle.Deploying && !h.ready
	failed := n.state == lifecycle.Problem && n.failure != nil && n.failure.Operation == lifecycle.ConfigureMachine
	isUnfinished := h.needsSetup || running || failed
	if h.model == "" && isUnfinished {
		h.needsSetup = m.settings.since(formatSetup)
		// the agent may have exited in the meantime
		h.epoch = ""
	}
}
