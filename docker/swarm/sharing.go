package swarm

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/swarm"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// Several machines may mount a named volume. They all get the node of its record, unless it holds plain files and the
// target names a driver that reaches all nodes. The record of such a volume has no node, and decides from then on.

// These labels of a record hold the identity of its volume. A record of an earlier release lacks them, and has the name
// of the volume of one machine.
const (
	labelVolumeName = "rbc.volume"
	labelVolumePath = "rbc.volume-path"
	labelFolder     = "rbc.folder"
)

const (
	// labelSharedDriver is on the record of a volume that reaches all nodes. Its value is the driver.
	labelSharedDriver = "rbc.shared-driver"
	// sharedRecordFormat is the format of such a record. An earlier release would look for its node.
	sharedRecordFormat = "2"
	// labelSurgeOf is on the container of a temporary replica. Its value is the path of the original.
	labelSurgeOf = "rbc.surge-of"
)

// ReplicaSupport implements target.ReplicaSupporter. A service cannot be renamed, so it has no successors.
func (*Handler) ReplicaSupport() target.ReplicaSupport {
	return target.ReplicaSupport{HidesPorts: true, SharedNames: true}
}

// isTemporaryReplica reports whether the machine mounts the volumes of another machine during a rollout.
func (s settings) isTemporaryReplica() bool { return s.spec.SurgeOf != "" && s.Program != nil }

// withRecords returns the settings with the records that decide which volumes the machine gets.
func (s settings) withRecords(records map[string]swarm.Config) settings {
	s.records = records
	return s
}

// loadRecords is like withRecords with the records of the swarm. For a machine without volumes, it asks nothing.
func (s *session) loadRecords(ctx context.Context) (err error) {
	if len(s.Volumes) > 0 {
		s.records, err = s.listVolumeRecords(ctx)
	}

	return err
}

// newVolumeName returns the name of a new volume. It is the same for each deployment of an environment; see
// target.Spec.Owns.
func (s settings) newVolumeName(id target.NamedVolume) string {
	owner := cmp.Or(s.spec.Origin.Environment, s.spec.Key.Domain)
	return target.Key{Domain: owner, App: s.spec.Key.App, Scope: id.Path + "/" + id.Name}.Name(maxNameLength)
}

// volumeName returns the name of a volume of the machine.
func (s settings) volumeName(v cluster.Volume) string { return s.nameOfVolume(v.Identity(s.spec)) }

// nameOfVolume returns the name of a volume of the application. A named volume that an earlier release made for one
// machine keeps its name.
func (s settings) nameOfVolume(id target.NamedVolume) string {
	name := s.newVolumeName(id)
	if _, recorded := s.records[name]; recorded || id.Path != cluster.ApplicationPath {
		return name
	}

	for _, other := range slices.Sorted(maps.Keys(s.records)) {
		labels := s.records[other].Spec.Labels
		ofMachine := target.NamedVolume{Path: labels[target.LabelScope], Name: id.Name}
		if labels[labelVolumePath] == id.Path && other == s.newVolumeName(ofMachine) {
			return other
		}
	}

	// Several machines have a volume if a rule has added replicas. The original is the oldest.
	oldest := ""
	for _, user := range s.VolumeUsers[id.Name] {
		earlier := s.newVolumeName(target.NamedVolume{Path: user, Name: id.Name})
		record, recorded := s.records[earlier]
		isOlder := oldest == "" || record.CreatedAt.Before(s.records[oldest].CreatedAt)
		if recorded && record.Spec.Labels[labelVolumeName] == "" && isOlder {
			oldest = earlier
		}
	}

	return cmp.Or(oldest, name)
}

// identityLabels returns the labels that say which volume of the model a record stands for.
func (s settings) identityLabels(v cluster.Volume) map[string]string {
	id := v.Identity(s.spec)
	return map[string]string{labelVolumePath: id.Path, labelVolumeName: id.Name, labelFolder: v.Folder}
}

// labelRecords gives the records of an earlier release the identities of the machine's volumes.
func (s session) labelRecords(ctx context.Context) error {
	for _, v := range s.Volumes {
		record, recorded := s.records[s.volumeName(v)]
		if !recorded || record.Spec.Labels[labelVolumeName] != "" {
			continue
		}

		maps.Copy(record.Spec.Labels, s.identityLabels(v))
		update := client.ConfigUpdateOptions{Version: record.Version, Spec: record.Spec}
		if _, err := s.api.ConfigUpdate(ctx, record.ID, update); err != nil {
			return err
		}
	}

	return nil
}

// LabelVolumes identifies the volumes that an earlier release made for a machine. It implements platform.VolumeLabeler.
func (h *Handler) LabelVolumes(ctx context.Context, spec target.Spec) error {
	return h.withSession(ctx, "record the volumes of", spec, func(ctx context.Context, s session) error {
		h.placementMu.Lock()
		defer h.placementMu.Unlock()

		if err := s.loadRecords(ctx); err != nil {
			return err
		}

		return s.labelRecords(ctx)
	})
}

