//go:build !linux

package repoint

// findProxy finds nothing, because the containers of a cluster run Linux.
func findProxy() func() error { return nil }
