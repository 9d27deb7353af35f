package targetkeys

import (
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model/diag"
)

var docker = Handler{
	Name:       "docker",
	Does:       "Machines are containers of a Docker engine.",
	checkRules: checkDocker,
	Keys: slices.Concat(Machine, []Key{
		{
			Name:    "docker.endpoint",
			Example: "unix:///var/run/docker.sock",
			Does:    "The address of the engine: `unix://`, `tcp://` or `ssh://`. Without it, the engine that the `docker` command uses.",
		},
		{
			Name:    "docker.image",
			Example: "debian:bookworm-slim",
			Does:    "The image of the containers, by its id or its tag. Without it, a small Debian.",
		},
		{
			Name:    "docker.debian",
			Default: "12",
			Example: "13",
			Values:  []string{"12", "13"},
			Does:    "The release of that small Debian, also in clusters. New applications name 13.",
		},
		{Name: "docker.packages", Type: Words, Example: "python3", Does: "The same as `machine.packages`."},
		{Name: "docker.ports", Type: List, Example: "8080:80", Does: "The same as `machine.ports`."},
		{Name: "docker.volumes", Type: List, Example: "data:/var/lib/mysql", Does: "The same as `machine.volumes`."},
		{Name: "docker.network", Example: "lab", Default: "bridge", Does: "The network that the containers join."},
		{
			Name:    "docker.generate.image",
			Default: "false",
			Example: "true",
			Values:  boolValues,
			Does:    "Whether an image that the engine lacks is made of a small Debian instead of being pulled.",
		},
		{
			Name:    "docker.option.run.<option>",
			Type:    Prose,
			Example: "512m",
			Does:    "An option of `docker run`: `docker.option.run.memory = 512m`.",
		},
		{
			Name:    "docker.option.env.<NAME>",
			Type:    Prose,
			Example: "value",
			Does:    "A variable of the agent's environment, which its recipes inherit.",
		},
		{
			Name:    "docker.mount.<FOLDER>",
			Type:    Prose,
			Example: "uploads:/srv/uploads",
			Does:    "A volume that machines share, or a path of the host, and its folder.",
		},
		{
			Name:    "docker.volume.<NAME>",
			Type:    Prose,
			Example: "external",
			Does:    "Set by the plan for a component that is an image: the definition of a shared volume.",
		},
		{
			Name:    "docker.volume-option.<NAME>",
			Type:    Prose,
			Example: "tmpfs",
			Does:    "Set by the plan for a component that is an image: a driver option of a shared volume.",
		},
		{
			Name:    "docker.networks",
			Type:    List,
			Example: "front",
			Does:    "The networks that the container joins, separated by commas. That of the deployment is called default.",
		},
		{
			Name:    "docker.network-settings.<NAME>",
			Type:    Prose,
			Example: "internal",
			Does:    "The settings of one of these networks, as in the key network.NAME of an image.",
		},
		{
			Name:    "docker.network-mode",
			Type:    Prose,
			Example: "none",
			Does:    "Set by the plan for a component that is an image: whose network namespace the container has.",
		},
		{
			Name:    "docker.namespace",
			Example: "0123abcd",
			Does:    "Set by the plan for containers that share a network namespace, so that they are replaced together.",
		},
		{
			Name:    "docker.cap-drop",
			Type:    List,
			Example: "NET_RAW",
			Does:    "Set by the plan for a component that is an image: the capabilities that the container does not get.",
		},
		{Name: "docker.hostname", Example: "db", Does: "The host name in the container."},
		{
			Name:    "docker.aliases",
			Type:    List,
			Example: "db",
			Does:    "More names by which other containers reach it, separated by commas.",
		},
		{Name: "docker.label.<NAME>", Type: Prose, Example: "value", Does: "A label of the container."},
		{
			Name:    "docker.image-id",
			Example: "sha256:0123",
			Does:    "Set by the plan for a component that is an image: its id.",
		},
		{
			Name:    "docker.platform",
			Example: "linux/amd64",
			Does:    "Set by the plan for a component that is an image: its platform.",
		},
		{
			Name:    "docker.reads",
			Type:    Prose,
			Example: "/etc/shop.env",
			Does:    "Set by the plan for a component that is an image: the files that it got from outside of the project.",
		},
		{
			Name:    "docker.agent",
			Example: "/usr/local/bin/roboconf-agent",
			Type:    Path,
			Does:    "The program of this host that is the agent. Without it, the image must start one.",
		},
		{
			Name:    "docker.agent.args",
			Type:    Prose,
			Example: "--verbose",
			Does:    "Arguments of the agent, separated by spaces.",
		},
		{
			Name:    "docker.recipes",
			Default: "run",
			Values:  []string{"run", "pretend"},
			Does:    "Whether recipes really run in the container, or are simulated.",
		},
	}),
}

// Machine lists the keys with which a model describes a machine, whatever the target is.
var Machine = []Key{
	{
		Name:    "machine.packages",
		Type:    Words,
		Example: "python3",
		Does:    "Debian packages that the machine needs besides those of its recipes, separated by commas.",
	},
	{
		Name:    "machine.ports",
		Type:    List,
		Example: "8080:80",
		Does: "Published ports, separated by commas: `HOST:MACHINE`, `0:MACHINE` for a free port, " +
			"`FIRST-LAST:MACHINE` for the first free one of a range, " +
			"`ADDRESS:HOST:MACHINE`. A cloud opens the port of the machine, unless the address is a loopback one.",
	},
	{
		Name:    "machine.volumes",
		Type:    List,
		Example: "data:/var/lib/mysql",
		Does: "Folders that outlive the machine, separated by commas: `NAME:FOLDER`. " +
			"The next machine at its path finds them again.",
	},
	VolumeSize,
}

