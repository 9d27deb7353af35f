package front

import (
	"cmp"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httputil"
	"net/url"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/config/webrules"
	"github.com/roboconf/workbench/runtime/agentd/upstream"
	"github.com/roboconf/workbench/runtime/platform/requestlog"
)

// RequestsSuffix follows the id of a site in the name of the folder with its request log, which is beside its routes.
const RequestsSuffix = ".requests"

const (
	// statusClientLeft is logged for a request whose client did not wait for the response, as nginx does.
	statusClientLeft = 499
	maxLoggedURL     = 2048
	maxLoggedWord    = 256

	// streamFlushInterval is how long a piece of a streamed body may wait for the next one.
	streamFlushInterval = 10 * time.Millisecond
)

// dispatcher answers the requests for the sites of a server: with a redirect, with a page, or from a machine.
type dispatcher struct {
	dir  string // the folder with the routes of all sites
	dial dialFunc
	log  *log.Logger

	states      sync.Map // the *siteState of each ID
	buffers     bufferPool
	compressors *compressors
}

// siteState is what the proxy keeps for a site between its requests.
type siteState struct {
	routes      func() upstream.Routes
	maintenance func() upstream.Maintenance
	connections connections
	logRequest  func(requestlog.Entry)
	flushLog    func()
}

// exchange is a request to a site, with its response.
type exchange struct {
	*response
	origin
	site  Site
	state *siteState
	// service is the service that gets the request, for the log.
	service string
}

func newDispatcher(dir string, dial dialFunc, log *log.Logger) *dispatcher {
	return &dispatcher{dir: dir, dial: dial, log: log, compressors: newCompressors()}
}

func (d *dispatcher) stateOf(id string) *siteState {
	if state, found := d.states.Load(id); found {
		return state.(*siteState)
	}

	prefix := filepath.Join(d.dir, id)
	reportError := func(err error) { d.log.Printf("write the request log: %v", err) }

	requests := requestlog.NewWriter(prefix+RequestsSuffix, reportError)
	connections := newConnections(d.dial)

	maintenance := &watchedFile[upstream.Maintenance]{path: prefix + upstream.MaintenanceSuffix}
	routes := &watchedFile[upstream.Routes]{path: prefix + upstream.RoutesSuffix}
	routes.onChange = connections.shared.CloseIdleConnections // A manager may be draining a machine.

	state := &siteState{
		routes:      routes.value,
		maintenance: maintenance.value,
		connections: connections,
		logRequest:  requests.Add,
		flushLog:    requests.Flush,
	}

	stored, _ := d.states.LoadOrStore(id, state)

	return stored.(*siteState)
}

// flushLogs writes the entries of all request logs that still wait.
func (d *dispatcher) flushLogs() {
	for _, state := range d.states.Range {
		state.(*siteState).flushLog()
	}
}

// serve answers a request for a host of a site, and logs it.
func (d *dispatcher) serve(w http.ResponseWriter, r *http.Request, site Site, host Host) {
	d.serveWith(w, r, site, host, d.stateOf(site.ID))
}

// serveWith is like serve for a site whose state does not come from files.
func (d *dispatcher) serveWith(w http.ResponseWriter, r *http.Request, site Site, host Host, state *siteState) {
	x := &exchange{
		response: &response{sent: countingWriter{ResponseWriter: w}, request: r},
		origin:   site.originOf(r),
		site:     site,
		state:    state,
	}

	if !site.NoCompression {
		x.compressors = d.compressors
	}

	// These calls are deferred, because ReverseProxy panics if a body breaks off.
	defer x.release()
	defer x.logRequest(time.Now())

	d.answer(x, host)
	x.finish()
}

// answer does the work of serve.
func (d *dispatcher) answer(x *exchange, host Host) {
	name := normalizeName(x.request.Host)
	rule := x.findRule(name)
	needsHTTPS := host.Name != "" && x.scheme != "https"

	if rule.Redirect != nil {
		x.redirect(rule, name, needsHTTPS)
		return
	}

	if needsHTTPS {
		to := "https://" + name + "/" + strings.TrimPrefix(x.request.URL.RequestURI(), "/")
		http.Redirect(x, x.request, to, http.StatusPermanentRedirect)

		return
	}

	m := x.state.maintenance()
	if m.IsOn() && !x.isCheck() && !containsAddress(m.Allow, x.client) {
		respondMaintenance(x, m)
		return
	}

	if rule.Service == upstream.Web && x.site.NoWeb {
		http.NotFound(x, x.request)
		return
	}

	d.forward(x, rule)
}

// findRule returns the rule for a request, or the zero value if it goes to the web service. A new route only applies
// once its service has been ready, so that its requests are served as before until then.
func (x *exchange) findRule(name string) webrules.Rule {
	if len(x.site.Rules) == 0 {
		return webrules.Rule{}
	}

	var pending webrules.Rule
	clean := cleanPath(x.request.URL.Path)

	for _, rule := range x.site.Rules {
		if !rule.Matches(name, clean) {
			continue
		}

		if _, isActive := x.state.routes().Of(rule.Service); isActive || rule.Redirect != nil {
			return rule
		}

		if x.site.NoWeb {
			pending = cmp.Or(pending, rule)
		}
	}

	return pending
}

// cleanPath returns a path as most programs understand it: without dot segments and repeated slashes.
func cleanPath(requested string) string {
	clean := path.Clean("/" + requested)
	if strings.HasSuffix(requested, "/") && clean != "/" {
		clean += "/"
	}

	return clean
}

