package relay

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/wait"
)

const post = "POST /orders HTTP/1.1\r\n\r\n"

// gated is one visitor behind a gate.
type gated struct {
	*bed
	*gatedClient
	outside *net.TCPConn
}

func newGated(t *testing.T, g *Gate) gated {
	b := newBed(t)
	outside, inside := b.connect()
	return gated{b, &gatedClient{gate: g, client: inside, target: b.target.Addr().(*net.TCPAddr).AddrPort()}, outside}
}

func (g gated) accept() *net.TCPConn {
	server := must(g.bed.target.AcceptTCP())
	g.t.Cleanup(func() { _ = server.Close() })
	return server
}

func (g gated) receive(c *net.TCPConn, want string) {
	g.t.Helper()
	got := make([]byte, len(want))
	if _, err := io.ReadFull(c, got); err != nil || string(got) != want {
		g.t.Fatalf("received %q, %v; want %q", got, err, want)
	}
}

func (g gated) await(what string, is func() bool) {
	wait.True(g.t, what, func() bool {
		g.gatedClient.mu.Lock()
		defer g.gatedClient.mu.Unlock()
		return is()
	})
}

func TestHeldRequestReachesOnlyTheNextProcess(t *testing.T) {
	for _, requestFirst := range []bool{true, false} {
		g := newGated(t, &Gate{})
		go g.serve(t.Context(), func() {})

		old := g.accept()
		must(io.WriteString(g.outside, post))
		g.receive(old, post)
		g.gate.Hold()
		if g.gate.Answered(time.Hour) {
			t.Error("the open request does not count")
		}

		must(io.WriteString(g.outside, "body"))
		g.receive(old, "body")
		must(io.WriteString(old, "old"))
		g.receive(g.outside, "old")
		if !g.gate.Answered(time.Hour) {
			t.Error("the answered request counts")
		}

		for _, sends := range []bool{requestFirst, !requestFirst} {
			if sends {
				must(io.WriteString(g.outside, post))
				g.await("the held request", func() bool { return g.hasHeldRequest })
			} else {
				must(0, old.CloseWrite())
				g.await("the end of the process", func() bool { return g.closedServer != nil })
			}
		}

		g.gate.Release()
		next := g.accept()
		g.receive(next, post)
		must(io.WriteString(next, "new"))
		must(0, next.Close())

		got := must(io.ReadAll(g.outside))
		twice := must(io.ReadAll(old))
		if string(got) != "new" || len(twice) > 0 {
			t.Errorf("the answer is %q, and the old process got %q", got, twice)
		}
	}
}

func TestEndDuringAHoldReachesASilentClient(t *testing.T) {
	g := newGated(t, &Gate{})
	go g.serve(t.Context(), func() {})

	server := g.accept()
	must(io.WriteString(g.outside, post))
	g.receive(server, post)
	g.gate.Hold()
	must(io.WriteString(server, "all"))
	must(0, server.Close())
	g.await("the end of the process", func() bool { return g.closedServer != nil })
	g.gate.Release()
	if string(must(io.ReadAll(g.outside))) != "all" {
		t.Error("the answer is cut")
	}
}

func TestClientWaitsOnlyForAnExpectedProgram(t *testing.T) {
	var refusals atomic.Int32
	g := newGated(t, &Gate{Expected: func() bool { return refusals.Add(1) < 3 }})
	g.gatedClient.target = netip.AddrPortFrom(g.at.Addr(), 0) // nothing can listen there
	g.serve(t.Context(), func() {})
	if _, err := io.ReadAll(g.outside); err == nil || refusals.Load() != 3 {
		t.Errorf("%v after %d refusals", err, refusals.Load())
	}
}

func TestSocketListensUntilTheLastRelease(t *testing.T) {
	var sockets []net.Listener
	listen := func() (net.Listener, error) {
		socket, err := net.Listen("tcp", "127.0.0.1:0")
		sockets = append(sockets, socket)
		return socket, err
	}

	var gate Gate
	if err := gate.HoldAtSocket(func() (net.Listener, error) { return nil, io.EOF }); !errors.Is(err, io.EOF) {
		t.Fatalf("got %v, want the error of listen", err)
	}

	for range 2 {
		if err := gate.HoldAtSocket(listen); err != nil {
			t.Fatal(err)
		}
	}
	if len(sockets) != 1 {
		t.Fatalf("two holders opened %d sockets, want one", len(sockets))
	}

	gate.Release()
	client, err := net.Dial("tcp", sockets[0].Addr().String())
	if err != nil {
		t.Fatalf("the socket is closed before the last release: %v", err)
	}
	defer client.Close()

	gate.Release()
	if err := sockets[0].Close(); !errors.Is(err, net.ErrClosed) {
		t.Errorf("after the last release, Close returns %v, want %v", err, net.ErrClosed)
	}
}
