package docker

import (
	"errors"
	"net/netip"
	"strings"
	"testing"
)

func TestWhichContainersReachThisHost(t *testing.T) {
	const here = "unix:///var/run/docker.sock"
	for _, c := range []struct {
		name string
		hostRoute
		reason string // a part of the reason; "" if they do
	}{
		{"an engine of this host", hostRoute{host: here}, ""},
		{"another host", hostRoute{host: "tcp://far:2376"}, "tcp://far:2376 is not on this host"},
		{"a rootless one", hostRoute{host: here, rootless: true}, "rootless"},
		{"Podman, whose bridge is there", hostRoute{host: here, podman: true}, "separates"},
		{"one in a machine of its own", hostRoute{host: here, gatewayUnusable: true}, "separates"},
	} {
		if got := c.isolationReason().String(); (got == "") != (c.reason == "") || !strings.Contains(got, c.reason) {
			t.Errorf("%s: %q, want %q", c.name, got, c.reason)
		}
	}
}

func TestTheLastAddressOfASubnet(t *testing.T) {
	for subnet, want := range map[string]string{
		"172.18.0.0/16":   "172.18.255.254",
		"10.89.0.0/24":    "10.89.0.254",
		"10.89.4.7/24":    "10.89.4.254",
		"192.168.1.16/30": "192.168.1.18",
		"172.16.0.0/12":   "172.31.255.254",
	} {
		if got := lastAddress(netip.MustParsePrefix(subnet)); got.String() != want {
			t.Errorf("%s: %s, want %s", subnet, got, want)
		}
	}
}

func TestAnEngineWithoutInit(t *testing.T) {
	if lacksInit(nil) || lacksInit(errors.New("no such image")) {
		t.Error("it is seen everywhere")
	}

	if !lacksInit(errors.New("container create: container-init binary not found on the host: " +
		"stat /usr/libexec/podman/catatonit: no such file or directory")) {
		t.Error("Podman's words are not known")
	}
}
