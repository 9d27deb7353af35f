// Package upstream connects the proxy of one server to the machines that serve.
package upstream

import (
	"encoding/json"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// RoutesSuffix follows the id of a site in the name of the file with its Routes.
const RoutesSuffix = ".json"

// Format is the version of Routes.
const Format = 1

// HoldTime is how long a connection waits for a machine.
const HoldTime = time.Minute

const (
	dialTimeout = time.Second // needed because the address of a removed container does not refuse connections
	retryPause  = 50 * time.Millisecond
)

// Server is a port of a machine.
type Server struct {
	Address netip.AddrPort `json:"address"`
	Weight  int            `json:"weight"` // its share of the connections, from 1
}

// Routes say where the connections of a site go.
type Routes struct {
	Version int      `json:"version"`
	Servers []Server `json:"servers"`
	// HoldUntil is the time until which new connections wait instead of going to the servers. It is a time rather than
	// a flag, because the manager may never lift the hold.
	HoldUntil time.Time `json:"holdUntil,omitzero"`
}

// With returns the routes for the servers that are ready. If none is ready, the previous servers stay, and connections
// are held.
func (r Routes) With(ready []Server, now time.Time) Routes {
	if len(ready) > 0 {
		return Routes{Version: Format, Servers: ready}
	}

	r.Version = Format

	if r.HoldUntil.IsZero() {
		r.HoldUntil = now.Add(HoldTime)
	}

	return r
}

// pickServer chooses a server at random according to the weights, except the servers that were tried. randomBelow
// returns a random number below its argument.
func (r Routes) pickServer(now time.Time, tried []netip.AddrPort, randomBelow func(int) int) (chosen netip.AddrPort) {
	if r.Version > Format || now.Before(r.HoldUntil) {
		return chosen
	}

	sum := 0
	for _, s := range r.Servers {
		if s.Weight > 0 && !slices.Contains(tried, s.Address) {
			sum += s.Weight
			if randomBelow(sum) < s.Weight {
				chosen = s.Address
			}
		}
	}

	return chosen
}

// connect returns a connection to one of the servers. It can try another server for every kind of request, because no
// byte has been sent yet.
func connect(routes func() Routes, dial func(netip.AddrPort) (net.Conn, error)) (net.Conn, error) {
	var tried []netip.AddrPort
	for began := time.Now(); time.Since(began) < HoldTime; {
		address := routes().pickServer(time.Now(), tried, rand.IntN)
		if !address.IsValid() {
			tried = nil
			time.Sleep(retryPause)
			continue
		}

		if c, err := dial(address); err == nil {
			return c, nil
		}

		tried = append(tried, address)
	}

	return nil, os.ErrDeadlineExceeded
}

// Dial connects to a server of a site whose routes are in a folder. It reads the routes for each attempt, so a change
// takes effect as soon as it is written.
func Dial(dir, site string) (net.Conn, error) {
	return connect(func() (r Routes) {
		text, _ := os.ReadFile(filepath.Join(dir, site+RoutesSuffix)) // after an error, there is no server
		_ = json.Unmarshal(text, &r)
		return r
	}, func(to netip.AddrPort) (net.Conn, error) { return net.DialTimeout("tcp", to.String(), dialTimeout) })
}
