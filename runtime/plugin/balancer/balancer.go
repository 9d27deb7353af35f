// Package balancer shares the calls to a loopback address among the replicas of a service.
//
// It runs on the machine of the caller, so it is no further point of failure. It finds out by itself which replicas
// answer and which one is the primary, so it also works while the agent or the manager is stopped (ADR 0061).
package balancer

import (
	"log/slog"
	"net/netip"
	"slices"

	"github.com/roboconf/workbench/model"
)

// Network contains the addresses of load balancers, except on systems whose only loopback address is 127.0.0.1.
var Network = netip.MustParsePrefix("127.61.0.0/16")

// Pool describes one address of the load balancer, and where its calls go. Fields are only ever added.
type Pool struct {
	Name      string          `json:"name"` // for messages
	Listen    netip.AddrPort  `json:"listen"`
	Balancing model.Balancing `json:"balancing"`
	// HasPrimary means that only the member whose check answers 200 gets calls.
	HasPrimary bool     `json:"hasPrimary,omitempty"`
	Members    []Member `json:"members"`
}

// Member is a replica in a pool.
type Member struct {
	ID           string `json:"id"`      // identifies the exporter
	Address      string `json:"address"` // HOST:PORT
	Weight       int    `json:"weight"`
	PrimaryCheck string `json:"primaryCheck,omitempty"`
	// Withdrawn means that the replica is no longer imported. It then only gets calls as the primary.
	Withdrawn bool `json:"withdrawn,omitempty"`
}

// Balancer serves pools. Its methods must not be called concurrently.
type Balancer struct {
	log   *slog.Logger
	pools map[netip.AddrPort]*pool
}

// New returns a load balancer without pools. The caller must call Close.
func New(log *slog.Logger) *Balancer {
	return &Balancer{log: log, pools: map[netip.AddrPort]*pool{}}
}

// Apply makes the load balancer serve exactly these pools. Open connections continue, unless their pool is removed. It
// returns the error of each address that cannot be opened; the next call tries these again.
func (b *Balancer) Apply(pools []Pool) (failed map[netip.AddrPort]error) {
	for address, p := range b.pools {
		if !slices.ContainsFunc(pools, p.matches) {
			p.close()
			delete(b.pools, address)
		}
	}

	failed = map[netip.AddrPort]error{}
	for _, config := range pools {
		if p := b.pools[config.Listen]; p != nil {
			p.setMembers(config.Members)
			continue
		}

		p := newPool(config, b.log)
		if err := p.listen(); err != nil {
			p.close()
			failed[config.Listen] = err

			continue
		}

		b.pools[config.Listen] = p
	}

	return failed
}

// Close frees all addresses, and closes all connections.
func (b *Balancer) Close() { b.Apply(nil) }
