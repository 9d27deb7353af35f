// Package web serves a manager on TCP.
//
// It holds everything that a port needs and a unix socket does not: TLS, the checks of Host and Origin, tokens, roles,
// limits and the audit. It knows the table of routes, but none of their handlers.
package web

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/internal/codec/jsonfile"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/server/access"
)

const (
	settingsFile  = "listen.json"
	formatVersion = 1
)

// settings are stored, so that the next manager listens at the same place.
type settings struct {
	Version int `json:"version"`
	api.ListenSettings
	Port int `json:"port,omitempty"` // that was used last; 0 if the site is closed
}

// Site is a manager as browsers and clients with tokens see it.
type Site struct {
	*Guard
	dir         string
	log         *slog.Logger
	handlers    func() Handlers
	audit       audit
	port        atomic.Pointer[port]
	connections atomic.Int64
	work        sync.WaitGroup

	mu       sync.Mutex // guards the rest, and changes of port
	settings settings
	closed   bool
}

// Open returns the site with its files in a folder, which need not exist. It does not listen before Resume or Listen.
// handlers is called for the first request.
func Open(dir string, log *slog.Logger, handlers func(*Guard) Handlers) (*Site, error) {
	tokens, err := access.Open(filepath.Join(dir, "tokens.json"))
	if err != nil {
		return nil, err
	}

	s := &Site{Guard: &Guard{Tokens: tokens}, dir: dir, log: log, audit: audit{dir: dir}}
	s.handlers = sync.OnceValue(func() Handlers { return handlers(s.Guard) })

	s.settings, err = jsonfile.Read[settings](filepath.Join(dir, settingsFile), formatVersion)
	if err != nil {
		return nil, i18n.Errorf("read where the manager listens: %w", err)
	}

	isValid := func(t api.Token) bool { return time.Now().Before(t.Expires) }
	if s.settings.Listen == "" && !slices.ContainsFunc(tokens.List(), isValid) {
		s.settings.Port = 0
	}

	s.port.Store(&port{})
	return s, nil
}

// Listening describes the port.
func (s *Site) Listening() api.Listening { return s.port.Load().Listening }

// Connected reports whether a client is connected to the port.
func (s *Site) Connected() bool { return s.connections.Load() > 0 }

// Resume listens where the last manager did, unless this one does. It may be called again after a failure, which
// Listening reports.
func (s *Site) Resume() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.resume()
}

func (s *Site) resume() {
	last := s.port.Load()
	if last.listener != nil || s.settings.Port == 0 {
		return
	}

	if err := s.open(s.settings); err != nil && err.Error() != last.Problem.String() {
		s.log.Warn("listen on TCP", "error", err)
		s.port.Store(&port{
			Listening: api.Listening{ListenSettings: s.settings.ListenSettings, Problem: i18n.FromError(err)},
		})
	}
}

// EnsureListening listens unless the site does: as its settings say, otherwise on loopback.
func (s *Site) EnsureListening() (_ api.Listening, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.port.Load().listener == nil {
		err = s.open(s.settings)
	}

	return s.Listening(), err
}

// Listen changes the settings; empty ones close the port. If they do not work, the former ones stay.
func (s *Site) Listen(q api.ListenSettings) (_ api.Listening, err error) {
	if err := checkSettings(q); err != nil {
		return api.Listening{}, api.ErrBadRequest.Errorf("%w", err)
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	if now := s.Listening(); q.Listen != "" && q == now.ListenSettings && now.Address != "" {
		return now, nil
	}

	s.port.Swap(&port{}).close() // the new settings may need its number

	if q.Listen == "" {
		err = s.save(settings{})
	} else {
		err = s.open(settings{ListenSettings: q, Port: s.settings.Port})
	}

	s.resume()
	return s.Listening(), err
}

func (s *Site) open(wanted settings) error {
	if s.closed {
		return api.ErrEnded
	}

	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		return err
	}

	p, err := openPort(s.dir, wanted)
	if err != nil {
		return err
	}

	wanted.Port = p.address().Port

	if err := s.save(wanted); err != nil {
		return errors.Join(err, p.listener.Close())
	}

	s.serve(p)
	return nil
}

func (s *Site) save(next settings) error {
	next.Version = formatVersion

	if next == s.settings {
		return nil
	}

	if err := jsonfile.Write(filepath.Join(s.dir, settingsFile), next); err != nil {
		return i18n.Errorf("store where the manager listens: %w", err)
	}

	s.settings = next
	return nil
}

// Close ends all requests of the port, and waits for that.
func (s *Site) Close() {
	s.mu.Lock()
	s.closed = true
	s.port.Load().close()
	s.mu.Unlock()
	s.work.Wait()
}
