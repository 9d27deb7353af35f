package docker

import (
	"archive/tar"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/codec/tarfile"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/patch/tree"
	"github.com/roboconf/workbench/runtime/target"
)

// writtenVolume holds archives of the files that a program wrote, until its next machine starts. Because it is a
// volume, the files are removed together with the other volumes.
var writtenVolume = keptFolder{"written.files", "/written-files"}

// WrittenFiles returns the data files that the program of a machine has written below the working directory of its
// image. moved reports whether the next machine gets them.
func (h *Handler) WrittenFiles(ctx context.Context, spec target.Spec) (files []string, moved bool, err error) {
	cfg, _ := h.parseSettings(spec.Properties) // Check reports errors
	e, err := h.engineAt(ctx, cfg.endpoint)
	if err != nil {
		return nil, false, err
	}

	machine, err := e.inspectMachine(ctx, spec.Key)
	if err != nil {
		return nil, false, ignoreNotFound(err)
	}

	files, _, err = machine.listWritten(ctx)
	return files, machine.keepsWrittenFiles(), err
}

// keepsWrittenFiles reports whether the image of the container asks for written files to be passed on to the next
// machine. A container has the labels of its image.
func (c machineContainer) keepsWrittenFiles() bool {
	return c.Config.Labels[image.LabelKeepFiles] == "true"
}

// listWritten returns the data files that the program has written, and the roots below which it looked: the working
// directory of the image and the paths of image.LabelWritable. The engine does not list changes in volumes (docker
// container diff).
func (c machineContainer) listWritten(ctx context.Context) (files, roots []string, err error) {
	config, err := c.engine.Config(ctx, c.Image)
	for _, root := range append(strings.Split(c.Config.Labels[image.LabelWritable], ":"), config.Dir) {
		root = strings.TrimRight(root, "/")
		if root != "" {
			roots = append(roots, root)
		}
	}

	if err != nil || roots == nil {
		return nil, nil, err
	}

	var mounts []string
	for _, m := range c.Mounts {
		mounts = append(mounts, m.Destination)
	}

	if c.isUntouched(ctx, roots, mounts) {
		return nil, roots, nil
	}

	diff, err := c.engine.api.ContainerDiff(ctx, c.ID, client.ContainerDiffOptions{})
	for _, root := range roots {
		files = append(files, changedDataFiles(diff.Changes, root+"/", mounts)...)
		if c.isChangedFile(ctx, diff.Changes, root) {
			files = append(files, root)
		}
	}

	files = slices.Compact(slices.Sorted(slices.Values(files)))
	if err == nil && len(files) > 0 {
		files, err = c.withoutPatches(ctx, files)
	}

	return files, roots, err
}

// isUntouched reports whether the agent of a container confirms that the program has written nothing below the roots.
// That is much faster than the engine's list of changes. It returns false if the agent cannot be asked.
func (c machineContainer) isUntouched(ctx context.Context, roots, mounts []string) bool {
	created, err := time.Parse(time.RFC3339Nano, c.Created)
	if err != nil || !c.State.Running || c.State.Paused {
		return false
	}

	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()

	query, _ := json.Marshal(tree.UntouchedQuery{Roots: roots, Mounts: mounts, Since: created}) // it cannot fail
	stream, err := c.engine.runAgent(ctx, c.ID, tree.UntouchedFlag, string(query))
	if err != nil {
		return false
	}
	defer stream.Close()
	defer context.AfterFunc(ctx, func() { _ = stream.Close() })()

	var untouched bool
	return json.NewDecoder(stream).Decode(&untouched) == nil && untouched
}

// isChangedFile reports whether the program has changed the copy of a single mounted file.
func (c machineContainer) isChangedFile(ctx context.Context, changes []container.FilesystemChange, name string) bool {
	isNamedFile := func(change container.FilesystemChange) bool { return change.Path == name }
	if c.Config.Labels[image.LabelWritable] == "" || !slices.ContainsFunc(changes, isNamedFile) {
		return false
	}

	got, err := c.engine.api.ContainerStatPath(ctx, c.ID, client.ContainerStatPathOptions{Path: name})
	return err == nil && got.Stat.Mode.IsRegular()
}

