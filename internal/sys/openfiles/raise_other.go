//go:build !linux

package openfiles

// Raise does nothing, because containers and hosts run Linux.
func Raise() {}
