//go:build unix

package rabbit

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync"
	"time"
)

// Server is a running RabbitMQ. It runs until Stop, Kill or a crash.
type Server struct {
	home   *home
	opt    Options
	lock   io.Closer
	epmd   *child
	broker *child
	done   chan struct{}

	mu        sync.Mutex
	stopped   bool // Stop or Kill was called
	evalCount int  // number of evaluations, for unique names
}

// Start starts RabbitMQ and waits until it accepts clients, which takes about 4 s. It first stops processes that a
// killed predecessor left running in the folder. Cancelling ctx stops everything again, but only until Start returns.
// Errors contain the end of RabbitMQ's log.
func Start(ctx context.Context, opt Options) (*Server, error) {
	if opt.Log == nil {
		opt.Log = slog.New(slog.DiscardHandler)
	}
	if opt.Progress == nil {
		opt.Progress = func(string) {}
	}

	h, err := newHome(&opt)
	if err != nil {
		return nil, err
	}

	lock, err := lockFolder(h.dir)
	if err != nil {
		return nil, fmt.Errorf("start RabbitMQ in %s: %w", h.dir, err)
	}

	for try := 0; ; try++ {
		s, err := startOnce(ctx, h, opt)

		// Another program may take a free port before RabbitMQ does. On a first start, other ports can be used.
		if errors.Is(err, ErrPort) && h.isNew && opt.Port == 0 && try < 3 {
			if err = h.choosePorts(); err == nil {
				continue
			}
		}

		if err != nil {
			lock.Close()
			return nil, fmt.Errorf("start RabbitMQ in %s: %w", h.dir, err)
		}

		s.lock = lock
		go s.watchProcesses()
		return s, nil
	}
}

// startOnce makes one attempt to start RabbitMQ, and waits until it answers. It first stops the processes that an
// earlier server has left, writes the configuration and checks that the ports are free. If the launch fails, it kills
// the new processes.
func startOnce(ctx context.Context, h *home, opt Options) (*Server, error) {
	if err := stopOrphans(ctx, h, opt.Log); err != nil {
		return nil, err
	}

	if err := h.writeConfig(&opt); err != nil {
		return nil, err
	}

	if err := h.checkPortsFree(); err != nil {
		return nil, err
	}

	s := &Server{home: h, opt: opt, done: make(chan struct{})}
	if err := s.launch(ctx); err != nil {
		s.killAndUnlock()
		return nil, err
	}

	opt.Log.Info("RabbitMQ is running", "address", s.Endpoint().Address, "folder", h.dir)
	return s, nil
}

