//go:build !unix

package tui

// handleStops does nothing, because this system does not stop processes.
func handleStops(func() bool, func()) (end func()) { return func() {} }
