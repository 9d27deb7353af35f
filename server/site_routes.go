package server

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/model/scalar"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/server/access"
	"github.com/roboconf/workbench/server/web"
)

// siteAPI answers the requests about a manager's site: tokens, links, the port, the audit log and tunnels.
type siteAPI struct {
	*web.Site
	app managedApp
}

// addSiteRoutes adds the routes for tokens, links, sessions and the TCP port. If the site cannot be opened, these
// routes respond with that error.
func (m managerServer) addSiteRoutes(r router, d managedApp) {
	site, err := m.site.getOrOpen()
	s := siteAPI{site, d}
	routes := router{}
	addReply(routes, api.PostSession, func(ctx context.Context, q api.LoginRequest) (api.Credential, error) {
		return s.Login(ctx, q.Secret)
	})
	addReply(routes, api.GetSession, func(ctx context.Context, _ api.None) (api.Grant, error) {
		return grantOf(ctx), nil
	})
	addAction(routes, api.PostSessionRemoval, func(ctx context.Context, _ api.None) error {
		return s.Tokens.Logout(grantOf(ctx))
	})
	addReply(routes, api.PostLink, s.handleAddLink)
	addReply(routes, api.GetTokens, func(context.Context, api.None) ([]api.Token, error) {
		return s.Tokens.List(), nil
	})
	addReply(routes, api.PostToken, s.handleAddToken)

	addAction(routes, api.PostTokenRemoval, func(ctx context.Context, q api.NamesRequest) error {
		action := "remove the token " + strings.Join(q.Names, ", ")
		return d.Audit(ctx, action, func() error { return s.Tokens.Remove(q.Names...) })
	})

	addReply(routes, api.GetListen, func(context.Context, api.None) (api.Listening, error) {
		return s.Listening(), nil
	})
	addReply(routes, api.PostListen, s.handleListen)
	addStream(routes, api.GetAudit, s.handleAudit)
	addStream(routes, api.PostTunnel, s.handleTunnel)

	for route, handler := range routes {
		r[route] = handler
		if err != nil {
			r[route] = failWith(err)
		}
	}
}

// grantOf returns the grant of a request. A request on the unix socket gets an admin grant in the name of its user.
func grantOf(ctx context.Context) api.Grant {
	if g, ok := api.GrantOf(ctx); ok {
		return g
	}

	name := cmp.Or(api.CallerOf(ctx).Name, api.User())
	if access.IsTokenName(name) {
		name += "@localhost"
	}

	return api.Grant{Name: name, Role: api.Admin}
}

// handleAddLink answers api.PostLink with a new link that logs a browser in.
func (s siteAPI) handleAddLink(ctx context.Context, q api.LinkRequest) (api.Credential, error) {
	if err := api.Require(ctx, q.Role); err != nil && slices.Contains(api.Roles(), q.Role) {
		return api.Credential{}, err
	}

	g := grantOf(ctx)
	if g.Role == api.Admin { // a browser needs no shell and no tokens
		g.Role = api.Author
	}

	g.Role = cmp.Or(q.Role, g.Role)

	if q.Role == api.Reader {
		g.Application = s.app.Name
	}

	c, err := s.Tokens.AddLink(g)
	if err != nil || q.Tunnel {
		return c, err
	}

	return s.withAddress(c)
}

// handleAddToken answers api.PostToken with a new token, and logs that as an action.
func (s siteAPI) handleAddToken(ctx context.Context, q api.TokenRequest) (c api.Credential, err error) {
	life, err := scalar.Duration(cmp.Or(q.Expires, "30d"))
	g := api.Grant{Name: q.Name, Role: q.Role, Expires: time.Now().Add(life)}
	switch {
	case err != nil || life < time.Second:
		return c, api.ErrBadRequest.Errorf("%q does not say when the token expires: write a duration such as 30d",
			q.Expires)
	case q.Only && q.Role != api.Reader:
		return c, api.ErrBadRequest.Errorf("only a reader can be kept to one application, because they share a broker")
	case q.Only:
		g.Application = s.app.Name
	}

	err = s.app.Audit(ctx, fmt.Sprintf("add the token %s as %s", q.Name, q.Role), func() (err error) {
		if c, err = s.Tokens.AddToken(g); err != nil {
			return err
		}

		if c, err = s.withAddress(c); err != nil {
			_ = s.Tokens.Remove(q.Name) // nobody has received its secret
		}

		return err
	})

	return c, err
}

// withAddress adds the manager's address and certificate fingerprint to a credential. It opens the TCP port if
// necessary.
func (s siteAPI) withAddress(c api.Credential) (api.Credential, error) {
	l, err := s.EnsureListening()
	c.Address = l.Address
	c.Fingerprint = l.Fingerprint
	return c, err
}

// handleListen answers api.PostListen: it changes where the manager listens on TCP.
func (s siteAPI) handleListen(ctx context.Context, q api.ListenSettings) (l api.Listening, err error) {
	err = s.app.Audit(ctx, "listen on "+cmp.Or(q.Listen, "no port"), func() (err error) {
		l, err = s.Listen(q)
		return err
	})
	return l, err
}

// handleAudit answers api.GetAudit with the records of the audit log.
func (s siteAPI) handleAudit(_ context.Context, _ api.None, send func(api.AuditRecord) error) error {
	list, err := s.Audit()
	for i := 0; i < len(list) && err == nil; i++ {
		err = send(list[i])
	}
	return err
}

// handleTunnel answers api.PostTunnel: it serves one browser connection through the request and its response. The
// browser's requests go through the same checks as requests on the TCP port.
func (s siteAPI) handleTunnel(ctx context.Context, q api.TunnelRequest, send func(api.TunnelPart) error) error {
	if err := send(api.TunnelPart{}); err != nil {
		return err
	}

	near, far := net.Pipe()
	defer context.AfterFunc(ctx, func() { _ = near.Close() })()

	go func() {
		_, _ = io.Copy(near, q.Content)
		_ = near.Close()
	}() // runs until the request is finished

	served := make(chan struct{})
	go func() {
		serveConn(s.NewServer(ctx), far)
		close(served)
	}()

	// Copy the responses until either side closes the connection.
	_, _ = io.Copy(writerFunc(func(p []byte) error { return send(api.TunnelPart{Data: p}) }), near)
	_ = near.Close()
	<-served

	return nil
}
