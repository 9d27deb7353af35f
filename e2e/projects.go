package e2e

import (
	"fmt"
	"os/exec"
	"strings"
)

// These are the needs of the tests of projects with a Dockerfile or a Compose file.
var (
	Compose  = Need{"compose", findCompose}    // Compose 2 with buildx, as plug-ins of the docker command
	StandIns = Need{"stand-ins", findStandIns} // the images that those projects name, or stand-ins for them
)

// Pebble is a certificate authority for tests.
var Pebble = Need{"pebble", programFinder("pebble", "pebble")}

// findCompose checks that the docker command has the plug-ins buildx and compose.
func findCompose() (string, error) {
	for _, plugin := range []string{"buildx", "compose"} {
		if err := exec.Command("docker", plugin, "version").Run(); err != nil {
			return "", fmt.Errorf("docker has no plug-in %s (conda-forge: docker-%[1]s)", plugin)
		}
	}
	return "docker compose", nil
}

// findStandIns checks that the engine has the base images of the test projects, and returns their names.
func findStandIns() (string, error) {
	const images = "busybox nginx:alpine redis:7-alpine debian:trixie-slim node:22-slim python:3.13-slim"
	if err := exec.Command("docker", append([]string{"image", "inspect"}, strings.Fields(images)...)...).
		Run(); err != nil {
		return "", fmt.Errorf("the engine lacks one of %s: pull them, or run make stand-ins IMAGES=%[1]q", images)
	}
	return images, nil
}
