package manager

// rollout is the state of the last rollout of an application.
type rollout struct{ status RolloutStatus }

// Rollout returns the last rollout of an application.
func (m *Manager) Rollout(name string) RolloutStatus {
	if a := m.apps[name]; a != nil {
		return a.rollout.status
	}
	return RolloutStatus{}
}
