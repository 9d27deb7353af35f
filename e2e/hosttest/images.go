package hosttest

import (
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/docker/hostimage"
	"github.com/roboconf/workbench/samples"
)

// HostImage returns the image that [Start] uses for hosts with the given packages.
func HostImage(packages ...string) docker.Image {
	return docker.MachineImage("", packages).With([]string{"openssh-server"})
}

// ShopPackages returns the packages of hosts that boot with systemd, for an application with nginx, Python and Redis.
func ShopPackages() []string { return []string{"systemd", "nginx-light", "python3", "redis-server"} }

// CloudImage returns the image that [NewCloud] uses for machines with the given packages.
func CloudImage(packages ...string) docker.Image {
	return docker.MachineImage("", packages).With([]string{"cloud-init", "openssh-server", "sudo"})
}

// LocalImage returns an image that is built from this host's own Debian packages, even if a registry is reachable.
func LocalImage() docker.Image {
	return docker.Image{Tag: "roboconf/test-ground:1", Packages: hostimage.Minimal}
}

var packagesLinePattern = regexp.MustCompile(`(?m)^(?:machine\.)?packages = (.*)$`)

// SamplePackages returns the Debian packages that the machines and recipes of a sample need, sorted and without
// duplicates, as in the sample's image.
func SamplePackages(name string) ([]string, error) {
	s, err := samples.Find(name)
	if err != nil {
		return nil, err
	}

	own, _ := fs.Glob(s.FS, "graph/*/*.properties") // the patterns are valid
	packaged, _ := fs.Glob(s.FS, "packages/*/graph/*/*.properties")
	var packages []string
	for _, file := range slices.Concat(own, packaged) {
		text, err := fs.ReadFile(s.FS, file)
		if err != nil {
			return nil, err
		}

		if list := packagesLinePattern.FindSubmatch(text); list != nil {
			packages = append(packages, strings.Split(string(list[1]), ", ")...)
		}
	}

	if packages == nil {
		return nil, fmt.Errorf("the sample %s names no packages", name)
	}

	slices.Sort(packages)
	return slices.Compact(packages), nil
}
