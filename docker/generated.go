package docker

import (
	"archive/tar"
	"context"
	"io"
	"slices"
	"time"

	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/runtime/patch"
)

// WrittenSince returns the regular files that a container has written below the working directory of its image, as far
// as wanted accepts them. The time since refers to the clock of this host. Files that are too large to be source code
// are left out.
func (e *Engine) WrittenSince(
	ctx context.Context, id string, since time.Time, wanted func(name string) bool,
) (files []patch.File, err error) {
	const maxSize = 8 << 20

	got, err := e.api.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if err != nil {
		return nil, err
	}

	c := machineContainer{InspectResponse: got.Container, engine: e}
	names, _, err := c.listWritten(ctx)
	names = slices.DeleteFunc(names, func(name string) bool { return !wanted(name) })
	if err != nil || len(names) == 0 {
		return nil, err
	}

	info, _ := e.api.Info(ctx, client.InfoOptions{}) // on an error, the clocks count as equal
	if now, err := time.Parse(time.RFC3339Nano, info.Info.SystemTime); err == nil {
		since = now.Add(-time.Since(since))
	}

	since = since.Truncate(time.Second) // an archive has whole seconds
	for _, name := range names {
		err := c.readFile(ctx, name, func(head *tar.Header, in io.Reader) error {
			if head.Typeflag != tar.TypeReg || head.Size > maxSize || head.ModTime.Before(since) {
				return nil
			}

			content, err := io.ReadAll(in)
			files = append(files, patch.File{Path: name, Mode: head.FileInfo().Mode().Perm(), Content: content})
			return err
		})
		if ignoreNotFound(err) != nil {
			return nil, err
		}
	}

	return files, nil
}

// readFile calls do with the tar header and the content of a file in the container.
func (c machineContainer) readFile(ctx context.Context, name string, do func(*tar.Header, io.Reader) error) error {
	got, err := c.engine.api.CopyFromContainer(ctx, c.ID, client.CopyFromContainerOptions{SourcePath: name})
	if err != nil {
		return err
	}
	defer got.Content.Close()

	archive := tar.NewReader(got.Content)
	head, err := archive.Next()
	if err != nil {
		return err
	}

	return do(head, archive)
}
