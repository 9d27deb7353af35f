package ssh

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
)

const (
	dialTimeout = 10 * time.Second
	// keepAliveInterval is how often a host must answer on a connection.
	keepAliveInterval = 10 * time.Second
	// maxSessions is how many commands run at a time on one connection, in addition to a statusShell and the shell of a
	// user. OpenSSH allows 10 (sshd_config, MaxSessions).
	maxSessions = 8
	// A session that a server refuses is requested again every sessionPause, for up to sessionTimeout.
	sessionPause, sessionTimeout = 50 * time.Millisecond, 5 * time.Second
)

// connectionPool holds the open connections to hosts.
type connectionPool struct {
	reclaiming sync.Mutex // see Reclaim

	Options
	hostKeys sync.Map // values of type ssh.PublicKey, by the fingerprints in targets

	mu           sync.Mutex
	conns        map[string]*connection // by host, account and identity
	accounts     map[string]string      // the accounts that have logged in, keyed like conns
	pendingScans map[string]*scan       // scans that have not started, by hosts, account and identity
	scanLocks    map[string]*sync.Mutex // allow one scan at a time, keyed like pendingScans
	silent       map[string]bool        // hosts that did not answer the last time, by address
}

func (p *connectionPool) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for key, c := range p.conns {
		c.close()
		delete(p.conns, key)
	}
}

// connection is the connection to one host.
type connection struct {
	client  *ssh.Client
	account string
	listen  func(ctx context.Context, address string) (net.Listener, error) // listens on the host
	hostKey func(ctx context.Context) (ssh.PublicKey, error)
	stop    func()        // stops the program that holds the connection
	lost    chan struct{} // closed when the connection is lost or closed

	slots       chan struct{}
	fewSessions atomic.Bool // the server has refused a session, so none is kept open
	statusShell statusShell
	password    passwordCheck
	once        sync.Once
}

func newConnection(client *ssh.Client, account string) *connection {
	c := &connection{
		client:      client,
		account:     account,
		stop:        func() {},
		lost:        make(chan struct{}),
		slots:       make(chan struct{}, maxSessions),
		statusShell: statusShell{turn: make(chan struct{}, 1)},
	}

	go func() {
		_ = client.Wait() // how it was lost does not matter
		close(c.lost)
	}()

	return c
}

func (c *connection) close() {
	c.once.Do(func() {
		_ = c.client.Close() // it may be lost already
		c.stop()
	})
}

// connect returns the connection to a host. It opens a new connection if there is none, or if the previous one is lost.
func (p *connectionPool) connect(ctx context.Context, s settings, to host) (*connection, error) {
	key := fmt.Sprintf("%q", []string{
		cmp.Or(to.User, s.user), to.Address(), s.keyFile, s.configuredHostKey(to), s.routes[to.ID()],
	})

	p.mu.Lock()
	c := p.conns[key]
	account := p.accounts[key]
	p.mu.Unlock()

	if c != nil {
		return c, nil
	}

	c, err := p.dial(ctx, s, to, account)
	if err != nil {
		return nil, err
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	if other := p.conns[key]; other != nil { // another call was faster
		c.close()
		return other, nil
	}

	p.conns[key] = c
	p.accounts[key] = c.account
	go func() {
		<-c.lost
		defer c.close()

		p.mu.Lock()
		defer p.mu.Unlock()

		if p.conns[key] == c {
			delete(p.conns, key)
		}
	}()

	return c, nil
}

// newSession opens a session. If a server allows only a few sessions, it waits until others are closed.
func (c *connection) newSession(ctx context.Context) (*ssh.Session, error) {
	for begun := time.Now(); ; {
		session, err := c.client.NewSession()
		switch {
		case err == nil:
			return session, nil
		case !errors.As(err, new(*ssh.OpenChannelError)):
			c.close() // the next call opens another connection
			return nil, i18n.Errorf("%w: %w", errLost, err)
		case time.Since(begun) > sessionTimeout:
			return nil, errNoSession
		}

		c.fewSessions.Store(true)
		c.closeStatusShell(ctx)

		if err := retry.Sleep(ctx, sessionPause); err != nil {
			return nil, err
		}
	}
}

// run executes a command on the host, and returns its output. The command is aborted when ctx is canceled.
func (c *connection) run(ctx context.Context, command string, in io.Reader) (string, error) {
	select {
	case c.slots <- struct{}{}:
		defer func() { <-c.slots }()
	case <-ctx.Done():
		return "", ctx.Err()
	}

	session, err := c.newSession(ctx)
	if err != nil {
		return "", err
	}
	defer session.Close()
	defer context.AfterFunc(ctx, func() { _ = session.Close() })()

	var out, stderr bytes.Buffer
	session.Stdin = in
	session.Stdout = &out
	session.Stderr = &stderr
	err = session.Run(command)

	if ctx.Err() != nil {
		return "", ctx.Err()
	}

	if missing := (*ssh.ExitMissingError)(nil); errors.As(err, &missing) {
		c.close()
		return "", i18n.Errorf("%w: %w", errLost, err)
	}

	if err != nil {
		return "", &commandError{err, lastLine(stderr.String())}
	}

	return out.String(), nil
}

// commandError is the failure of a command, with the last line of its error output.
type commandError struct {
	err    error
	output string
}

func (e *commandError) Error() string    { return e.Words().String() }
func (e *commandError) Unwrap() error    { return e.err }
func (e *commandError) Words() i18n.Text { return i18n.Textf("%w: %s", e.err, e.output) }

var (
	errLost      = i18n.Errorf("the connection to the host was lost")
	errNoSession = i18n.Errorf("its SSH server refuses another session (MaxSessions)")
)

func lastLine(text string) string {
	text = strings.TrimSpace(text)
	return text[strings.LastIndexByte(text, '\n')+1:]
}
