package relay

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"strings"
	"syscall"
	"testing"

	"github.com/roboconf/workbench/internal/sys/freeport"
)

// bed is a relay with its target.
type bed struct {
	Relay
	t      *testing.T
	at     netip.AddrPort
	target *net.TCPListener
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func newBed(t *testing.T) *bed {
	free := must(freeport.Listen("127.0.0.1"))
	b := &bed{t: t, at: free.Addr().(*net.TCPAddr).AddrPort()}
	b.target = must(freeport.Listen("127.0.0.1")).(*net.TCPListener)
	if err := errors.Join(free.Close(), b.listen()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = b.target.Close()
		b.Close(t.Context())
	})

	return b
}

func (b *bed) listen() error {
	return b.Listen([]netip.AddrPort{b.at}, b.target.Addr().(*net.TCPAddr).AddrPort())
}

func (b *bed) dial() (*net.TCPConn, error) {
	return net.DialTCP("tcp", nil, net.TCPAddrFromAddrPort(b.at))
}

// connect returns both ends of a new connection.
func (b *bed) connect() (client, server *net.TCPConn) {
	client = must(b.dial())
	server = must(b.target.AcceptTCP())
	b.t.Cleanup(func() {
		_ = client.Close()
		_ = server.Close()
	})

	return client, server
}

func TestStreamsAndHalfClose(t *testing.T) {
	client, server := newBed(t).connect()
	for _, ends := range [][2]*net.TCPConn{{server, client}, {client, server}, {server, client}} {
		must(ends[0].Write([]byte("x")))
		must(io.ReadFull(ends[1], make([]byte, 1)))
	}

	for _, ends := range [][2]*net.TCPConn{{client, server}, {server, client}} {
		must(ends[0].Write([]byte("last")))
		if err := ends[0].CloseWrite(); err != nil || string(must(io.ReadAll(ends[1]))) != "last" {
			t.Fatal("the end of one direction did not pass: ", err)
		}
	}
}

func TestCloseLetsClientsReadTheRest(t *testing.T) {
	b := newBed(t)
	client, server := b.connect()
	page := bytes.Repeat([]byte("page"), 8<<20) // more than the sockets hold
	go func() {
		_, _ = server.Write(page)
		_ = server.Close()
	}()

	closed := make(chan struct{})
	go func() {
		b.Close(context.Background())
		close(closed)
	}()

	if got, err := io.ReadAll(client); err != nil || !bytes.Equal(got, page) {
		t.Errorf("%d of %d bytes: %v", len(got), len(page), err)
	}

	<-closed // although the client keeps its side open
}

func TestUnfinishedAnswerIsAnError(t *testing.T) {
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for name, end := range map[string]func(*bed, *net.TCPConn){
		"a reset of the target": func(_ *bed, server *net.TCPConn) { resetConn(server) },
		"the end of the relay":  func(b *bed, _ *net.TCPConn) { b.Close(ended) },
	} {
		b := newBed(t)
		client, server := b.connect()
		must(server.Write([]byte("x")))
		must(io.ReadFull(client, make([]byte, 1)))
		end(b, server)
		if _, err := io.ReadAll(client); !errors.Is(err, syscall.ECONNRESET) {
			t.Errorf("after %s: %v", name, err)
		}
	}
}

func TestClosedTargetClosesThePort(t *testing.T) {
	b := newBed(t)
	client, server := b.connect()
	_ = b.target.Close()
	if first, err := b.dial(); err == nil {
		_, _ = io.ReadAll(first)
		_ = first.Close()
	}
	if _, err := b.dial(); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("the second client gets %v", err)
	}
	must(server.Write([]byte("x"))) // a program that stops finishes its requests
	must(io.ReadFull(client, make([]byte, 1)))

	b.target = must(freeport.Listen("127.0.0.1")).(*net.TCPListener)
	if err := b.listen(); err != nil {
		t.Fatal(err)
	}
	b.connect()
}

func TestForwardOutlivesItsServer(t *testing.T) {
	b := newBed(t)
	to := b.target.Addr().String()
	if err := errors.Join(b.Forward(b.at.Port(), strings.Replace(to, "127.0.0.1", "localhost", 1)),
		b.target.Close()); err != nil {
		t.Fatal(err)
	}

	first, err := b.dial()
	if err == nil {
		_, err = io.ReadAll(first)
		_ = first.Close()
	}

	if !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("without the server, a client gets %v", err)
	}

	b.target = must(net.Listen("tcp", to)).(*net.TCPListener)
	b.connect()
}

func TestTakenPortIsAnError(t *testing.T) {
	b := newBed(t)
	taken := b.target.Addr().(*net.TCPAddr).AddrPort()
	if err := b.Listen([]netip.AddrPort{taken}, b.at); !errors.Is(err, syscall.EADDRINUSE) {
		t.Error(err)
	}
}
