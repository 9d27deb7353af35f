package embedded

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"
	"golang.org/x/crypto/ssh/knownhosts"
)

const (
	dialTimeout = 10 * time.Second
	// keepAliveInterval is how often a host must answer on a connection.
	keepAliveInterval = 10 * time.Second
	// most is how many commands run at a time on one connection, besides a reporter and the shell of a user. OpenSSH allows
	// 10 (sshd_config, MaxSessions).
	most = 8
)

// pool has the connections to hosts.
type pool struct {
	mu     sync.Mutex
	conns  map[string]*connection // by host, account and identity
	scans  map[string]*scan       // that have not begun, by hosts, account and identity
	turns  map[string]*sync.Mutex // for one scan at a time, by the same
	silent map[string]bool        // hosts that did not answer the last time, by address
}

func (p *pool) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for key, c := range p.conns {
		c.close()
		delete(p.conns, key)
	}
}

// connection is the connection to one host.
type connection struct {
	client   *ssh.Client
	key      ssh.PublicKey // of the host
	slots    chan struct{}
	reporter reporter
	once     sync.Once
}

func (c *connection) close() { c.once.Do(func() { _ = c.client.Close() }) } // it may be lost already

// errHostKey reports that a host cannot be trusted.
var errHostKey = errors.New("the identity of the host is not known")

// connect returns the connection to a host. It opens a new one if there is none, or if the last one is lost.
func (p *pool) connect(ctx context.Context, s settings, to host) (*connection, error) {
	user := cmp.Or(to.User, s.user)
	key := user + "@" + to.Address() + " " + s.identity
	p.mu.Lock()
	c := p.conns[key]
	p.mu.Unlock()
	if c != nil {
		return c, nil
	}
	client, own, err := dial(ctx, s, to, user)
	if err != nil {
		return nil, err
	}
	c = &connection{client: client, key: own, slots: make(chan struct{}, most), reporter: reporter{turn: make(chan struct{}, 1)}}
	p.mu.Lock()
	defer p.mu.Unlock()
	if other := p.conns[key]; other != nil { // another call was faster
		c.close()
		return other, nil
	}
	p.conns[key] = c
	go c.watch()
	go func() {
		_ = client.Wait() // how it was lost does not matter
		p.mu.Lock()
		defer p.mu.Unlock()
		if p.conns[key] == c {
			delete(p.conns, key)
		}
	}()
	return c, nil
}

// watch closes the connection when the host does not answer. Otherwise a cut network would be noticed after minutes.
func (c *connection) watch() {
	tick := time.NewTicker(keepAliveInterval)
	defer tick.Stop()
	gone := make(chan struct{})
	go func() { _ = c.client.Wait(); close(gone) }()
	for {
		select {
		case <-gone:
			return
		case <-tick.C:
		}
		answer := make(chan error, 1)
		go func() {
			_, _, err := c.client.SendRequest("keepalive@openssh.com", true, nil) // an unknown request is answered too (RFC 4254, 4)
			answer <- err
		}()
		select {
		case err := <-answer:
			if err != nil {
				c.close()
				return
			}
		case <-time.After(keepAliveInterval):
			c.close()
			return
		}
	}
}

// dial logs in to a host. It also returns the key of the host.
func dial(ctx context.Context, s settings, to host, user string) (*ssh.Client, ssh.PublicKey, error) {
	methods, done, err := s.identities()
	if err != nil {
		return nil, nil, err
	}
	defer done()
	verify, algorithms, err := s.verifier(to)
	if err != nil {
		return nil, nil, err
	}
	var own ssh.PublicKey
	config := &ssh.ClientConfig{User: user, Auth: methods, HostKeyAlgorithms: algorithms, Timeout: dialTimeout, HostKeyCallback: func(name string, at net.Addr, key ssh.PublicKey) error {
		own = key
		return verify(name, at, key)
	}}
	within, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	raw, err := (&net.Dialer{}).DialContext(within, "tcp", to.Address())
	if err != nil {
		return nil, nil, fmt.Errorf("connect to %s: %w", to.ID(), err)
	}
	defer context.AfterFunc(within, func() { _ = raw.Close() })() // the handshake has no context
	conn, channels, requests, err := ssh.NewClientConn(raw, to.Address(), config)
	if err != nil {
		_ = raw.Close()
		return nil, nil, fmt.Errorf("log in to %s as %s: %w", to.ID(), user, cmp.Or(within.Err(), err))
	}
	return ssh.NewClient(conn, channels, requests), own, nil
}

// identities returns the ways to log in: the key file of the target, or the keys that ssh would try. done is called after the
// login, which the SSH agent signs.
func (s settings) identities() (methods []ssh.AuthMethod, done func(), err error) {
	files, done := []string{s.identity}, func() {}
	var signers []ssh.Signer
	if s.identity == "" {
		files = []string{home("~/.ssh/id_ed25519"), home("~/.ssh/id_ecdsa"), home("~/.ssh/id_rsa")}
		if at := os.Getenv("SSH_AUTH_SOCK"); at != "" {
			if conn, err := net.DialTimeout("unix", at, dialTimeout); err == nil {
				done = func() { _ = conn.Close() }
				if signers, err = agent.NewClient(conn).Signers(); err != nil {
					done()
					return nil, nil, fmt.Errorf("ask the SSH agent for keys: %w", err)
				}
			}
		}
	}
	own, err := s.read(files)
	if signers = append(signers, own...); err == nil && len(signers) == 0 {
		err = fmt.Errorf("log in: this account has no SSH key; create one with ssh-keygen, or set %s", keyIdentity)
	}
	if err != nil {
		done()
		return nil, nil, err
	}
	return []ssh.AuthMethod{ssh.PublicKeys(signers...)}, done, nil
}

