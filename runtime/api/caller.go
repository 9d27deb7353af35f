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

// ByVariable is the variable with the name of the user for whom this program runs, if that user is on another host.
const ByVariable = "ROBOCONF_BY"

// The variables that give commands a manager by its address, see client.Login.
const (
	ManagerVariable     = "ROBOCONF_MANAGER"
	TokenVariable       = "ROBOCONF_TOKEN"
	FingerprintVariable = "ROBOCONF_FINGERPRINT"
)

// HeaderRequest is in each response over TCP, see AuditRecord.
const HeaderRequest = "Roboconf-Request"

// Caller is what any request says of its client, in headers.
type Caller struct {
	// Name is the user, for the log of actions; escaped as in a URL. It is not verified. Over TCP, the name of the
	// token replaces it.
	Name string
	// Folder tells the folders apart from which files are sent. A plan warns if another one has sent the release.
	Folder string
	// Origin describes the project of the files that are applied, as the query of a URL with the fields of an Origin.
	Origin string
	// Confirmed is the name of the environment as the user gave it; escaped as in a URL.
	Confirmed string
	// Interactive is true if the client can ask its user. Every environment then wants a confirmation.
	Interactive bool
	// Protected is true if the client knows that the environment is protected, whatever the server has stored.
	Protected bool
	// Timeout is how long a manager may not react to a gateway, such as 30s; 5s by default. It limits no response.
	Timeout time.Duration
	// Texts is true if the client translates. Each value of the response may then have the member "texts", with the
	// formats and the arguments of its sentences.
	Texts bool
}

// The headers of a Caller.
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
	// DefaultTimeout is how long a manager may not react before a request gives up.
	DefaultTimeout = 5 * time.Second
	// Never is the timeout of a request that waits until the manager reacts again.
	Never time.Duration = -1
)

// Header returns the headers of a request. Names are escaped, because a header has ASCII only.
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

// ReadCaller is the inverse of Caller.Header. A value that cannot be read counts as none.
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

// WithCaller returns a context for the requests of a caller. Servers give one to their handlers, so that a request that
// is passed on keeps its caller.
func WithCaller(ctx context.Context, c Caller) context.Context {
	return context.WithValue(ctx, callerKey{}, c)
}

// CallerOf returns the caller of a context; the zero value if it has none.
func CallerOf(ctx context.Context) Caller {
	c, _ := ctx.Value(callerKey{}).(Caller)
	return c
}

// WithTimeout returns a context whose caller has another timeout.
func WithTimeout(ctx context.Context, timeout time.Duration) context.Context {
	c := CallerOf(ctx)
	c.Timeout = timeout
	return WithCaller(ctx, c)
}

// WithConfirmation returns a context whose caller has given the name of an environment.
func WithConfirmation(ctx context.Context, environment string) context.Context {
	c := CallerOf(ctx)
	c.Confirmed = environment
	return WithCaller(ctx, c)
}

// Timeout returns the timeout of requests with a context.
func Timeout(ctx context.Context) time.Duration { return cmp.Or(CallerOf(ctx).Timeout, DefaultTimeout) }

// User returns for whom this program runs, such as ada@laptop.
var User = sync.OnceValue(func() string {
	if by := os.Getenv(ByVariable); by != "" {
		return by
	}

	name := os.Getenv("USER")
	if own, err := user.Current(); err == nil {
		name = own.Username
	}

	host, _ := os.Hostname() // the name alone says enough
	return cmp.Or(name, "unknown") + "@" + host
})
