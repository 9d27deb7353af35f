package faults

import (
	"io"
	"net"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/target"
)

// greeter is a server that says its address.
func greeter(t *testing.T) string {
	t.Helper()

	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })

	at := l.Addr().String()
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			_, _ = io.WriteString(c, at)
			_ = c.Close()
		}
	}()

	return at
}

// An agent is told its address once: it finds the broker there whoever runs, until the broker is another one.
func TestAddressesOutliveTheProcess(t *testing.T) {
	server := greeter(t)
	o := Options{File: filepath.Join(t.TempDir(), "links.json"), Ours: func(a string) bool { return a == server }}
	open := func() *Injector {
		t.Helper()
		s, err := Open(o)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(s.Close)
		return s
	}
	route := func(s *Injector, scope, to string) string {
		t.Helper()
		told, err := s.Route(target.Key{App: "shop", Scope: scope, Gen: 1}, bus.Settings{Addresses: []string{to}})
		if err != nil {
			t.Fatal(err)
		}
		return told.Addresses[0]
	}
	s := open()
	first := route(s, "/a", server)
	second := route(s, "/b", server)
	if first == second || first == server || route(s, "/a", server) != first {
		t.Errorf("told are %s, %s, of %s", first, second, server)
	}
	if got := route(s, "/a", "broker.example:5672"); got != "broker.example:5672" {
		t.Errorf("the way to somebody's broker is %s", got)
	}
	if _, err := Open(o); err == nil || !strings.Contains(err.Error(), "try again when it is free") {
		t.Errorf("an address that is taken: %v", err)
	}
	s.Close()

	s = open()
	c, err := net.Dial("tcp", first)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if got, err := io.ReadAll(c); err != nil || string(got) != server {
		t.Errorf("behind the old address is %q, %v", got, err)
	}
	s.forgetMachine(target.Key{App: "shop", Scope: "/b", Gen: 1})
	s.Close()

	s = open()
	if len(s.links) != 1 || s.links[0].Address != first {
		t.Errorf("kept are %+v", s.links)
	}
	s.Close()
	o.Ours = func(string) bool { return false }
	s = open()
	if len(s.links) != 0 {
		t.Errorf("the way to a broker that is gone is kept: %+v", s.links)
	}
}