// pathBelow returns the escaped part of a URL's path that follows the path of its rule.
func pathBelow(u *url.URL, rule webrules.Rule) string {
	if rest, isBelow := webrules.CutPath(u.EscapedPath(), rule.Path); isBelow {
		return rest
	}

	rest, _ := webrules.CutPath(cleanPath(u.Path), rule.Path)

	return (&url.URL{Path: rest}).EscapedPath()
}

// redirect answers with the redirect of a rule. It keeps the rest of the path, the query and the method.
func (x *exchange) redirect(rule webrules.Rule, name string, needsHTTPS bool) {
	r := x.request

	to := x.scheme + "://" + r.Host
	if rule.Redirect.Host != "" {
		to = rule.Redirect.Scheme + "://" + rule.Redirect.Host
	} else if needsHTTPS {
		to = "https://" + name
	}

	to += rule.RedirectedPath(pathBelow(r.URL, rule))
	if r.URL.RawQuery != "" {
		to += "?" + r.URL.RawQuery
	}

	http.Redirect(x, r, to, redirectStatus(r.Method, rule.Redirect.Temporary))
}

// redirectStatus returns the status that every crawler knows, unless a client would then change the method to GET.
func redirectStatus(method string, isTemporary bool) int {
	isRead := method == http.MethodGet || method == http.MethodHead

	switch {
	case isRead && isTemporary:
		return http.StatusFound
	case isRead:
		return http.StatusMovedPermanently
	case isTemporary:
		return http.StatusTemporaryRedirect
	}

	return http.StatusPermanentRedirect
}

// isCheck reports whether the request comes from the manager of the site. A tunnel on the server also connects from the
// loopback address, but names its client.
func (x *exchange) isCheck() bool {
	header := x.request.Header
	return x.peer.IsLoopback() && header.Get(CheckHeader) == x.site.ID && header["X-Forwarded-For"] == nil
}

// forward passes a request to the service of a rule.
func (d *dispatcher) forward(x *exchange, rule webrules.Rule) {
	x.service = cmp.Or(rule.Service, requestlog.Web)

	pool := func() upstream.Pool {
		pool, _ := x.state.routes().Of(rule.Service)
		return pool
	}

	proxy := httputil.ReverseProxy{
		Rewrite:      func(r *httputil.ProxyRequest) { x.rewrite(r, rule) },
		Transport:    poolTransport{x.state.connections, pool},
		BufferPool:   &d.buffers,
		ErrorLog:     d.log,
		ErrorHandler: func(_ http.ResponseWriter, _ *http.Request, err error) { d.respondWithError(x, err) },
	}

	proxy.ModifyResponse = func(r *http.Response) error {
		// ReverseProxy would flush a body of unknown length after each read, although most of them are just pages. It
		// still does so for server-sent events.
		if r.ContentLength < 0 {
			r.ContentLength = 0 // It only reads this field to choose the interval.
			proxy.FlushInterval = streamFlushInterval
		}

		return nil
	}

	proxy.ServeHTTP(x.response, x.request)
}

// rewrite prepares the request for a machine.
func (x *exchange) rewrite(r *httputil.ProxyRequest, rule webrules.Rule) {
	r.Out.URL.Scheme = "http"
	r.Out.URL.RawQuery = r.In.URL.RawQuery // ReverseProxy drops what Go cannot parse, such as a;b
	x.setHeaders(r.Out.Header, r.In)
	unmarkTags(r.Out.Header)

	if rule.StripPrefix && rule.Path != "" {
		r.Out.URL.RawPath = cmp.Or(pathBelow(r.In.URL, rule), "/")
		r.Out.URL.Path, _ = url.PathUnescape(r.Out.URL.RawPath) // net/url has escaped it
		r.Out.Header.Set("X-Forwarded-Prefix", rule.Path)
	}

	// The body must stay open for the next machine if one cannot be reached.
	if r.Out.ContentLength > 0 {
		// The transport reads once more after the last byte, and truncates the response if the server has closed the
		// body by then (net/http, transferWriter.writeBody).
		r.Out.Body = io.NopCloser(io.LimitReader(r.Out.Body, r.Out.ContentLength))
	} else if r.Out.Body != nil {
		r.Out.Body = io.NopCloser(r.Out.Body)
	}
}

// respondWithError answers a request that could not be forwarded.
func (d *dispatcher) respondWithError(x *exchange, err error) {
	switch {
	case x.status != 0:
		// The connection has been handed over to another protocol.
	case x.request.Context().Err() != nil:
		x.WriteHeader(statusClientLeft)
	case errors.Is(err, upstream.ErrUnavailable):
		respondUnavailable(x)
	default:
		d.log.Printf("502 for %q: %v", x.request.Host, err)
		respondWithPage(x, http.StatusBadGateway, badGatewayPage)
	}
}

// logRequest adds the exchange to the request log of its site.
func (x *exchange) logRequest(began time.Time) {
	if x.site.NoRequestLog || x.isCheck() {
		return
	}

	r := x.request
	now := time.Now()

	x.state.logRequest(requestlog.Entry{
		Time:      now.UTC(),
		Client:    x.client.String(),
		Method:    truncate(r.Method, maxLoggedWord),
		URL:       truncate(x.scheme+"://"+r.Host+r.URL.RequestURI(), maxLoggedURL),
		Status:    x.status,
		Bytes:     x.sent.bytes,
		Micros:    now.Sub(began).Microseconds(),
		Service:   x.service,
		UserAgent: truncate(r.UserAgent(), maxLoggedWord),
	})
}

func truncate(text string, limit int) string { return text[:min(len(text), limit)] }
