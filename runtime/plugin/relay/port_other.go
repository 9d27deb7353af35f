//go:build !linux

package relay

import "syscall"

// deferSourcePort does nothing, because it needs an option of Linux.
func deferSourcePort(string, string, syscall.RawConn) error { return nil }
