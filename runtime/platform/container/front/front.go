// Package front forwards the requests of visitors to the machines of their application, on one server or in a cluster.
//
// On one server, it follows the files of its sites while it runs, and gets and renews their certificates itself, so no
// change closes a listener or a connection (ADR 0041, ADR 0054).
package front

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"os/signal"
	"runtime"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/internal/sys/takeover"
	"github.com/roboconf/workbench/runtime/platform/container/certs"
)

// The proxy shares these files with the commands that managers run in its container.
const (
	SitesFile  = "/run/sites" // see ParseSites; the file is replaced by renaming
	OpenPrefix = "/run/open-" // followed by a port; the file exists while the proxy listens there
	// TakeoverFile exists once the proxy that this one replaces allows it to take over its ports.
	TakeoverFile = "/run/takeover"
)

const (
	headerTimeout = time.Minute // also limits a handshake
	idleTimeout   = 5 * time.Minute
	scanInterval  = 250 * time.Millisecond

	// For eagerTime after its start, the proxy tries a busy port every eagerInterval. If the kernel allows no takeover,
	// connections are refused from the stop of the previous proxy until this one listens.
	eagerTime     = time.Minute
	eagerInterval = time.Millisecond

	// leavingTime is how long a stopping proxy still reads requests, and tells their clients to close the connection.
	leavingTime = time.Second / 2
)

const ballastBytes = 8 << 20

// proxy serves the requests for all sites of a server.
type proxy struct {
	readFile   func(file string) ([]byte, error)
	dispatcher *dispatcher
	log        *log.Logger
	// stat saves reading a file that has not changed. It may be nil.
	stat func(file string) (os.FileInfo, error)
	// findChallenge is certs.KeyAuthorization. It may be nil.
	findChallenge func(name string) string

	mu          sync.Mutex
	sitesText   string      // the content from which parsedSites was parsed
	sitesInfo   os.FileInfo // describes the file that had sitesText
	parsedSites []Site
	pairs       sync.Map // the last valid *tls.Certificate of each Pair
}

// currentSites returns the current sites, or the previous sites if their file cannot be read.
func (p *proxy) currentSites() []Site {
	var info os.FileInfo
	if p.stat != nil {
		info, _ = p.stat(SitesFile) // after an error, the file is read
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	if info != nil && p.sitesInfo != nil && isSameVersion(info, p.sitesInfo) {
		return p.parsedSites
	}

	text, err := p.readFile(SitesFile)
	if err != nil {
		return p.parsedSites
	}

	p.sitesInfo = info
	if string(text) != p.sitesText {
		p.sitesText = string(text)
		p.parsedSites, err = ParseSites(p.sitesText)
		if err != nil {
			p.log.Print(err)
		}
	}

	return p.parsedSites
}

// Main runs the proxy until it gets SIGTERM, and then waits for the requests in progress. routes is the folder with the
// upstream.Routes of each site, and siteWritten returns when a manager last wrote a site.
func Main(routes string, siteWritten func(id string) time.Time) {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()

	// With the small heap of a proxy, the collector would run every few hundred requests. This block is never touched,
	// so it takes no memory itself, but it lets that much more garbage gather.
	ballast := make([]byte, ballastBytes)
	defer runtime.KeepAlive(ballast)

	p := &proxy{
		readFile: os.ReadFile,
		stat:     os.Stat,
		log:      log.New(os.Stderr, "", log.LstdFlags),
	}

	p.dispatcher = newDispatcher(routes, new(net.Dialer).DialContext, p.log)
	defer p.dispatcher.flushLogs()

	p.findChallenge = certs.KeyAuthorization
	renewals := &renewer{
		names:   func() []managedName { return p.managedNames(siteWritten) },
		obtain:  certs.NewClient(os.Stderr).Obtain,
		reload:  p.reloadPair,
		publish: func(text []byte) error { return atomicfile.Write(FailuresFile, text, 0o600) },
		log:     p.log,
	}

	var renewing sync.WaitGroup
	defer renewing.Wait()
	renewing.Go(func() { renewals.run(ctx) })

	server := &http.Server{
		Handler:           closeConnectionsAfter(ctx, p.handler()),
		TLSConfig:         p.tlsConfig(),
		ReadHeaderTimeout: headerTimeout,
		IdleTimeout:       idleTimeout,
		ErrorLog:          log.New(io.Discard, "", 0), // scanners would fill the log with their handshakes
	}

	var ports sync.WaitGroup
	ports.Go(func() { p.listenWhileNeeded(ctx, HTTPPort, server.Serve) })
	ports.Go(func() {
		p.listenWhileNeeded(ctx, HTTPSPort, func(l net.Listener) error {
			return server.Serve(tls.NewListener(l, p.tlsConfig()))
		})
	})

	ports.Wait()
	time.Sleep(leavingTime)
	_ = server.Shutdown(context.WithoutCancel(ctx)) // the engine limits the time
}

// managedNames returns the names whose certificates come from an authority. It returns none until the proxy listens,
// because it could not answer a challenge.
func (p *proxy) managedNames(siteWritten func(id string) time.Time) (names []managedName) {
	if _, err := p.readFile(fmt.Sprint(OpenPrefix, HTTPSPort)); err != nil {
		return nil
	}

	for _, site := range p.currentSites() {
		written := siteWritten(site.ID).UnixNano()
		for _, h := range site.Hosts {
			if h.Directory != "" {
				order := certs.Order{Name: h.Name, Directory: h.Directory, Email: h.Email, Roots: h.Roots}
				names = append(names, managedName{Order: order, files: h.Pair, siteWritten: written})
			}
		}
	}

	return names
}

// listenWhileNeeded listens on a port whenever a site needs it, until ctx is cancelled.
func (p *proxy) listenWhileNeeded(ctx context.Context, port uint16, serve func(net.Listener) error) {
	needed := func() bool {
		return slices.ContainsFunc(p.currentSites(), func(s Site) bool { return slices.Contains(s.Ports(), port) })
	}
	marker := fmt.Sprint(OpenPrefix, port)
	start := time.Now()
	listenFailed := false
	pause := func() {
		if listenFailed && time.Since(start) < eagerTime {
			time.Sleep(eagerInterval)
		} else {
			time.Sleep(scanInterval)
		}
	}

	for ; ctx.Err() == nil; pause() {
		if !needed() {
			continue
		}

		l, err := p.listen(ctx, port)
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

// listen opens a port, or takes it over from the previous proxy.
func (p *proxy) listen(ctx context.Context, port uint16) (net.Listener, error) {
	l, err := net.Listen("tcp", fmt.Sprint(":", port))
	if !errors.Is(err, syscall.EADDRINUSE) {
		return l, err
	}

	if _, markerErr := p.readFile(TakeoverFile); markerErr != nil {
		return nil, err
	}

	return takeover.Listen(ctx, port)
}
