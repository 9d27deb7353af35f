//go:build !unix

package server

import "syscall"

// background is nothing on this system: the process ends with its terminal.
var background *syscall.SysProcAttr