// withWrittenVolume calls do with a temporary container that mounts writtenVolume and is never started.
func (c machineContainer) withWrittenVolume(ctx context.Context, do func(id string) error) error {
	mounts, err := c.engine.ensureKeptVolumes(ctx, c.successorKey(),
		ownerOf(c.Config.Labels), []keptFolder{writtenVolume})
	if err != nil {
		return err
	}

	name := writtenVolume.volumeName(c.successorKey())
	_ = c.engine.removeWithVolumes(ctx, name) // only a crash leaves such a container behind
	created, err := c.engine.createContainer(ctx, client.ContainerCreateOptions{
		Name: name,
		Config: &container.Config{
			Image:      c.Image,
			Entrypoint: []string{"none"},
			Labels:     map[string]string{LabelRole: "workshop"},
		},
		HostConfig: &container.HostConfig{NetworkMode: "none", Mounts: mounts},
	})
	if err != nil {
		return err
	}

	return errors.Join(do(created.ID), c.engine.removeWithVolumes(context.WithoutCancel(ctx), created.ID))
}

// withTemporaryFile calls do with an empty file, and removes the file afterwards.
func withTemporaryFile(do func(*os.File) error) error {
	f, err := os.CreateTemp("", "roboconf-files-")
	if err != nil {
		return err
	}
	return errors.Join(do(f), f.Close(), os.Remove(f.Name()))
}

// saveWritten saves the files that the program has written, for the next machine or for the original of a temporary
// replica.
func (c machineContainer) saveWritten(ctx context.Context) error {
	switch {
	case c.State.Status == container.StateCreated:
	// The container has never run, so the volume still has the files of its predecessor.
	case c.isTrial():
		// A trial replica has served no requests.
	case c.isTemporary():
		return c.handOverWritten(ctx)
	case c.keepsWrittenFiles():
		return c.withWrittenArchive(ctx, func(archive *io.SectionReader) error {
			return c.storeArchive(ctx, "all.tar", archive)
		})
	}

	return nil
}

// storeArchive puts an archive into writtenVolume.
func (c machineContainer) storeArchive(ctx context.Context, name string, archive *io.SectionReader) error {
	return c.withWrittenVolume(ctx, func(id string) error {
		return c.engine.copyFiles(ctx, id, containerFile{
			path.Join(writtenVolume.folder, name), 0o600, archive, archive.Size(),
		})
	})
}

// withWrittenArchive calls do with an archive of the written files and their parent folders. It does nothing if there
// are no such files.
func (c machineContainer) withWrittenArchive(ctx context.Context, do func(*io.SectionReader) error) error {
	files, roots, err := c.listWritten(ctx)
	if err != nil || len(files) == 0 {
		return err
	}

	wanted := map[string]bool{}
	tops := []string{}
	isInside := func(name string) bool {
		return slices.ContainsFunc(roots, func(root string) bool { return strings.HasPrefix(name, root+"/") })
	}
	for _, name := range files {
		for ; isInside(path.Dir(name)); name = path.Dir(name) {
			wanted[name] = true
		}

		if !wanted[name] {
			wanted[name] = true
			tops = append(tops, name)
		}
	}

	return withTemporaryFile(func(out *os.File) error {
		archive := tar.NewWriter(out)
		for _, top := range tops {
			got, err := c.engine.api.CopyFromContainer(ctx, c.ID, client.CopyFromContainerOptions{SourcePath: top})
			if isNotFound(err) { // the program has removed it in the meantime
				continue
			} else if err != nil {
				return err
			}

			err = filterArchive(archive, got.Content, func(head *tar.Header) (bool, error) {
				head.Name = path.Join(path.Dir(top), head.Name)
				return wanted[head.Name] && head.Typeflag != tar.TypeLink, nil
			})
			if err = errors.Join(err, got.Content.Close()); err != nil {
				return err
			}
		}

		closeErr := archive.Close()
		size, err := out.Seek(0, io.SeekCurrent)
		if err = errors.Join(closeErr, err); err != nil {
			return err
		}

		return do(io.NewSectionReader(out, 0, size))
	})
}

