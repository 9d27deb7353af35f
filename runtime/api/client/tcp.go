package client

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"net"
	"net/http"
	"net/url"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
)

// ErrConnection reports that a manager on another host cannot be reached, or that the connection was lost.
var ErrConnection = i18n.Errorf("the connection failed")

// Login has what a client needs to connect to a manager over TCP.
type Login struct {
	Address string `json:"address"` // such as https://ops.example.org:8443
	Token   string `json:"token"`
	// Fingerprint is sha256:HEX of the manager's certificate. If it is "", the system's authorities are trusted.
	Fingerprint string `json:"fingerprint,omitempty"`
}

// ParseAddress parses the address of a manager. It rejects an address to which a token would be sent unencrypted.
func ParseAddress(address string) (*url.URL, error) {
	u, err := url.Parse(strings.TrimSuffix(address, "/"))
	if err != nil || (u.Scheme != "https" && u.Scheme != "http") || u.Hostname() == "" ||
		*u != (url.URL{Scheme: u.Scheme, Host: u.Host}) {
		// The error does not repeat the text, because it may be a token or a link.
		return nil, i18n.Errorf("the address of a manager is written https://HOST:PORT, with nothing before or after it")
	}

	if host := u.Hostname(); u.Scheme == "http" && host != "localhost" && !net.ParseIP(host).IsLoopback() {
		return nil, i18n.Errorf("%s would get the token unencrypted: use https, because http is only for this host", u)
	}

	return u, nil
}

// TCP returns a transport to the manager at an address. It detects an unresponsive manager as Socket does, and does not
// follow redirects. disconnect closes the idle connections.
func TCP(l Login) (_ Transport, disconnect func(), err error) {
	t := &tcpTransport{token: strings.TrimSpace(l.Token)}
	t.address, err = ParseAddress(l.Address)
	if err != nil {
		return nil, nil, err
	}
	if t.token == "" || strings.ContainsFunc(t.token, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return nil, nil, i18n.Errorf("that is no token: give only the word that roboconf token add has printed")
	}

	t.http.Proxy = http.ProxyFromEnvironment
	t.http.ForceAttemptHTTP2 = true
	t.http.TLSHandshakeTimeout = dialTimeout
	t.http.DialContext = (&net.Dialer{Timeout: dialTimeout}).DialContext

	if l.Fingerprint != "" && t.address.Scheme != "https" {
		return nil, nil, i18n.Errorf("%s has no certificate: use https, or leave the fingerprint out", t.address)
	} else if l.Fingerprint != "" {
		t.http.TLSClientConfig, err = pinnedTLSConfig(l.Fingerprint)
		if err != nil {
			return nil, nil, err
		}
	}

	return t.send, t.http.CloseIdleConnections, nil
}

// pinnedTLSConfig returns a TLS configuration that accepts only the certificate with the given fingerprint, whoever
// signed it. The handshake still proves that the server has the key; see the example of tls.Config.VerifyConnection.
func pinnedTLSConfig(fingerprint string) (*tls.Config, error) {
	digits := strings.ReplaceAll(strings.TrimPrefix(strings.ToLower(strings.TrimSpace(fingerprint)), "sha256:"),
		":", "")
	want, err := hex.DecodeString(digits)
	if err != nil || len(want) != sha256.Size {
		return nil, i18n.Errorf("a fingerprint is written sha256: and 64 hexadecimal digits")
	}

	return &tls.Config{InsecureSkipVerify: true, VerifyConnection: func(c tls.ConnectionState) error {
		if has := sha256.Sum256(c.PeerCertificates[0].Raw); has != [sha256.Size]byte(want) {
			return i18n.Errorf("its certificate has the fingerprint sha256:%x, not sha256:%x, so the token was not sent; "+
				"ask its administrator whether it has a new one", has, want)
		}
		return nil
	}}, nil
}

// tcpTransport sends requests to one address, with a token.
type tcpTransport struct {
	address *url.URL
	token   string
	http    http.Transport
}

// send is the Transport. It rewords the errors so that they name the manager's address.
func (t *tcpTransport) send(ctx context.Context, r Request, take Take) error {
	err := runWithPings(ctx, t.ping, func(ctx context.Context) error { return sendHTTP(ctx, t, r, take) })
	switch {
	case errors.Is(err, api.ErrUnresponsive):
		return i18n.Errorf("the manager at %s %w within %s", t.address, err, api.Timeout(ctx))
	case errors.Is(err, api.ErrEnded):
		return t.connectionError("it ended before the response was complete")
	case errors.Is(err, api.ErrOldManager):
		return api.ErrOldManager.Errorf("%s does not know %q: its manager is an older version", t.address, r.String())
	}

	return err
}

// ping is the counterpart of pingSocket for TCP. It sends no token, and is not audited.
func (t *tcpTransport) ping(ctx context.Context) {
	req := http.Request{Method: http.MethodOptions, URL: new(*t.address), Header: http.Header{}}
	req.URL.Path = "*"
	if res, err := t.http.RoundTrip(req.WithContext(ctx)); err == nil {
		_ = res.Body.Close() // the body is empty
	} else if timeout, ok := errors.AsType[net.Error](err); ok && timeout.Timeout() { // not a sign of life
		<-ctx.Done()
	}
}

// RoundTrip sends a request to the manager's address, with the token. It fails if the response does not come from a
// manager.
func (t *tcpTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	req = req.Clone(req.Context())
	req.URL.Scheme = t.address.Scheme
	req.URL.Host = t.address.Host
	req.Host = ""
	req.Header.Set("Authorization", "Bearer "+t.token)

	res, err := t.http.RoundTrip(req)
	if err != nil {
		return nil, t.connectionError(explainConnectionError(err))
	}
	if res.Header.Get(api.HeaderRequest) != "" {
		return res, nil
	}

	_ = res.Body.Close() // the body is not needed
	advice := i18n.Text("check the address")
	if res.TLS == nil && res.StatusCode == http.StatusBadRequest { // net/http answers like this on a TLS port
		advice = "try https"
	}

	return nil, t.connectionError(i18n.Textf("the answer, status %d, is not that of a manager; %s",
		res.StatusCode, advice))
}

func (t *tcpTransport) connectionError(reason i18n.Text) error {
	return i18n.Errorf("ask %s: %w: %s", t.address, ErrConnection, reason)
}

// explainConnectionError says why a request got no response, and what the user can do.
func explainConnectionError(err error) i18n.Text {
	dial, _ := errors.AsType[*net.OpError](err)
	switch {
	case errors.As(err, new(x509.UnknownAuthorityError)), errors.As(err, new(x509.HostnameError)):
		return i18n.Textf("its certificate is not trusted (%v); get its fingerprint from its administrator, "+
			"and give that with roboconf login --fingerprint or in %s", errors.Unwrap(err), api.FingerprintVariable)
	case errors.As(err, new(tls.RecordHeaderError)):
		return "it does not use TLS; check the port, or use http for a manager on this host"
	case dial != nil && dial.Op == "dial":
		return i18n.Textf("%s; check the address, or ask its administrator whether the manager runs", dial.Err)
	}

	return i18n.FromError(err)
}
