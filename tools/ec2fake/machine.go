package main

import (
	"bytes"
	"compress/gzip"
	"io"
)

// machine is what runs behind an instance. Its methods are called with the lock of the account held, except for wait.
type machine interface {
	// addresses returns the addresses of the machine. They are empty if the machine has none of its own.
	addresses() (private, public string)
	// isBusy reports whether the machine is still booting, starting, stopping or being removed.
	isBusy() bool
	// isPoweredOff reports whether the machine is neither running nor busy.
	isPoweredOff() bool
	// setFirewall replaces the rules for incoming connections.
	setFirewall(rules []guestRule)
	consoleOutput() string
	stop()
	start()
	remove()
	// wait blocks until the removal of the machine has finished. It is called without the lock.
	wait()
}

// launcher creates the machine of a new instance. It is nil if the fake runs no machines.
type launcher func(a *account, i *instance, userData []byte) machine

// noMachine is the machine of an instance that is only a record. All of its methods do nothing.
type noMachine struct{}

func (noMachine) addresses() (private, public string) { return "", "" }
func (noMachine) isBusy() bool                        { return false }
func (noMachine) isPoweredOff() bool                  { return false }
func (noMachine) setFirewall([]guestRule)             {}
func (noMachine) consoleOutput() string               { return "" }
func (noMachine) stop()                               {}
func (noMachine) start()                              {}
func (noMachine) remove()                             {}
func (noMachine) wait()                               {}

// isDialedByManager reports whether user data, which may be compressed, belongs to a machine that the manager will
// connect to over SSH. It is a copy of cloudtest.IsDialed.
func isDialedByManager(userData []byte) bool {
	if r, err := gzip.NewReader(bytes.NewReader(userData)); err == nil {
		userData, _ = io.ReadAll(r) // After an error, the part that could be read is used.
	}
	return bytes.Contains(userData, []byte("zz-roboconf-access"))
}
