// Package upstream decides when a request of the proxy of one server goes to which machine.
package upstream

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"
)

// RoutesSuffix follows the id of a site in the name of the file with its Routes.
const RoutesSuffix = ".json"

// Format is the version of Routes.
const Format = 1

// HoldTime is how long a request waits for a machine.
const HoldTime = time.Minute

const retryPause = 50 * time.Millisecond

// Web stands for the service that gets the requests to which no route applies.
const Web = ""

// ErrUnavailable means that no machine takes a request, because the service is down or the request has waited too long.
var ErrUnavailable = errors.New("the service is unavailable")

// Server is a port of a machine.
type Server struct {
	Address netip.AddrPort `json:"address"`
	Weight  int            `json:"weight"` // its share of the requests, from 1
}

// Routes say where the requests of a site go. An older proxy only reads the embedded pool, which is that of Web.
type Routes struct {
	Version int `json:"version"`
	Pool
	// Services has the pools of the other services, by the destination of their routes. A service gets its pool when it
	// is ready for the first time.
	Services map[string]Pool `json:"services,omitempty"`
}

// Pool holds the machines of one service.
type Pool struct {
	Servers []Server `json:"servers"`
	// HoldUntil is the time until which new requests wait instead of going to the servers. It is a time rather than
	// a flag, because the manager may never lift the hold.
	HoldUntil time.Time `json:"holdUntil,omitzero"`
	// Down is set if no machine serves and none is about to, so that requests do not wait.
	Down bool `json:"down,omitempty"`
}

// Of returns the pool of a service, and whether it has one.
func (r Routes) Of(service string) (Pool, bool) {
	if r.Version > Format {
		return Pool{Down: true}, true
	}

	if service == Web {
		return r.Pool, true
	}

	pool, found := r.Services[service]

	return pool, found
}

// With returns routes in which a service has another pool.
func (r Routes) With(service string, pool Pool) Routes {
	r.Version = Format
	if service == Web {
		r.Pool = pool
		return r
	}

	services := map[string]Pool{}
	maps.Copy(services, r.Services)
	services[service] = pool
	r.Services = services

	return r
}

// Equal reports whether two routes are the same.
func (r Routes) Equal(other Routes) bool {
	return r.Version == other.Version && r.Pool.equal(other.Pool) &&
		maps.EqualFunc(r.Services, other.Services, Pool.equal)
}

func (p Pool) equal(other Pool) bool {
	return slices.Equal(p.Servers, other.Servers) && p.HoldUntil.Equal(other.HoldUntil) && p.Down == other.Down
}

// Held returns a pool whose requests wait. Its servers stay, and are tried again if the hold is not lifted in time.
func (p Pool) Held(now time.Time) Pool {
	p.Down = false
	if p.HoldUntil.IsZero() {
		p.HoldUntil = now.Add(HoldTime)
	}

	return p
}

// pickServer chooses a server at random according to the weights, except the servers that were tried. randomBelow
// returns a random number below its argument.
func (p Pool) pickServer(now time.Time, tried []netip.AddrPort, randomBelow func(int) int) (chosen netip.AddrPort) {
	if now.Before(p.HoldUntil) {
		return chosen
	}

	sum := 0
	for _, s := range p.Servers {
		if s.Weight > 0 && !slices.Contains(tried, s.Address) {
			sum += s.Weight
			if randomBelow(sum) < s.Weight {
				chosen = s.Address
			}
		}
	}

	return chosen
}

// Send calls try with one server after another, until try reports that it has reached one. It gets the pool anew for
// each attempt, so a change also applies to the requests that wait.
func (g *Gate) Send(ctx context.Context, current func() Pool, try func(netip.AddrPort) (reached bool)) error {
	var tried []netip.AddrPort
	hasWaited := false

	for began := time.Now(); time.Since(began) < HoldTime; {
		if err := ctx.Err(); err != nil {
			return err
		}

		pool := current()
		if pool.Down {
			break
		}

		address := pool.pickServer(time.Now(), tried, rand.IntN)
		if !address.IsValid() {
			tried = nil
			hasWaited = true
			time.Sleep(retryPause)

			continue
		}

		endTurn := func() {}
		if hasWaited {
			endTurn = g.awaitTurn(ctx)
			address = current().pickServer(time.Now(), tried, rand.IntN) // The pool may have changed meanwhile.
		}

		isReached := address.IsValid() && try(address)
		endTurn()

		if isReached {
			return nil
		}

		tried = append(tried, address)
	}

	return ErrUnavailable
}
