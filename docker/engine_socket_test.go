//go:build unix

package docker

import (
	"errors"
	"net"
	"os"
	"syscall"
	"testing"
)

func TestTheCauseOfASilentSocketIsKept(t *testing.T) {
	t.Chdir(t.TempDir()) // the path of a socket has to be short

	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: "s"})
	if err != nil {
		t.Fatal(err)
	}

	l.SetUnlinkOnClose(false)
	_ = l.Close()

	if _, err := Connect(t.Context(), HostDiscovery(), "unix://s"); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("a stopped engine: %v", err)
	}

	if os.Getuid() == 0 || os.Chmod("s", 0) != nil {
		return // root may use any socket
	}

	if _, err := Connect(t.Context(), HostDiscovery(), "unix://s"); !errors.Is(err, ErrPermission) {
		t.Errorf("a socket of others: %v", err)
	}
}
