package cluster

import (
	"cmp"
	"path"
	"strings"

	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/plugin/program"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// addReplicaNames adds to all which other machines are replicas of m.
//
// The machines of an image are the replicas of one service, unless an instance publishes ports of its own. Machines of
// one component may run different recipes, so only a temporary replica takes their requests.
func addReplicaNames(all map[string]string, m manager.Machine) {
	service := path.Base(cmp.Or(m.SurgeOf, m.Path))
	replicas := m.Component + " " + all[target.VolumesKey]

	if component := imageComponent(m.Properties); component != "" {
		replicas = component

		if m.Properties[target.PortsKey] == "" {
			service = component
		}
	}

	all[cluster.ServiceKey] = service
	all[cluster.ReplicasKey] = strings.TrimSpace(replicas)
}

// imageComponent returns the component whose image a machine runs, or "" if it runs recipes.
func imageComponent(properties map[string]string) (first string) {
	for key := range properties {
		variable, _ := strings.CutPrefix(key, platform.VariablePrefix)
		if component := program.ComponentOf(variable); component != "" && (first == "" || component < first) {
			first = component
		}
	}

	return first
}
