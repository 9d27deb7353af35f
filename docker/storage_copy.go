package docker

import (
	"archive/tar"
	"context"
	"errors"
	"io"
	"slices"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

const (
	// labelCopiedFrom holds the name of the volume from which a volume got its first content.
	labelCopiedFrom = "rbc.copied-from"
	// labelUnfinished marks an empty volume that exists while another volume is being filled, and holds the name of the
	// other volume. An engine cannot rename a volume or change its labels, so only this marker shows that a crash has
	// left a partial copy.
	labelUnfinished = "rbc.unfinished-copy"

	// roleCopy is the LabelRole of the containers that copy a volume.
	roleCopy = "copy"
	// copyFolder is the folder at which those containers mount their volume.
	copyFolder = "/volume"
)

func copyMarkerName(volume string) string { return volume + ".unfinished" }
func copyReaderName(volume string) string { return volume + ".reader" }
func copyWriterName(volume string) string { return volume + ".writer" }

func copyImageTag(volume string) string {
	return "roboconf/copy:" + target.Key{App: volume}.Name(maxNameLength)
}

var _ target.VolumeCopier = (*Handler)(nil)

// CopyVolume creates the volume w.Name of a machine with the content of w.Former, and records the source in a label. It
// fails if the machine has no volume with that name.
func (h *Handler) CopyVolume(ctx context.Context, spec target.Spec, w target.WantedVolume) error {
	cfg, _ := h.parseSettings(spec.Properties) // Check reports errors
	e, err := h.engineAt(ctx, cfg.endpoint)
	if err != nil {
		return err
	}

	storages := append(cfg.storages(spec.Key), storage{keptFolder: writtenVolume, machine: spec.Key})
	at := slices.IndexFunc(storages, func(s storage) bool { return s.ownName() == w.Name })
	if at < 0 {
		return i18n.Errorf("%s has no volume %s", spec.Key.Scope, w.Name)
	}

	labels := storages[at].labels(h.owner(spec.Key.App))
	labels[labelCopiedFrom] = w.Former.Name
	if err := e.copyVolume(ctx, w.Former.Name, w.Name, labels); err != nil {
		return i18n.Errorf("copy the volume %s: %w", w.Former.Name, err)
	}

	return nil
}

// copyVolume creates a volume with the content of another one. It never changes a volume that exists.
func (e *Engine) copyVolume(ctx context.Context, from, to string, labels map[string]string) error {
	if err := e.discardUnfinishedCopy(ctx, to); err != nil {
		return err
	}

	e.copyMu.Lock()
	defer e.copyMu.Unlock()

	if exists, err := e.hasVolume(ctx, to); err != nil {
		return err
	} else if exists {
		return i18n.Errorf("the volume %s exists already", to)
	}

	if err := e.checkIdle(ctx, from); err != nil {
		return err
	}

	marker := client.VolumeCreateOptions{Name: copyMarkerName(to), Labels: map[string]string{labelUnfinished: to}}
	if _, err := e.api.VolumeCreate(ctx, marker); err != nil {
		return err
	}

	err := e.fillVolume(ctx, from, to, labels)
	if err == nil {
		err = e.checkIdle(ctx, from) // a writer may have started meanwhile
	}

	return errors.Join(err, e.cleanUpCopy(context.WithoutCancel(ctx), to, err == nil))
}

// checkIdle returns an error if a volume is missing, or if a container writes to it, because a copy would then be
// inconsistent.
func (e *Engine) checkIdle(ctx context.Context, volume string) error {
	if _, err := e.api.VolumeInspect(ctx, volume, client.VolumeInspectOptions{}); err != nil {
		return shortenError(err)
	}

	users, err := e.api.ContainerList(ctx, client.ContainerListOptions{Filters: client.Filters{}.Add("volume", volume)})
	if err != nil {
		return err
	}

	for _, c := range users.Items {
		writes := slices.ContainsFunc(c.Mounts, func(m container.MountPoint) bool { return m.Name == volume && m.RW })
		if writes && isActive(c) {
			return i18n.Errorf("the container %s still writes it; run %s first", containerName(c), stopCommand(c))
		}
	}

	return nil
}

// fillVolume creates the volume to, and streams the files of the volume from into it through two containers. Neither
// container is started, so their image is empty. One container would not be enough, because the engine locks it while
// it sends an archive.
func (e *Engine) fillVolume(ctx context.Context, from, to string, labels map[string]string) error {
	if _, err := e.api.VolumeCreate(ctx, client.VolumeCreateOptions{Name: to, Labels: labels}); err != nil {
		return err
	}

	noFiles := func(w io.Writer) error { return tar.NewWriter(w).Close() }
	changes := []string{"LABEL " + LabelRole + "=" + roleCopy}
	if err := e.importImage(ctx, Image{Tag: copyImageTag(to)}, changes, noFiles); err != nil {
		return err
	}

	for name, volume := range map[string]string{copyReaderName(to): from, copyWriterName(to): to} {
		_, err := e.createContainer(ctx, client.ContainerCreateOptions{
			Name:   name,
			Config: &container.Config{Image: copyImageTag(to), Entrypoint: []string{"none"}},
			HostConfig: &container.HostConfig{NetworkMode: "none", Mounts: []mount.Mount{{
				Type:          mount.TypeVolume,
				Source:        volume,
				Target:        copyFolder,
				ReadOnly:      volume == from,
				VolumeOptions: &mount.VolumeOptions{NoCopy: true},
			}}},
		})
		if err != nil {
			return err
		}
	}

	archive, err := e.api.CopyFromContainer(ctx, copyReaderName(to), client.CopyFromContainerOptions{
		SourcePath: copyFolder,
	})
	if err != nil {
		return err
	}
	defer archive.Content.Close()

	into := client.CopyToContainerOptions{DestinationPath: "/", Content: archive.Content}
	_, err = e.api.CopyToContainer(ctx, copyWriterName(to), into)

	return err
}

// discardUnfinishedCopy removes a volume whose copy was interrupted, so that no machine starts with half of its data.
func (e *Engine) discardUnfinishedCopy(ctx context.Context, volume string) error {
	e.copyMu.Lock()
	defer e.copyMu.Unlock()

	marker, err := e.api.VolumeInspect(ctx, copyMarkerName(volume), client.VolumeInspectOptions{})
	if err != nil || marker.Volume.Labels[labelUnfinished] != volume {
		return ignoreNotFound(err)
	}

	return e.cleanUpCopy(ctx, volume, false)
}

// cleanUpCopy removes the containers and the image of a copy, and the volume itself unless it is complete. The marker
// is removed last.
func (e *Engine) cleanUpCopy(ctx context.Context, volume string, complete bool) error {
	for _, name := range []string{copyReaderName(volume), copyWriterName(volume)} {
		if err := ignoreNotFound(e.removeWithVolumes(ctx, name)); err != nil {
			return err
		}
	}

	if err := e.RemoveOwnImage(ctx, copyImageTag(volume)); err != nil {
		return err
	}

	if !complete {
		if _, err := e.api.VolumeRemove(ctx, volume, client.VolumeRemoveOptions{}); ignoreNotFound(err) != nil {
			return err
		}
	}
	_, err := e.api.VolumeRemove(ctx, copyMarkerName(volume), client.VolumeRemoveOptions{})

	return ignoreNotFound(err)
}
