//go:build !unix

package server

import "syscall"

// backgroundProcAttr is nil on this system, so the process exits when its terminal is closed.
var backgroundProcAttr *syscall.SysProcAttr
