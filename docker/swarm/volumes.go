package swarm

import (
	"context"
	_ "embed"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/api/types/swarm"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// A volume belongs to one node, and the swarm does not know which: a task on another node would get an empty volume. So
// a config with the name of the volume, called its record, stores the node, and the service is constrained to that
// node. This applies to every volume that may hold a database, because a node that is cut off keeps its task
// while the swarm would start a second one. See sharing.go for the others.

// A volume record has these labels, besides the labels of the first machine that used the volume.
const (
	labelNode     = "rbc.node" // the ID of the node
	labelHostname = "rbc.node-name"
	labelFormat   = "rbc.volume-format"
	recordFormat  = "1"
)

// Each volume has an empty companion volume, which process 1 locks. The data volume itself cannot hold the lock,
// because databases refuse a foreign file in their folder, or lock that folder themselves.
const (
	lockSuffix = ".lock"
	lockFolder = "/run/roboconf-locks"
)

// localDriver is the driver that each engine has.
const localDriver = "local"

//go:embed lock.sh
var lockScript string

// labelLockOf is on a lock volume. Its value is the name of the volume that it protects.
const labelLockOf = "rbc.lock-of"

// mounts returns the mounts for the machine's volumes and their lock volumes. The node creates the volumes that it
// lacks.
func (s settings) mounts() (list []mount.Mount) {
	for _, v := range s.Volumes {
		name := s.volumeName(v)
		driver := driverFor(s.driverOf(v), name)

		list = append(list, mount.Mount{
			Type:          mount.TypeVolume,
			Source:        name,
			Target:        v.Folder,
			ReadOnly:      v.ReadOnly,
			VolumeOptions: &mount.VolumeOptions{NoCopy: v.NoCopy, Labels: s.labels(), DriverConfig: &driver},
		})

		if lock := s.lockName(v); lock != "" {
			labels := s.labels()
			labels[labelLockOf] = name
			list = append(list, mount.Mount{
				Type:          mount.TypeVolume,
				Source:        lock,
				Target:        lockFolder + "/" + v.Name,
				VolumeOptions: &mount.VolumeOptions{Labels: labels},
			})
		}
	}

	return list
}

// driverFor returns a driver with the name of a volume in its options.
func driverFor(pattern mount.Driver, volume string) mount.Driver {
	driver := mount.Driver{Name: pattern.Name, Options: map[string]string{}}
	for option, value := range pattern.Options {
		driver.Options[option] = strings.ReplaceAll(value, "<volume>", volume)
	}

	return driver
}

func (s settings) driverOf(v cluster.Volume) mount.Driver {
	if s.reachesAllNodes(v) {
		return s.sharedDriver
	}

	return s.volumeDriver
}

// listVolumeRecords returns the records of all volumes, by name.
func (s session) listVolumeRecords(ctx context.Context) (map[string]swarm.Config, error) {
	found, err := s.api.ConfigList(ctx, client.ConfigListOptions{Filters: labelFilter(labelFormat)})
	all := map[string]swarm.Config{}
	for _, c := range found.Items {
		if _, ours := target.KeyOf(c.Spec.Labels); ours && c.Spec.Labels[labelFormat] != "" {
			all[c.Spec.Name] = c
		}
	}

	return all, err
}

func checkRecordFormat(record swarm.Config) error {
	if format := record.Spec.Labels[labelFormat]; format != recordFormat && format != sharedRecordFormat {
		return i18n.Errorf("the config %s has the format %s; use a later roboconf", record.Spec.Name, format)
	}
	return nil
}

// serviceUsingVolume returns the name of a service that mounts a volume, or "" if there is none.
func serviceUsingVolume(services []swarm.Service, volume string) string {
	for _, service := range services {
		for _, m := range containerOf(service.Spec.TaskTemplate).Mounts {
			if m.Source == volume {
				return service.Spec.Name
			}
		}
	}

	return ""
}

// pinVolumes chooses the node for the volumes of the machine, creates the missing volume records, and returns the ID of
// the node. It returns "" if no volume ties the machine to a node.
func (s session) pinVolumes(ctx context.Context) (string, error) {
	if len(s.Volumes) == 0 {
		return "", nil
	}

	inv, err := s.loadInventory(ctx)
	if err != nil {
		return "", err
	}

	s.records = inv.volumeRecords
	n, err := inv.reserveNode(s.settings)
	if err != nil {
		return "", &target.Error{Class: target.Conflict, Retry: true, Err: err}
	}

	if _, err := s.checkVolumesExist(ctx, inv, n.Node); err != nil {
		return "", err
	}

	if err := s.labelRecords(ctx); err != nil {
		return "", err
	}

	for _, v := range s.Volumes {
		if _, recorded := s.records[s.volumeName(v)]; recorded {
			continue
		}

		if _, err := s.api.ConfigCreate(ctx, client.ConfigCreateOptions{Spec: s.newRecord(v, n)}); err != nil {
			return "", err
		}
	}

	if len(s.volumesOfOneNode()) == 0 {
		return "", nil
	}

	return n.ID, nil
}

// newRecord returns the record of a new volume of a machine on the node n.
func (s settings) newRecord(v cluster.Volume, n *node) swarm.ConfigSpec {
	owner := s
	owner.spec.Key.Scope = v.Identity(s.spec).Path

	record := swarm.ConfigSpec{Annotations: swarm.Annotations{Name: s.volumeName(v), Labels: owner.labels()}}
	maps.Copy(record.Labels, s.identityLabels(v))

	if s.reachesAllNodes(v) {
		record.Labels[labelSharedDriver] = s.sharedDriver.Name
		record.Labels[labelFormat] = sharedRecordFormat
		record.Data = fmt.Appendf(nil, "The volume %s reaches all nodes.\n", record.Name)
		return record
	}

	record.Labels[labelNode] = n.ID
	record.Labels[labelHostname] = n.name()
	record.Labels[labelFormat] = recordFormat
	record.Data = fmt.Appendf(nil, "The volume %s is on the node %s.\n", record.Name, n.name())

	return record
}

// labelUsed is set on the record of a volume once a task has mounted it.
const labelUsed = "rbc.used"

// markVolumesUsed records that the volumes of a running machine exist.
func markVolumesUsed(ctx context.Context, s session) error {
	err := s.loadRecords(ctx)
	for _, v := range s.Volumes {
		if c, recorded := s.records[s.volumeName(v)]; err == nil && recorded && c.Spec.Labels[labelUsed] == "" {
			c.Spec.Labels[labelUsed] = "true"
			_, err = s.api.ConfigUpdate(ctx, c.ID, client.ConfigUpdateOptions{Version: c.Version, Spec: c.Spec})
		}
	}

	return err
}

// checkVolumesExist returns an error if a volume that was in use has been removed from its node. It returns the names
// of the volumes that it could not check, because the engine of the node is unreachable.
func (s session) checkVolumesExist(ctx context.Context, inv inventory, n swarm.Node) (unchecked []string, err error) {
	s.records = inv.volumeRecords
	for _, v := range s.volumesOfOneNode() {
		name := s.volumeName(v)
		if inv.volumeRecords[name].Spec.Labels[labelUsed] == "" {
			continue
		}

		c, err := s.connectToNode(ctx, n)
		if err != nil {
			unchecked = append(unchecked, name)
			continue
		}

		if _, err = c.api.VolumeInspect(ctx, name, client.VolumeInspectOptions{}); errdefs.IsNotFound(err) {
			err = classifiedErrorf(target.NotFound, "the volume %s was removed from the node %s; restore it, "+
				"or start with an empty one after docker config rm %[1]s", name, n.Description.Hostname)
		}

		if err != nil {
			return nil, err
		}
	}

	return unchecked, nil
}

// Volumes returns the volumes that the swarm has records of, and the volumes that the machine needs. The plan is empty
// for a machine without volumes. It implements target.VolumeKeeper.
func (h *Handler) Volumes(ctx context.Context, spec target.Spec) (plan target.VolumePlan, err error) {
	if len(targetkeys.VolumesOf(spec.Properties)) == 0 {
		return plan, nil
	}

	err = h.withSession(ctx, "list the volumes of", spec, func(ctx context.Context, s session) error {
		records, err := s.listVolumeRecords(ctx)
		s.records = records
		names := slices.DeleteFunc(slices.Sorted(maps.Keys(records)), s.isOnlyOfOtherMachines)
		for _, name := range names {
			plan.Stored = append(plan.Stored, target.Volume{
				ID:      volumeID(records[name]),
				Name:    name,
				Kept:    true,
				Created: records[name].CreatedAt,
				Labels:  records[name].Spec.Labels,
			})
		}

		for _, v := range s.Volumes {
			wanted := target.WantedVolume{Name: s.volumeName(v)}
			if at := slices.Index(names, wanted.Name); at >= 0 {
				wanted.Existing = &plan.Stored[at]
			}
			plan.Wanted = append(plan.Wanted, wanted)
		}

		return err
	})

	return plan, err
}

// isOnlyOfOtherMachines reports whether a record is that of a named volume which the model mounts, but not here.
func (s settings) isOnlyOfOtherMachines(record string) bool {
	labels := s.records[record].Spec.Labels
	isWanted := slices.ContainsFunc(s.Volumes, func(v cluster.Volume) bool { return s.volumeName(v) == record })

	return labels[labelVolumePath] == cluster.ApplicationPath &&
		s.VolumeUsers[labels[labelVolumeName]] != nil && !isWanted
}

// volumeID returns NAME@NODE, because docker volume ls shows a volume on its node only. A volume that reaches all nodes
// has no node.
func volumeID(record swarm.Config) string {
	if record.Spec.Labels[labelSharedDriver] != "" {
		return record.Spec.Name
	}

	return record.Spec.Name + "@" + record.Spec.Labels[labelHostname]
}

// removeVolume removes a volume from its node, then its record. A node that has left the swarm keeps the volume.
func (s session) removeVolume(ctx context.Context, record swarm.Config) error {
	if err := checkRecordFormat(record); err != nil {
		return &target.Error{Class: target.Invalid, Err: err}
	}

	if record.Spec.Labels[labelSharedDriver] != "" {
		return s.removeSharedVolume(ctx, record)
	}

	found, err := s.api.NodeInspect(ctx, record.Spec.Labels[labelNode], client.NodeInspectOptions{})
	if ignoreMissing(err) != nil {
		return err
	}

	if name := record.Spec.Name; err == nil {
		c, err := s.connectToNode(ctx, found.Node)
		if err != nil {
			return classifiedErrorf(target.Invalid,
				"%s, or run docker volume rm %s %[2]s%s there, then docker config rm %[2]s",
				errorReason(err), name, lockSuffix)
		}

		if err := c.removeVolumeWhenUnused(ctx, name); err != nil {
			return err // The lock volume must stay too.
		}

		if err := c.removeLocks(ctx, name); err != nil {
			return err
		}
	}

	_, err = s.api.ConfigRemove(ctx, record.ID, client.ConfigRemoveOptions{})
	return err
}

// removeLocks removes the lock volumes of a volume from this node.
func (c *connection) removeLocks(ctx context.Context, volume string) error {
	found, err := c.api.VolumeList(ctx, client.VolumeListOptions{Filters: labelFilter(labelLockOf + "=" + volume)})
	if err != nil {
		return err
	}

	for _, lock := range found.Items {
		if lock.Labels[labelLockOf] != volume {
			continue
		}

		if err := c.removeVolumeWhenUnused(ctx, lock.Name); err != nil {
			return err
		}
	}

	return c.removeVolumeWhenUnused(ctx, volume+lockSuffix) // An earlier release has not labelled it.
}

// removeSharedVolume removes a volume that reaches all nodes from each of them, then its record. The driver local only
// mounts its storage, so the files stay. The record then stays too, because the next deployment would find them.
func (s session) removeSharedVolume(ctx context.Context, record swarm.Config) error {
	nodes, err := s.api.NodeList(ctx, client.NodeListOptions{})
	if err != nil {
		return err
	}

	name := record.Spec.Name
	for _, n := range nodes.Items {
		c, err := s.connectToNode(ctx, n)
		if err != nil {
			return classifiedErrorf(target.Invalid,
				"%s, or run docker volume rm %s on each node, then docker config rm %[2]s", errorReason(err), name)
		}

		if err := c.removeVolumeWhenUnused(ctx, name); err != nil {
			return err
		}
	}

	if record.Spec.Labels[labelSharedDriver] == localDriver {
		return classifiedErrorf(target.Invalid, "the driver local cannot delete the files of the volume %s; "+
			"delete them in the shared storage, then run docker config rm %[1]s", name)
	}

	_, err = s.api.ConfigRemove(ctx, record.ID, client.ConfigRemoveOptions{})
	return err
}

// removeVolumeWhenUnused removes a volume from this node. It retries while the volume is in use, because the node
// removes a container some time after its task.
func (c *connection) removeVolumeWhenUnused(ctx context.Context, name string) error {
	for {
		_, err := c.api.VolumeRemove(ctx, name, client.VolumeRemoveOptions{})
		if !errdefs.IsConflict(err) || retry.Sleep(ctx, pollInterval) != nil {
			return ignoreMissing(err)
		}
	}
}
