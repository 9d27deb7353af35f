package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/plugin/program"
	"github.com/roboconf/workbench/runtime/target"
)

// portName returns the name of a port in targetkeys.ClusterPorts. The name is the external port number, as in the key
// "publish" of one server.
func portName(p model.PublishedPort) string {
	return strings.TrimSuffix(fmt.Sprintf("%d/%s", cmp.Or(p.Host, p.Machine), p.Protocol), "/tcp")
}

// isWebPort reports whether the external or the internal number of a port is usual for web servers, and the internal
// number is not a database port.
func isWebPort(p model.PublishedPort) bool {
	usual := func(port uint16) bool { return strings.HasPrefix(api.EndpointAt("", 0, int(port), "tcp"), "http") }
	hasVisitors := len(program.HeldPortsFor([]uint16{p.Machine})) > 0
	return p.Protocol == "tcp" && (usual(p.Machine) || (usual(p.Host) && hasVisitors))
}

// allowedPorts parses targetkeys.ClusterPorts. With an error it returns the valid items.
func allowedPorts(targetProperties map[string]string) (names []string, err error) {
	for _, item := range targetkeys.Items(strings.ToLower(targetProperties[targetkeys.ClusterPorts])) {
		switch p, invalid := model.ParsePublishedPort(item); {
		case item == targetkeys.WebPorts:
			names = append(names, item)
		case invalid == nil && !strings.Contains(item, ":"):
			names = append(names, portName(p))
		default:
			err = i18n.Errorf("engine.ports of the target has %q; write web, or a port such as 1883 or 53/udp", item)
		}
	}

	return names, err
}

// removeDisallowedPorts removes the ports that the target does not allow from the properties of a machine, and returns
// their names. Other machines can still reach those ports.
func removeDisallowedPorts(all map[string]string) (closed []string) {
	if all[targetkeys.ClusterPorts] == "" {
		return nil
	}

	allowed, _ := allowedPorts(all) // the plan refuses invalid values
	var open []string
	for _, item := range targetkeys.Items(all[target.PortsKey]) {
		p, _ := model.ParsePublishedPort(item) // platform.Description keeps only valid ports
		if slices.Contains(allowed, portName(p)) || (slices.Contains(allowed, targetkeys.WebPorts) && isWebPort(p)) {
			open = append(open, item)
		} else {
			closed = append(closed, portName(p))
		}
	}

	all[target.PortsKey] = strings.Join(open, ", ")
	return closed
}

// portRefusals returns the mistakes in targetkeys.ClusterPorts.
func (p *provider) portRefusals() (blockers []i18n.Text) {
	for _, own := range p.Targets() {
		if _, err := allowedPorts(own); err != nil {
			blockers = append(blockers, i18n.FromError(err))
		}
	}
	return slices.Compact(blockers)
}

// closedPorts returns the names of the ports of a machine that its target does not allow.
func closedPorts(path string, targetProperties, described map[string]string) (names []string) {
	all := map[string]string{targetkeys.ClusterPorts: targetProperties[targetkeys.ClusterPorts]}
	platform.AddDescription(all, described)
	for _, port := range removeDisallowedPorts(all) {
		names = append(names, path+":"+port)
	}

	return names
}
