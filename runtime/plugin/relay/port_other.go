//go:build !linux

package relay

import "syscall"

// lateSourcePort does nothing, because it needs an option of Linux.
func lateSourcePort(string, string, syscall.RawConn) error { return nil }
