package service

import (
	"net"
	"slices"
	"testing"

	"github.com/roboconf/workbench/internal/testing/wait"
)

func TestBothListsOfListenersAgree(t *testing.T) {
	for _, address := range []string{"127.0.0.1:0", ":0"} {
		l, err := net.Listen("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()

		port := l.Addr().(*net.TCPAddr).Port
		got, _ := listSockets(port, true)
		want, _ := socketsInProc(port, true)
		same := func(a, b socket) bool { return a.local == b.local && a.port == b.port && a.inode == b.inode }
		if len(want) == 0 || !slices.EqualFunc(got, want, same) {
			t.Errorf("%s: got %v, want %v", address, got, want)
		}
	}
}

func TestOnlyUnreadRequestsAreQueued(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()

	for _, request := range []string{"GET /", "", "GET /"} {
		c, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()

		if _, err := c.Write([]byte(request)); err != nil {
			t.Fatal(err)
		}
	}

	port := l.Addr().(*net.TCPAddr).Port
	wait.True(t, "/proc has two waiting requests", func() bool {
		all, _ := socketsInProc(port, false)
		return countQueued(all) == 2
	})

	if all, err := queryOpenSockets(); err == nil { // the kernel may lack the module
		if got := countQueued(slices.DeleteFunc(all, func(s socket) bool { return int(s.port) != port })); got != 2 {
			t.Errorf("the kernel has %d waiting requests", got)
		}
	}
}
