// Package front passes the visitors of one server to the machines of their application.
//
// It reads its files for each handshake and each request, so no change closes a listener or a connection. Caddy only
// gets the certificates, because its reloads lose requests (ADR 0041).
package front

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/roboconf/workbench/runtime/agentd/upstream"
)

// Variable makes roboconf the proxy. Its value is the folder with the upstream.Routes of each site.
const Variable = "ROBOCONF_UPSTREAMS"

// The files that the proxy shares with the scripts in its container.
const (
	SitesFile  = "/run/sites" // see ParseSites; it is replaced by renaming
	OpenPrefix = "/run/open-" // with a port: it exists while the proxy listens there
)

const (
	headerTimeout = time.Minute // also limits a handshake
	idleTimeout   = 5 * time.Minute
	scanPause     = 250 * time.Millisecond
)

type proxy struct {
	read func(file string) ([]byte, error)
	dial func(site string) (net.Conn, error)
	log  *log.Logger

	mu     sync.Mutex
	text   string // of parsed
	parsed []Site
	pairs  sync.Map // the last valid loadedPair of each Pair
}

// sites returns the present sites, or the former ones if their file cannot be read.
func (p *proxy) sites() []Site {
	p.mu.Lock()
	defer p.mu.Unlock()

	if text, err := p.read(SitesFile); err == nil && string(text) != p.text {
		p.text = string(text)
		p.parsed, err = ParseSites(p.text)
		if err != nil {
			p.log.Print(err)
		}
	}

	return p.parsed
}

// Main serves until SIGTERM, then waits for the requests in progress.
func Main(routes string) {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()

	p := &proxy{
		read: os.ReadFile,
		log:  log.New(os.Stderr, "", log.LstdFlags),
		dial: func(site string) (net.Conn, error) { return upstream.Dial(routes, site) },
	}

	server := &http.Server{
		Handler:           p.handler(),
		TLSConfig:         p.tlsConfig(),
		ReadHeaderTimeout: headerTimeout,
		IdleTimeout:       idleTimeout,
		ErrorLog:          log.New(io.Discard, "", 0), // scanners would fill the log with their handshakes
	}

	var ports sync.WaitGroup
	ports.Go(func() { p.keepPort(ctx, httpPort, server.Serve) })
	ports.Go(func() {
		p.keepPort(ctx, httpsPort, func(l net.Listener) error {
			return server.Serve(tls.NewListener(l, p.tlsConfig()))
		})
	})

	ports.Wait()
	_ = server.Shutdown(context.WithoutCancel(ctx)) // the engine limits the time
}

// keepPort listens on a port while a site needs it, until ctx ends.
func (p *proxy) keepPort(ctx context.Context, port uint16, serve func(net.Listener) error) {
	needed := func() bool {
		return slices.ContainsFunc(p.sites(), func(s Site) bool { return slices.Contains(s.Ports(), port) })
	}
	for marker, told := fmt.Sprint(OpenPrefix, port), false; ctx.Err() == nil; time.Sleep(scanPause) {
		if !needed() {
			continue
		}

		l, err := net.Listen("tcp", fmt.Sprint(":", port))
		if err != nil && !told {
			p.log.Print(err)
		}

		told = err != nil
		if told {
			continue
		}

		serving, failed := context.WithCancel(ctx)
		go func() {
			defer failed()
			_ = serve(l) // the port is opened again
		}()

		_ = os.WriteFile(marker, nil, 0o600) // a manager reports its absence

		for serving.Err() == nil && needed() {
			time.Sleep(scanPause)
		}

		_ = os.Remove(marker)
		_ = l.Close()
	}
}
