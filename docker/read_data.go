package docker

import (
	"archive/tar"
	"context"
	"io"
	"io/fs"
	"path"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/target"
)

// maxDataRead is the maximum number of bytes that ReadData returns.
const maxDataRead = 4 << 10

// ReadData returns the start of a file that a new machine would find in one of its volumes or mounted folders. It
// changes no data and creates no volume. The error is fs.ErrNotExist if the machine would find no such file.
func (h *Handler) ReadData(ctx context.Context, spec target.Spec, file string) ([]byte, error) {
	cfg, _ := h.parseSettings(spec.Properties) // Check reports errors

	e, err := h.engineAt(ctx, cfg.endpoint)
	if err != nil {
		return nil, err
	}

	planned, err := e.plannedMounts(ctx, spec.Key, cfg)
	if err != nil {
		return nil, err
	}

	holder, found := innermostMount(planned, file)
	if !found {
		return nil, fs.ErrNotExist
	}
	below := strings.TrimPrefix(file, holder.Target)

	if holder.Type == mount.TypeVolume {
		exists, err := e.hasVolume(ctx, holder.Source)
		if err != nil {
			return nil, err
		}
		if !exists {
			return nil, fs.ErrNotExist
		}
	}

	if options := holder.VolumeOptions; options != nil && options.Subpath != "" {
		below = path.Join("/", options.Subpath, below) // a list of containers does not include their subpaths
	} else {
		id, folder, err := e.findMountingMachine(ctx, holder, below)
		if err != nil {
			return nil, err
		}
		if id != "" {
			return e.readFileStart(ctx, id, folder+below)
		}
	}

	if !cfg.runsImage() {
		return nil, i18n.Errorf("no container mounts %s", holder.Source)
	}

	name, err := h.resolveImage(ctx, e, spec.Key.Domain, cfg)
	if err != nil {
		return nil, err
	}

	return e.readUnmounted(ctx, name, holder, below)
}

// plannedMounts returns the volumes and the folders of the host that a new machine gets, without creating them.
func (e *Engine) plannedMounts(ctx context.Context, k target.Key, cfg machineSettings) ([]mount.Mount, error) {
	var list []mount.Mount
	for _, folder := range cfg.volumes {
		list = append(list, mount.Mount{Type: mount.TypeVolume, Source: folder.volumeName(k), Target: folder.folder})
	}

	for _, v := range cfg.mounts {
		if v.Kind == image.Bind {
			list = append(list, mount.Mount{Type: mount.TypeBind, Source: v.Source, Target: v.Target})
			continue
		}

		shared := sharedStorage(k, v)
		hasOwn, err := e.hasVolume(ctx, shared.ownName())
		if err != nil {
			return nil, err
		}

		list = append(list, mount.Mount{
			Type:          mount.TypeVolume,
			Source:        shared.engineName(hasOwn),
			Target:        v.Target,
			VolumeOptions: &mount.VolumeOptions{Subpath: v.Subpath},
		})
	}

	return list, nil
}

// innermostMount returns the mount that holds a file.
func innermostMount(mounts []mount.Mount, file string) (innermost mount.Mount, found bool) {
	for _, m := range mounts {
		if strings.HasPrefix(file, m.Target+"/") && len(m.Target) > len(innermost.Target) {
			innermost = m
			found = true
		}
	}

	return innermost, found
}

// findMountingMachine returns the container of a machine in which the path below is visible on the storage of holder,
// and the folder at which the machine mounts that storage. The ID is empty if there is no such machine.
func (e *Engine) findMountingMachine(
	ctx context.Context, holder mount.Mount, below string,
) (id, folder string, err error) {
	filters := client.Filters{}.Add("label", target.LabelToken)

	machines, err := e.api.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: filters})
	if err != nil {
		return "", "", err
	}

	for _, c := range machines.Items {
		if c.State != container.StateRunning && c.State != container.StateExited {
			continue // it may be gone in a moment, which would look like a missing file
		}

		var mounts []mount.Mount
		for _, m := range c.Mounts {
			source := m.Source
			if m.Type == mount.TypeVolume {
				source = m.Name
			}
			mounts = append(mounts, mount.Mount{Type: m.Type, Source: source, Target: m.Destination})
		}

		for _, m := range mounts {
			innermost, _ := innermostMount(mounts, m.Target+below)
			if m.Type == holder.Type && m.Source == holder.Source && innermost.Target == m.Target {
				return c.ID, m.Target, nil
			}
		}
	}

	return "", "", nil
}

// readUnmounted reads a file from storage that no machine mounts. It mounts the storage into a temporary container of
// the given image, which is never started.
func (e *Engine) readUnmounted(ctx context.Context, name string, holder mount.Mount, below string) ([]byte, error) {
	holder.Target = imageAgentFolder
	holder.ReadOnly = true
	if holder.Type == mount.TypeVolume {
		holder.VolumeOptions = &mount.VolumeOptions{NoCopy: true}
	}

	created, err := e.createContainer(ctx, client.ContainerCreateOptions{
		Config: &container.Config{
			Image:      name,
			Entrypoint: []string{"none"},
			Labels:     map[string]string{LabelRole: "probe"},
		},
		HostConfig: &container.HostConfig{NetworkMode: "none", Mounts: []mount.Mount{holder}},
	})
	if err != nil {
		return nil, shortenError(err)
	}
	// A failed removal is harmless, because the container runs nothing and holds no data.
	defer func() { _ = e.removeWithVolumes(context.WithoutCancel(ctx), created.ID) }()

	return e.readFileStart(ctx, created.ID, path.Join(holder.Target, below))
}

// readFileStart returns the start of a file in a container. The container does not have to be running.
func (e *Engine) readFileStart(ctx context.Context, id, file string) ([]byte, error) {
	got, err := e.api.CopyFromContainer(ctx, id, client.CopyFromContainerOptions{SourcePath: file})
	if isNotFound(err) {
		return nil, fs.ErrNotExist
	}
	if err != nil {
		return nil, shortenError(err)
	}
	defer got.Content.Close()

	archive := tar.NewReader(got.Content)
	if _, err := archive.Next(); err != nil {
		return nil, err
	}

	return io.ReadAll(io.LimitReader(archive, maxDataRead))
}
