package hosttest

import (
	"context"
	"crypto/sha256"
	_ "embed" // for engineDockerfile
	"fmt"
	"os/exec"
	"strings"
)

//go:embed engine.Dockerfile
var engineDockerfile string

// PrepareEngineImage returns the image of a host that has a current Docker with the containerd image store. It builds
// the image unless the engine already has it. The build needs the base image of e2e.StandIns and a Debian mirror.
func PrepareEngineImage(ctx context.Context) (tag string, err error) {
	tag = fmt.Sprintf("roboconf/test-engine:%.4x", sha256.Sum256([]byte(engineDockerfile)))
	if exec.CommandContext(ctx, "docker", "image", "inspect", tag).Run() == nil {
		return tag, nil
	}

	build := exec.CommandContext(ctx, "docker", "build", "--tag", tag, "-")
	build.Stdin = strings.NewReader(engineDockerfile)
	if output, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build %s: %w:\n%s", tag, err, output)
	}
	return tag, nil
}