// VolumeSize is the one key of Machine that the target of a cloud can also have.
var VolumeSize = Key{
	Name:    "machine.volume-size.<NAME>",
	Type:    Size,
	Default: "10",
	Example: "20",
	Does:    "The size of a new volume of `machine.volumes` in a cloud, in GB. The target of the cloud overrides the model.",
}

// NamedTwice returns the reason for a warning about a key of Machine whose other name is also set.
func NamedTwice(other string) diag.Phrase {
	return diag.Say("it is another name of %s, which is ignored then; keep one of them", other)
}

var (
	// packageNamePattern matches a Debian package (Debian Policy 5.6.7) with an optional architecture, version or
	// release, as apt accepts it.
	packageNamePattern = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9+.-]+(:[a-z0-9]+)?([=/][A-Za-z0-9.+:~-]+)?$`)
	// volumeNamePattern matches the names that engines accept for volumes. "/" and ":" have another meaning there.
	volumeNamePattern = regexp.MustCompile(`^[a-zA-Z0-9][a-zA-Z0-9_.-]*$`)
)

// checkDocker checks the properties of a Docker target, except for the ports, which model.ParsePublishedPort parses.
func checkDocker(c *checker) {
	const run, env = "docker.option.run.", "docker.option.env."
	const endpoint = "docker.endpoint"
	if _, address, _ := strings.Cut(c.value(endpoint), "://"); c.hasValue(endpoint) && address == "" {
		// This is only a warning, because DOCKER_HOST is tried next.
		c.addDoubtful(endpoint, diag.Say("it must start with unix://, tcp:// or ssh://"))
	}

	checkMachine(c)

	for _, key := range c.keysWithPrefix(run) {
		_, err := ParseOption(key[len(run):], c.properties[key])
		c.addParseError(key, err)
	}

	for _, key := range c.keysWithPrefix(env) {
		if strings.ContainsAny(key, "=\x00 ") || strings.Contains(c.properties[key], "\x00") {
			c.addInvalid(key, diag.Say("it is not a valid environment variable"))
		}
	}
}

// checkMachine checks the packages and volumes of a machine, and warns about keys that are set under both of their
// names.
func checkMachine(c *checker) {
	for _, key := range []string{"machine.packages", "docker.packages"} {
		for _, name := range Items(c.value(key)) {
			c.addParseError(key, CheckPackage(name))
		}
	}

	for _, key := range []string{"machine.volumes", "docker.volumes"} {
		for _, item := range Items(c.value(key)) {
			_, _, err := ParseVolume(item)
			c.addParseError(key, err)
		}
	}

	for _, name := range []string{"packages", "ports", "volumes"} {
		if _, neutral := c.properties["machine."+name]; neutral && c.hasValue("docker."+name) {
			c.addDoubtful("machine."+name, NamedTwice("docker."+name), "docker."+name)
		}
	}
}

// VolumeNames returns the names in a value of machine.volumes.
func VolumeNames(list string) (names []string) {
	for _, item := range Items(list) {
		if name, _, err := ParseVolume(item); err == nil && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// ParseVolume parses an item of machine.volumes.
func ParseVolume(text string) (name, folder string, err error) {
	name, folder, _ = strings.Cut(text, ":")
	if !volumeNamePattern.MatchString(name) || !path.IsAbs(folder) || path.Clean(folder) != folder || folder == "/" ||
		strings.ContainsAny(folder, ":,") {
		return "", "", syntaxError("NAME:FOLDER", "data:/var/lib/mysql", text)
	}
	return name, folder, nil
}

// CheckPackage returns an error if an item of machine.packages is not a package name, because apt might take it for an
// option.
func CheckPackage(name string) error {
	if packageNamePattern.MatchString(name) {
		return nil
	}
	return reasonError(diag.Say("it must contain names of Debian packages such as python3, not %s",
		strconv.Quote(name)))
}

// ParseVolumeSize parses the size of a volume, in GB.
func ParseVolumeSize(text string) (int, error) {
	gb, err := strconv.Atoi(strings.TrimSpace(text))
	if err != nil || gb < 1 {
		return 0, syntaxError("GB", "20", text)
	}
	return gb, nil
}

// defaultVolumeSize is the size of a volume in GB if neither the model nor the target sets it.
const defaultVolumeSize = 10

// Volume is a folder of a machine whose content should outlive the machine.
type Volume struct {
	Name, Folder string
	GB           int
}

// VolumeSizeIn returns the size in GB that properties give to the volume with a name.
func VolumeSizeIn(p map[string]string, name string) int {
	gb, err := ParseVolumeSize(p["machine.volume-size."+name])
	if err != nil {
		return defaultVolumeSize
	}

	return gb
}

// VolumesOf returns the valid volumes in the property machine.volumes, with their sizes.
func VolumesOf(p map[string]string) (list []Volume) {
	for _, item := range Items(p["machine.volumes"]) {
		name, folder, err := ParseVolume(item)
		if err != nil {
			continue
		}

		list = append(list, Volume{name, folder, VolumeSizeIn(p, name)})
	}

	return list
}
