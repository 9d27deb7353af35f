package service

import (
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin/program"
)

func TestHoldLastsUntilTheLastRelease(t *testing.T) {
	m := newMachine(t, model.Policy{Run: "sleep 999", Ready: atOnce}, nil)
	m.run(lifecycle.Start)
	socket := filepath.Join(m.call.ConfigDir, holdSocketFile)

	hold := func() func() {
		release, err := m.Hold(t.Context())
		m.must(err)
		return release
	}

	hold()
	if _, err := os.Stat(socket); err == nil {
		t.Fatal("a service that is no balancer is held")
	}

	m.must(os.WriteFile(filepath.Join(m.call.ConfigDir, holdPortsFile), []byte("1\n"), 0o600))
	m.must(os.WriteFile(socket, nil, 0o600))

	first := hold()
	second := hold()
	first()
	first()

	request, err := net.Dial("unix", socket)
	m.must(err)
	defer request.Close()

	second()
	if _, err := request.Read(make([]byte, 1)); err == nil {
		t.Error("the agent has sent data")
	}
}

func TestConnectionsAreSeenUntilTheAnswer(t *testing.T) {
	m := newMachine(t, model.Policy{}, nil)
	l := m.listen()
	request, err := net.Dial("tcp", l.Addr().String())
	m.must(err)
	defer request.Close()

	seen := func() bool {
		port := exportedPort(&m.call.View)
		return slices.ContainsFunc(listConnections(), func(c connection) bool { return c.remotePort == port })
	}
	if !seen() {
		t.Fatal("the connection is not seen")
	}

	m.must(l.Close())
	wait.True(t, "the connection is gone", func() bool { return !seen() })
}

func TestWhichConnectionsAwaitAnAnswer(t *testing.T) {
	used := func(sent, received time.Duration) connection {
		return connection{sent: 1, received: 2, sinceSent: sent * time.Second, sinceReceived: received * time.Second}
	}
	for name, c := range map[string]struct {
		connection
		balanced, direct bool
	}{
		"check":          {connection{}, false, false},
		"first request":  {connection{received: 1}, true, true},
		"download":       {connection{sent: 9, received: 1, queued: 1 << 20}, true, true},
		"stream":         {used(2, 9), false, false},
		"pong":           {used(2, 2), false, false},
		"second request": {used(9, 2), false, true},
		"old message":    {used(90, 60), false, false},
	} {
		if c.awaitsResponse(true, slowRequestTime) != c.balanced ||
			c.awaitsResponse(false, slowRequestTime) != c.direct {
			t.Errorf("%s: want %t behind a balancer, and %t without", name, c.balanced, c.direct)
		}
	}
}

func TestOnlyAnUnansweredRequestIsGivenUp(t *testing.T) {
	m := newMachine(t, model.Policy{}, nil)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	m.must(err)
	defer l.Close()

	client, err := net.Dial("tcp", l.Addr().String())
	m.must(err)
	defer client.Close()

	server, err := l.Accept()
	m.must(err)
	defer server.Close()

	at := []netip.AddrPort{netip.MustParseAddrPort(l.Addr().String())}
	_, unsupported := queryConnections()
	givesUpAfter := func(from, to net.Conn) bool {
		_, err := from.Write([]byte{0})
		m.must(err)
		_, err = to.Read([]byte{0})
		m.must(err)
		return awaitRequests(t.Context(), at, true, time.Millisecond)
	}

	if got := givesUpAfter(client, server); got != (unsupported == nil) {
		t.Errorf("the request is given up: %t; sock_diag gives %v", got, unsupported)
	}

	if givesUpAfter(server, client) || givesUpAfter(client, server) {
		t.Error("a WebSocket counts as a request")
	}
}

func TestOnlyTheGatewayBringsDirectClients(t *testing.T) {
	const routes = "eth0\t00000000\t010011AC\t0003\t0\t0\t0\t00000000\t0\t0\t0\n"
	for address, want := range map[string]bool{"172.17.0.1": true, "172.17.0.2": false, "::1": false} {
		if isGateway(routes, netip.MustParseAddr(address)) != want {
			t.Errorf("%s: want %t", address, want)
		}
	}
}

func FuzzParseConnection(f *testing.F) {
	f.Add(append([]byte{164, 0, diagInfo, 0}, make([]byte, 160)...))
	f.Fuzz(func(_ *testing.T, attributes []byte) {
		parseConnection(append([]byte{1: tcpEstablished, diagMessageSize - 1: 0}, attributes...))
	})
}

func TestOnlyALabShowsErrors(t *testing.T) {
	for _, lab := range []string{"true", "false"} {
		t.Run(lab, func(t *testing.T) {
			m := newMachine(t, model.Policy{
				Run:   `"$SERVER" proxy`,
				Ready: model.Ready{Kind: model.ReadyHTTP, Arg: "/"},
			},
				map[string]string{"recipe.properties": "source = src\ntimeout.start = 10ms\n"})

			m.must(m.listen().Close())
			m.call.View.Exports[0].Name = agent.BackendPrefix + ".port"
			m.call.Environ = append(m.call.Environ, program.LabVariable+"="+lab)
			m.run(lifecycle.Start)

			svc := m.findService(instance)
			wait.True(t, "it listens", svc.acceptsRequests)
			if got := svc.unreadyState(os.ErrInvalid).Listens; got != (lab == "true") {
				t.Errorf("it gets requests while it fails: %t", got)
			}

			if err := (&checker{service: svc}).recheck(t.Context()); (err == nil) != (lab == "true") {
				t.Errorf("a later check of the missing page gives %v", err)
			}
		})
	}
}
