package main

import (
	"bytes"
	"compress/gzip"
	"io"
)

// machine is what runs behind an instance. Its methods are called with the lock of the account.
type machine interface {
	// addresses are empty if the machine has none of its own.
	addresses() (private, public string)
	// busy reports whether the last change of its power is not finished.
	busy() bool
	// poweredOff reports whether it does not run, although it is not busy.
	poweredOff() bool
	admit(rules []guestRule)
	console() string
	stop()
	start()
	remove()
	// wait returns when it is removed. It is called without the lock.
	wait()
}

// launcher creates the machine of a new instance. It is nil if instances are only data.
type launcher func(a *account, i *instance, userData []byte) machine

// noMachine is behind instances that are only data.
type noMachine struct{}

func (noMachine) addresses() (private, public string) { return "", "" }
func (noMachine) busy() bool                          { return false }
func (noMachine) poweredOff() bool                    { return false }
func (noMachine) admit([]guestRule)                   {}
func (noMachine) console() string                     { return "" }
func (noMachine) stop()                               {}
func (noMachine) start()                              {}
func (noMachine) remove()                             {}
func (noMachine) wait()                               {}

// isDialed is cloudtest.IsDialed.
func isDialed(userData []byte) bool {
	if r, err := gzip.NewReader(bytes.NewReader(userData)); err == nil {
		userData, _ = io.ReadAll(r) // what could be read counts
	}
	return bytes.Contains(userData, []byte("zz-roboconf-access"))
}
