package reach

import (
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

var (
	ireland  = target.Network{Name: "Amazon eu-west-1", Closed: true, Far: true}
	public   = target.Network{Name: "Azure westeurope", Closed: true, Far: true, Public: true}
	office   = target.Network{Name: "your hosts"}
	vcenter  = target.Network{Name: "vSphere"}
	laptop   = target.Network{Name: "containers", Closed: true, Inner: true}
	joined   = target.Network{Name: "vpn"}
	joinedTo = target.Network{Name: "vpn"}
)

func TestCheck(t *testing.T) {
	for _, tt := range []struct {
		name          string
		from, to      target.Network
		ways, barrier string
	}{
		{"the same network", ireland, ireland, "", ""},
		{"a private address of another cloud", office, ireland, "", "private to Amazon eu-west-1"},
		{"a public address", ireland, public, "by public addresses", ""},
		{"from a cloud into the office", ireland, office, "", "private to your hosts"},
		{"within a company", vcenter, office, "if your network connects them", ""},
		{"out of the laptop", laptop, vcenter, "if your network connects them", ""},
		{"into the laptop", vcenter, laptop, "", "put it elsewhere"},
		{"from the laptop into a cloud", laptop, ireland, "", "address = public"},
		{"a VPN", joined, joinedTo, "", ""},
	} {
		machines := []Machine{{"/a", tt.from, true}, {"/b", tt.to, true}}
		a := Check(machines, []Link{{"/a", "/b"}, {"/a", "/b"}, {"/a", "/a"}, {"/a", "/unknown"}}, "")
		for _, got := range [][2]string{
			{strings.Join(i18n.Strings(a.Ways), "|"), tt.ways},
			{strings.Join(i18n.Strings(a.Blockers), "|"), tt.barrier},
		} {
			if !strings.Contains(got[0], got[1]) || (got[0] == "") != (got[1] == "") || strings.Contains(got[0], "|") {
				t.Errorf("%s: %q, want %q", tt.name, got[0], got[1])
			}
		}
	}
}

func TestManager(t *testing.T) {
	machines := []Machine{{"/a", ireland, true}, {"/b", ireland, true}, {"/c", laptop, true}, {"/d", public, false}}
	const way = "Amazon eu-west-1, containers: machines must reach their manager at "
	for manager, want := range map[string]Answer{
		"manager.example.org:28568": {Ways: i18n.RawAll([]string{way + "manager.example.org:28568"})},
		"203.0.113.7:28568":         {Ways: i18n.RawAll([]string{way + "203.0.113.7:28568"})},
		"":                          {},
	} {
		if a := Check(machines, nil, manager); !slices.Equal(i18n.Strings(a.Ways), i18n.Strings(want.Ways)) ||
			a.Blockers != nil {
			t.Errorf("%s: %+v", manager, a)
		}
	}

	for _, manager := range []string{"192.168.1.5:28568", "127.0.0.1:28568", "[fe80::1]:28568"} {
		if a := Check(machines, nil, manager); len(a.Blockers) != 1 || a.Ways != nil {
			t.Errorf("%s: %+v", manager, a)
		}
	}

	if a := Check([]Machine{
		{"/c", laptop, true},
		{"/a", ireland, false},
	}, nil, "192.168.1.5:28568"); a.Blockers != nil {
		t.Errorf("containers reach this host, and it reaches the cloud: %+v", a)
	}
}
