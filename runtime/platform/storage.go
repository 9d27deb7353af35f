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
