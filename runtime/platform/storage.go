package platform

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/target"
)

// ErrCannotSearch reports that the agent of a machine is too old to search for databases.
var ErrCannotSearch = errors.New("the agent cannot search for databases")

// VolumeSearcher is a Provider on which a temporary replica of a machine mounts the volumes of that machine.
type VolumeSearcher interface {
	// SearchFolders returns what each of the given folders of a running machine contains, in the same order.
	SearchFolders(ctx context.Context, machine target.Spec, folders []string) ([]FolderContent, error)
}

// FolderContent says what a folder of a machine holds.
type FolderContent struct {
	Database string // the path of a database file, or "" if there is none
	Bytes    int64
	Partial  bool // The folder has more files than were counted.
}

// WritableVolumes returns the volumes and host folders that a container can write to. Volumes that belong to the
// machine alone have the kind image.Anonymous.
func WritableVolumes(properties map[string]string) []image.Volume {
	properties = ModelKeys(properties)

	var volumes []image.Volume
	for _, item := range targetkeys.Items(properties[model.DockerVolumes]) {
		name, folder, _ := strings.Cut(item, ":")
		volumes = append(volumes, image.Volume{Kind: image.Anonymous, Source: name, Target: folder})
	}

	for _, key := range slices.Sorted(maps.Keys(properties)) {
		if !strings.HasPrefix(key, model.DockerMountPrefix) {
			continue
		}

		volume, _ := image.ParseVolume(properties[key]) // The handler reports errors.
		if !volume.ReadOnly {
			volumes = append(volumes, volume)
		}
	}

	return volumes
}

// volumeUsersPrefix is followed by the name of a named volume. The value lists the machines of the model that mount it.
// It is not a setting of a container, so a change replaces nothing.
const volumeUsersPrefix = "model.volume-users."

// AddVolumeUsers adds to the properties of a machine which machines of an application mount each named volume. A
// cluster needs that to place them.
func AddVolumeUsers(properties map[string]string, t *template.Template) {
	users := map[string][]string{}
	for m := range Machines(t.App) {
		described, _ := Described(t.App.Graph, m, t.Targets)
		for _, v := range image.Mounts(described) {
			if v.Kind == image.Named {
				users[v.Source] = append(users[v.Source], m.Path)
			}
		}
	}

	for name, paths := range users {
		properties[volumeUsersPrefix+name] = strings.Join(paths, ", ")
	}
}

// VolumeUsersIn returns what AddVolumeUsers has added to properties, by the name of the volume.
func VolumeUsersIn(properties map[string]string) map[string][]string {
	users := map[string][]string{}
	for key, paths := range properties {
		if name, found := strings.CutPrefix(key, volumeUsersPrefix); found {
			users[name] = targetkeys.Items(paths)
		}
	}

	return users
}

// VolumeLabeler is a handler whose volumes from an earlier release do not say which volume of the model they hold.
type VolumeLabeler interface {
	// LabelVolumes records that on the existing volumes of a machine. It creates nothing.
	LabelVolumes(ctx context.Context, machine target.Spec) error
}
