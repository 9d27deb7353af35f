// Package front forwards the requests that reach one server to the machines of their application.
//
// It reads its files for each handshake and each request, so no change closes a listener or a connection. Caddy only
// obtains the certificates, because its reloads lose requests (ADR 0041).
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

// Variable is the environment variable that makes roboconf run as the proxy. Its value is the folder with the
// upstream.Routes of each site.
const Variable = "ROBOCONF_UPSTREAMS"

// The proxy shares these files with the scripts in its container.
const (
	SitesFile  = "/run/sites" // see ParseSites; the file is replaced by renaming
	OpenPrefix = "/run/open-" // followed by a port; the file exists while the proxy listens there
)

const (
	headerTimeout = time.Minute // also limits a handshake
	idleTimeout   = 5 * time.Minute
	scanInterval  = 250 * time.Millisecond
)

// proxy serves the requests for all sites of a server.
type proxy struct {
	readFile func(file string) ([]byte, error)
	dial     func(site string) (net.Conn, error)
	log      *log.Logger

	mu          sync.Mutex
	sitesText   string // the content from which parsedSites was parsed
	parsedSites []Site
	pairs       sync.Map // the last valid loadedPair of each Pair
}

// currentSites returns the current sites, or the previous sites if their file cannot be read.
func (p *proxy) currentSites() []Site {
	p.mu.Lock()
	defer p.mu.Unlock()

	if text, err := p.readFile(SitesFile); err == nil && string(text) != p.sitesText {
		p.sitesText = string(text)
		p.parsedSites, err = ParseSites(p.sitesText)
		if err != nil {
			p.log.Print(err)
		}
	}

	return p.parsedSites
}

// Main runs the proxy until it gets SIGTERM, and then waits for the requests in progress. routes is the value of
// Variable.
func Main(routes string) {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()

	p := &proxy{
		readFile: os.ReadFile,
		log:      log.New(os.Stderr, "", log.LstdFlags),
		dial:     func(site string) (net.Conn, error) { return upstream.Dial(routes, site) },
	}

	server := &http.Server{
		Handler:           p.handler(),
		TLSConfig:         p.tlsConfig(),
		ReadHeaderTimeout: headerTimeout,
		IdleTimeout:       idleTimeout,
		ErrorLog:          log.New(io.Discard, "", 0), // scanners would fill the log with their handshakes
	}

	var ports sync.WaitGroup
	ports.Go(func() { p.listenWhileNeeded(ctx, httpPort, server.Serve) })
	ports.Go(func() {
		p.listenWhileNeeded(ctx, httpsPort, func(l net.Listener) error {
			return server.Serve(tls.NewListener(l, p.tlsConfig()))
		})
	})

	ports.Wait()
	_ = server.Shutdown(context.WithoutCancel(ctx)) // the engine limits the time
}

// listenWhileNeeded listens on a port whenever a site needs it, until ctx is cancelled.
func (p *proxy) listenWhileNeeded(ctx context.Context, port uint16, serve func(net.Listener) error) {
	needed := func() bool {
		return slices.ContainsFunc(p.currentSites(), func(s Site) bool { return slices.Contains(s.Ports(), port) })
	}
	marker := fmt.Sprint(OpenPrefix, port)
	for listenFailed := false; ctx.Err() == nil; time.Sleep(scanInterval) {
		if !needed() {
			continue
		}

		l, err := net.Listen("tcp", fmt.Sprint(":", port))
		if err != nil && !listenFailed {
			p.log.Print(err)
		}

		listenFailed = err != nil
		if listenFailed {
			continue
		}

		serveCtx, cancel := context.WithCancel(ctx)
		go func() {
			defer cancel()
			_ = serve(l) // after an error, the port is opened again
		}()

		_ = os.WriteFile(marker, nil, 0o600) // a manager reports a missing marker

		for serveCtx.Err() == nil && needed() {
			time.Sleep(scanInterval)
		}

		_ = os.Remove(marker)
		_ = l.Close()
	}
}
