package web

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/net/netutil"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/freeport"
	"github.com/roboconf/workbench/runtime/api"
)

const (
	maxConnections = 2000
	maxHeaderBytes = 32 << 10
	readTimeout    = 10 * time.Second // for the headers of a request, and for its body until it is admitted
	idleTimeout    = time.Minute
	closeTimeout   = time.Second // for a client to read the end of its response
	loopback       = "127.0.0.1"
)

// port is a TCP port of the site. It is not modified once it is in use. A port without a listener is closed.
type port struct {
	api.Listening
	listener    net.Listener
	certificate *certificate // nil without TLS
	hostNames   []string     // the names of this host, in lower case
	stop        func()       // cancels the port's requests
}

// checkSettings returns an error if the listen settings are invalid.
func checkSettings(q api.ListenSettings) error {
	_, number, err := net.SplitHostPort(q.Listen)
	_, notNumber := strconv.ParseUint(number, 10, 16)
	u, notURL := url.Parse(strings.TrimSuffix(q.URL, "/"))
	switch {
	case q == api.ListenSettings{}:
	case q.Listen == "":
		return i18n.Errorf("the address to listen on is missing")
	case err != nil || notNumber != nil:
		return i18n.Errorf("%q is not HOST:PORT; write 127.0.0.1:8181 for this host, or 0.0.0.0:8181 for all", q.Listen)
	case q.URL != "" && (notURL != nil || u.Hostname() == "" || u.String() != "https://"+u.Host):
		return i18n.Errorf("the URL %q is not https://HOST or https://HOST:PORT", q.URL)
	case (q.Certificate == "") != (q.Key == ""):
		return i18n.Errorf("give both a certificate and its key, or neither")
	case q.Key != "" && (!filepath.IsAbs(q.Certificate) || !filepath.IsAbs(q.Key)):
		return i18n.Errorf("the certificate and its key need absolute paths, on the host of the manager")
	}

	return nil
}

// openPort listens on the address in s. If s does not fix the port number, it tries the number that was used last, and
// then any free port.
func openPort(dir string, s settings) (p *port, err error) {
	p = &port{Listening: api.Listening{ListenSettings: s.ListenSettings}}
	host, number, _ := net.SplitHostPort(cmp.Or(s.Listen, loopback+":0"))
	if number != "0" {
		p.listener, err = net.Listen("tcp", s.Listen)
	} else if s.Port != 0 {
		// The error is ignored, because another program may have taken the port.
		p.listener, _ = net.Listen("tcp", net.JoinHostPort(host, strconv.Itoa(s.Port)))
	}

	if p.listener == nil && err == nil {
		p.listener, err = freeport.Listen(host)
	}

	if err != nil {
		return nil, err
	}

	if err := p.setUpAddress(dir, host); err != nil {
		return nil, errors.Join(err, p.listener.Close())
	}

	return p, nil
}

func (p *port) address() *net.TCPAddr { return p.listener.Addr().(*net.TCPAddr) }

// setUpAddress determines the port's URL and host names, and loads or creates its certificate. Only a loopback port
// works without TLS.
func (p *port) setUpAddress(dir, host string) (err error) {
	at := p.address()
	if at.IP.IsUnspecified() {
		if host, err = os.Hostname(); err != nil {
			return err
		}
	}

	u := &url.URL{Scheme: "https", Host: net.JoinHostPort(host, strconv.Itoa(at.Port))}
	if p.URL != "" {
		if u, err = url.Parse(strings.TrimSuffix(strings.TrimSuffix(p.URL, "/"), ":443")); err != nil {
			return err
		}
	}

	switch {
	case p.Certificate != "":
		p.certificate, err = loadCertificate(p.Certificate, p.Key)
	case !at.IP.IsLoopback():
		p.certificate, err = ensureSelfSigned(filepath.Join(dir, "certificate.pem"), u.Hostname())
		if err == nil {
			der := p.certificate.current().Leaf.Raw
			p.Fingerprint = fmt.Sprintf("sha256:%x", sha256.Sum256(der))
			p.PEM = string(certificatePEM(der))
		}
	case p.URL == "": // otherwise a proxy terminates TLS
		u.Scheme = "http"
	}

	p.Address = u.String()
	p.hostNames = []string{strings.ToLower(host), strings.ToLower(u.Hostname())}
	return err
}

// startServing makes p the site's port, and answers its requests in the background until p is closed.
func (s *Site) startServing(p *port) {
	ctx, stop := context.WithCancel(context.Background())
	p.stop = stop
	s.port.Store(p)
	server := s.NewServer(ctx)
	l := netutil.LimitListener(p.listener, maxConnections)
	server.ConnState = s.countConnection

	if p.certificate != nil {
		l = tls.NewListener(l, &tls.Config{
			NextProtos: []string{"h2", "http/1.1"},
			GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
				return p.certificate.current(), nil
			},
		})
	}

	s.work.Go(func() { _ = server.Serve(l) }) // returns when the listener is closed

	s.work.Go(func() {
		<-ctx.Done()
		within, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
		defer cancel()

		if server.Shutdown(within) != nil {
			_ = server.Close() // disconnects the clients that do not read
		}
	})
}

// NewServer returns an HTTP server for the site, with the site's limits. Its requests are canceled together with ctx.
func (s *Site) NewServer(ctx context.Context) *http.Server {
	return &http.Server{
		Handler:           s,
		ReadHeaderTimeout: readTimeout,
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    maxHeaderBytes,
		BaseContext:       func(net.Listener) context.Context { return ctx },
		ErrorLog:          log.New(io.Discard, "", 0), // strangers would fill the disk with failed handshakes
	}
}

// countConnection counts the open connections. It is the server's ConnState hook.
func (s *Site) countConnection(_ net.Conn, state http.ConnState) {
	switch state {
	case http.StateNew: // net/http reports this state before Serve can return
		s.connections.Add(1)
		s.work.Add(1)
	case http.StateClosed, http.StateHijacked:
		s.connections.Add(-1)
		s.work.Done()
	}
}

// close frees the port and cancels its requests. It does not wait for them, because one of them may be the caller.
func (p *port) close() {
	if p.listener != nil {
		_ = p.listener.Close() // nothing is buffered
		p.stop()
	}
}
