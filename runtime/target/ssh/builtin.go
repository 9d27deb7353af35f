package ssh

import (
	"cmp"
	"context"
	"errors"
	"net"
	"os"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"

	"github.com/roboconf/workbench/internal/i18n"
)

// connectBuiltin logs in with the built-in client. It only uses the ssh program for jump hosts.
func (l login) connectBuiltin(ctx context.Context) (*connection, error) {
	signers, done, err := l.loadSigners()
	if err != nil {
		return nil, err
	}
	defer done()

	verify, algorithms, err := l.hostKeyVerifier()
	if err != nil {
		return nil, err
	}

	var own ssh.PublicKey
	client, err := l.handshake(ctx, algorithms, func(key ssh.PublicKey) error {
		own = key
		return verify(key)
	}, ssh.PublicKeys(signers...))

	switch {
	case err == nil:
	case lacksAlgorithm(err):
		return nil, i18n.Errorf("%w: it has no key of the known type, %s", errHostKey, algorithms[0])
	case errors.Is(err, errDenied):
		return nil, err
	case strings.Contains(err.Error(), tooManyKeys):
		return nil, i18n.Errorf("%w: %s", errDenied, tooManyKeys)
	case strings.Contains(err.Error(), "unable to authenticate"): // x/crypto/ssh has no type for it
		return nil, errDenied
	default:
		return nil, err
	}

	c := newConnection(client, l.account)
	c.listen = func(_ context.Context, address string) (net.Listener, error) { return listenOn(client, address) }
	c.hostKey = func(context.Context) (ssh.PublicKey, error) { return own, nil }
	go c.keepAlive()

	return c, nil
}

// handshake connects to the server, and logs in if verify accepts its key.
func (l login) handshake(
	ctx context.Context, algorithms []string, verify func(ssh.PublicKey) error, methods ...ssh.AuthMethod,
) (*ssh.Client, error) {
	raw, closed, err := l.dialServer(ctx, l.account, l.agent)
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, func() { _ = raw.Close() })() // the handshake has no context

	reached := false
	conn, channels, requests, err := ssh.NewClientConn(raw, l.server.Address(), &ssh.ClientConfig{
		User:              l.account,
		Auth:              methods,
		HostKeyAlgorithms: algorithms,
		HostKeyCallback: func(_ string, _ net.Addr, key ssh.PublicKey) error {
			reached = true
			return verify(key)
		},
	})
	if err == nil {
		return ssh.NewClient(conn, channels, requests), nil
	}

	if stderr := closed(); l.isProxied() && !reached && !lacksAlgorithm(err) {
		err = cmp.Or(proxyFailure(stderr), i18n.Errorf("%w: %w", errUnreachable, err))
	}

	return nil, cmp.Or(ctx.Err(), err)
}

// loadSigners returns the key file of the target, or else the keys of the SSH agent and the usual files. The caller
// must call done after the login, because the SSH agent signs during the login.
func (l login) loadSigners() (signers []ssh.Signer, done func(), err error) {
	done = func() {}

	for _, file := range l.keyFiles() {
		key, err := readKey(file)
		switch {
		case err == nil:
			signers = append(signers, withCertificate(file, key)...)
		case !errors.Is(err, os.ErrNotExist) && !errors.As(err, new(*ssh.PassphraseMissingError)):
			return nil, nil, i18n.Errorf("read the key %s: %w", file, err)
		}
	}

	if l.keyFile != "" || l.agent == "" {
		return signers, done, nil
	}

	conn, err := dialAgent(l.agent)
	if err != nil {
		return signers, done, nil // the advice for a refused login mentions the SSH agent
	}

	inAgent, _ := agent.NewClient(conn).Signers() // an error is ignored for the same reason
	return append(inAgent, signers...), func() { _ = conn.Close() }, nil
}

// keepAlive pings the host, and closes the connection when the host does not answer. Otherwise a network outage would
// only be noticed after minutes.
func (c *connection) keepAlive() {
	tick := time.NewTicker(keepAliveInterval)
	defer tick.Stop()

	for {
		select {
		case <-c.lost:
			return
		case <-tick.C:
		}

		answer := make(chan error, 1)
		go func() { // an unknown request is answered too (RFC 4254, 4)
			_, _, err := c.client.SendRequest("keepalive@openssh.com", true, nil)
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
