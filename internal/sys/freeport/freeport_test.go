package freeport

import (
	"net"
	"testing"
)

// Among 200 of 12,000 ports, some are usually chosen twice.
func TestListen(t *testing.T) {
	for range 200 {
		l, err := Listen("127.0.0.1")
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()

		if port := l.Addr().(*net.TCPAddr).Port; port < 1024 || port >= 32768 {
			t.Fatalf("port %d", port)
		}
	}
}
