package cluster

import (
	"testing"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/target"
)

func TestOnlyAllowedPortsReachTheEngine(t *testing.T) {
	const ports = "5000:5000, 80:1337, 6379:6379, 8432:5432, 53:53/udp"
	m := manager.Machine{Path: "/vm", Properties: withImage(properties{model.DockerPorts: ports})}
	for _, c := range []struct {
		allowed, want   string
		notes, blockers int
	}{
		{"", ports, 0, 0},
		{"web", "5000:5000, 80:1337", 3, 0},
		{"8432/tcp, 53/udp", "8432:5432, 53:53/udp", 3, 0},
		{"53", "", 5, 0},
		{"wbe, 6379:6379", "", 5, 1},
	} {
		p, _ := open(properties{targetkeys.ClusterPorts: c.allowed})
		got := p.Properties(m, nil)[target.PortsKey]
		notes := closedPorts(m.Path, p.Target, m.Properties)
		if blockers := p.portRefusals(); got != c.want || len(notes) != c.notes || len(blockers) != c.blockers {
			t.Errorf("%q: %q, %q, %q", c.allowed, got, notes, blockers)
		}
	}
}
