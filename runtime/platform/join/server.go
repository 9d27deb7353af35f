// Package join serves the port through which cloud machines reach their manager.
//
// A new machine has a token, and trusts the certificate authority of the manager. Through this port it downloads its
// agent, exchanges the token for its settings, and then reaches the broker.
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
	Dir     string // stores the authority and the tokens that were used
	Listen  string // the address to listen on
	Address string // HOST:PORT at which machines reach the server
	// Agents returns the agent executables, by GOARCH. A later call may return more of them.
	Agents func() map[string][]byte
	// Plain contains agents, named by digest, that are served without TLS to machines that know the digest. It may be
	// nil.
	Plain fs.FS
	// Settings returns the user data of a machine by its token, see target.Key.Token.
	Settings func(ctx context.Context, machine string) (string, error)
	// Awaits reports whether the manager has a machine. The token of the machine stays valid for as long as that is
	// true.
	Awaits func(machine string) (bool, error)
	// Report tells users why a machine does not get its settings. problem is nil once the machine has them.
	Report func(machine string, problem error)
	// Dial connects a machine to the broker.
	Dial func(ctx context.Context, machine string) (net.Conn, error)
	// Guest serves the connection of a program that has shown the Pass for a name. It may be nil.
	Guest func(ctx context.Context, name string, conn net.Conn)
	Log   *slog.Logger
	// Patience is how long a client may take to send a request, or to ask for the broker. Zero means 10 seconds.
	Patience time.Duration
	// Unknown is the maximum number of client connections that are not connected to the broker. Further clients wait.
	// Zero means 256.
	Unknown int
}

// Server is a running server.
type Server struct {
	Config
	authority    *authority
	listener     net.Listener
	tlsConfig    *tls.Config
	httpServer   *http.Server
	httpConns    queueListener
	programs     sync.Map      // agent executables, by digest
	unknownSlots chan struct{} // a semaphore that enforces Config.Unknown
	ctx          context.Context
	stop         context.CancelFunc
	work         sync.WaitGroup
	joinedMu     sync.Mutex // guards the folder joinedDir
}

// joinedDir is the folder with a file for each token that was used.
const joinedDir = "joined"

// Start starts a server.
func Start(c Config) (*Server, error) {
	host, _, err := net.SplitHostPort(c.Address)
	if err != nil {
		return nil, i18n.Errorf("serve machines of clouds at %q: %w", c.Address, err)
	}

	if err := os.MkdirAll(filepath.Join(c.Dir, joinedDir), 0o700); err != nil {
		return nil, i18n.Errorf("serve machines of clouds: %w", err)
	}

	c.Patience = cmp.Or(c.Patience, 10*time.Second)

	c.Unknown = cmp.Or(c.Unknown, 256)
	s := &Server{Config: c, unknownSlots: make(chan struct{}, c.Unknown)}
	s.authority, err = openAuthority(c.Dir)
	if err != nil {
		return nil, err
	}

	own, err := s.authority.issueServerCertificate(host)
	if err != nil {
		return nil, i18n.Errorf("serve machines of clouds: %w", err)
	}

	s.publishAgents()
	s.tlsConfig = &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{own}}

	s.listener, err = net.Listen("tcp", c.Listen)
	if err != nil {
		return nil, i18n.Errorf("serve machines of clouds: %w; another program may use the port, or choose "+
			"another one in the environment", err)
	}

	s.ctx, s.stop = context.WithCancel(context.Background())
	s.httpConns = queueListener{conns: make(chan net.Conn), done: s.ctx.Done(), addr: s.listener.Addr()}

	s.httpServer = &http.Server{
		Handler:        s.routes(),
		ReadTimeout:    c.Patience,
		IdleTimeout:    c.Patience,
		MaxHeaderBytes: maxRequestBytes,
		ErrorLog:       slog.NewLogLogger(c.Log.Handler(), slog.LevelDebug),
	}

	s.work.Go(func() { _ = s.httpServer.Serve(&s.httpConns) }) // it returns when the server is closed
	s.work.Go(s.acceptLoop)
	return s, nil
}