// launch starts both processes and waits until clients get an answer.
func (s *Server) launch(ctx context.Context) error {
	s.opt.Progress("starting the Erlang port mapper")

	out, err := os.OpenFile(filepath.Join(s.home.dir, outFile), os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer out.Close() // the child processes have their own handles

	if err := s.startEpmd(ctx, out); err != nil {
		return err
	}

	s.opt.Progress("starting RabbitMQ")
	cmd := exec.Command(s.opt.Program)
	cmd.Env = s.home.env()
	cmd.Dir = s.home.dir
	cmd.Stdout = out
	cmd.Stderr = out

	s.broker, err = startChild(cmd, false)
	if err != nil {
		return fmt.Errorf("run %s: %w", s.opt.Program, err)
	}

	if err := s.recordProcesses(); err != nil {
		return err
	}

	s.opt.Progress("waiting until RabbitMQ accepts clients")
	return s.waitUntilAnswering(ctx)
}

// startEpmd starts the Erlang port mapper as a child process, because RabbitMQ would leave its own one running.
func (s *Server) startEpmd(ctx context.Context, out *os.File) error {
	program, err := findErlang("epmd")
	if err != nil {
		return err
	}

	cmd := exec.Command(program, "-port", strconv.Itoa(s.home.state.EpmdPort), "-address", "127.0.0.1")
	cmd.Env = s.home.env()
	cmd.Dir = s.home.dir
	cmd.Stdout = out
	cmd.Stderr = out

	s.epmd, err = startChild(cmd, true)
	if err != nil {
		return fmt.Errorf("run %s: %w", program, err)
	}

	if err := s.recordProcesses(); err != nil {
		return err
	}

	// RabbitMQ would start its own port mapper if this one did not answer.
	address := net.JoinHostPort("127.0.0.1", strconv.Itoa(s.home.state.EpmdPort))
	return pollUntilReady(ctx, s.epmd.done, func() (bool, error) {
		conn, err := net.DialTimeout("tcp", address, time.Second)
		if err != nil {
			return false, nil
		}
		return true, conn.Close()
	}, func() error { return s.home.errorWithLogs("the Erlang port mapper ended immediately") })
}

// waitUntilAnswering waits until the broker answers a client. With TLS it only waits for the listener, which opens at
// the same time.
func (s *Server) waitUntilAnswering(ctx context.Context) error {
	return pollUntilReady(ctx, s.broker.done, func() (bool, error) {
		return isAnswering(ctx, s.home.address(), s.opt.TLS), nil
	}, func() error { return s.home.errorWithLogs("RabbitMQ ended during its start") })
}

// isAnswering reports whether a server answers the AMQP protocol header or, with TLS, presents its certificate. An open
// port is not enough, because another program may have taken it.
func isAnswering(ctx context.Context, address string, secure *TLS) bool {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()

	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
	if err != nil {
		return false
	}
	defer conn.Close()

	if secure != nil {
		return presentsCertificate(ctx, conn, secure.Cert)
	}

	deadline, _ := ctx.Deadline()
	conn.SetDeadline(deadline)

	if _, err := conn.Write([]byte("AMQP\x00\x00\x09\x01")); err != nil {
		return false
	}

	first := make([]byte, 1)
	_, err = io.ReadFull(conn, first)
	return err == nil && first[0] == 1 // a method frame: connection.start
}

// presentsCertificate reports whether a server presents the given certificate. The handshake may fail afterwards,
// because this client has no certificate.
func presentsCertificate(ctx context.Context, conn net.Conn, certificate string) (same bool) {
	own, _ := pem.Decode([]byte(certificate))
	// clients check dates and names
	_ = tls.Client(conn, &tls.Config{InsecureSkipVerify: true, VerifyConnection: func(c tls.ConnectionState) error {
		same = own != nil && bytes.Equal(c.PeerCertificates[0].Raw, own.Bytes)
		return nil
	}}).HandshakeContext(ctx)
	return same
}

// pollUntilReady calls ready until it returns true. If exited is closed in the meantime, it returns the error of
// failed.
func pollUntilReady(
	ctx context.Context, exited <-chan struct{}, ready func() (bool, error), failed func() error,
) error {
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()

	for {
		yes, err := ready()
		if err != nil {
			return err
		}

		select {
		case <-exited:
			return failed()
		default:
		}

		if yes {
			return nil
		}

		select {
		case <-ctx.Done():
			return fmt.Errorf("wait until it is running: %w", ctx.Err())
		case <-exited:
			return failed()
		case <-tick.C:
		}
	}
}

// Endpoint returns the address and credentials of the administrator.
func (s *Server) Endpoint() Endpoint {
	e := Endpoint{Address: s.home.address(), User: s.home.state.User, Password: s.home.state.Password}
	if s.opt.TLS != nil {
		e.CA = s.opt.TLS.CA
	}
	return e
}

// Pid returns the process id of the server, for measurements.
func (s *Server) Pid() int { return s.broker.pid }

// Done returns a channel that is closed when the server has exited. Err returns the reason.
func (s *Server) Done() <-chan struct{} { return s.done }

// Err returns nil while the server runs and after Stop or Kill. After a crash it returns an error with the end of the
// log.
func (s *Server) Err() error {
	select {
	case <-s.done:
	default:
		return nil
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	if s.stopped {
		return nil
	}

	return s.home.errorWithLogs(fmt.Sprintf("RabbitMQ ended unexpectedly (%v)", s.broker.err))
}

// Stop asks the server to exit. It writes its messages to disk within about a second. If ctx ends first, the server is
// killed. All processes have exited when Stop returns. A second call waits for the first.
func (s *Server) Stop(ctx context.Context) error {
	s.markStopped()
	s.broker.terminate()

	var err error
	select {
	case <-s.broker.done:
	case <-ctx.Done():
		err = fmt.Errorf("stop RabbitMQ in %s: it was killed: %w", s.home.dir, ctx.Err())
		s.broker.kill()
	}

	<-s.done
	return err
}

// Kill kills the server. All processes have exited when it returns. A later Start continues with the data on disk.
func (s *Server) Kill() {
	s.markStopped()
	s.broker.kill()
	<-s.done
}

// Crash kills the server like an accident, so that Done and Err report it. It is for tests.
func (s *Server) Crash() { s.broker.kill() }

// markStopped records that the server is being stopped on purpose, so that Err reports no crash.
func (s *Server) markStopped() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stopped = true
}

// watchProcesses waits until both processes have exited.
func (s *Server) watchProcesses() {
	select {
	case <-s.broker.done:
	case <-s.epmd.done: // the broker continues, but other administration tools would not find it
		<-s.broker.done
	}
	s.killAndUnlock()
	close(s.done)
}

// killAndUnlock kills the remaining processes, then releases the folder.
func (s *Server) killAndUnlock() {
	for _, c := range []*child{s.broker, s.epmd} {
		if c != nil {
			c.kill()
			<-c.done
		}
	}

	// No process runs any more. A file that remains would be recognised as outdated.
	os.Remove(filepath.Join(s.home.dir, processFile))

	if s.lock != nil {
		s.lock.Close()
	}
}