// reachesAllNodes reports whether a volume of the machine has, or will get, the shared driver.
func (s settings) reachesAllNodes(v cluster.Volume) bool {
	if record, recorded := s.records[s.volumeName(v)]; recorded {
		return record.Spec.Labels[labelSharedDriver] != ""
	}

	return v.Named && v.Plain && s.sharedDriver.Name != ""
}

// volumesOfOneNode returns the volumes that tie the machine to a node.
func (s settings) volumesOfOneNode() []cluster.Volume {
	return slices.DeleteFunc(slices.Clone(s.Volumes), s.reachesAllNodes)
}

// groupVolumeNames returns the names of the volumes that must be on one node with the named volumes of the machine,
// because other machines mount them together.
func (s settings) groupVolumeNames() (names []string) {
	named := func(name string) cluster.Volume {
		for _, v := range s.Volumes {
			if v.Named && v.Name == name {
				return v
			}
		}

		v := cluster.Volume{Named: true, Plain: image.Volume{Source: name}.NamedForPlainFiles()}
		v.Name = name
		return v
	}

	var own []string
	for _, v := range s.volumesOfOneNode() {
		if v.Named {
			own = append(own, v.Name)
		}
	}

	for _, name := range s.VolumeUsers.Group(own, func(name string) bool { return s.reachesAllNodes(named(name)) }) {
		names = append(names, s.volumeName(named(name)))
	}

	return names
}

// checkSharedDriver returns an error if the target no longer names the driver of a volume that reaches all nodes. A
// node would then create an empty volume of its own.
func (s settings) checkSharedDriver(record swarm.Config) error {
	if driver := record.Spec.Labels[labelSharedDriver]; driver != "" && driver != s.sharedDriver.Name {
		return i18n.Errorf("its volume %s has the shared driver %s; set %s and its options again",
			record.Spec.Name, driver, keySharedDriver)
	}

	return nil
}

// conflictingService returns the name of a service that mounts a volume, and with which the machine must not share it.
// It returns "" if there is none. A plan only starts a temporary replica if the volumes allow two writers, and refuses
// other replicas for a volume that is not plain.
func (s settings) conflictingService(services []swarm.Service, v cluster.Volume) string {
	owner := cluster.VolumeOwner(s.spec)
	for _, service := range services {
		if service.Spec.Name == s.serviceName() || serviceUsingVolume([]swarm.Service{service}, s.volumeName(v)) == "" {
			continue
		}

		labels := containerOf(service.Spec.TaskTemplate).Labels
		other, _ := target.KeyOf(labels)
		mayShare := v.Named
		switch {
		case other.Domain != s.spec.Key.Domain || other.App != s.spec.Key.App:
			mayShare = false
		case v.Named && (v.Plain || v.ReadOnly), labels[labelSurgeOf] == owner:
			mayShare = true
		case other.Scope == owner: // the original of this replica, or an earlier generation of this machine
			mayShare = s.isTemporaryReplica()
		}

		if !mayShare {
			return service.Spec.Name
		}
	}

	return ""
}

// lockName returns the name of the volume whose lock keeps two containers of the machine from writing a volume at the
// same time. It returns "" if they may do that.
func (s settings) lockName(v cluster.Volume) string {
	switch {
	case v.Plain, v.ReadOnly, s.isTemporaryReplica():
		return ""
	case v.Named && len(s.VolumeUsers[v.Name]) > 1: // The other users must not wait.
		return s.newVolumeName(target.NamedVolume{Path: s.spec.Key.Scope, Name: v.Name}) + lockSuffix
	}

	return s.volumeName(v) + lockSuffix
}

func (s settings) hasLocks() bool {
	return slices.ContainsFunc(s.Volumes, func(v cluster.Volume) bool { return s.lockName(v) != "" })
}

// sharingNotes returns a warning for each volume that ties several machines to one node.
func (s settings) sharingNotes() (notes []i18n.Text) {
	for _, v := range s.volumesOfOneNode() {
		users := s.VolumeUsers[v.Name]
		if !v.Named || len(users) < 2 {
			continue
		}

		advice := i18n.Textf("to spread them, set %s before the volume is created", keySharedDriver)
		if _, recorded := s.records[s.volumeName(v)]; !v.Plain {
			advice = v.DatabaseAdvice()
		} else if recorded {
			advice = i18n.Textf("its volume %s stays on its node; to spread them, set %s, and restore a backup "+
				"after destroy --volumes", s.volumeName(v), keySharedDriver)
		}

		notes = append(notes, i18n.Textf("warning: %s", v.OneNodeWarning(i18n.Raw(strings.Join(users, ", ")), advice)))
	}

	return notes
}
