package docker

import (
	"archive/tar"
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/target"
)

// labelSurgeOf holds the value of target.Spec.SurgeOf.
const labelSurgeOf = "rbc.surge-of"

// isTemporary reports whether a container is a temporary replica of an image.
func (c machineContainer) isTemporary() bool {
	return c.Config.Labels[labelSurgeOf] != "" || c.key != c.labelledKey()
}

// isTrial reports whether a container is a temporary replica that gets no requests, see model.DockerTrial.
func (c machineContainer) isTrial() bool {
	return c.Config.Labels[strings.TrimPrefix(model.DockerTrial, model.DockerLabelPrefix)] == "true"
}

// asTemporaryReplica returns the settings without what only the original machine may have: its ports on the host, and
// the names by which other containers call it. Otherwise those containers would reach a version that is not known to
// work. It also drops the volumes for which the replica gets a snapshot.
func (s machineSettings) asTemporaryReplica() machineSettings {
	s.ports = nil
	s.aliases = nil
	s.hostname = ""

	s.networks = slices.Clone(s.networks)
	for i := range s.networks {
		s.networks[i].Aliases = nil
		s.networks[i].Addresses = nil
	}

	private := snapshotFolders(s.labels)
	s.volumes = slices.DeleteFunc(slices.Clone(s.volumes), func(v keptFolder) bool {
		return slices.Contains(private, v.folder)
	})
	s.mounts = slices.DeleteFunc(slices.Clone(s.mounts), func(v image.Volume) bool {
		return slices.Contains(private, v.Target)
	})

	return s
}

// snapshotFolders returns the folders of model.DockerSnapshots among the labels of a container.
func snapshotFolders(labels map[string]string) []string {
	list := labels[strings.TrimPrefix(model.DockerSnapshots, model.DockerLabelPrefix)]
	return strings.FieldsFunc(list, func(r rune) bool { return r == ':' })
}

// snapshotMounts returns the volumes that receive the snapshots if the root file system of the container is read-only.
// They are anonymous, so they are removed with the container.
func (s machineSettings) snapshotMounts() []mount.Mount {
	if !s.options.ReadonlyRootfs {
		return nil
	}

	var mounts []mount.Mount
	for _, folder := range snapshotFolders(s.labels) {
		mounts = append(mounts, mount.Mount{Type: mount.TypeVolume, Target: folder})
	}

	return mounts
}

// volumeOwner returns the key of the machine whose own volumes a machine mounts. A temporary replica that runs an image
// shares the volumes of its original, because files that it wrote elsewhere would be lost.
func volumeOwner(spec target.Spec, s machineSettings) target.Key {
	key := spec.Key
	if spec.SurgeOf != "" && s.runsImage() {
		key.Scope = spec.SurgeOf
	}

	return key
}

// fillTrial gives a trial replica the snapshots of its original, and the files that the original's program has written
// so far.
func (c machineContainer) fillTrial(ctx context.Context) error {
	original, found, err := c.findOriginal(ctx)
	if err != nil || !found {
		return err
	}

	for _, folder := range snapshotFolders(c.Config.Labels) {
		if err := c.copySnapshot(ctx, original, folder); err != nil {
			return err
		}
	}

	if !c.keepsWrittenFiles() {
		return nil
	}

	return original.withWrittenArchive(ctx, func(archive *io.SectionReader) error {
		return c.mergeArchive(ctx, archive)
	})
}

// copySnapshot copies a folder or a file from another container. It leaves out what is mounted below the folder,
// because both containers share those mounts.
func (c machineContainer) copySnapshot(ctx context.Context, from machineContainer, folder string) error {
	got, err := c.engine.api.CopyFromContainer(ctx, from.ID, client.CopyFromContainerOptions{SourcePath: folder})
	if err != nil {
		return ignoreNotFound(err)
	}
	defer got.Content.Close()

	destination := "/"
	if c.HostConfig.ReadonlyRootfs { // the engine then only writes into a volume
		destination = folder
	}

	return withTemporaryFile(func(file *os.File) error {
		archive := tar.NewWriter(file)
		err := filterArchive(archive, got.Content, func(head *tar.Header) (bool, error) {
			name := path.Join(path.Dir(folder), head.Name)
			head.Name = "./" + strings.TrimPrefix(name, destination)
			return head.Typeflag != tar.TypeLink && !c.isMountedBelow(folder, name), nil
		})
		if err = errors.Join(err, archive.Close()); err != nil {
			return err
		}

		if _, err := file.Seek(0, io.SeekStart); err != nil {
			return err
		}

		options := client.CopyToContainerOptions{DestinationPath: destination, Content: io.NopCloser(file)}
		_, err = c.engine.api.CopyToContainer(ctx, c.ID, options)
		return err
	})
}

// hasSnapshotOf reports whether a trial replica has received the named file as a part of one of its snapshots.
func (c machineContainer) hasSnapshotOf(name string) bool {
	return slices.ContainsFunc(snapshotFolders(c.Config.Labels), func(folder string) bool {
		return strings.HasPrefix(name, folder+"/")
	})
}

// isMountedBelow reports whether a file belongs to a mount inside of a folder.
func (c machineContainer) isMountedBelow(folder, name string) bool {
	return slices.ContainsFunc(c.Mounts, func(m container.MountPoint) bool {
		return strings.HasPrefix(m.Destination, folder+"/") && strings.HasPrefix(name+"/", m.Destination+"/")
	})
}

// successorKey returns the key, without a generation, of the machines that get the written files of the container.
func (c machineContainer) successorKey() target.Key {
	scope := cmp.Or(c.Config.Labels[labelSurgeOf], c.labelledKey().Scope)
	return target.Key{Domain: c.key.Domain, App: c.key.App, Scope: scope}
}

// lockWritten keeps a machine and its temporary replicas from starting or stopping at the same time. Otherwise files
// could go to a container that has already saved its own files, or to a volume that has already been read.
func (h *Handler) lockWritten(c machineContainer) (unlock func()) {
	lock, _ := h.writtenLocks.LoadOrStore(c.successorKey(), new(sync.Mutex))
	mu := lock.(*sync.Mutex)
	mu.Lock()
	return mu.Unlock
}

// handOverWritten copies the files that the program of a temporary replica has written into its original. If the
// original has no container, the files wait in its volume.
func (c machineContainer) handOverWritten(ctx context.Context) error {
	return c.withWrittenArchive(ctx, func(archive *io.SectionReader) error {
		original, found, err := c.findOriginal(ctx)
		switch {
		case err != nil:
			return err
		case found:
			return original.mergeArchive(ctx, archive)
		case c.keepsWrittenFiles():
			return c.storeArchive(ctx, "surge-"+c.ID+".tar", archive)
		}

		return nil
	})
}

// findOriginal returns the container of the machine that a temporary replica was made for. A container that has not
// started yet does not count.
func (c machineContainer) findOriginal(ctx context.Context) (_ machineContainer, found bool, err error) {
	filters := client.Filters{}.Add("label", target.LabelDomain+"="+c.key.Domain)
	list, err := c.engine.api.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: filters})
	for _, other := range list.Items {
		key, ours := machineKeyOf(other.Labels, other.Names...)
		want := c.successorKey()
		want.Gen = key.Gen
		if ours && key == want && other.State != container.StateCreated {
			machine, err := c.engine.inspectMachine(ctx, key)
			return machine, err == nil, ignoreNotFound(err)
		}
	}

	return machineContainer{}, false, err
}
