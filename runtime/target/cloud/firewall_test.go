package cloud

import (
	"fmt"
	"testing"
)

func TestFirewallOf(t *testing.T) {
	for _, tt := range []struct{ connect, ports, allow, want string }{
		{"ssh", "", "", "[22] [0.0.0.0/0]"},
		{"SSH", "8080:80, 0:53/udp, 81:80, 22", "10.1.2.3/8, 10.0.0.0/8", "[22 53/udp 80] [10.0.0.0/8]"},
		{"", "127.0.0.1:3306:3306, 0.0.0.0:1:443", "192.0.2.1", "[443] [192.0.2.1/32]"},
		{"ssh", "http", "", `machine.ports has "http", which is not [ADDRESS:]HOST:MACHINE[/PROTOCOL]`},
		{"ssh", "", "me", `allow must contain IPv4 addresses or networks such as 203.0.113.0/24, not "me"`},
	} {
		f, err := FirewallOf(map[string]string{"connect": tt.connect, "machine.ports": tt.ports, "allow": tt.allow})
		got := fmt.Sprint(f.Open(), f.Allow)
		if err != nil {
			got = err.Error()
		}
		if got != tt.want {
			t.Errorf("%+v: %s", tt, got)
		}
	}
}
