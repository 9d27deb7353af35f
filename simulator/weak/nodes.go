package weak

import (
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
)

// sharedStorageKeys are the keys with which a cluster gets volumes that reach all of its nodes.
var sharedStorageKeys = []string{"kubernetes.shared-storage-class", "swarm.shared-volume.driver"}

// sharedNode is a node of a cluster on which several machines must run, because they share volumes that only reach one
// node.
type sharedNode struct {
	volumes, machines []string // sorted
}

// volumesOfOneNode returns the named volumes of a machine in a cluster that only reach one node. keys are those of its
// target.
func volumesOfOneNode(r *load.Result, machine *model.Instance, keys map[string]string) (names []string) {
	hasSharedStorage := slices.ContainsFunc(sharedStorageKeys, func(key string) bool { return keys[key] != "" })

	for _, i := range machine.Children {
		spec := r.Images[i.Component]
		if spec == nil {
			continue
		}

		declared := spec.Values[image.KeyLabel+image.LabelSharedData]
		labels := map[string]string{model.DockerLabelPrefix + image.LabelSharedData: declared}
		for _, mount := range spec.List(image.KeyVolumes) {
			v, err := parseMount(mount)
			if err == nil && v.Kind == image.Named && !(hasSharedStorage && image.HoldsPlainFiles(labels, v)) {
				names = append(names, v.Source)
			}
		}
	}

	return names
}

// findSharedNodes groups the machines that share volumes, directly or through other machines. volumes has the result of
// volumesOfOneNode for each machine.
func findSharedNodes(volumes map[string][]string) (nodes []sharedNode) {
	for _, machine := range slices.Sorted(maps.Keys(volumes)) {
		merged := sharedNode{volumes: slices.Clone(volumes[machine]), machines: []string{machine}}
		isMounted := func(name string) bool { return slices.Contains(volumes[machine], name) }

		var others []sharedNode
		for _, n := range nodes {
			if slices.ContainsFunc(n.volumes, isMounted) {
				merged.volumes = append(merged.volumes, n.volumes...)
				merged.machines = append(merged.machines, n.machines...)
			} else {
				others = append(others, n)
			}
		}

		slices.Sort(merged.machines)
		merged.volumes = slices.Compact(slices.Sorted(slices.Values(merged.volumes)))
		nodes = append(others, merged)
	}

	return slices.DeleteFunc(nodes, func(n sharedNode) bool { return len(n.machines) < 2 })
}

// loss returns the loss of the node.
func (n sharedNode) loss() Loss {
	return Loss{Kind: Host, Name: strings.Join(n.volumes, ", "), Machines: n.machines, Volumes: n.volumes}
}
