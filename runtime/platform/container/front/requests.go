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
			site, _, _ := net.SplitHostPort(address) // see rewriteRequest
			return p.dial(site)
		},
	}

	return func(w http.ResponseWriter, r *http.Request) {
		site, host := findSite(p.currentSites(), r.Host)
		if token, asked := strings.CutPrefix(r.URL.Path, challengePath); asked {
			if answer := p.keyAuthorization(host); strings.HasPrefix(answer, token+".") {
				_, _ = io.WriteString(w, answer) // the authority reports a failure
				return
			}
		}

		// Another proxy in front of this one may have terminated TLS. A redirect would then loop forever.
		isForwardedHTTPS := site.trustsProxy(r.RemoteAddr) && r.Header.Get("X-Forwarded-Proto") == "https"
		secure := r.TLS != nil || isForwardedHTTPS
		switch {
		case site.ID == "", host.Name == "" && r.TLS != nil:
			http.NotFound(w, r)

		case host.Name != "" && !secure:
			to := "https://" + host.Name + "/" + strings.TrimPrefix(r.URL.RequestURI(), "/")
			http.Redirect(w, r, to, http.StatusPermanentRedirect)

		default:
			w.Header()["Content-Type"] = nil // otherwise net/http guesses a type if the program has sent none

			to := httputil.ReverseProxy{
				Rewrite:      site.rewriteRequest,
				Transport:    transport,
				ErrorLog:     p.log,
				ErrorHandler: p.respondBadGateway,
			}

			to.ServeHTTP(w, r)
		}
	}
}

// respondBadGateway answers a request that could not be forwarded, and logs the error.
func (p *proxy) respondBadGateway(w http.ResponseWriter, r *http.Request, err error) {
	if r.Context().Err() == nil { // otherwise the visitor has left
		p.log.Printf("502 for %q: %v", r.Host, err)
	}
	w.WriteHeader(http.StatusBadGateway)
}

// rewriteRequest prepares the request for a machine. ReverseProxy has already removed the header Forwarded and the
// three X-Forwarded headers.
func (s Site) rewriteRequest(r *httputil.ProxyRequest) {
	r.Out.URL.Scheme = "http"
	r.Out.URL.Host = s.ID
	r.Out.URL.RawQuery = r.In.URL.RawQuery // ReverseProxy drops what Go cannot parse, such as a;b

	if r.Out.ContentLength > 0 {
		// The transport reads once more after the last byte, and truncates the response if the server has closed the
		// body by then (net/http, transferWriter.writeBody).
		r.Out.Body = io.NopCloser(io.LimitReader(r.Out.Body, r.Out.ContentLength))
	}

	if !s.trustsProxy(r.In.RemoteAddr) {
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
