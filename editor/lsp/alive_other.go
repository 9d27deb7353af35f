//go:build !unix

package lsp

import "os"

// alive reports whether a process runs, by opening it.
func alive(pid int) bool {
	p, err := os.FindProcess(pid)
	if err != nil {
		return false
	}

	_ = p.Release() // only needed to check that it exists
	return true
}
