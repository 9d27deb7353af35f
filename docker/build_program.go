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
func (b *Builder) buildByProgram(ctx context.Context, build Build, tag string, log *buildLog) error {
	// See BuildCommand in cli/build.go of Railpack, and "pack build" in the manual of Cloud Native Buildpacks.
	command := []string{build.Program, "build", "--progress=plain", "--name=" + tag}
	homePage := "https://railpack.com"
	lastArg := build.Context
	if build.Program == image.BuilderPack {
		command = []string{build.Program, "build", "--no-color", "--path=" + build.Context}
		homePage = "https://buildpacks.io"
		lastArg = tag
		if build.Network != "" {
			command = append(command, "--network="+build.Network)
		}
	}

	if build.Platform != "" {
		command = append(command, "--platform="+build.Platform)
	}

	for _, name := range slices.Sorted(maps.Keys(build.Args)) {
		command = append(command, "--env="+name+"="+build.Args[name])
	}

	err := runBuilder(ctx, append(command, lastArg), []string{"DOCKER_HOST=" + b.host, "DOCKER_CONTEXT="}, log)
	if errors.Is(err, exec.ErrNotFound) {
		return i18n.Errorf("the program %s is not in PATH; install it (%s), or remove %s",
			build.Program, homePage, image.KeyBuildBuilder)
	}

	if failed, ok := errors.AsType[*BuildError](err); ok {
		failed.Reason = i18n.Textf("%s failed", build.Program)
		failed.Line = 0
	}

	return err
}
