package front

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"strings"
)

// challengePath is the path at which an authority asks for a token (RFC 8555, section 8.3).
const challengePath = "/.well-known/acme-challenge/"

// handler returns the handler that answers challenges, redirects to HTTPS, and forwards all other requests to a
// machine.
func (p *proxy) handler() http.HandlerFunc {
	// Each request has its own connection. So a machine without connections has no request in progress, and no request
	// is sent on a connection that a program has just closed.
	transport := &http.Transport{
		DisableKeepAlives:  true,
		DisableCompression: true,
		DialContext: func(_ context.Context, _, address string) (net.Conn, error) {
			site, _, _ := net.SplitHostPort(address) // see rewrite
			return p.dial(site)
		},
	}

	return func(w http.ResponseWriter, q *http.Request) {
		site, host := find(p.sites(), q.Host)
		if token, asked := strings.CutPrefix(q.URL.Path, challengePath); asked {
			if answer := p.keyAuthorization(host); strings.HasPrefix(answer, token+".") {
				_, _ = io.WriteString(w, answer) // the authority reports a failure
				return
			}
		}

		// Another proxy in front of this one may have terminated TLS. A redirect would then loop forever.
		isForwardedHTTPS := site.trusts(q.RemoteAddr) && q.Header.Get("X-Forwarded-Proto") == "https"
		secure := q.TLS != nil || isForwardedHTTPS
		switch {
		case site.ID == "", host.Name == "" && q.TLS != nil:
			http.NotFound(w, q)

		case host.Name != "" && !secure:
			to := "https://" + host.Name + "/" + strings.TrimPrefix(q.URL.RequestURI(), "/")
			http.Redirect(w, q, to, http.StatusPermanentRedirect)

		default:
			w.Header()["Content-Type"] = nil // otherwise net/http guesses a type if the program has sent none

			to := httputil.ReverseProxy{
				Rewrite:      site.rewrite,
				Transport:    transport,
				ErrorLog:     p.log,
				ErrorHandler: p.fail,
			}

			to.ServeHTTP(w, q)
		}
	}
}

// respondBadGateway answers a request that could not be forwarded, and logs the error.
func (p *proxy) fail(w http.ResponseWriter, q *http.Request, err error) {
	if q.Context().Err() == nil { // otherwise the visitor has left
		p.log.Printf("502 for %q: %v", q.Host, err)
	}
	w.WriteHeader(http.StatusBadGateway)
}

// rewriteRequest prepares the request for a machine. ReverseProxy has already removed the header Forwarded and the
// three X-Forwarded headers.
func (s Site) rewrite(r *httputil.ProxyRequest) {
	r.Out.URL.Scheme = "http"
	r.Out.URL.Host = s.ID
	r.Out.URL.RawQuery = r.In.URL.RawQuery // ReverseProxy drops what Go cannot parse, such as a;b

	if r.Out.ContentLength > 0 {
		// The transport reads once more after the last byte, and truncates the response if the server has closed the
		// body by then (net/http, transferWriter.writeBody).
		r.Out.Body = io.NopCloser(io.LimitReader(r.Out.Body, r.Out.ContentLength))
	}

	if !s.trusts(r.In.RemoteAddr) {
		r.SetXForwarded()
		return
	}

	r.Out.Header["X-Forwarded-For"] = r.In.Header["X-Forwarded-For"]
	r.SetXForwarded()
	for _, name := range []string{"X-Forwarded-Proto", "X-Forwarded-Host"} {
		if values := r.In.Header[name]; len(values) > 0 {
			r.Out.Header.Set(name, values[len(values)-1])
		}
	}
}
