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
func (b *Builder) buildByAPI(
	ctx context.Context, build Build, files *dockerfile.Context, tag string, log *buildLog,
) error {
	if len(build.Secrets)+len(build.Contexts) > 0 {
		if b.isPodman(ctx) {
			return i18n.Errorf("secrets and further contexts of a build need the command podman, with the host and the user of the engine")
		}
		return i18n.Errorf("secrets and further contexts of a build need BuildKit; " + buildxAdvice)
	}

	options := client.ImageBuildOptions{
		Tags:        []string{tag},
		Remove:      true,
		ForceRemove: true,
		NoCache:     build.NoCache,
		PullParent:  build.Pull,
		Target:      build.Target,
		NetworkMode: build.Network,
		Dockerfile:  dockerfile.ArchivedName,
		BuildArgs:   map[string]*string{},
		Platforms:   parsePlatformList(build.Platform),
	}

	for name, value := range build.Args {
		options.BuildArgs[name] = &value
	}

	var archive io.Reader
	waitSent := func() error { return nil }
	if files == nil {
		options.RemoteContext = build.Context
		options.Dockerfile = build.Dockerfile
	} else {
		options.AuthConfigs = HostDiscovery().baseLogins(ctx, dockerfile.Bases(files.Text, build.Args))
		archive, waitSent = streamContext(files)
	}

	err := log.reportDuring(func() error {
		got, err := b.api.ImageBuild(ctx, archive, options)
		if err != nil {
			return shortenError(err)
		}
		defer got.Body.Close()

		return readMessages(got.Body, func(text string) { _, _ = io.WriteString(log, text) })
	})
	if readErr := waitSent(); readErr != nil || err == nil {
		return readErr
	}

	fmt.Fprintf(log, "\n%v\n", err)
	buildErr := log.toError()
	line := log.file.NeedsBuildKit()
	failedElsewhere := buildErr.Line != 0 && buildErr.Line != line
	if line != 0 && !failedElsewhere {
		buildErr.Line = line
		buildErr.Reason = "this instruction needs BuildKit; " + buildxAdvice
	}

	return buildErr
}

// streamContext returns a reader for the archive of a build context. The function wait closes the reader, and returns
// an error if a file could not be read.
func streamContext(files *dockerfile.Context) (_ io.Reader, wait func() error) {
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
