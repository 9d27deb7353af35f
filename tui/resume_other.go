//go:build !unix

package tui

import "os"

// notifyResume does nothing, because this system does not stop processes.
func notifyResume(chan<- os.Signal) {}