// filterArchive copies the entries of an archive that keep accepts, with the changes that it makes.
func filterArchive(to *tar.Writer, from io.Reader, keep func(*tar.Header) (bool, error)) error {
	in := tar.NewReader(from)
	for head, err := range tarfile.Entries(in) {
		if err != nil {
			return err
		}

		kept, err := keep(head)
		if err != nil {
			return err
		}
		if !kept {
			continue
		}

		head.Format = tar.FormatPAX
		if err := to.WriteHeader(head); err != nil {
			return err
		}

		if _, err := io.Copy(to, in); err != nil {
			return err
		}
	}

	return nil
}

// restoreWritten copies the written files of the previous machine at the same path into a new container. It reports
// whether there were any.
func (h *Handler) restoreWritten(ctx context.Context, c machineContainer) (restored bool, err error) {
	if c.isTrial() {
		return false, c.fillTrial(ctx)
	}
	if !c.keepsWrittenFiles() || c.isTemporary() {
		return false, nil
	}

	volume := writtenVolume.volumeName(c.key)
	if _, err := c.engine.api.VolumeInspect(ctx, volume, client.VolumeInspectOptions{}); err != nil {
		return false, ignoreNotFound(err)
	}

	h.beforeChange("restore the files of the program")

	h.restoreMu.Lock()
	defer h.restoreMu.Unlock()

	return true, c.withWrittenVolume(ctx, func(id string) error {
		got, err := c.engine.api.CopyFromContainer(ctx, id, client.CopyFromContainerOptions{
			SourcePath: writtenVolume.folder,
		})
		if err != nil {
			return ignoreNotFound(err)
		}
		defer got.Content.Close()

		saved := tar.NewReader(got.Content)
		for head, err := range tarfile.Entries(saved) {
			if err == nil && head.Typeflag == tar.TypeReg {
				err = c.mergeArchive(ctx, saved)
			}
			if err != nil {
				return err
			}
		}

		return nil
	})
}

// mergeArchive adds the files of an archive to the files that the container has written or received before.
func (c machineContainer) mergeArchive(ctx context.Context, saved io.Reader) error {
	ownFiles, _, err := c.listWritten(ctx)
	if err != nil {
		return err
	}

	return withTemporaryFile(func(whole *os.File) error {
		size, err := io.Copy(whole, saved)
		if err != nil {
			return err
		}

		archive := io.NewSectionReader(whole, 0, size)
		return withTemporaryFile(func(selection *os.File) error {
			return c.copyNewer(ctx, archive, ownFiles, selection)
		})
	})
}

// hasEqualFile reports whether the container has a file with the same content as the entry whose header was just read
// from archive. It returns false if an error leaves that in doubt.
func (c machineContainer) hasEqualFile(ctx context.Context, head *tar.Header, archive *io.SectionReader) bool {
	offset, _ := archive.Seek(0, io.SeekCurrent) // cannot fail; a tar.Reader does not read ahead
	ours := sha256.New()
	theirs := sha256.New()
	if _, err := io.Copy(ours, io.NewSectionReader(archive, offset, head.Size)); err != nil {
		return false
	}

	err := c.readFile(ctx, head.Name, func(_ *tar.Header, in io.Reader) error {
		_, err := io.Copy(theirs, in)
		return err
	})

	return err == nil && slices.Equal(ours.Sum(nil), theirs.Sum(nil))
}

