//go:build linux

package clustertest

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

// The relays of this file connect a bed with this host, without a change of the host's routes. A user on the host can
// thereby reach both a cluster and a server, and build images with the host's engine.

// Relay is a port that passes its connections on to another address.
type Relay struct {
	// Address is the address of the port.
	Address string

	listener net.Listener
	cancel   context.CancelFunc
	work     sync.WaitGroup
}

// RelayIn returns a port on the loopback address of this host that leads to an address of the bed.
func (b *Bed) RelayIn(address string) (*Relay, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}

	return startRelay(listener, func(ctx context.Context) (net.Conn, error) {
		return b.DialContext(ctx, "tcp", address)
	}), nil
}

// RelayOut returns a port of Gateway that leads to an address that this host reaches.
func (b *Bed) RelayOut(address string) (*Relay, error) {
	listener, err := b.Listen(Gateway + ":0")
	if err != nil {
		return nil, err
	}

	return startRelay(listener, func(ctx context.Context) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	}), nil
}

// OnHost returns the address of a RelayIn that lasts until the end of the test.
func (b *Bed) OnHost(t testing.TB, address string) string {
	t.Helper()

	relay, err := b.RelayIn(address)
	must(t, err)
	t.Cleanup(relay.Close)

	return relay.Address
}

// InBed returns the address of a RelayOut that lasts until the end of the test.
func (b *Bed) InBed(t testing.TB, address string) string {
	t.Helper()

	relay, err := b.RelayOut(address)
	must(t, err)
	t.Cleanup(relay.Close)

	return relay.Address
}

// HostKubeconfig is like Kubeconfig, for programs that run in the network of this host.
func (k *Kubernetes) HostKubeconfig(t testing.TB, namespace, token string) string {
	t.Helper()

	text, err := os.ReadFile(k.Kubeconfig(t, namespace, token))
	must(t, err)

	relayed := "https://" + k.OnHost(t, strings.TrimPrefix(APIServer, "https://"))
	server := strings.NewReplacer(`"`+APIServer+`"`, `"`+relayed+`", tls-server-name: `+Gateway)

	file := filepath.Join(t.TempDir(), "kubeconfig")
	must(t, os.WriteFile(file, []byte(server.Replace(string(text))), 0o600))

	return file
}

func startRelay(listener net.Listener, dial func(context.Context) (net.Conn, error)) *Relay {
	ctx, cancel := context.WithCancel(context.Background())
	r := &Relay{Address: listener.Addr().String(), listener: listener, cancel: cancel}

	r.work.Go(func() {
		for {
			client, err := listener.Accept()
			if errors.Is(err, net.ErrClosed) {
				return
			}
			if err == nil {
				r.work.Go(func() { passOn(ctx, client, dial) })
			}
		}
	})

	return r
}

// passOn copies between a client and a new connection until both have ended, or until ctx is canceled.
func passOn(ctx context.Context, client net.Conn, dial func(context.Context) (net.Conn, error)) {
	defer client.Close()

	server, err := dial(ctx)
	if err != nil {
		return
	}
	defer server.Close()

	defer context.AfterFunc(ctx, func() {
		_ = client.Close()
		_ = server.Close()
	})()

	// Both sides see an error as the end of their connection.
	forward := func(to, from net.Conn) {
		_, _ = io.Copy(to, from)
		_ = to.(*net.TCPConn).CloseWrite()
	}

	var sending sync.WaitGroup
	sending.Go(func() { forward(server, client) })
	forward(client, server)
	sending.Wait()
}

// Close closes the port and its connections.
func (r *Relay) Close() {
	_ = r.listener.Close() // It can only fail if it is already closed.
	r.cancel()
	r.work.Wait()
}
