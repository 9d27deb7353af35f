package server

import (
	"log/slog"
	"path/filepath"
	"sync"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/server/console"
	"github.com/roboconf/workbench/server/web"
)

// siteHandlers returns the handlers that the manager serves on TCP.
func (m managerServer) siteHandlers(guard *web.Guard) web.Handlers {
	return web.Handlers{
		API: m.tcpHandler(),

		Console:   console.Handler(),
		Translate: console.Translate,

		Historical: Historical(m.firstApp, guard),
	}
}

// withSite returns a copy of the server with a new site and new shared views. The site does not listen yet.
func (m managerServer) withSite(log *slog.Logger) managerServer {
	m.site = &lazySite{}
	m.shared = &sharedViews{}
	m.site.open = func() (*web.Site, error) {
		return web.Open(filepath.Join(m.firstApp.Current().Dir, "web"), log, m.siteHandlers)
	}

	return m
}

// lazySite opens a web.Site as soon as its files can be read. Damaged files keep the port closed, but do not stop the
// manager.
type lazySite struct {
	mu   sync.Mutex
	open func() (*web.Site, error)
	site *web.Site
}

// getOrOpen returns the site, and tries to open it if it is not open yet.
func (l *lazySite) getOrOpen() (_ *web.Site, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.site == nil {
		l.site, err = l.open()
	}

	return l.site, err
}

// resume makes the site listen where the previous manager did.
func (l *lazySite) resume() {
	if site, err := l.getOrOpen(); err == nil { // otherwise the site's routes report the error
		site.Resume()
	}
}

// close closes the site, and prevents it from being opened later.
func (l *lazySite) close() {
	l.mu.Lock()
	site := l.site
	l.open = func() (*web.Site, error) { return nil, api.ErrEnded }
	l.mu.Unlock()

	if site != nil {
		site.Close()
	}
}
