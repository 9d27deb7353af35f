package front

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"strings"
)

// challengePath is where an authority asks for a token (RFC 8555, 8.3).
const challengePath = "/.well-known/acme-challenge/"

func (p *proxy) handler() http.HandlerFunc {
	// Each request has its own connection, so a machine without connections has no request, and no request meets a
	// connection that a program has just closed.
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

		// A proxy in front may have ended TLS. A redirection would then never end.
		secure := q.TLS != nil || (site.trusts(q.RemoteAddr) && q.Header.Get("X-Forwarded-Proto") == "https")
		switch {
		case site.ID == "", host.Name == "" && q.TLS != nil:
			http.NotFound(w, q)

		case host.Name != "" && !secure:
			to := "https://" + host.Name + "/" + strings.TrimPrefix(q.URL.RequestURI(), "/")
			http.Redirect(w, q, to, http.StatusPermanentRedirect)

		default:
			w.Header()["Content-Type"] = nil // otherwise net/http guesses one that the program has left out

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

func (p *proxy) fail(w http.ResponseWriter, q *http.Request, err error) {
	if q.Context().Err() == nil { // otherwise the visitor has left
		p.log.Printf("502 for %q: %v", q.Host, err)
	}
	w.WriteHeader(http.StatusBadGateway)
}

// rewrite makes the request for a machine. ReverseProxy has removed Forwarded and the three headers X-Forwarded.
func (s Site) rewrite(r *httputil.ProxyRequest) {
	r.Out.URL.Scheme = "http"
	r.Out.URL.Host = s.ID
	r.Out.URL.RawQuery = r.In.URL.RawQuery // ReverseProxy drops what Go cannot parse, such as a;b

	if r.Out.ContentLength > 0 {
		// The transport reads once more after the last byte, and cuts the response if the server has closed the body by
		// then (net/http, transferWriter.writeBody).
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
