package cluster

import (
	"maps"
	"slices"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/target"
)

// These properties say more about the entries of target.VolumesKey for a machine that runs an image. Each lists names
// of volumes, see Volume.
const (
	NamedVolumesKey    = programPrefix + "named-volumes"
	PlainVolumesKey    = programPrefix + "plain-volumes"
	ReadOnlyVolumesKey = programPrefix + "read-only-volumes"
	NoCopyVolumesKey   = programPrefix + "nocopy-volumes"
)

// VolumeUsersPrefix is followed by the name of a named volume of the application. The value lists the paths of the
// machines of the model that mount it.
const VolumeUsersPrefix = programPrefix + "volume-users."

// ApplicationPath is the path in the identity of a volume that belongs to an application rather than to one machine.
const ApplicationPath = "/"

// Volume is a volume that a machine mounts.
type Volume struct {
	targetkeys.Volume
	// Named means that it belongs to the application, so all machines that name it get the same files.
	Named bool
	// Plain means that it holds plain files such as uploads, which programs on several nodes can write at the same
	// time. Any other volume may hold a database, whose locks only work on one node.
	Plain    bool
	ReadOnly bool
	NoCopy   bool // It is not filled from the image.
}

// volumesOf returns the volumes in the properties of a machine.
func volumesOf(p map[string]string) (list []Volume) {
	for _, v := range targetkeys.VolumesOf(p) {
		isIn := func(key string) bool { return slices.Contains(targetkeys.Items(p[key]), v.Name) }
		list = append(list, Volume{
			Volume:   v,
			Named:    isIn(NamedVolumesKey),
			Plain:    isIn(PlainVolumesKey),
			ReadOnly: isIn(ReadOnlyVolumesKey),
			NoCopy:   isIn(NoCopyVolumesKey),
		})
	}

	return list
}

// VolumeOwner returns the path of the machine whose own volumes a machine mounts. A temporary replica that runs an
// image mounts the volumes of its original, because files that it wrote elsewhere would be lost.
func VolumeOwner(s target.Spec) string {
	if s.SurgeOf != "" && RunsImage(s.Properties) {
		return s.SurgeOf
	}

	return s.Key.Scope
}

// Identity returns the identity of the volume when the machine s mounts it. A backup has the same identity.
func (v Volume) Identity(s target.Spec) target.NamedVolume {
	if v.Named {
		return target.NamedVolume{Path: ApplicationPath, Name: v.Name}
	}

	return target.NamedVolume{Path: VolumeOwner(s), Name: v.Name}
}

// VolumeIdentities returns the identities of the volumes of a machine.
func VolumeIdentities(s target.Spec) (list []target.NamedVolume) {
	for _, v := range volumesOf(s.Properties) {
		list = append(list, v.Identity(s))
	}

	return list
}

// VolumeUsers maps each named volume of an application to the paths of the machines of the model that mount it.
type VolumeUsers map[string][]string

func volumeUsersOf(p map[string]string) VolumeUsers {
	users := VolumeUsers{}
	for name, paths := range WithoutPrefix(p, VolumeUsersPrefix) {
		users[name] = targetkeys.Items(paths)
	}

	return users
}

// Group returns the sorted names of the volumes that must be on one node with the given volumes, because machines mount
// them together. It includes the given volumes. Volumes for which reachesAllNodes is true connect nothing.
func (u VolumeUsers) Group(volumes []string, reachesAllNodes func(name string) bool) []string {
	group := slices.Clone(volumes)
	others := slices.DeleteFunc(slices.Sorted(maps.Keys(u)), reachesAllNodes)

	for i := 0; i < len(group); i++ {
		mountsMember := func(path string) bool { return slices.Contains(u[group[i]], path) }
		for _, name := range others {
			if !slices.Contains(group, name) && slices.ContainsFunc(u[name], mountsMember) {
				group = append(group, name)
			}
		}
	}

	slices.Sort(group)
	return group
}

// OneNodeWarning says what it means that users share the volume, if it only reaches one node.
func (v Volume) OneNodeWarning(users, advice i18n.Text) i18n.Text {
	return i18n.Textf("%s share the volume %s, so they run on one node and stop together when it fails; %s",
		users, v.Name, advice)
}

// DatabaseAdvice says why a volume that is not plain stays on one node, and how to declare it plain.
func (v Volume) DatabaseAdvice() i18n.Text {
	return i18n.Textf("it may hold a database, whose locks only work on one node; if it only has plain files, "+
		"add %s%s = %s to their recipes", image.KeyLabel, image.LabelSharedData, v.Folder)
}
