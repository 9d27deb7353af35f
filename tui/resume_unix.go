//go:build unix

package tui

import (
	"os"
	"os/signal"
	"syscall"
)

// notifyResume sends to c when the process continues after it was stopped.
func notifyResume(c chan<- os.Signal) { signal.Notify(c, syscall.SIGCONT) }
