package manager

// WithoutSetup returns the event as a version wrote it that started a machine at its first heartbeat.
func (r Restored) WithoutSetup() Restored {
	r.settings.awaitSetup = false
	return r
}
