package server

import (
	"log/slog"
	"path/filepath"
	"sync"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/server/console"
	"github.com/roboconf/workbench/server/web"
)

// handlers returns what the manager serves on TCP.
func (m managerServer) handlers(guard *web.Guard) web.Handlers {
	return web.Handlers{
		API: m.network(),

		Console:   console.Handler(),
		Translate: console.Translate,

		Historical: Historical(m.first, guard),
	}
}

// withSite returns the server with its site, which does not listen yet.
func (m managerServer) withSite(log *slog.Logger) managerServer {
	m.site = &lazySite{}
	m.shared = &shared{}
	m.site.open = func() (*web.Site, error) {
		return web.Open(filepath.Join(m.first.Current().Dir, "web"), log, m.handlers)
	}

	return m
}

// lazySite opens a site as soon as its files can be read. Damaged ones keep the port closed, but stop no manager.
type lazySite struct {
	mu   sync.Mutex
	open func() (*web.Site, error)
	site *web.Site
}

func (l *lazySite) get() (_ *web.Site, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.site == nil {
		l.site, err = l.open()
	}

	return l.site, err
}

func (l *lazySite) resume() {
	if site, err := l.get(); err == nil { // otherwise the routes of the site have the error
		site.Resume()
	}
}

func (l *lazySite) close() {
	l.mu.Lock()
	site := l.site
	l.open = func() (*web.Site, error) { return nil, api.ErrEnded }
	l.mu.Unlock()

	if site != nil {
		site.Close()
	}
}
