//go:build unix

package server

import "syscall"

// backgroundProcAttr gives a process its own session, so that neither Ctrl-C nor closing the terminal affects it.
var backgroundProcAttr = &syscall.SysProcAttr{Setsid: true}
