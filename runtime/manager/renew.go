package manager

import (
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
)

// requestNextMachine records that a machine is requested again while it is being undeployed. The next machine is
// created once the current machine is gone, and gets all requests from now on.
func (m *Manager) requestNextMachine(a *app, k int32) {
	if h := &a.hosts[k]; h.renewed == 0 {
		h.renewed = m.queued + 1
		m.dirty = true
	}
}

// cancelNextMachine cancels the next machine and the requests for it.
func (m *Manager) cancelNextMachine(a *app, k int32, reason i18n.Text) {
	h := &a.hosts[k]
	if h.renewed == 0 {
		return
	}

	h.renewed = 0
	m.rejectWaiting(a, k, reason)
}

// createNextMachine creates the next machine if it was requested while the previous machine was being undeployed.
func (m *Manager) createNextMachine(a *app, k int32) {
	h := &a.hosts[k]
	if h.renewed == 0 || h.node < 0 {
		return
	}

	h.renewed = 0

	if err := m.createMachine(a, h.node); err != nil {
		m.dropWaiting(a, k, i18n.FromError(err))
	}
}

// queuedForNextMachine returns the queued messages that are meant for the next machine.
func (h *host) later() []waiting {
	if h.renewed == 0 {
		return nil
	}

	at := slices.IndexFunc(h.waiting, func(w waiting) bool { return w.order >= h.renewed })
	if at < 0 {
		return nil
	}

	return slices.Clone(h.waiting[at:])
}
