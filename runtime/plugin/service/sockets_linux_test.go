package service

import (
	"net"
	"slices"
	"testing"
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
