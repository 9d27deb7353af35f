package web

import (
	"context"
	"net/http"
	"sync"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/server/access"
)

// The limits.
const (
	maxRefusals = 30  // a minute, of one address; a valid token still passes, so nobody locks others out
	maxLogins   = 120 // a minute, of one address; a class may share one
	maxRequests = 500 // at a time, of one token and its sessions
	maxClients  = 10_000
)

// Guard admits requests by their secrets.
type Guard struct {
	Tokens *access.Store

	refusals, logins rate
	mu               sync.Mutex
	running          map[string]int // requests, by the name of their grant
}

// Admit returns a request with its api.Grant and its api.Caller, if a secret has a role. The context of the request
// ends with the secret.
func (g *Guard) Admit(req *http.Request, secret string, role api.Role) (*http.Request, error) {
	x := exchangeOf(req.Context())

	grant, err := g.Tokens.Check(secret)
	if err != nil {
		return nil, g.refuse(x, err)
	}

	x.record.Name = grant.Name
	x.record.Role = grant.Role

	ctx := api.WithGrant(req.Context(), grant)
	if err := api.Require(ctx, role); err != nil {
		return nil, g.refuse(x, err)
	}

	if g.count(grant.Name, 1) > maxRequests {
		g.count(grant.Name, -1)
		return nil, g.refuse(x, api.ErrTooMany.Errorf("%s has %d open requests already", grant.Name, maxRequests))
	}

	context.AfterFunc(ctx, func() { g.count(grant.Name, -1) })
	x.admit(role)

	caller := api.ReadCaller(req.Header)
	caller.Name = grant.Name
	if access.IsTokenName(grant.Name) {
		caller.Name = "token:" + grant.Name
	}

	req = req.Clone(api.WithCaller(g.Tokens.While(ctx, grant), caller))
	req.Header.Set(api.HeaderBy, caller.Header().Get(api.HeaderBy))
	return req, nil
}

// Login begins a session with a token or a link. ctx is that of the request.
func (g *Guard) Login(ctx context.Context, secret string) (api.Credential, error) {
	x := exchangeOf(ctx)
	if g.logins.add(x.record.Client, 0) >= maxLogins {
		return api.Credential{}, g.refuse(x, api.ErrTooMany.Errorf("too many logins; try again in a minute"))
	}

	c, err := g.Tokens.Login(secret)
	if err != nil {
		return c, g.refuse(x, err)
	}

	g.logins.add(x.record.Client, 1)
	x.record.Name = c.Name
	x.record.Role = c.Role
	x.log = otherRequests

	return c, nil
}

// Logout ends a session. One that has ended already is no error.
func (g *Guard) Logout(secret string) error {
	if grant, err := g.Tokens.Check(secret); err == nil {
		return g.Tokens.Logout(grant)
	}
	return nil
}

// refuse counts a refusal and returns its error. Past the limit, only the first one of a minute is audited.
func (g *Guard) refuse(x *exchange, err error) error {
	n := g.refusals.add(x.record.Client+" "+x.record.Name, 1)
	if n <= maxRefusals+1 {
		x.log = otherRequests
	}

	if n > maxRefusals && x.record.Name == "" {
		return api.ErrTooMany.Errorf("too many requests without a valid token; try again in a minute")
	}

	return err
}

func (g *Guard) count(name string, n int) int {
	g.mu.Lock()
	defer g.mu.Unlock()

	if g.running == nil {
		g.running = map[string]int{}
	}

	g.running[name] += n
	return g.running[name]
}

// rate counts by client, and begins again each minute.
type rate struct {
	mu     sync.Mutex
	since  time.Time
	counts map[string]int
}

func (r *rate) add(client string, n int) int {
	r.mu.Lock()
	defer r.mu.Unlock()

	if time.Since(r.since) >= time.Minute {
		r.since = time.Now()
		r.counts = map[string]int{}
	}

	if _, known := r.counts[client]; !known && len(r.counts) >= maxClients {
		client = "" // the rest share a count, which bounds the memory
	}

	r.counts[client] += n
	return r.counts[client]
}
