package manager

// WithoutSetup returns the event as a version wrote it that started a machine at its first heartbeat.
func (r Restored) WithoutSetup() Restored {
	r.settings.format = formatSetup - 1
	return r
}
