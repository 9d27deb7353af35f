package swarm

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/api/types/swarm"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

var _ cluster.DataEngine = (*Handler)(nil)

// DataVolumes returns the volumes of an application that have a record, except for those that are known to be lost.
func (h *Handler) DataVolumes(ctx context.Context, app target.Spec) (list []cluster.DataVolume, err error) {
	err = h.withSession(ctx, "list the volumes", app, func(ctx context.Context, s session) error {
		inv, err := s.loadInventory(ctx)
		if err != nil {
			return err
		}

		for _, name := range slices.Sorted(maps.Keys(inv.volumeRecords)) {
			record := inv.volumeRecords[name]
			owner := app
			owner.Key.Scope = record.Spec.Labels[target.LabelScope]
			if !owner.Owns(record.Spec.Labels) {
				continue
			}

			v := dataVolumeOf(record)
			v.IsBlank = s.isKnownToLack(ctx, inv, record)
			if isLost := v.IsBlank && record.Spec.Labels[labelUsed] != ""; !isLost {
				list = append(list, v)
			}
		}

		return nil
	})

	return list, err
}

// dataVolumeOf returns the volume of a record. If the record is of an earlier release and no machine has identified it,
// its own name stands for the name of the volume.
func dataVolumeOf(record swarm.Config) cluster.DataVolume {
	labels := record.Spec.Labels
	return cluster.DataVolume{
		NamedVolume: target.NamedVolume{
			Path: cmp.Or(labels[labelVolumePath], labels[target.LabelScope]),
			Name: cmp.Or(labels[labelVolumeName], record.Spec.Name),
		},
		ID:       record.Spec.Name,
		Folder:   labels[labelFolder],
		Node:     labels[labelNode],
		AllNodes: labels[labelSharedDriver] != "",
	}
}

// isKnownToLack reports whether the node of a record has left the swarm, or says that it does not have the volume.
func (s session) isKnownToLack(ctx context.Context, inv inventory, record swarm.Config) bool {
	id := record.Spec.Labels[labelNode]
	n := inv.findNode(id)
	if n == nil || n.Status.State != swarm.NodeStateReady {
		return n == nil && id != ""
	}

	c, err := s.connectToNode(ctx, n.Node)
	if err != nil {
		return false
	}

	_, err = c.api.VolumeInspect(ctx, record.Spec.Name, client.VolumeInspectOptions{})
	return errdefs.IsNotFound(err)
}

// DataMachines returns a machine for each service of an application. It implements cluster.DataEngine.
func (h *Handler) DataMachines(ctx context.Context, app target.Spec) (list []cluster.DataMachine, err error) {
	err = h.withSession(ctx, "list the machines", app, func(ctx context.Context, s session) error {
		inv, err := s.loadInventory(ctx)
		list = inv.dataMachines(app.Key)
		return err
	})

	return list, err
}

func (inv inventory) dataMachines(app target.Key) (list []cluster.DataMachine) {
	for _, service := range inv.services {
		spec := containerOf(service.Spec.TaskTemplate)
		k, labelled := target.KeyOf(spec.Labels)
		if !labelled || k.Domain != app.Domain || k.App != app.App || service.Spec.Name != k.Name(maxNameLength) {
			continue
		}

		m := cluster.DataMachine{Key: k}
		for _, v := range spec.Mounts {
			isInternal := v.Target == cluster.AgentFolder || strings.HasPrefix(v.Target, lockFolder)
			if v.Type == mount.TypeVolume && !isInternal {
				m.Mounts = append(m.Mounts, cluster.DataMount{
					VolumeID: v.Source, Folder: v.Target, ReadOnly: v.ReadOnly,
				})
			}
		}

		tasks := inv.tasks[service.ID]
		if at := slices.IndexFunc(tasks, isRunning); at >= 0 {
			m.Node = tasks[at].NodeID
			m.Runs = true
		}

		n := inv.findNode(cmp.Or(m.Node, spec.Labels[labelNode]))
		if n != nil && n.Status.State != swarm.NodeStateReady {
			m.Runs = false
			m.Unreachable = i18n.Textf("waiting for the node %s, which does not answer", n.name())
		}

		list = append(list, m)
	}

	return list
}

// EnsureVolumes creates the volumes that a machine lacks on a node where it can run, also those that were lost. Volumes
// have no size. It implements cluster.DataEngine.
func (h *Handler) EnsureVolumes(
	ctx context.Context, machine target.Spec, _ map[target.NamedVolume]int64,
) (list []cluster.DataVolume, err error) {
	err = h.withSession(ctx, "create the volumes of", machine, func(ctx context.Context, s session) error {
		h.placementMu.Lock()
		defer h.placementMu.Unlock()

		if err := s.forgetLostVolumes(ctx); err != nil {
			return err
		}

		nodeID, err := s.pinVolumes(ctx)
		if err = cmp.Or(err, s.loadRecords(ctx)); err != nil {
			return err
		}

		if err := s.createVolumesOn(ctx, nodeID); err != nil {
			return err
		}

		for _, v := range s.Volumes {
			list = append(list, dataVolumeOf(s.records[s.volumeName(v)]))
		}

		return markVolumesUsed(ctx, s)
	})

	return list, err
}

// forgetLostVolumes removes the records of those volumes of the machine that no node has.
func (s session) forgetLostVolumes(ctx context.Context) error {
	inv, err := s.loadInventory(ctx)
	if err != nil {
		return err
	}

	s.records = inv.volumeRecords
	for _, v := range s.Volumes {
		record, recorded := s.records[s.volumeName(v)]
		if !recorded || checkRecordFormat(record) != nil || !s.isKnownToLack(ctx, inv, record) {
			continue
		}

		if _, err := s.api.ConfigRemove(ctx, record.ID, client.ConfigRemoveOptions{}); err != nil {
			return err
		}
	}

	return nil
}

// createVolumesOn creates the volumes that tie the machine to a node, as its first task would. Existing ones stay.
func (s session) createVolumesOn(ctx context.Context, nodeID string) error {
	c, err := s.connectToNodeID(ctx, nodeID)
	if err != nil {
		return err
	}

	for _, v := range s.volumesOfOneNode() {
		name := s.volumeName(v)
		driver := driverFor(s.volumeDriver, name)
		options := client.VolumeCreateOptions{
			Name: name, Driver: driver.Name, DriverOpts: driver.Options, Labels: s.labels(),
		}
		if _, err := c.api.VolumeCreate(ctx, options); err != nil {
			return err
		}
	}

	return nil
}

// connectToNodeID is like connectToNode. For "", it returns the connection to the manager node.
func (s session) connectToNodeID(ctx context.Context, id string) (*connection, error) {
	if id == "" {
		return s.connection, nil
	}

	found, err := s.api.NodeInspect(ctx, id, client.NodeInspectOptions{})
	if err != nil {
		return nil, err
	}

	return s.connectToNode(ctx, found.Node)
}
