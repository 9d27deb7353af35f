package docker

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// systemPluginDirs are the folders in which the docker command looks for plug-ins, after the user's own folder (see
// cli-plugins/manager/manager_unix.go of docker/cli).
var systemPluginDirs = []string{
	"/usr/local/lib/docker/cli-plugins", "/usr/local/libexec/docker/cli-plugins",
	"/usr/lib/docker/cli-plugins", "/usr/libexec/docker/cli-plugins",
}

// hasBuildx reports whether the docker command has a working buildx. Asking it starts three large programs, so a
// positive answer is kept in b.Cache until one of their files changes.
func (b *Builder) hasBuildx(ctx context.Context) bool {
	installation := describeBuildx()
	file := filepath.Join(b.Cache, "buildx")
	canRemember := b.Cache != "" && installation != ""

	if canRemember {
		if known, err := os.ReadFile(file); err == nil && string(known) == installation {
			return true
		}
	}

	if exec.CommandContext(ctx, "docker", "buildx", "version").Run() != nil {
		return false
	}

	if canRemember {
		_ = os.WriteFile(file, []byte(installation), 0o600) // after an error, the next build asks again
	}

	return true
}

// describeBuildx returns a text that changes when the docker command, its configuration or buildx is changed or
// removed. It returns "" if it cannot find both programs.
func describeBuildx() string {
	command, err := exec.LookPath("docker")
	if err != nil {
		return ""
	}

	home, _ := os.UserHomeDir() // without a home, only the folders of the system have plug-ins
	configDir := cmp.Or(os.Getenv("DOCKER_CONFIG"), filepath.Join(home, ".docker"))

	plugins := describeFile(filepath.Join(configDir, "cli-plugins", "docker-buildx"))
	for _, dir := range systemPluginDirs {
		plugins += describeFile(filepath.Join(dir, "docker-buildx"))
	}

	if plugins == "" {
		return ""
	}

	return describeFile(command) + describeFile(filepath.Join(configDir, "config.json")) + plugins
}

// describeFile returns a line with the name, mode, size and time of a file, or "" if the file does not exist.
func describeFile(name string) string {
	info, err := os.Stat(name)
	if err != nil {
		return ""
	}

	return fmt.Sprintf("%q %v %d %d\n", name, info.Mode(), info.Size(), info.ModTime().UnixNano())
}
