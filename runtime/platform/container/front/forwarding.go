package front

import (
	"cmp"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// CheckHeader marks the requests with which a manager checks its site. Its value is the ID of the site.
const CheckHeader = "Roboconf-Check"

// forwardingHeaders holds the headers, besides X-Forwarded-*, from which programs learn who has asked for what. The
// names are in lower case.
var forwardingHeaders = []string{
	"forwarded", "forwarded-for", "x-forwarded", "x-real-ip", "x-client-ip", "client-ip", "true-client-ip",
	"x-cluster-client-ip", "x-original-forwarded-for", "x-original-for", "x-original-host", "x-original-proto",
	"x-original-url", "x-rewrite-url", "x-scheme", "x-url-scheme", "front-end-https",
	"cf-connecting-ip", "cf-connecting-ipv6", "cf-pseudo-ipv4", "cf-visitor", "fastly-client-ip", "fly-client-ip",
	"x-appengine-user-ip", "x-envoy-external-address", "cloudfront-viewer-address", "cloudfront-forwarded-proto",
}

// origin says where a request really comes from.
type origin struct {
	peer      netip.Addr // the other end of the connection
	client    netip.Addr // the peer, or the address for which trusted proxies act
	isTrusted bool       // the peer is a trusted proxy
	scheme    string     // the scheme that the client has used
	// isFromCDN is set if the request has passed one of Site.Trusted. An ingress controller alone passes on headers
	// such as CF-Connecting-IP as the client has made them up.
	isFromCDN bool
}

// originOf returns the origin of a request to the site.
func (s Site) originOf(r *http.Request) origin {
	remote, _ := netip.ParseAddrPort(r.RemoteAddr) // no network contains the zero address
	o := origin{peer: remote.Addr().WithZone("").Unmap(), scheme: "http"}
	o.client = o.peer
	o.isTrusted = s.isBehindIngress || containsAddress(s.Trusted, o.peer)

	o.isFromCDN = containsAddress(s.Trusted, o.peer)

	// Another proxy in front of this one may have terminated TLS.
	// Traefik calls the scheme of a WebSocket wss.
	forwarded := r.Header.Get("X-Forwarded-Proto")
	if r.TLS != nil || (o.isTrusted && (forwarded == "https" || forwarded == "wss")) {
		o.scheme = "https"
	}

	if !o.isTrusted {
		return o
	}

	// Each proxy appends its peer. Everything before the first untrusted address is only a claim of that client.
	chain := cmp.Or(strings.Join(r.Header["X-Forwarded-For"], ","), r.Header.Get("X-Real-Ip"))
	isTrusted := true
	for _, item := range slices.Backward(strings.Split(chain, ",")) {
		address := parseForwardedAddress(strings.TrimSpace(item))
		if !address.IsValid() || !isTrusted {
			break
		}

		o.client = address
		isTrusted = containsAddress(s.Trusted, address)
		o.isFromCDN = o.isFromCDN || isTrusted
	}

	return o
}

// parseForwardedAddress parses an address, to which some proxies add a port. It returns the zero value for other texts.
func parseForwardedAddress(text string) netip.Addr {
	if withPort, err := netip.ParseAddrPort(text); err == nil {
		return withPort.Addr().WithZone("").Unmap()
	}

	address, _ := netip.ParseAddr(text)

	return address.WithZone("").Unmap()
}

func containsAddress(networks []netip.Prefix, address netip.Addr) bool {
	return slices.ContainsFunc(networks, func(p netip.Prefix) bool { return p.Contains(address) })
}

// setHeaders gives the request for a machine its forwarding headers, and removes those that a client has made up.
// ReverseProxy has already removed Forwarded, which a CDN passes on unchecked.
func (o origin) setHeaders(out http.Header, in *http.Request) {
	for name := range out {
		// CGI, WSGI and PHP do not tell X_Real_IP from X-Real-IP. No proxy writes it that way.
		hasUnderscore := strings.Contains(name, "_")
		if (!o.isFromCDN || hasUnderscore) && isForwardingHeader(strings.ReplaceAll(name, "_", "-")) {
			delete(out, name)
		}
	}

	delete(out, "Proxy") // CGI would make it the variable HTTP_PROXY
	delete(out, CheckHeader)

	trustedOr := func(name, fallback string) string {
		if values := in.Header[name]; o.isTrusted && len(values) > 0 {
			return values[len(values)-1]
		}

		return fallback
	}

	chain := o.peer.String()
	if earlier := in.Header["X-Forwarded-For"]; o.isTrusted && len(earlier) > 0 {
		chain = strings.Join(earlier, ", ") + ", " + chain
	}

	host := trustedOr("X-Forwarded-Host", in.Host)
	scheme := trustedOr("X-Forwarded-Proto", o.scheme)

	out["X-Forwarded-For"] = []string{chain}
	out["X-Forwarded-Host"] = []string{host}
	out["X-Forwarded-Proto"] = []string{scheme}
	out["X-Forwarded-Port"] = []string{trustedOr("X-Forwarded-Port", portOf(scheme, host))}
	out["X-Real-Ip"] = []string{o.client.String()}
}

func isForwardingHeader(name string) bool {
	const family = "x-forwarded-"
	if len(name) > len(family) && strings.EqualFold(name[:len(family)], family) {
		return true
	}

	return slices.ContainsFunc(forwardingHeaders, func(known string) bool {
		return len(known) == len(name) && strings.EqualFold(known, name)
	})
}

// portOf returns the port that a client has used. It is not that of the proxy if a router forwards another port.
func portOf(scheme, host string) string {
	if _, port, err := net.SplitHostPort(host); err == nil && port != "" {
		return port
	}

	if scheme == "https" {
		return strconv.Itoa(HTTPSPort)
	}

	return strconv.Itoa(HTTPPort)
}
