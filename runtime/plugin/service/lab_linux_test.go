package service

import (
	"net"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin/program"
)

func TestHoldLastsUntilTheLastRelease(t *testing.T) {
	m := newMachine(t, model.Policy{Run: "sleep 999", Ready: atOnce}, nil)
	m.run(lifecycle.Start)
	socket := filepath.Join(m.call.ConfigDir, holdSocket)
	hold := func() func() {
		release, err := m.Hold(t.Context())
		m.must(err)
		return release
	}
	hold()
	if _, err := os.Stat(socket); err == nil {
		t.Fatal("a service that is no balancer is held")
	}
	m.must(os.WriteFile(filepath.Join(m.call.ConfigDir, holdPorts), []byte("1\n"), 0o600))
	m.must(os.WriteFile(socket, nil, 0o600))
	first, second := hold(), hold()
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
		return slices.ContainsFunc(connections(), func(c connection) bool { return c.remotePort == port })
	}
	if !seen() {
		t.Fatal("the connection is not seen")
	}
	m.must(l.Close())
	wait.True(t, "the connection is gone", func() bool { return !seen() })
}

func FuzzParseConnection(f *testing.F) {
	f.Add(append([]byte{52, 0, diagInfo, 0}, make([]byte, 48)...))
	f.Fuzz(func(_ *testing.T, attributes []byte) {
		parseConnection(append([]byte{1: tcpEstablished, diagMessageSize - 1: 0}, attributes...))
	})
}

func TestOnlyALabShowsErrors(t *testing.T) {
	for _, lab := range []string{"true", "false"} {
		t.Run(lab, func(t *testing.T) {
			m := newMachine(t, model.Policy{Run: `"$SERVER" proxy`, Ready: model.Ready{Kind: model.ReadyHTTP, Arg: "/"}},
				map[string]string{"recipe.properties": "source = src\ntimeout.start = 10ms\n"})
			m.must(m.listen().Close())
			m.call.View.Exports[0].Name = agent.BackendPrefix + ".port"
			m.call.Environ = append(m.call.Environ, program.LabVariable+"="+lab)
			m.run(lifecycle.Start)
			v := m.find(instance)
			wait.True(t, "it listens", v.acceptsRequests)
			if got := v.unready(os.ErrInvalid).Listens; got != (lab == "true") {
				t.Errorf("it gets requests while it fails: %t", got)
			}
			if err := (&checker{v: v}).recheck(t.Context()); (err == nil) != (lab == "true") {
				t.Errorf("a later check of the missing page gives %v", err)
			}
		})
	}
}
