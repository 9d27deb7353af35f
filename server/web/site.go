// Package web serves a manager on TCP.
//
// It has everything that a TCP port needs and a unix socket does not: TLS, the checks of Host and Origin, tokens,
// roles, rate limits and the audit log. It knows the table of routes, but none of their handlers.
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

// settings are stored in a file, so that the next manager listens on the same address.
type settings struct {
	Version int `json:"version"`
	api.ListenSettings
	Port int `json:"port,omitempty"` // the port number used last; 0 if the site is closed
}

// Site is the TCP front end of a manager, which browsers and clients with tokens use.
type Site struct {
	*Guard
	dir         string
	log         *slog.Logger
	handlers    func() Handlers
	audit       auditLog
	port        atomic.Pointer[port]
	connections atomic.Int64
	work        sync.WaitGroup

	mu       sync.Mutex // guards the fields below, and changes of port
	settings settings
	closed   bool
}

// Open returns the site whose files are in dir, which need not exist. The site does not listen until Resume or Listen
// is called. handlers is called once, for the first request.
func Open(dir string, log *slog.Logger, handlers func(*Guard) Handlers) (*Site, error) {
	tokens, err := access.Open(filepath.Join(dir, "tokens.json"))
	if err != nil {
		return nil, err
	}

	s := &Site{Guard: &Guard{Tokens: tokens}, dir: dir, log: log, audit: auditLog{dir: dir}}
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

// Listening returns the settings and the state of the TCP port.
func (s *Site) Listening() api.Listening { return s.port.Load().Listening }

// Connected reports whether a client is connected to the port.
func (s *Site) Connected() bool { return s.connections.Load() > 0 }

// Resume listens where the previous manager did, unless the site is already listening. A failure is reported by
// Listening, and Resume may then be called again.
func (s *Site) Resume() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.resumeLocked()
}

// resumeLocked implements Resume. The caller must hold s.mu.
func (s *Site) resumeLocked() {
	last := s.port.Load()
	if last.listener != nil || s.settings.Port == 0 {
		return
	}

	if err := s.listenLocked(s.settings); err != nil && err.Error() != last.Problem.String() {
		s.log.Warn("listen on TCP", "error", err)
		s.port.Store(&port{
			Listening: api.Listening{ListenSettings: s.settings.ListenSettings, Problem: i18n.FromError(err)},
		})
	}
}

// EnsureListening opens the port unless it is already open. It uses the stored settings or, if there are none,
// loopback.
func (s *Site) EnsureListening() (_ api.Listening, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.port.Load().listener == nil {
		err = s.listenLocked(s.settings)
	}

	return s.Listening(), err
}

// Listen changes the listen settings; empty settings close the port. If the new settings do not work, the previous
// settings stay in effect.
func (s *Site) Listen(q api.ListenSettings) (_ api.Listening, err error) {
	if err := checkSettings(q); err != nil {
		return api.Listening{}, api.ErrBadRequest.Errorf("%w", err)
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	if now := s.Listening(); q.Listen != "" && q == now.ListenSettings && now.Address != "" {
		return now, nil
	}

	s.port.Swap(&port{}).close() // the new settings may need the same port number

	if q.Listen == "" {
		err = s.saveSettings(settings{})
	} else {
		err = s.listenLocked(settings{ListenSettings: q, Port: s.settings.Port})
	}

	s.resumeLocked()
	return s.Listening(), err
}

// listenLocked opens a port, stores its settings and starts serving. The caller must hold s.mu.
func (s *Site) listenLocked(wanted settings) error {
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

	if err := s.saveSettings(wanted); err != nil {
		return errors.Join(err, p.listener.Close())
	}

	s.startServing(p)
	return nil
}

// saveSettings stores the settings if they have changed. The caller must hold s.mu.
func (s *Site) saveSettings(next settings) error {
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

// Close closes the port, cancels all its requests and waits for them to finish.
func (s *Site) Close() {
	s.mu.Lock()
	s.closed = true
	s.port.Load().close()
	s.mu.Unlock()
	s.work.Wait()
}
