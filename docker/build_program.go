package docker

import (
	"context"
	"errors"
	"maps"
	"os/exec"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/image"
)

// buildByProgram builds an image with Railpack or pack. Both programs store the image in the engine at DOCKER_HOST.
func (b *Builder) buildByProgram(ctx context.Context, q Build, tag string, log *buildLog) error {
	// See BuildCommand in cli/build.go of Railpack, and "pack build" in the manual of Cloud Native Buildpacks.
	words := []string{q.Program, "build", "--progress=plain", "--name=" + tag}
	home := "https://railpack.com"
	last := q.Context
	if q.Program == image.BuilderPack {
		words = []string{q.Program, "build", "--no-color", "--path=" + q.Context}
		home = "https://buildpacks.io"
		last = tag
		if q.Network != "" {
			words = append(words, "--network="+q.Network)
		}
	}

	if q.Platform != "" {
		words = append(words, "--platform="+q.Platform)
	}

	for _, name := range slices.Sorted(maps.Keys(q.Args)) {
		words = append(words, "--env="+name+"="+q.Args[name])
	}

	err := runBuilder(ctx, append(words, last), []string{"DOCKER_HOST=" + b.host, "DOCKER_CONTEXT="}, log)
	if errors.Is(err, exec.ErrNotFound) {
		return i18n.Errorf("the program %s is not in PATH; install it (%s), or remove %s",
			q.Program, home, image.KeyBuildBuilder)
	}

	if failed, ok := errors.AsType[*BuildError](err); ok {
		failed.Reason = i18n.Textf("%s failed", q.Program)
		failed.Line = 0
	}

	return err
}