// copyNewer copies the files of an archive into the container. A file that has become a link or a part of a volume is
// written to the target of the link or into the volume. The newer of two files gets the name, and the older file is
// kept beside it, unless it comes from the image. In a volume, which other processes may have filled, an empty file
// replaces nothing.
//
// The engine answers no other request about the files of a container during a copy, so the selected entries are first
// written to the file selection. ownFiles is the sorted list of the files that the container has written. They keep
// their names while the container runs, because its program may have them open.
func (c machineContainer) copyNewer(
	ctx context.Context, saved *io.SectionReader, ownFiles []string, selection *os.File,
) error {
	archive := tar.NewWriter(selection)
	missing := map[string]bool{}
	var names []string
	err := filterArchive(archive, saved, func(head *tar.Header) (bool, error) {
		isFromImage := false
		defer func() {
			if !isFromImage {
				names = append(names, head.Name)
			}
		}()

		if c.hasSnapshotOf(head.Name) {
			return false, nil
		}

		if missing[path.Dir(head.Name)] {
			missing[head.Name] = true
			return true, nil
		}

		got, err := c.engine.api.ContainerStatPath(ctx, c.ID, client.ContainerStatPathOptions{Path: head.Name})
		linked := err == nil && got.Stat.Mode&fs.ModeSymlink != 0 && head.Typeflag == tar.TypeReg
		if linked {
			head.Name = got.Stat.LinkTarget
			got, err = c.engine.api.ContainerStatPath(ctx, c.ID, client.ContainerStatPathOptions{Path: head.Name})
		}

		missing[head.Name] = isNotFound(err)

		if err != nil {
			return true, ignoreNotFound(err)
		}

		if head.Typeflag == tar.TypeDir && c.isEmptyVolume(ctx, head.Name) { // asking for each file would take minutes
			missing[head.Name] = true
		}

		newer := got.Stat.Mtime.Truncate(time.Second).After(head.ModTime)
		_, written := slices.BinarySearch(ownFiles, head.Name)
		inUse := written && c.State.Running
		shared := linked || written || slices.ContainsFunc(c.Mounts, func(m container.MountPoint) bool {
			return strings.HasPrefix(head.Name, m.Destination+"/")
		})

		bothRegular := head.Typeflag == tar.TypeReg && got.Stat.Mode.IsRegular()
		isEmptyAndShared := shared && head.Size == 0
		switch {
		case !bothRegular || isEmptyAndShared:
			return false, nil
		case !shared && got.Stat.Size == head.Size && c.hasEqualFile(ctx, head, saved):
			isFromImage = true
			return false, nil
		case shared && got.Stat.Size == 0 && !inUse, !shared && !newer:
			return true, nil
		case newer || inUse:
			head.Name = model.OldName(head.Name, head.ModTime)
			return true, nil
		}

		return true, c.archiveAsOld(ctx, archive, head.Name)
	})

	if err = errors.Join(err, writeInheritedList(archive, names), archive.Close()); err == nil {
		_, err = selection.Seek(0, io.SeekStart)
	}

	if err == nil {
		_, err = c.engine.api.CopyToContainer(ctx, c.ID, client.CopyToContainerOptions{
			DestinationPath: "/",
			Content:         io.NopCloser(selection),
		})
	}

	return err
}

// isEmptyVolume reports whether a folder of the container is a mount without any file. It returns false if an error
// leaves that in doubt.
func (c machineContainer) isEmptyVolume(ctx context.Context, folder string) bool {
	if !slices.ContainsFunc(c.Mounts, func(m container.MountPoint) bool { return m.Destination == folder }) {
		return false
	}

	got, err := c.engine.api.CopyFromContainer(ctx, c.ID, client.CopyFromContainerOptions{SourcePath: folder})
	if err != nil {
		return false
	}
	defer got.Content.Close()

	archive := tar.NewReader(got.Content)
	if _, err := archive.Next(); err != nil { // the folder itself
		return false
	}

	_, err = archive.Next()
	return errors.Is(err, io.EOF)
}

// archiveAsOld adds a file of the container to an archive, under its model.OldName.
func (c machineContainer) archiveAsOld(ctx context.Context, to *tar.Writer, name string) error {
	got, err := c.engine.api.CopyFromContainer(ctx, c.ID, client.CopyFromContainerOptions{SourcePath: name})
	if err != nil {
		return err
	}
	defer got.Content.Close()

	return filterArchive(to, got.Content, func(head *tar.Header) (bool, error) {
		head.Name = model.OldName(name, head.ModTime)
		return true, nil
	})
}

// changedDataFiles returns the added and changed files below dir. It leaves out their parent folders, mount points and
// derived files.
func changedDataFiles(changes []container.FilesystemChange, dir string, mounts []string) (files []string) {
	parents := map[string]bool{}
	for _, c := range changes {
		parents[c.Path[:max(0, strings.LastIndexByte(c.Path, '/'))]] = true
	}

	for _, c := range changes {
		name, below := strings.CutPrefix(c.Path, dir)
		isFile := !parents[c.Path] && !slices.Contains(mounts, c.Path)
		isWritten := below && c.Kind != container.ChangeDelete
		if isWritten && isFile && !model.IsDerived(name) {
			files = append(files, c.Path)
		}
	}

	slices.Sort(files)
	return files
}
