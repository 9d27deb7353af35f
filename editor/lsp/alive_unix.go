//go:build unix

package lsp

import (
	"errors"
	"syscall"
)

// isProcessRunning reports whether a process is running. Signal 0 only checks that the process exists.
func isProcessRunning(pid int) bool { return !errors.Is(syscall.Kill(pid, 0), syscall.ESRCH) }
