package model

import (
	"net/netip"
	"testing"
)

func TestPublishedPorts(t *testing.T) {
	local := netip.MustParseAddr("127.0.0.1")
	for text, want := range map[string]PublishedPort{
		"8080:80":           {Host: 8080, Machine: 80, Protocol: "tcp"},
		"80":                {Machine: 80, Protocol: "tcp"},
		"0:80/tcp":          {Machine: 80, Protocol: "tcp"},
		"53:53/UDP":         {Host: 53, Machine: 53, Protocol: "udp"},
		"127.0.0.1:1:2":     {Address: local, Host: 1, Machine: 2, Protocol: "tcp"},
		"[::1]:1:2/sctp":    {Address: netip.IPv6Loopback(), Host: 1, Machine: 2, Protocol: "sctp"},
		"::1:1:2":           {Address: netip.IPv6Loopback(), Host: 1, Machine: 2, Protocol: "tcp"},
		"":                  {},
		"0":                 {},
		"8000-8010:80":      {Host: 8000, HostLast: 8010, Machine: 80, Protocol: "tcp"},
		"8010-8000:80":      {},
		"80:8000-8010":      {},
		"80:0":              {},
		"80:eighty":         {},
		"80:80/http":        {},
		"80:80/":            {},
		"here:80:80":        {},
		"80:65536":          {},
		":80":               {},
		"80:":               {},
		"127.0.0.1:8080:":   {},
		"8080:80, 8443:443": {},
	} {
		if got, err := ParsePublishedPort(text); got != want || (err == nil) != (want != PublishedPort{}) {
			t.Errorf("%q: %+v, %v", text, got, err)
		}
	}
}
