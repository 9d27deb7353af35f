// Package cloudtest defines the real machines behind the fake of a cloud.
package cloudtest

import "net/netip"

// Hypervisor runs machines. The package hosttest implements it with containers.
type Hypervisor interface {
	// Boot starts a machine with its user data, as the cloud received them. Nothing reaches it before Admit.
	Boot(userData []byte) (Guest, error)
}

// Guest is one machine. Its methods may be called concurrently.
type Guest interface {
	// Addresses returns the address that the machine sees, and the one that is translated to it.
	Addresses() (private, public netip.Addr)
	// Admit replaces the rules for incoming connections. The same rules again cost nothing.
	Admit(rules []Rule) error
	// Running is false after Stop, and after the machine has powered off by itself.
	Running() bool
	// Stop powers it off. Its disk stays.
	Stop() error
	// Start boots it again, with another public address if move is set.
	Start(move bool) error
	// Console returns what it has printed.
	Console() string
	// Remove removes it with its disk. It may be repeated.
	Remove() error
}

// Rule lets connections in. A rule of a cloud that names a group becomes one Rule for the private address of each
// member.
type Rule struct {
	From        netip.Prefix
	Protocol    string // tcp, udp, sctp or icmp; "" for all
	First, Last uint16 // the ports; 0 for all
}
