package cluster

import (
	"cmp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// addVolumes adds to all the named volumes of a machine that runs an image. described holds its properties from the
// model.
func addVolumes(all, described map[string]string, m manager.Machine) {
	lists := map[string][]string{}
	add := func(key, item string) { lists[key] = append(lists[key], item) }

	for _, v := range targetkeys.VolumesOf(all) {
		add(target.VolumesKey, v.Name+":"+v.Folder)
	}

	for name, users := range platform.VolumeUsersIn(described) {
		lists[cluster.VolumeUsersPrefix+name] = users
	}

	isAddedByRule := described[manager.ByRule] != ""
	for _, v := range image.Mounts(described) {
		if v.Kind != image.Named {
			continue
		}

		add(target.VolumesKey, v.Source+":"+v.Target)

		// No plan has checked such a machine, so it gets a volume of its own where a plan would refuse it.
		if isAddedByRule && !allowsReplicas(described, v) {
			continue
		}

		add(cluster.NamedVolumesKey, v.Source)
		if image.HoldsPlainFiles(described, v) {
			add(cluster.PlainVolumesKey, v.Source)
		}
		if v.ReadOnly {
			add(cluster.ReadOnlyVolumesKey, v.Source)
		}
		if v.NoCopy {
			add(cluster.NoCopyVolumesKey, v.Source)
		}

		// An earlier release has requested its machines without the users of their volumes.
		if key := cluster.VolumeUsersPrefix + v.Source; lists[key] == nil && !isAddedByRule {
			add(key, cmp.Or(m.SurgeOf, m.Path))
		}
	}

	for key, items := range lists {
		all[key] = strings.Join(items, ", ")
	}
}

// allowsReplicas reports whether replicas of one service may mount a named volume together. Replicas of a database
// would destroy its files.
func allowsReplicas(described map[string]string, v image.Volume) bool {
	return v.ReadOnly || image.HoldsPlainFiles(described, v)
}

// namedMount is a named volume on a machine of the model.
type namedMount struct {
	image.Volume
	machine, component string
	allowsReplicas     bool
}

// namedMounts returns the mounts of each named volume of an application.
func namedMounts(t *template.Template) map[string][]namedMount {
	all := map[string][]namedMount{}
	for m := range platform.Machines(t.App) {
		described, _ := platform.Described(t.App.Graph, m, t.Targets)
		for _, v := range image.Mounts(described) {
			if v.Kind == image.Named {
				all[v.Source] = append(all[v.Source], namedMount{v, m.Path, m.Component, allowsReplicas(described, v)})
			}
		}
	}

	return all
}

// volumeRefusals returns the mounts of a machine that a cluster cannot honour. named is the result of namedMounts.
func volumeRefusals(m manager.Machine, described map[string]string, named map[string][]namedMount) (list []refusal) {
	own := targetkeys.VolumeNames(described[model.DockerVolumes])
	for _, v := range image.Mounts(described) {
		var folders, writingReplicas []string
		for _, mount := range named[v.Source] {
			if mount.machine == m.Path {
				folders = append(folders, mount.Target)
			}
			if mount.component == m.Component && !mount.allowsReplicas {
				writingReplicas = append(writingReplicas, mount.machine)
			}
		}

		_, _, invalid := targetkeys.ParseVolume(v.Source + ":" + v.Target)
		reason := i18n.Text("")
		switch {
		case v.Kind == image.Bind:
			reason = i18n.Textf("mounts %s, which the nodes of a cluster do not have; for files of the project, "+
				"write mounts = copy in the environment; for others, use a named volume", v.Source)
		case v.Definition.External || v.Definition.HasDriver() || v.Subpath != "":
			reason = i18n.Textf("mounts %s as an external volume, with a driver or with a subpath, "+
				"but a cluster creates plain volumes; use one server", v.Source)
		case len(folders) > 1, slices.Contains(own, v.Source):
			reason = i18n.Textf("mounts %s at two folders, but in a cluster a volume has one", v.Source)
		case len(writingReplicas) > 1:
			reason = i18n.Textf("mounts %s on the replicas %s, but it may hold a database, which must not have two "+
				"writers; if it only has plain files such as uploads, add %s%s = %s",
				v.Source, api.Few(writingReplicas), image.KeyLabel, image.LabelSharedData, v.Target)
		case invalid != nil:
			reason = i18n.Textf("mounts %s, which cannot be a volume of a machine: %s", v.Source, invalid)
		default:
			continue
		}

		list = append(list, refusal{image.KeyVolumes, reason})
	}

	return list
}
