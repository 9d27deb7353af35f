// Package join is the port of a manager that machines of clouds know.
//
// A new machine has a token, and trusts the certificate authority of the manager. Here it gets its agent, exchanges the
// token for its settings, and then reaches the broker.
package join

import (
	"bufio"
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/proxy"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/userdata"
)

// Config configures a server.
type Config struct {
	Dir     string // keeps the authority, and who joined
	Listen  string // the address to listen on
	Address string // HOST:PORT by which machines reach it
	// Agents returns the programs of agents, by the name of Go for the processor. There may be more later.
	Agents func() map[string][]byte
	// Plain has agents by digest that are served without TLS, to machines that know the digest; nil for none.
	Plain fs.FS
	// Settings returns the user data of a machine by its token, see target.Key.Token.
	Settings func(ctx context.Context, machine string) (string, error)
	// Awaits reports whether the manager has a machine. Its token holds for that long.
	Awaits func(machine string) (bool, error)
	// Report tells users why a machine does not get its settings; nil when it has them.
	Report func(machine string, problem error)
	// Dial connects a machine to the broker.
	Dial func(ctx context.Context, machine string) (net.Conn, error)
	Log  *slog.Logger
	// Patience is how long a client may take for a request, or to say that it wants the broker; 10 seconds when zero.
	Patience time.Duration
	// Unknown is the most connections of clients that are not connected to the broker; 256 when zero. More of them
	// wait.
	Unknown int
}

// Server is a running server.
type Server struct {
	Config
	authority *authority
	listener  net.Listener
	secure    *tls.Config
	web       *http.Server
	requests  queue
	programs  sync.Map      // of agents, by digest
	unknown   chan struct{} // has an element for each connection that Config.Unknown counts
	ctx       context.Context
	stop      context.CancelFunc
	work      sync.WaitGroup
	admitting sync.Mutex // guards the folder joined
}

// joined is the folder with a file for each token that was used.
const joined = "joined"

// Start starts a server.
func Start(c Config) (*Server, error) {
	host, _, err := net.SplitHostPort(c.Address)
	if err != nil {
		return nil, i18n.Errorf("serve machines of clouds at %q: %w", c.Address, err)
	}

	if err := os.MkdirAll(filepath.Join(c.Dir, joined), 0o700); err != nil {
		return nil, i18n.Errorf("serve machines of clouds: %w", err)
	}

	c.Patience = cmp.Or(c.Patience, 10*time.Second)

	c.Unknown = cmp.Or(c.Unknown, 256)
	s := &Server{Config: c, unknown: make(chan struct{}, c.Unknown)}
	s.authority, err = openAuthority(c.Dir)
	if err != nil {
		return nil, err
	}

	own, err := s.authority.server(host)
	if err != nil {
		return nil, i18n.Errorf("serve machines of clouds: %w", err)
	}

	s.offer()
	s.secure = &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{own}}

	s.listener, err = net.Listen("tcp", c.Listen)
	if err != nil {
		return nil, i18n.Errorf("serve machines of clouds: %w; another program may use the port, or choose "+
			"another one in the environment", err)
	}

	s.ctx, s.stop = context.WithCancel(context.Background())
	s.requests = queue{conns: make(chan net.Conn), done: s.ctx.Done(), at: s.listener.Addr()}

	s.web = &http.Server{
		Handler:        s.routes(),
		ReadTimeout:    c.Patience,
		IdleTimeout:    c.Patience,
		MaxHeaderBytes: maxBytes,
		ErrorLog:       slog.NewLogLogger(c.Log.Handler(), slog.LevelDebug),
	}

	s.work.Go(func() { _ = s.web.Serve(&s.requests) }) // it ends with the queue
	s.work.Go(s.accept)
	return s, nil
}

// offer makes the agents available, and returns their digests by processor.
func (s *Server) offer() map[string]string {
	digests := map[string]string{}
	for processor, program := range s.Agents() {
		digests[processor] = digest(program)
		s.programs.Store(digests[processor], program)
	}
	return digests
}

func digest(program []byte) string {
	sum := sha256.Sum256(program)
	return hex.EncodeToString(sum[:])
}

// Close ends the server.
func (s *Server) Close() {
	s.stop()
	_ = s.listener.Close() // it was open
	_ = s.web.Close()
	s.work.Wait()
}

// accept tells the protocols of the port apart by their first bytes.
func (s *Server) accept() {
	for {
		select {
		case s.unknown <- struct{}{}:
		case <-s.ctx.Done():
			return
		}

		c, err := s.listener.Accept()

		if s.ctx.Err() != nil {
			return
		}

		if err != nil {
			<-s.unknown
			s.Log.Warn("take the connection of a machine", "error", err)
			if retry.Sleep(s.ctx, time.Second) != nil { // too many open files, for example
				return
			}
			continue
		}

		s.work.Go(func() { s.serve(c) })
	}
}

