//go:build unix

package server

import "syscall"

// background gives a process a session of its own, so that neither Ctrl-C nor the end of the terminal reaches it.
var background = &syscall.SysProcAttr{Setsid: true}
