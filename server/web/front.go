package web

import (
	"cmp"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
)

// Handlers answer the requests that the site lets pass.
type Handlers struct {
	API        http.Handler // gets requests that have the role of their route
	Console    http.Handler // gets requests without a token
	Historical http.Handler // admits its requests itself, with the Guard
	// Translate returns a refusal of the site in the language of a request; nil for English.
	Translate func(*http.Request, *api.Error) *api.Error
}

const (
	contentPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
		"base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'"
	historicalPrefix = "/roboconf-"
	maxReaderBody    = 4 << 10 // of a request that anyone, or any reader, may send
)

// ServeHTTP answers a request that came over TCP or through a tunnel.
func (s *Site) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	x, req := newExchange(w, req)
	defer s.finish(x)

	for name, value := range map[string]string{
		"Content-Security-Policy": contentPolicy, "X-Content-Type-Options": "nosniff", "Referrer-Policy": "no-referrer",
		"Cross-Origin-Resource-Policy": "same-origin", "Cache-Control": "no-store", api.HeaderRequest: x.record.ID,
	} {
		w.Header().Set(name, value)
	}

	if err := s.route(x, req); err != nil {
		s.writeError(x, req, err)
	}
}

func (s *Site) finish(x *exchange) {
	if x.log == "" {
		return
	}

	x.record.Millis = time.Since(x.record.Time).Milliseconds()

	if err := s.audit.add(x.log, x.record); err != nil {
		s.log.Warn("write the audit", "error", err)
	}
}

func (s *Site) route(x *exchange, req *http.Request) error {
	p := s.port.Load()
	path := req.URL.Path
	if err := cmp.Or(p.checkHost(req), p.checkOrigin(req)); err != nil {
		return s.refuse(x, err)
	}

	switch historical := strings.HasPrefix(path, historicalPrefix); {
	case path == "/metrics", path == "/health":
		return s.serveAPI(x, req, "", api.Prefix+path[1:])
	case strings.HasPrefix(path, api.Prefix):
		application, path := api.SplitPath(req.URL)
		return s.serveAPI(x, req, application, path)
	case historical && !p.Historical:
		return api.ErrNoRoute.Errorf("the historical interface is off; see roboconf manage listen --help")
	case historical:
		s.handlers().Historical.ServeHTTP(x, req)
	default:
		s.handlers().Console.ServeHTTP(x, req)
	}

	return nil
}

// serveAPI passes a request on if it has the role of its route. The handler gets the path that was checked.
func (s *Site) serveAPI(x *exchange, req *http.Request, application, path string) (err error) {
	role := api.Reader // for the error that there is no such route
	for _, e := range api.Routes() {
		if e.Method == req.Method && e.Path == path {
			role = e.Role
		}
	}

	if role == api.Anyone { // the error for an unknown application would name the others
		application = ""
		req = req.Clone(api.WithGrant(req.Context(), api.Grant{Role: api.Anyone}))
	} else if req, err = s.Admit(req, Bearer(req), role); err != nil {
		return err
	}

	if g, _ := api.GrantOf(req.Context()); g.Application != "" {
		application = cmp.Or(application, g.Application)
		if application != g.Application {
			return api.ErrForbidden.Errorf("%s only has access to the application %s", g.Name, g.Application)
		}
	}

	if api.Reader.Includes(role) {
		req.Body = http.MaxBytesReader(x.ResponseWriter, req.Body, maxReaderBody)
	}

	req.URL.RawPath = api.JoinPath(application, (&url.URL{Path: path}).EscapedPath())
	req.URL.Path, _ = url.PathUnescape(req.URL.RawPath) // it was just escaped

	if named, rest := api.SplitPath(req.URL); named != application || rest != path {
		return api.ErrNoRoute
	}

	s.handlers().API.ServeHTTP(x, req)
	return nil
}

// Bearer returns the token of a request, see RFC 6750, section 2.1.
func Bearer(req *http.Request) string {
	if scheme, token, _ := strings.Cut(req.Header.Get("Authorization"), " "); strings.EqualFold(scheme, "Bearer") {
		return token
	}
	return ""
}

// checkHost refuses names that are not the manager's. A page can point its own name at this host, but not an address.
func (p *port) checkHost(req *http.Request) error {
	host := strings.ToLower((&url.URL{Host: req.Host}).Hostname())
	if net.ParseIP(host) != nil || host == "localhost" || slices.Contains(p.names, host) || p.certificate.covers(host) {
		return nil
	}
	return api.ErrForeign.Errorf("this manager is not known as %q; if it should be, set manager.url", host)
}

// checkOrigin refuses what a browser sends for another page, except for following a link to the console. Browsers
// leave Origin out of plain GET requests; Sec-Fetch-Site covers those, see the W3C's Fetch Metadata.
func (p *port) checkOrigin(req *http.Request) error {
	own := "http://" + req.Host
	if req.TLS != nil {
		own = "https://" + req.Host
	}

	origin := req.Header.Get("Origin")
	site := req.Header.Get("Sec-Fetch-Site")
	if (origin != "" && !strings.EqualFold(origin, own) && !strings.EqualFold(origin, p.Address)) ||
		((site == "cross-site" || site == "same-site") && req.URL.Path != "/") {
		return api.ErrForeign
	}

	return nil
}

func (s *Site) writeError(w http.ResponseWriter, req *http.Request, err error) {
	e, coded := errors.AsType[*api.Error](err)
	if !coded {
		e = api.ErrRefused.Errorf("%w", err)
	}

	if translate := s.handlers().Translate; translate != nil {
		e = translate(req, e)
	}

	e.SetHeaders(w.Header())
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Connection", "close") // net/http would first wait for the rest of the body
	w.WriteHeader(e.Status())

	marshal := json.Marshal
	if api.ReadCaller(req.Header).Texts {
		marshal = i18n.Marshal
	}

	text, _ := marshal(e)              // it has only strings
	_, _ = w.Write(append(text, '\n')) // the client may be gone
}