// read reads private keys. Files that only may exist are left out when they are missing or have a passphrase.
func (s settings) read(files []string) (signers []ssh.Signer, err error) {
	for _, file := range files {
		text, err := os.ReadFile(file)
		if errors.Is(err, os.ErrNotExist) && s.identity == "" {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("read the key of the account: %w", err)
		}
		signer, err := ssh.ParsePrivateKey(text)
		if missing := (*ssh.PassphraseMissingError)(nil); errors.As(err, &missing) {
			if s.identity == "" {
				continue
			}
			return nil, fmt.Errorf("read the key %s: it has a passphrase; add it to the SSH agent with ssh-add, and leave out %s", file, keyIdentity)
		}
		if err != nil {
			return nil, fmt.Errorf("read the key %s: %w", file, err)
		}
		signers = append(signers, signer)
	}
	return signers, nil
}

// verifier returns how the identity of a host is checked, and the kinds of keys that it can be checked with.
func (s settings) verifier(to host) (ssh.HostKeyCallback, []string, error) {
	if s.anyHost {
		return ssh.InsecureIgnoreHostKey(), nil, nil //nolint:gosec // the user asked for it
	}
	if want := cmp.Or(s.hostKeys[to.ID()], s.hostKeys[to.Name]); want != "" {
		return func(_ string, _ net.Addr, key ssh.PublicKey) error {
			if got := ssh.FingerprintSHA256(key); want != got && strings.ToLower(want) != ssh.FingerprintLegacyMD5(key) {
				return fmt.Errorf("%w: its fingerprint is %s, not %s", errHostKey, got, want)
			}
			return nil
		}, nil, nil
	}
	files := slices.DeleteFunc(slices.Concat(s.known, []string{home("~/.ssh/known_hosts"), "/etc/ssh/ssh_known_hosts"}), func(file string) bool {
		_, err := os.Stat(file)
		return err != nil
	})
	known, err := knownhosts.New(files...)
	if err != nil {
		return nil, nil, fmt.Errorf("read the known hosts: %w", err)
	}
	verify := func(name string, remote net.Addr, key ssh.PublicKey) error {
		err := known(name, remote, key)
		if invalid := (*knownhosts.KeyError)(nil); errors.As(err, &invalid) {
			if len(invalid.Want) > 0 {
				return fmt.Errorf("%w: it has another key than in %s; if that is right, remove the line with "+
					"ssh-keygen -R %s", errHostKey, filepath.Base(invalid.Want[0].Filename), to.ID())
			}
			return fmt.Errorf("%w: connect once with ssh, or set hostkey.%s = %s if that is its fingerprint", errHostKey, to.Name, ssh.FingerprintSHA256(key))
		}
		return err
	}
	return verify, knownAlgorithms(known, to), nil
}

// knownAlgorithms returns the kinds of keys that are known of a host, because it could present another one; nil for an
// unknown host.
func knownAlgorithms(known ssh.HostKeyCallback, to host) []string {
	var invalid *knownhosts.KeyError
	if !errors.As(known(to.Address(), &net.TCPAddr{}, noKey{}), &invalid) {
		return nil
	}
	var list []string
	for _, k := range invalid.Want {
		if k.Key.Type() == ssh.KeyAlgoRSA {
			list = append(list, ssh.KeyAlgoRSASHA512, ssh.KeyAlgoRSASHA256)
		}
		list = append(list, k.Key.Type())
	}
	return list
}

// noKey is a key that no host has.
type noKey struct{}

func (noKey) Type() string                        { return "none" }
func (noKey) Marshal() []byte                     { return []byte("none") }
func (noKey) Verify([]byte, *ssh.Signature) error { return errHostKey }

// run executes a command on the host. It is ended with ctx.
func (c *connection) run(ctx context.Context, command string, in io.Reader) (string, error) {
	select {
	case c.slots <- struct{}{}:
		defer func() { <-c.slots }()
	case <-ctx.Done():
		return "", ctx.Err()
	}
	session, err := c.client.NewSession()
	if err != nil {
		c.close() // the next call opens another connection
		return "", fmt.Errorf("%w: %w", errLost, err)
	}
	defer session.Close()
	defer context.AfterFunc(ctx, func() { _ = session.Close() })()
	var out, complaints bytes.Buffer
	session.Stdin, session.Stdout, session.Stderr = in, &out, &complaints
	err = session.Run(command)
	if ctx.Err() != nil {
		return "", ctx.Err()
	}
	if missing := (*ssh.ExitMissingError)(nil); errors.As(err, &missing) {
		c.close()
		return "", fmt.Errorf("%w: %w", errLost, err)
	}
	if err != nil {
		return "", fmt.Errorf("%w: %s", err, lastLine(complaints.String()))
	}
	return out.String(), nil
}

// errLost reports a lost connection.
var errLost = errors.New("the connection to the host was lost")

func lastLine(text string) string {
	text = strings.TrimSpace(text)
	return text[strings.LastIndexByte(text, '\n')+1:]
}

// quote makes one word of a text, for the shells of accounts.
func quote(words ...string) string {
	quoted := make([]string, len(words))
	for i, w := range words {
		quoted[i] = "'" + strings.ReplaceAll(w, "'", `'\''`) + "'"
	}
	return strings.Join(quoted, " ")
}
