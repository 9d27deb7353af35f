package api

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"os"
	"os/user"
	"sync"
	"time"
)

// ByVariable is the environment variable with the name of the user on whose behalf this program runs, if that user is
// on another host.
const ByVariable = "ROBOCONF_BY"

// These environment variables make commands use a manager at a TCP address; see client.Login.
const (
	ManagerVariable     = "ROBOCONF_MANAGER"
	TokenVariable       = "ROBOCONF_TOKEN"
	FingerprintVariable = "ROBOCONF_FINGERPRINT"
)

// HeaderRequest is the header with the request's ID in each response over TCP; see AuditRecord.
const HeaderRequest = "Roboconf-Request"

// Caller is the information about the client that every request carries in its headers.
type Caller struct {
	// Name is the user's name for the log of actions, URL-escaped. It is not verified. Over TCP, the name of the token
	// replaces it.
	Name string
	// Folder identifies the folder from which files are sent. A plan warns if the current release was sent from another
	// folder.
	Folder string
	// Origin describes the project of the applied files, as a URL query with the fields commit, subject, modified,
	// folder and snapshot.
	Origin string
	// Confirmed is the name of the environment as the user typed it, URL-escaped.
	Confirmed string
	// Interactive is true if the client can ask its user. Every environment then requires a confirmation.
	Interactive bool
	// Protected is true if the client knows that the environment is protected, whatever the server has stored.
	Protected bool
	// Timeout is how long a gateway waits for any sign of life from the manager, such as 30s. The default is 5s. It
	// does not limit the duration of a response.
	Timeout time.Duration
	// Texts is true if the client translates messages. Each value of the response may then have the member "texts",
	// with the formats and the arguments of its sentences.
	Texts bool
}

// These headers carry the fields of a Caller.
const (
	HeaderBy          = "Roboconf-By"
	HeaderFolder      = "Roboconf-Folder"
	HeaderOrigin      = "Roboconf-Origin"
	HeaderConfirm     = "Roboconf-Confirm"
	HeaderInteractive = "Roboconf-Interactive"
	HeaderProtected   = "Roboconf-Protected"
	HeaderTimeout     = "Roboconf-Timeout"
	HeaderTexts       = "Roboconf-Texts"
)

const (
	// DefaultTimeout is how long a request waits for any sign of life from the manager.
	DefaultTimeout = 5 * time.Second
	// Never is the timeout of a request that waits indefinitely for the manager to respond again.
	Never time.Duration = -1
)

// Header returns the request headers that describe the caller. Names are escaped, because headers can only contain
// ASCII.
func (c Caller) Header() http.Header {
	h := http.Header{}
	set := func(name, value string, has bool) {
		if has {
			h.Set(name, value)
		}
	}

	set(HeaderBy, url.QueryEscape(cmp.Or(c.Name, User())), true)
	set(HeaderFolder, url.QueryEscape(c.Folder), c.Folder != "")
	set(HeaderOrigin, c.Origin, c.Origin != "")
	set(HeaderConfirm, url.QueryEscape(c.Confirmed), c.Confirmed != "")
	set(HeaderInteractive, "true", c.Interactive)
	set(HeaderProtected, "true", c.Protected)
	set(HeaderTimeout, c.Timeout.String(), c.Timeout != 0)
	set(HeaderTexts, "true", c.Texts)

	return h
}

// ReadCaller is the inverse of Caller.Header. A header that cannot be parsed is ignored.
func ReadCaller(h http.Header) Caller {
	c := Caller{Interactive: h.Get(HeaderInteractive) == "true", Protected: h.Get(HeaderProtected) == "true"}
	c.Texts = h.Get(HeaderTexts) == "true"
	c.Origin = h.Get(HeaderOrigin)
	c.Name, _ = url.QueryUnescape(h.Get(HeaderBy))
	c.Folder, _ = url.QueryUnescape(h.Get(HeaderFolder))
	c.Confirmed, _ = url.QueryUnescape(h.Get(HeaderConfirm))
	c.Timeout, _ = time.ParseDuration(h.Get(HeaderTimeout))

	return c
}

type callerKey struct{}

// WithCaller returns a context that carries a caller. Servers pass such a context to their handlers, so that a
// forwarded request keeps its caller.
func WithCaller(ctx context.Context, c Caller) context.Context {
	return context.WithValue(ctx, callerKey{}, c)
}

// CallerOf returns the caller in a context, or the zero value if there is none.
func CallerOf(ctx context.Context) Caller {
	c, _ := ctx.Value(callerKey{}).(Caller)
	return c
}

// WithTimeout returns a context whose caller has the given Caller.Timeout. It does not set a deadline.
func WithTimeout(ctx context.Context, timeout time.Duration) context.Context {
	c := CallerOf(ctx)
	c.Timeout = timeout
	return WithCaller(ctx, c)
}

// WithConfirmation returns a context whose caller has confirmed with the name of an environment.
func WithConfirmation(ctx context.Context, environment string) context.Context {
	c := CallerOf(ctx)
	c.Confirmed = environment
	return WithCaller(ctx, c)
}

// Timeout returns the timeout of the caller in a context, or DefaultTimeout if none is set.
func Timeout(ctx context.Context) time.Duration { return cmp.Or(CallerOf(ctx).Timeout, DefaultTimeout) }

// User returns the name of the user on whose behalf this program runs, such as ada@laptop.
var User = sync.OnceValue(func() string {
	if by := os.Getenv(ByVariable); by != "" {
		return by
	}

	name := os.Getenv("USER")
	if own, err := user.Current(); err == nil {
		name = own.Username
	}

	host, _ := os.Hostname() // the user name alone is enough
	return cmp.Or(name, "unknown") + "@" + host
})
