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

// Handlers answer the requests that pass the site's checks.
type Handlers struct {
	API        http.Handler // gets requests whose token has the role of their route
	Console    http.Handler // gets requests without any token check
	Historical http.Handler // authenticates its requests itself, with the Guard
	// Translate translates an error of the site into the language of a request. If it is nil, errors are in English.
	Translate func(*http.Request, *api.Error) *api.Error
}

const (
	contentPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
		"base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'"
	historicalPrefix = "/roboconf-"
	maxReaderBody    = 4 << 10 // for the body of a request that needs at most the reader role
)

// ServeHTTP answers a request that came over TCP or through a tunnel, and records it in the audit log.
func (s *Site) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	x, req := newAuditedResponse(w, req)
	defer s.writeAuditRecord(x)

	for name, value := range map[string]string{
		"Content-Security-Policy": contentPolicy, "X-Content-Type-Options": "nosniff", "Referrer-Policy": "no-referrer",
		"Cross-Origin-Resource-Policy": "same-origin", "Cache-Control": "no-store", api.HeaderRequest: x.record.ID,
	} {
		w.Header().Set(name, value)
	}

	if err := s.dispatch(x, req); err != nil {
		s.writeError(x, req, err)
	}
}

// writeAuditRecord appends the record of a finished request to the audit log, unless the request is not to be recorded.
func (s *Site) writeAuditRecord(x *auditedResponse) {
	if x.file == "" {
		return
	}

	x.record.Millis = time.Since(x.record.Time).Milliseconds()

	if err := s.audit.add(x.file, x.record); err != nil {
		s.log.Warn("write the audit", "error", err)
	}
}

// dispatch checks the Host and Origin headers, and passes the request to the API, the historical interface or the
// console.
func (s *Site) dispatch(x *auditedResponse, req *http.Request) error {
	p := s.port.Load()
	path := req.URL.Path
	if err := cmp.Or(p.checkHost(req), p.checkOrigin(req)); err != nil {
		return s.countRefusal(x, err)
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

// serveAPI passes a request to the API handler if its token has the role of the route and may access the application.
// The handler gets exactly the path that was checked.
func (s *Site) serveAPI(x *auditedResponse, req *http.Request, application, path string) (err error) {
	role := api.Reader // required to learn that a route does not exist
	for _, e := range api.Routes() {
		if e.Method == req.Method && e.Path == path {
			role = e.Role
		}
	}

	if role == api.Anyone { // the error for an unknown application would reveal the others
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

// Bearer returns the bearer token of a request, or "" if there is none; see RFC 6750, section 2.1.
func Bearer(req *http.Request) string {
	if scheme, token, _ := strings.Cut(req.Header.Get("Authorization"), " "); strings.EqualFold(scheme, "Bearer") {
		return token
	}
	return ""
}

// checkHost rejects a request whose Host header is not one of the manager's names. IP addresses are accepted, because a
// foreign page can point its own DNS name at this host, but not an address.
func (p *port) checkHost(req *http.Request) error {
	host := strings.ToLower((&url.URL{Host: req.Host}).Hostname())
	if net.ParseIP(host) != nil || host == "localhost" ||
		slices.Contains(p.hostNames, host) || p.certificate.coversHost(host) {
		return nil
	}
	return api.ErrForeign.Errorf("this manager is not known as %q; if it should be, set manager.url", host)
}

// checkOrigin rejects requests that a browser sends on behalf of another page, except for following a link to the
// console. Browsers omit Origin from plain GET requests, so Sec-Fetch-Site is checked too; see the W3C's Fetch
// Metadata.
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

// writeError responds with an error as JSON, and closes the connection.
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

	text, _ := marshal(e)              // the error has only strings
	_, _ = w.Write(append(text, '\n')) // the client may have disconnected
}