// publishAgents makes the agents available for download, and returns their digests by CPU architecture.
func (s *Server) publishAgents() map[string]string {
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

// Close stops the server.
func (s *Server) Close() {
	s.stop()
	_ = s.listener.Close() // it was open
	_ = s.httpServer.Close()
	s.work.Wait()
}

// acceptLoop accepts connections until the server is closed, and passes each to serveConn.
func (s *Server) acceptLoop() {
	for {
		select {
		case s.unknownSlots <- struct{}{}:
		case <-s.ctx.Done():
			return
		}

		c, err := s.listener.Accept()

		if s.ctx.Err() != nil {
			return
		}

		if err != nil {
			<-s.unknownSlots
			s.Log.Warn("take the connection of a machine", "error", err)
			if retry.Sleep(s.ctx, time.Second) != nil { // too many open files, for example
				return
			}
			continue
		}

		s.work.Go(func() { s.serveConn(c) })
	}
}

// serveConn tells the protocol of a connection from its first bytes, and passes it to the plain download, the HTTP
// server, the broker or Config.Guest.
func (s *Server) serveConn(conn net.Conn) {
	defer context.AfterFunc(s.ctx, func() { _ = conn.Close() })()

	_ = conn.SetDeadline(time.Now().Add(s.Patience)) // a broken connection is noticed next

	raw := peekedConn{conn, bufio.NewReader(conn), sync.OnceFunc(func() { <-s.unknownSlots })}
	if word, _ := raw.reader.Peek(4); s.Plain != nil && string(word) == "GET " {
		s.servePlain(raw)
		return
	}

	c := tls.Server(raw, s.tlsConfig)
	first := bufio.NewReader(c)
	whole := peekedConn{c, first, raw.releaseSlot}

	word, err := first.Peek(4)
	if err != nil {
		_ = whole.Close() // a scanner, or a client that does not trust the authority
		return
	}

	_ = c.SetDeadline(time.Time{})

	if string(word) == passWord {
		s.serveGuest(whole)
		return
	}

	if string(word) != "AMQP" { // AMQP 0-9-1, 4.2.2: the protocol header
		s.httpConns.enqueue(whole)
		return
	}

	defer whole.Close()

	machine, ok := strings.CutSuffix(c.ConnectionState().ServerName, machineDomain)
	if !ok {
		return
	}

	broker, err := s.Dial(s.ctx, machine)
	if err != nil {
		s.Log.Debug("connect a machine to the broker", "error", err) // the agent tries again
		return
	}
	defer broker.Close()

	whole.releaseSlot()
	proxy.Join(s.ctx, whole, broker)
}

// downloadTimeout is how long a machine may take to fetch its agent without TLS.
const downloadTimeout = time.Minute

// servePlain answers one request for an agent without TLS. It is separate from the other routes, which must never be
// served without TLS.
func (s *Server) servePlain(c peekedConn) {
	defer c.Close()

	r, err := http.ReadRequest(bufio.NewReader(io.LimitReader(c, maxRequestBytes)))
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

// peekedConn is a connection whose first bytes are already in a buffer.
type peekedConn struct {
	net.Conn
	reader      *bufio.Reader
	releaseSlot func() // frees its slot in Config.Unknown
}

func (p peekedConn) Read(b []byte) (int, error) { return p.reader.Read(b) }

func (p peekedConn) Close() error {
	p.releaseSlot()
	return p.Conn.Close()
}

// queueListener is a net.Listener that passes accepted connections to the HTTP server.
type queueListener struct {
	conns chan net.Conn
	done  <-chan struct{}
	addr  net.Addr
}

// enqueue passes a connection to Accept, or closes it if the server is closed.
func (q *queueListener) enqueue(c net.Conn) {
	select {
	case q.conns <- c:
	case <-q.done:
		_ = c.Close()
	}
}

// Accept returns the next queued connection.
func (q *queueListener) Accept() (net.Conn, error) {
	select {
	case c := <-q.conns:
		return c, nil
	case <-q.done:
		return nil, net.ErrClosed
	}
}

// Close does nothing, because the queue stops with the server.
func (q *queueListener) Close() error { return nil }

// Addr returns the address of the join port.
func (q *queueListener) Addr() net.Addr { return q.addr }

// maxRequestBytes is the maximum size of a request.
const maxRequestBytes = 4 << 10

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

	mux.HandleFunc("POST /join", s.handleJoin)
	return mux
}

// handleJoin answers a token with the settings of its machine.
func (s *Server) handleJoin(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, maxRequestBytes)

	i, err := s.verifyToken(r.PostFormValue("token"))
	if err != nil { // not logged, because an unknown client could fill the log
		s.Log.Debug("a machine may not join", "from", r.RemoteAddr, "error", err)
		http.Error(w, err.Error(), http.StatusForbidden)
		return
	}

	var text string
	if err = s.redeemToken(i, r.PostFormValue("secret"), time.Now()); err == nil {
		text, err = s.Settings(r.Context(), i.machine)
	}

	if err == nil {
		s.Report(i.machine, nil)
		_, _ = io.WriteString(w, text) // the machine asks again
		return
	}

	code := http.StatusServiceUnavailable
	level := slog.LevelInfo
	if errors.Is(err, errExpired) || errors.Is(err, errTokenUsed) {
		code = http.StatusForbidden
		level = slog.LevelWarn
	}

	if !errors.Is(err, errExpired) { // an expired token does not belong to the current machine
		s.Report(i.machine, i18n.Errorf("its agent cannot join: %w", err))
	}

	s.Log.Log(r.Context(), level, "a machine may not join", "from", r.RemoteAddr, "error", err)
	http.Error(w, err.Error(), code)
}

// Invite returns the invitation for the user data of a new machine: the URL of the server, its authority and a token.
func (s *Server) Invite(key target.Key) userdata.Join {
	return userdata.Join{URL: "https://" + s.Address, CA: s.authority.pem, Token: s.issueToken(key.Token(), time.Now())}
}

// Route returns the broker settings with which a machine reaches the broker through this server. The TLS server name in
// them identifies the machine.
func (s *Server) Route(key target.Key, to bus.Settings) bus.Settings {
	to.Addresses, to.TLS, to.CA, to.ServerName = []string{s.Address}, true, s.authority.pem, key.Token()+machineDomain
	return to
}
