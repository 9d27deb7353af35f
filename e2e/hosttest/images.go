package hosttest

import (
	"fmt"
	"io/fs"
	"regexp"
	"strings"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/docker/hostimage"
	"github.com/roboconf/workbench/samples"
)

// HostImage returns the image that [Start] uses for hosts with some packages.
func HostImage(packages ...string) docker.Image {
	return docker.MachineImage("", packages).With([]string{"openssh-server"})
}

// ShopPackages returns the packages of hosts that boot with systemd, for an application with nginx, Python and Redis.
func ShopPackages() []string { return []string{"systemd", "nginx-light", "python3", "redis-server"} }

// CloudImage returns the image that [NewCloud] uses for machines with some packages.
func CloudImage(packages ...string) docker.Image {
	return docker.MachineImage("", packages).With([]string{"cloud-init"})
}

// LocalImage returns an image of this host's packages, also where a registry answers.
func LocalImage() docker.Image {
	return docker.Image{Tag: "roboconf/test-ground:1", Packages: hostimage.Minimal}
}

var packagesLine = regexp.MustCompile(`(?m)^docker\.packages = (.*)$`)

// SamplePackages returns the Debian packages of the machines of a sample.
func SamplePackages(name string) ([]string, error) {
	s, err := samples.Find(name)
	if err != nil {
		return nil, err
	}
	targets, _ := fs.Glob(s.FS, "graph/*/target.properties") // the pattern is valid
	if len(targets) != 1 {
		return nil, fmt.Errorf("the sample %s has %d targets, not one", name, len(targets))
	}
	text, err := fs.ReadFile(s.FS, targets[0])
	if err != nil {
		return nil, err
	}
	list := packagesLine.FindSubmatch(text)
	if list == nil {
		return nil, fmt.Errorf("the sample %s names no packages", name)
	}
	return strings.Split(string(list[1]), ", "), nil
}
