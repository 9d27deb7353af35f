//go:build !unix

package noprompt

import "syscall"

func newSessionAttr() *syscall.SysProcAttr { return nil }
