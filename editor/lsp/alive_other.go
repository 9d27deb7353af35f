//go:build !unix

package lsp

import "os"

// isProcessRunning reports whether a process is running, by opening it.
func isProcessRunning(pid int) bool {
	p, err := os.FindProcess(pid)
	if err != nil {
		return false
	}

	_ = p.Release() // only needed to check that it exists
	return true
}
