package manager

// RolloutBegun returns Begun of Manager.Rollout in constant time, for callers that ask after every event.
func (m *Manager) RolloutBegun(name string) int {
	if a := m.apps[name]; a != nil {
		return a.rollout.status.Begun
	}
	return 0
}
