package web

import (
	"context"
	"net/http"
	"sync"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/server/access"
)

// These constants are the rate limits.
const (
	// maxRefusals is the limit per minute and address. A valid token is still accepted, so nobody can lock others out.
	maxRefusals = 30
	// maxLogins is the limit per minute and address. A whole class may share one address.
	maxLogins = 120
	// maxOpenRequests limits the concurrent requests of one token and its sessions.
	maxOpenRequests = 500
	// maxClients limits the number of clients that are counted separately.
	maxClients = 10_000
)

// Guard authenticates requests by their secrets, and enforces the rate limits.
type Guard struct {
	Tokens *access.Store

	refusals, logins minuteCounter
	mu               sync.Mutex
	openRequests     map[string]int // the number of open requests, by the name of their grant
}

// Admit checks that a secret is valid and has the given role, and returns a copy of the request that carries its
// api.Grant and api.Caller. The context of that request is canceled when the secret expires or is removed.
func (g *Guard) Admit(req *http.Request, secret string, role api.Role) (*http.Request, error) {
	x := auditedResponseOf(req.Context())

	grant, err := g.Tokens.Check(secret)
	if err != nil {
		return nil, g.countRefusal(x, err)
	}

	x.record.Name = grant.Name
	x.record.Role = grant.Role

	ctx := api.WithGrant(req.Context(), grant)
	if err := api.Require(ctx, role); err != nil {
		return nil, g.countRefusal(x, err)
	}

	if g.addOpenRequests(grant.Name, 1) > maxOpenRequests {
		g.addOpenRequests(grant.Name, -1)
		return nil, g.countRefusal(x,
			api.ErrTooMany.Errorf("%s has %d open requests already", grant.Name, maxOpenRequests))
	}

	context.AfterFunc(ctx, func() { g.addOpenRequests(grant.Name, -1) })
	x.markAdmitted(role)

	caller := api.ReadCaller(req.Header)
	caller.Name = grant.Name
	if access.IsTokenName(grant.Name) {
		caller.Name = "token:" + grant.Name
	}

	req = req.Clone(api.WithCaller(g.Tokens.ContextUntilRevoked(ctx, grant), caller))
	req.Header.Set(api.HeaderBy, caller.Header().Get(api.HeaderBy))
	return req, nil
}

// Login starts a session with a token or a link. ctx must be the context of the request.
func (g *Guard) Login(ctx context.Context, secret string) (api.Credential, error) {
	x := auditedResponseOf(ctx)
	if g.logins.add(x.record.Client, 0) >= maxLogins {
		return api.Credential{}, g.countRefusal(x, api.ErrTooMany.Errorf("too many logins; try again in a minute"))
	}

	c, err := g.Tokens.Login(secret)
	if err != nil {
		return c, g.countRefusal(x, err)
	}

	g.logins.add(x.record.Client, 1)
	x.record.Name = c.Name
	x.record.Role = c.Role
	x.file = requestsFile

	return c, nil
}

// Logout ends a session. It is not an error if the session has already ended.
func (g *Guard) Logout(secret string) error {
	if grant, err := g.Tokens.Check(secret); err == nil {
		return g.Tokens.Logout(grant)
	}
	return nil
}

// countRefusal counts a refused request and returns the error to send: err, or api.ErrTooMany if a client without a
// valid token has exceeded the limit. Beyond the limit, only the first refusal of each minute is audited.
func (g *Guard) countRefusal(x *auditedResponse, err error) error {
	n := g.refusals.add(x.record.Client+" "+x.record.Name, 1)
	if n <= maxRefusals+1 {
		x.file = requestsFile
	}

	if n > maxRefusals && x.record.Name == "" {
		return api.ErrTooMany.Errorf("too many requests without a valid token; try again in a minute")
	}

	return err
}

// addOpenRequests adds n to the number of open requests of a grant, and returns the new number.
func (g *Guard) addOpenRequests(name string, n int) int {
	g.mu.Lock()
	defer g.mu.Unlock()

	if g.openRequests == nil {
		g.openRequests = map[string]int{}
	}

	g.openRequests[name] += n
	return g.openRequests[name]
}

// minuteCounter counts events per client, and resets all counts every minute.
type minuteCounter struct {
	mu     sync.Mutex
	since  time.Time
	counts map[string]int
}

// add adds n to the count of a client, and returns the new count.
func (r *minuteCounter) add(client string, n int) int {
	r.mu.Lock()
	defer r.mu.Unlock()

	if time.Since(r.since) >= time.Minute {
		r.since = time.Now()
		r.counts = map[string]int{}
	}

	if _, known := r.counts[client]; !known && len(r.counts) >= maxClients {
		client = "" // further clients share one count, which bounds the memory
	}

	r.counts[client] += n
	return r.counts[client]
}
