package docker

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"

	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/api/types/volume"
	"github.com/moby/moby/client"
	"github.com/moby/moby/client/pkg/versions"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/target"
)

// storage is a volume that a machine mounts.
//
// These files decide where its data come from, and who else writes them:
//   - storage.go chooses the volume of the engine, for plans and for new containers alike.
//   - storage_plan.go tells a plan about that choice, and finds volumes with earlier data.
//   - storage_writers.go finds the other containers that write the same data.
//   - storage_copy.go copies earlier data into a new volume.
type storage struct {
	keptFolder
	// machine is the key of the machine. Its scope is sharedScope for a volume that machines share.
	machine    target.Key
	definition image.VolumeDefinition
}

// sharedStorage returns the storage of a named volume in the mounts of a machine.
func sharedStorage(machine target.Key, v image.Volume) storage {
	s := storage{
		keptFolder: keptFolder{v.Source, v.Target},
		machine:    target.Key{Domain: machine.Domain, App: machine.App, Scope: sharedScope},
	}
	if v.Definition != nil {
		s.definition = *v.Definition
	}

	return s
}

// ownName returns the name of the volume that belongs to the deployment.
func (s storage) ownName() string { return s.volumeName(s.machine) }

// engineName returns the name of the volume that the machine gets. A deployment that has its own volume keeps it,
// whatever the definition says now, because its data are there.
func (s storage) engineName(hasOwn bool) string {
	if hasOwn || s.definition.Name == "" {
		return s.ownName()
	}

	return s.definition.Name
}

// labels returns the labels of the volume that belongs to the deployment.
func (s storage) labels(owner Owner) map[string]string {
	labels := map[string]string{
		labelData:   s.machine.Domain,
		LabelApp:    s.machine.App,
		LabelScope:  s.machine.Scope,
		labelFolder: s.folder,
		LabelRole:   "data",
	}
	maps.Copy(labels, owner.labels())

	return labels
}

// definitionOf returns the driver and the options of a volume that exists.
func definitionOf(v volume.Volume) image.VolumeDefinition {
	return image.VolumeDefinition{Driver: v.Driver, Options: v.Options}
}

// ensureVolume returns the name of the volume for a storage, and creates the volume if it is missing. A volume with a
// fixed name gets no label of the deployment, so nothing removes it.
func (e *Engine) ensureVolume(ctx context.Context, s storage, owner Owner) (string, error) {
	if s.definition.Name == "" {
		return s.ownName(), e.createOwnVolume(ctx, s, owner)
	}

	hasOwn, err := e.hasVolume(ctx, s.ownName())
	if err != nil {
		return "", err
	}
	if hasOwn {
		return s.ownName(), e.createOwnVolume(ctx, s, owner)
	}

	name := s.engineName(hasOwn)
	exists, err := e.hasVolume(ctx, name)
	switch {
	case err != nil || exists:
		return name, err
	case s.definition.External:
		return "", i18n.Errorf(missingExternalText(name))
	}

	_, err = e.createVolume(ctx, name, s.definition, nil)

	return name, err
}

// createOwnVolume creates the volume that belongs to the deployment. An existing volume keeps its labels and options.
func (e *Engine) createOwnVolume(ctx context.Context, s storage, owner Owner) error {
	name := s.ownName()
	if err := e.discardUnfinishedCopy(ctx, name); err != nil {
		return err
	}

	created, err := e.createVolume(ctx, name, s.definition, s.labels(owner))
	if err == nil && created.Labels[labelData] != s.machine.Domain {
		err = i18n.Errorf("a volume with that name exists that does not belong to the machine; remove or rename it")
	}
	if err != nil {
		return i18n.Errorf("keep %s in the volume %s: %w", s.folder, name, err)
	}

	return nil
}

// createVolume creates a volume, or returns the existing volume with that name.
func (e *Engine) createVolume(
	ctx context.Context, name string, d image.VolumeDefinition, labels map[string]string,
) (volume.Volume, error) {
	if d.HasDriver() { // the engine refuses another driver for a volume that exists
		found, err := e.api.VolumeInspect(ctx, name, client.VolumeInspectOptions{})
		if !isNotFound(err) {
			return found.Volume, err
		}
	}

	if folder := d.BindPath(); folder != "" {
		if err := e.createHostFolder(ctx, folder); err != nil {
			return volume.Volume{}, err
		}
	}

	created, err := e.api.VolumeCreate(ctx, client.VolumeCreateOptions{
		Name:       name,
		Driver:     d.Driver,
		DriverOpts: d.Options,
		Labels:     labels,
	})

	return created.Volume, err
}

func (e *Engine) hasVolume(ctx context.Context, name string) (bool, error) {
	_, err := e.api.VolumeInspect(ctx, name, client.VolumeInspectOptions{})

	return err == nil, ignoreNotFound(err)
}

// createHostFolder creates a missing folder as Compose does, but for this user and not for root.
func (e *Engine) createHostFolder(ctx context.Context, folder string) error {
	if _, err := os.Stat(folder); !errors.Is(err, fs.ErrNotExist) {
		return nil
	}

	err := os.MkdirAll(folder, 0o755)
	if !e.canMountHostFiles(ctx) { // a virtual machine may have it
		return nil
	}

	return err
}

// prepareMounts returns the mounts for the host folders and the shared volumes of a machine. It creates the folders and
// volumes that are missing.
func (e *Engine) prepareMounts(
	ctx context.Context, k target.Key, owner Owner, volumes []image.Volume,
) ([]mount.Mount, error) {
	invalid := func(err error) error {
		return &target.Error{
			Op:     i18n.Key("create the machine"),
			Target: Name,
			Scope:  k.Scope,
			Class:  target.Invalid,
			Err:    err,
		}
	}

	var list []mount.Mount
	for _, v := range volumes {
		if v.Kind == image.Bind {
			if err := e.createHostFolder(ctx, v.Source); err != nil {
				return nil, invalid(err)
			}

			list = append(list, mount.Mount{
				Type:     mount.TypeBind,
				Source:   v.Source,
				Target:   v.Target,
				ReadOnly: v.ReadOnly,
			})
			continue
		}

		name, err := e.ensureVolume(ctx, sharedStorage(k, v), owner)
		if err != nil {
			return nil, err
		}
		if refusal := e.subpathRefusal(v); refusal != "" {
			return nil, invalid(i18n.Errorf(refusal))
		}

		list = append(list, mount.Mount{
			Type:          mount.TypeVolume,
			Source:        name,
			Target:        v.Target,
			ReadOnly:      v.ReadOnly,
			VolumeOptions: &mount.VolumeOptions{NoCopy: v.NoCopy, Subpath: v.Subpath},
		})
	}

	return list, nil
}

// subpathVersion is the first version of the API with subpaths. Earlier engines would mount the whole volume.
const subpathVersion = "1.45"

// subpathRefusal says why the engine cannot mount a subpath. It returns "" if the engine can, or if the mount has no
// subpath.
func (e *Engine) subpathRefusal(v image.Volume) i18n.Text {
	if v.Subpath == "" || !versions.LessThan(e.Version(), subpathVersion) {
		return ""
	}

	return i18n.Textf("the subpath %s of the volume %s needs Docker Engine 26 or later; "+
		"upgrade the engine, or give that folder a volume of its own", v.Subpath, v.Source)
}

// missingExternalText returns the message for an external volume that does not exist.
func missingExternalText(name string) i18n.Text {
	return i18n.Textf("the external volume %s does not exist; create it with docker volume create %[1]s", name)
}