func (s *Server) serve(conn net.Conn) {
	defer context.AfterFunc(s.ctx, func() { _ = conn.Close() })()

	_ = conn.SetDeadline(time.Now().Add(s.Patience)) // a broken connection is noticed next

	raw := peeked{conn, bufio.NewReader(conn), sync.OnceFunc(func() { <-s.unknown })}
	if word, _ := raw.first.Peek(4); s.Plain != nil && string(word) == "GET " {
		s.servePlain(raw)
		return
	}

	c := tls.Server(raw, s.secure)
	first := bufio.NewReader(c)
	whole := peeked{c, first, raw.known}

	word, err := first.Peek(4)
	if err != nil {
		_ = whole.Close() // a scanner, or somebody who does not trust the authority
		return
	}

	_ = c.SetDeadline(time.Time{})

	if string(word) != "AMQP" { // AMQP 0-9-1, 4.2.2: the protocol header
		s.requests.add(whole)
		return
	}

	defer whole.Close()

	machine, ok := strings.CutSuffix(c.ConnectionState().ServerName, machines)
	if !ok {
		return
	}

	broker, err := s.Dial(s.ctx, machine)
	if err != nil {
		s.Log.Debug("connect a machine to the broker", "error", err) // the agent tries again
		return
	}
	defer broker.Close()

	whole.known()
	proxy.Join(s.ctx, whole, broker)
}

// downloadTimeout is how long a machine may take to fetch its agent without TLS.
const downloadTimeout = time.Minute

// servePlain answers one request for an agent. It is apart from the other routes, which must never lack TLS.
func (s *Server) servePlain(c peeked) {
	defer c.Close()

	r, err := http.ReadRequest(bufio.NewReader(io.LimitReader(c, maxBytes)))
	if err != nil {
		return
	}

	name := strings.TrimPrefix(r.URL.Path, "/agents/")
	var program fs.File
	if _, err = hex.DecodeString(name); err == nil {
		program, err = s.Plain.Open(name)
	}

	if err != nil {
		_, _ = io.WriteString(c, "HTTP/1.0 404 Not Found\r\n\r\n")
		return
	}

	defer program.Close()

	_ = c.SetDeadline(time.Now().Add(downloadTimeout))
	_, _ = io.WriteString(c, "HTTP/1.0 200 OK\r\n\r\n")
	_, _ = io.Copy(c.Conn, program) // the machine checks the digest, and tries again
}

// peeked is a connection whose first bytes were read already.
type peeked struct {
	net.Conn
	first *bufio.Reader
	known func() // ends its part of Config.Unknown
}

func (p peeked) Read(b []byte) (int, error) { return p.first.Read(b) }

func (p peeked) Close() error {
	p.known()
	return p.Conn.Close()
}

// queue passes connections to the HTTP server.
type queue struct {
	conns chan net.Conn
	done  <-chan struct{}
	at    net.Addr
}

func (q *queue) add(c net.Conn) {
	select {
	case q.conns <- c:
	case <-q.done:
		_ = c.Close()
	}
}

// Accept implements net.Listener.
func (q *queue) Accept() (net.Conn, error) {
	select {
	case c := <-q.conns:
		return c, nil
	case <-q.done:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (q *queue) Close() error { return nil }

// Addr implements net.Listener.
func (q *queue) Addr() net.Addr { return q.at }

// maxBytes is the most that a request has.
const maxBytes = 4 << 10

func (s *Server) routes() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /agents/{digest}", func(w http.ResponseWriter, r *http.Request) {
		program, there := s.programs.Load(r.PathValue("digest"))
		if !there {
			http.NotFound(w, r)
			return
		}

		w.Header().Set("Content-Type", "application/octet-stream")
		_, _ = w.Write(program.([]byte)) // the machine tries again
	})

	mux.HandleFunc("POST /join", s.join)
	return mux
}

// join answers a token with the settings of its machine.
func (s *Server) join(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, maxBytes)

	i, err := s.read(r.PostFormValue("token"))
	if err != nil { // a stranger, who could fill the log
		s.Log.Debug("a machine may not join", "from", r.RemoteAddr, "error", err)
		http.Error(w, err.Error(), http.StatusForbidden)
		return
	}

	var text string
	if err = s.admit(i, r.PostFormValue("secret"), time.Now()); err == nil {
		text, err = s.Settings(r.Context(), i.machine)
	}

	if err == nil {
		s.Report(i.machine, nil)
		_, _ = io.WriteString(w, text) // the machine asks again
		return
	}

	code := http.StatusServiceUnavailable
	level := slog.LevelInfo
	if errors.Is(err, errExpired) || errors.Is(err, errTaken) {
		code = http.StatusForbidden
		level = slog.LevelWarn
	}

	if !errors.Is(err, errExpired) { // such a token is not that of the present machine
		s.Report(i.machine, i18n.Errorf("its agent cannot join: %w", err))
	}

	s.Log.Log(r.Context(), level, "a machine may not join", "from", r.RemoteAddr, "error", err)
	http.Error(w, err.Error(), code)
}

// Invite returns the user data of a new machine.
func (s *Server) Invite(key target.Key) userdata.Join {
	return userdata.Join{URL: "https://" + s.Address, CA: s.authority.pem, Token: s.token(key.Token(), time.Now())}
}

// Route changes the settings of the broker to those with which a machine reaches it here. The name in the certificate
// says which machine it is.
func (s *Server) Route(key target.Key, to bus.Settings) bus.Settings {
	to.Addresses, to.TLS, to.CA, to.ServerName = []string{s.Address}, true, s.authority.pem, key.Token()+machines
	return to
}
