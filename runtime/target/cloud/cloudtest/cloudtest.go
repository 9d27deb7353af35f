// Package cloudtest defines the interface to the real machines behind a fake cloud.
package cloudtest

import "net/netip"

// Hypervisor runs machines. The package hosttest implements it with containers.
type Hypervisor interface {
	// Boot starts a machine with its user data, as the cloud received them. No connection reaches it before Admit is
	// called.
	Boot(userData []byte) (Guest, error)
}

// Guest is one machine. Its methods may be called concurrently.
type Guest interface {
	// Addresses returns the address that the machine sees, and the public address that is translated to it.
	Addresses() (private, public netip.Addr)
	// Admit replaces the rules for incoming connections. Setting the same rules again is cheap.
	Admit(rules []Rule) error
	// Running is false after Stop, and after the machine has powered off by itself.
	Running() bool
	// Stop powers the machine off, and keeps its disk.
	Stop() error
	// Start boots the machine again. If move is set, it gets a different public address.
	Start(move bool) error
	// Console returns the console output of the machine.
	Console() string
	// Remove removes the machine with its disk. It may be called again.
	Remove() error
}

// Rule allows incoming connections. A cloud's rule that names a security group becomes one Rule for the private address
// of each member.
type Rule struct {
	From        netip.Prefix
	Protocol    string // tcp, udp, sctp or icmp; "" for all
	First, Last uint16 // the ports; 0 for all
}
