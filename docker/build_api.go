package docker

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/docker/dockerfile"
	"github.com/roboconf/workbench/internal/i18n"
)

// buildByAPI builds an image with the classic builder, through the engine's API. It cannot use BuildKit, which needs a
// gRPC session even to pull an image (moby issue 48112).
func (b *Builder) buildByAPI(ctx context.Context, q Build, files *dockerfile.Context, tag string, log *buildLog) error {
	if len(q.Secrets)+len(q.Contexts) > 0 {
		if b.isPodman(ctx) {
			return i18n.Errorf("secrets and further contexts of a build need the command podman, with the host and the user of the engine")
		}
		return i18n.Errorf("secrets and further contexts of a build need BuildKit; " + buildxAdvice)
	}

	o := client.ImageBuildOptions{
		Tags:        []string{tag},
		Remove:      true,
		ForceRemove: true,
		Target:      q.Target,
		NetworkMode: q.Network,
		Dockerfile:  dockerfile.ArchivedName,
		BuildArgs:   map[string]*string{},
		Platforms:   platformList(q.Platform),
	}

	for name, value := range q.Args {
		o.BuildArgs[name] = &value
	}

	var archive io.Reader
	sent := func() error { return nil }
	if files == nil {
		o.RemoteContext = q.Context
		o.Dockerfile = q.Dockerfile
	} else {
		o.AuthConfigs = HostDiscovery().baseLogins(ctx, dockerfile.Bases(files.Text, q.Args))
		archive, sent = archiveOf(files)
	}

	err := log.during(func() error {
		got, err := b.api.ImageBuild(ctx, archive, o)
		if err != nil {
			return shorten(err)
		}
		defer got.Body.Close()

		return answers(got.Body, func(text string) { _, _ = io.WriteString(log, text) })
	})
	if unread := sent(); unread != nil || err == nil {
		return unread
	}

	fmt.Fprintf(log, "\n%v\n", err)
	failed := log.failure()
	line := log.file.NeedsBuildKit()
	failedElsewhere := failed.Line != 0 && failed.Line != line
	if line != 0 && !failedElsewhere {
		failed.Line = line
		failed.Reason = "this instruction needs BuildKit; " + buildxAdvice
	}

	return failed
}

// streamContext returns a reader for the archive of a build context. The function wait closes the reader, and returns
// an error if a file could not be read.
func archiveOf(files *dockerfile.Context) (_ io.Reader, wait func() error) {
	read, write := io.Pipe()
	written := make(chan error, 1)
	go func() {
		err := files.Archive(write)
		write.CloseWithError(err)
		written <- err
	}()

	return read, func() error {
		_ = read.Close() // it never fails
		if err := <-written; err != nil && !errors.Is(err, io.ErrClosedPipe) {
			return i18n.Errorf("read the context %s: %w", files.Dir, err)
		}
		return nil
	}
}
