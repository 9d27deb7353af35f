package docker

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// labelData holds the name of the deployment on volumes that survive the deployment. Volumes that are removed with the
// deployment have LabelDeployment instead.
const (
	labelData   = "rbc.data"
	labelFolder = "rbc.folder"
)

// keptFolder is a folder whose content survives the machine, in a volume with the given name.
type keptFolder struct{ name, folder string }

// parseKeptFolder parses NAME:FOLDER.
func parseKeptFolder(text string) (keptFolder, error) {
	name, folder, err := targetkeys.ParseVolume(text)
	return keptFolder{name, folder}, err
}

// volumeName returns the name of the volume in the engine. It is the same for all generations of a machine at a path,
// and unique to that path.
func (k keptFolder) volumeName(machine target.Key) string {
	machine.Gen = 0
	return machine.Name(maxNameLength) + "-" + k.name
}

// ensureKeptVolumes returns the mounts for the kept folders of a machine, and creates the volumes that are missing.
func (e *Engine) ensureKeptVolumes(
	ctx context.Context, key target.Key, owner Owner, folders []keptFolder,
) ([]mount.Mount, error) {
	var mounts []mount.Mount
	for _, k := range folders {
		name, err := e.ensureVolume(ctx, storage{keptFolder: k, machine: key}, owner)
		if err != nil {
			return nil, err
		}
		mounts = append(mounts, mount.Mount{Type: mount.TypeVolume, Source: name, Target: k.folder})
	}

	return mounts, nil
}

// Volume contains data that survive a machine.
type Volume struct {
	Name       string `json:"name"`
	Deployment string `json:"deployment"`
	App        string `json:"app"`
	Path       string `json:"path"`   // the path of the machine
	Folder     string `json:"folder"` // the folder on the machine
	Owner      Owner  `json:"-"`
}

// Volumes returns the volumes of a deployment, or of all deployments if deployment is empty, sorted by application and
// path.
func (e *Engine) Volumes(ctx context.Context, deployment string) ([]Volume, error) {
	label := labelData
	if deployment != "" {
		label += "=" + deployment
	}

	found, err := e.api.VolumeList(ctx, client.VolumeListOptions{Filters: client.Filters{}.Add("label", label)})
	if err != nil {
		return nil, i18n.Errorf("list the volumes: %w", err)
	}

	list := []Volume{}
	for _, v := range found.Items {
		owner := v.Labels[labelData]
		isOfOtherDeployment := deployment != "" && owner != deployment
		if owner == "" || isOfOtherDeployment {
			continue // the engine ignored the filter
		}

		list = append(list, Volume{
			v.Name, v.Labels[labelData], v.Labels[LabelApp], v.Labels[LabelScope], v.Labels[labelFolder],
			ownerOf(v.Labels),
		})
	}

	slices.SortFunc(list, func(x, y Volume) int {
		return cmp.Or(
			strings.Compare(x.App, y.App),
			strings.Compare(x.Deployment, y.Deployment),
			strings.Compare(x.Name, y.Name),
		)
	})

	return list, nil
}

// RemoveVolume removes a volume. It refuses volumes that are in use or that do not belong to Roboconf.
func (e *Engine) RemoveVolume(ctx context.Context, name string) error {
	found, err := e.api.VolumeInspect(ctx, name, client.VolumeInspectOptions{})
	if err == nil && found.Volume.Labels[labelData] == "" {
		err = i18n.Errorf("it does not belong to a machine")
	}
	if err == nil {
		_, err = e.api.VolumeRemove(ctx, name, client.VolumeRemoveOptions{})
	}

	switch {
	case errdefs.IsConflict(err):
		return i18n.Errorf("remove the volume %s: a machine uses it; undeploy its application first", name)
	case err != nil:
		return i18n.Errorf("remove the volume %s: %w", name, shortenError(err))
	}

	return nil
}

// removeDeploymentVolume removes a volume if it has the label of the given deployment.
func (e *Engine) removeDeploymentVolume(ctx context.Context, deployment, name string) error {
	found, err := e.api.VolumeInspect(ctx, name, client.VolumeInspectOptions{})
	if err == nil && found.Volume.Labels[LabelDeployment] == deployment {
		_, err = e.api.VolumeRemove(ctx, name, client.VolumeRemoveOptions{})
	}
	return err
}
