package manager

import (
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
)

// incidentalKeys are the properties that may differ between two containers of the same release. The deployment or the
// rollout chooses most of them. A plan compares the packages and the system by rules of its own.
var incidentalKeys = []string{
	"docker.endpoint", "docker.network", "docker.agent", "docker.agent.args", "docker.recipes", "docker.debian",
	"docker.option.env.ROBOCONF_PEERS", "docker.option.env.ROBOCONF_HELD_PORTS",
	"docker.option.env.ROBOCONF_CHECK_PAGE", "docker.option.env.ROBOCONF_OPTIONAL_PORTS",
	"docker.option.env.ROBOCONF_WRITABLE", model.DockerPackages, model.DockerReads,
}

// containerSettings returns the properties of a machine that only a new container can change, in a comparable form.
// It is the one definition of "the same container": for plans, for the result of a release, and for finished jobs.
func containerSettings(properties map[string]string) map[string]string {
	properties = model.WithDockerNames(properties)

	settings := map[string]string{}
	for _, key := range sortedKeys(properties) {
		value := ExpandIP(properties[key], "")
		if key == model.DockerPorts || key == model.DockerVolumes {
			value = normalizeList(value)
		}

		if value != "" && strings.HasPrefix(key, "docker.") && !slices.Contains(incidentalKeys, key) {
			settings[key] = value
		}
	}

	if settings[model.DockerImageID] != "" { // an image may have several names
		delete(settings, model.DockerImage)
	}

	return settings
}

// normalizeList returns a comma-separated list in a form that does not depend on its order or its whitespace.
func normalizeList(list string) string {
	var items []string
	for item := range strings.SplitSeq(list, ",") {
		item = strings.TrimSpace(item)
		if item != "" {
			items = append(items, item)
		}
	}

	slices.Sort(items)

	return strings.Join(items, ",")
}

// ChangedContainerSettings returns the sorted keys of the settings that differ between the current and the wanted
// properties of a container. The container must be replaced to change these settings.
func ChangedContainerSettings(current, wanted map[string]string) []string {
	current = containerSettings(current)
	wanted = containerSettings(wanted)

	merged := maps.Clone(current)
	maps.Copy(merged, wanted)

	return slices.DeleteFunc(sortedKeys(merged), func(key string) bool { return current[key] == wanted[key] })
}

// OutdatedContainers returns the paths of the machines whose container settings have changed since the machines were
// requested. The current settings come from the target and the data of each machine.
func (m *Manager) OutdatedContainers(name string) []string {
	a := m.apps[name]
	if a == nil {
		return nil
	}

	var paths []string
	for _, i := range a.roots {
		n := &a.nodes[i]
		requested := a.hostOf(i).target
		isLeaving := n.surge || n.removalDeferred
		if isLeaving || requested == nil || m.targets[requested.id] == nil {
			continue
		}

		wanted := map[string]string{}
		maps.Copy(wanted, m.targets[requested.id].Properties)
		maps.Copy(wanted, n.decl.Data)

		if len(ChangedContainerSettings(requested.properties, wanted)) > 0 {
			paths = append(paths, n.path)
		}
	}

	return paths
}
