package manager

import (
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
)

// requestNextMachine records that a machine is requested again while it is being undeployed. The next machine is
// created once the current machine is gone, and gets all requests from now on.
func (m *Manager) requestNextMachine(a *app, hostIdx int32) {
	if h := &a.hosts[hostIdx]; h.nextMachineOrder == 0 {
		h.nextMachineOrder = m.lastOrder + 1
		m.dirty = true
	}
}

// cancelNextMachine cancels the next machine and the requests for it.
func (m *Manager) cancelNextMachine(a *app, hostIdx int32, reason i18n.Text) {
	h := &a.hosts[hostIdx]
	if h.nextMachineOrder == 0 {
		return
	}

	h.nextMachineOrder = 0
	m.rejectQueued(a, hostIdx, reason)
}

// createNextMachine creates the next machine if it was requested while the previous machine was being undeployed.
func (m *Manager) createNextMachine(a *app, hostIdx int32) {
	h := &a.hosts[hostIdx]
	if h.nextMachineOrder == 0 || h.node < 0 {
		return
	}

	h.nextMachineOrder = 0

	if err := m.createMachine(a, h.node); err != nil {
		m.dropMessages(a, hostIdx, i18n.FromError(err))
	}
}

// queuedForNextMachine returns the queued messages that are meant for the next machine.
func (h *host) queuedForNextMachine() []queueEntry {
	if h.nextMachineOrder == 0 {
		return nil
	}

	at := slices.IndexFunc(h.queue, func(entry queueEntry) bool { return entry.order >= h.nextMachineOrder })
	if at < 0 {
		return nil
	}

	return slices.Clone(h.queue[at:])
}
