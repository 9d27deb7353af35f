package api

import (
	"context"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// Role is the level of permission that a request needs. The owner of a manager's socket has all roles.
type Role string

// These are the roles. Each role includes the ones before it.
const (
	Anyone   Role = "anyone"   // needs no token
	Reader   Role = "reader"   // can only read
	Operator Role = "operator" // changes instances and machines
	Author   Role = "author"   // applies files
	Admin    Role = "admin"    // changes the deployment itself, or uses the host of its manager
)

// Roles returns the roles that a token can have, the weakest first.
func Roles() []Role { return []Role{Reader, Operator, Author, Admin} }

// Includes reports whether r allows everything that other allows.
func (r Role) Includes(other Role) bool {
	needed := slices.Index(Roles(), other)
	return other == Anyone || (needed >= 0 && slices.Index(Roles(), r) >= needed)
}

// Grant describes what a token allows.
type Grant struct {
	Name        string    `json:"name"`                  // the name of the token, or of the user who created a link
	Role        Role      `json:"role"`                  // reader, operator, author or admin
	Application string    `json:"application,omitempty"` // the only accessible application; "" for all
	Expires     time.Time `json:"expires,omitzero"`
	Hash        string    `json:"-"` // identifies the secret on the server
}

type grantKey struct{}

// WithGrant returns a context that carries the grant of a request that came over TCP.
func WithGrant(ctx context.Context, g Grant) context.Context {
	return context.WithValue(ctx, grantKey{}, g)
}

// GrantOf returns the grant in a request's context. A request that came over the unix socket has no grant, and may do
// everything.
func GrantOf(ctx context.Context) (g Grant, ok bool) {
	g, ok = ctx.Value(grantKey{}).(Grant)
	return g, ok
}

// Require returns ErrForbidden unless the request to which ctx belongs has the given role.
func Require(ctx context.Context, role Role) error {
	if g, ok := GrantOf(ctx); ok && !g.Role.Includes(role) {
		return ErrForbidden.With("role", string(role)).Errorf(
			"this needs the role %s, and %s has the role %s", role, g.Name, g.Role)
	}
	return nil
}

// Credential is a newly created token, link or session. Its secret is only shown this once.
type Credential struct {
	Grant
	Secret  string `json:"secret"`
	Address string `json:"address,omitempty"` // the URL of the manager
	// Fingerprint is the fingerprint of the manager's certificate, if that is self-signed.
	Fingerprint string `json:"fingerprint,omitempty"`
}

// Token describes a token, or the links of a user.
type Token struct {
	Grant
	Created time.Time `json:"created"`
	// Link is set if the entry stands for the links of a user and their sessions, rather than for a token.
	Link     bool `json:"link,omitempty"`
	Sessions int  `json:"sessions,omitempty"` // the number of browsers that are logged in
}

// TokenRequest describes a new token.
type TokenRequest struct {
	Name string `json:"name"` // letters, digits and ._-
	Role Role   `json:"role"` // reader, operator, author or admin
	// Expires is how long the token is valid, such as 12h. The default is 30d.
	Expires string `json:"expires,omitempty"`
	// Only limits a reader's token to the application of the request.
	Only bool `json:"only,omitempty"`
}

// LinkRequest describes a one-time link that logs a browser in.
type LinkRequest struct {
	// Role defaults to the caller's role, but to no more than author. With reader, the link is limited to the
	// application of the request.
	Role   Role `json:"role,omitempty"`
	Tunnel bool `json:"tunnel,omitempty"` // the browser comes through /v1/tunnel, so no port is opened
}

// LoginRequest starts a session.
type LoginRequest struct {
	Secret string `json:"secret"` // a token, or the code of a link
}

// ListenSettings say where a manager listens on TCP.
type ListenSettings struct {
	// Listen is the address to listen on, as HOST:PORT. If it is "", the manager only listens on loopback, and only for
	// tokens and links.
	Listen string `json:"listen,omitempty"`
	URL    string `json:"url,omitempty"` // the address that users type, if it is different
	// Certificate is a PEM file on the manager's host. If it is "", the manager uses a self-signed certificate.
	Certificate string `json:"certificate,omitempty"`
	Key         string `json:"key,omitempty"`        // the PEM file with the key of the certificate
	Historical  bool   `json:"historical,omitempty"` // also serve the REST interface of the historical Roboconf
}

// Listening describes the TCP port of a manager.
type Listening struct {
	ListenSettings
	Address string `json:"address,omitempty"` // the manager's URL; "" if it does not listen
	// Fingerprint is the fingerprint of the manager's certificate, if that is self-signed.
	Fingerprint string    `json:"fingerprint,omitempty"`
	PEM         string    `json:"pem,omitempty"`     // the self-signed certificate
	Problem     i18n.Text `json:"problem,omitempty"` // why the manager fails to listen
}

// TunnelRequest carries the bytes that a browser sends, as its body.
type TunnelRequest struct{ Body }

// TunnelPart is a part of what the manager sends to the browser.
type TunnelPart struct {
	Data []byte `json:"data,omitempty"`
}

// AuditRecord describes a request over TCP.
type AuditRecord struct {
	Time    time.Time `json:"time"`           // when the request started
	ID      string    `json:"id"`             // the value of the response header Roboconf-Request
	Client  string    `json:"client"`         // the client's address
	Name    string    `json:"name,omitempty"` // the name of the token; "" without a valid token
	Role    Role      `json:"role,omitempty"`
	Request string    `json:"request"` // the method and the path
	Status  int       `json:"status"`
	Millis  int64     `json:"millis"` // the duration of the request, in milliseconds
}
