package docker

import (
	"net/netip"
	"testing"

	"github.com/moby/moby/api/types/container"
)

func TestPort80IsTheFirstPublishedPort(t *testing.T) {
	loopback := netip.MustParseAddr("127.0.0.1")
	got := formatPublishedPorts(container.Summary{Ports: []container.PortSummary{
		{IP: loopback, PublicPort: 5000, PrivatePort: 5000},
		{IP: loopback, PublicPort: 5173, PrivatePort: 80},
	}})

	if want := "127.0.0.1:5173->80 127.0.0.1:5000->5000"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
