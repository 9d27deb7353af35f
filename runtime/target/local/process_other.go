//go:build !(linux || darwin || freebsd || netbsd || openbsd || dragonfly)

package local

import (
	"errors"
	"os"
	"syscall"
)

// errUnsupported is returned by every operation on a machine on this system.
var errUnsupported = errors.New("local machines need processes in sessions, which this system does not have")

func inspectProcess(int) (process, bool)              { return process{}, false }
func listProcesses(string, string) ([]process, error) { return nil, errUnsupported }
func belongsToMachine(process, record) bool           { return false }
func tryLock(*os.File) error                          { return errUnsupported }
func checkWriteAccess(string) error                   { return errUnsupported }
func newSessionAttr() *syscall.SysProcAttr            { return nil }
func sendSignal(process, os.Signal) error             { return errUnsupported }
func reap(process) string                             { return "" }

var sigStop, sigContinue, sigTerminate os.Signal = os.Kill, os.Kill, os.Kill
