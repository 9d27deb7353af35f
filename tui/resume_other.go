//go:build !unix

package tui

// handleSuspend does nothing, because this system does not suspend processes.
func handleSuspend(func() bool, func()) (end func()) { return func() {} }
