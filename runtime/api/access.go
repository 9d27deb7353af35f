package api

import (
	"context"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// Role is what a client must be allowed to do for a request. The owner of a socket has all roles.
type Role string

// The roles. Each includes those before it.
const (
	Anyone   Role = "anyone"   // needs no token
	Reader   Role = "reader"   // looks
	Operator Role = "operator" // changes instances and machines
	Author   Role = "author"   // applies files
	Admin    Role = "admin"    // changes the deployment itself, or uses the host of its manager
)

// Roles returns the roles that a token can have, the weakest first.
func Roles() []Role { return []Role{Reader, Operator, Author, Admin} }

// Includes reports whether a role allows all that another one does.
func (r Role) Includes(other Role) bool {
	needed := slices.Index(Roles(), other)
	return other == Anyone || (needed >= 0 && slices.Index(Roles(), r) >= needed)
}

// Grant is what a token allows.
type Grant struct {
	Name        string    `json:"name"`                  // of the token, or of the user who made a link
	Role        Role      `json:"role"`                  // reader, operator, author or admin
	Application string    `json:"application,omitempty"` // the only application that it reaches; "" for all
	Expires     time.Time `json:"expires,omitzero"`
	Hash        string    `json:"-"` // identifies its secret on the server
}

type grantKey struct{}

// WithGrant returns the context of a request that came over TCP.
func WithGrant(ctx context.Context, g Grant) context.Context {
	return context.WithValue(ctx, grantKey{}, g)
}

// GrantOf returns the grant of a request. One that came over the socket has none, and may do everything.
func GrantOf(ctx context.Context) (g Grant, ok bool) {
	g, ok = ctx.Value(grantKey{}).(Grant)
	return g, ok
}

// Require returns ErrForbidden unless the request of a context has a role.
func Require(ctx context.Context, role Role) error {
	if g, ok := GrantOf(ctx); ok && !g.Role.Includes(role) {
		return ErrForbidden.With("role", string(role)).Errorf(
			"this needs the role %s, and %s has the role %s", role, g.Name, g.Role)
	}
	return nil
}

// Credential is a new token, link or session. Its secret is not shown again.
type Credential struct {
	Grant
	Secret      string `json:"secret"`
	Address     string `json:"address,omitempty"`     // the URL of the manager
	Fingerprint string `json:"fingerprint,omitempty"` // of its certificate, if it made that itself
}

// Token describes a token, or the links of a user.
type Token struct {
	Grant
	Created  time.Time `json:"created"`
	Link     bool      `json:"link,omitempty"`     // it stands for the links of a user, and for their sessions
	Sessions int       `json:"sessions,omitempty"` // how many browsers are logged in with it
}

// TokenRequest describes a new token.
type TokenRequest struct {
	Name    string `json:"name"`              // letters, digits and ._-
	Role    Role   `json:"role"`              // reader, operator, author or admin
	Expires string `json:"expires,omitempty"` // how long it is valid, such as 12h; 30d by default
	Only    bool   `json:"only,omitempty"`    // for a reader: it reaches no other application of the deployment
}

// LinkRequest describes a link that logs a browser in, once.
type LinkRequest struct {
	// Role is that of the caller by default, but at most author. With reader, the link reaches no other application.
	Role   Role `json:"role,omitempty"`
	Tunnel bool `json:"tunnel,omitempty"` // the browser comes through /v1/tunnel, so no port is opened
}

// LoginRequest begins a session.
type LoginRequest struct {
	Secret string `json:"secret"` // a token, or the code of a link
}

// ListenSettings say where a manager listens on TCP.
type ListenSettings struct {
	Listen      string `json:"listen,omitempty"`      // HOST:PORT; "" for loopback, and only for tokens and links
	URL         string `json:"url,omitempty"`         // the address that users type, if it is another one
	Certificate string `json:"certificate,omitempty"` // a PEM file on the host of the manager; "" for one of its own
	Key         string `json:"key,omitempty"`         // the PEM file with the key of the certificate
	Historical  bool   `json:"historical,omitempty"`  // also serve the REST interface of the historical Roboconf
}

// Listening describes the TCP port of a manager.
type Listening struct {
	ListenSettings
	Address     string    `json:"address,omitempty"`     // its URL; "" if it does not listen
	Fingerprint string    `json:"fingerprint,omitempty"` // of its certificate, if it made that itself
	PEM         string    `json:"pem,omitempty"`         // that certificate
	Problem     i18n.Text `json:"problem,omitempty"`     // why it does not listen although it should
}

// TunnelRequest has what a browser sends as its body.
type TunnelRequest struct{ Body }

// TunnelPart is a part of what the manager sends to the browser.
type TunnelPart struct {
	Data []byte `json:"data,omitempty"`
}

// AuditRecord describes a request over TCP.
type AuditRecord struct {
	Time    time.Time `json:"time"`           // when it began
	ID      string    `json:"id"`             // as in the header Roboconf-Request of its response
	Client  string    `json:"client"`         // the address that it came from
	Name    string    `json:"name,omitempty"` // of its token; "" without a valid one
	Role    Role      `json:"role,omitempty"`
	Request string    `json:"request"` // its method and its path
	Status  int       `json:"status"`
	Millis  int64     `json:"millis"` // how long it took
}
