package targetkeys

import (
	"path"
	"regexp"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model/diag"
)

var docker = Handler{
	Name: "docker", Does: "Machines are containers of a Docker engine.",
	rules: dockerRules,
	Keys: []Key{
		{Name: "docker.endpoint", Example: "unix:///var/run/docker.sock", Does: "The address of the engine: `unix://`, `tcp://` or `ssh://`. Without it, the engine that the `docker` command uses."},
		{Name: "docker.image", Example: "debian:bookworm-slim", Does: "The image of the containers, by its id or its tag. Without it, a small Debian."},
		{Name: "docker.packages", Type: Words, Example: "python3", Does: "Debian packages that the machine needs, separated by commas. They are installed into its image once."},
		{Name: "docker.ports", Example: "8080:80", Type: List, Does: "Ports of the machine that the host publishes, separated by commas: `HOST:CONTAINER`, `0:CONTAINER` for a free port, `ADDRESS:HOST:CONTAINER`."},
		{Name: "docker.volumes", Example: "data:/var/lib/mysql", Type: List, Does: "Folders that outlive the machine, separated by commas: `NAME:FOLDER`. The next machine at its path finds them again."},
		{Name: "docker.network", Example: "lab", Default: "bridge", Does: "The network that the containers join."},
		{Name: "docker.generate.image", Default: "false", Example: "true", Values: yesNo, Does: "Whether an image that the engine lacks is made of a small Debian instead of being pulled."},
		{Name: "docker.option.run.<option>", Type: Prose, Example: "512m", Does: "An option of `docker run`: `docker.option.run.memory = 512m`."},
		{Name: "docker.option.env.<NAME>", Type: Prose, Example: "value", Does: "A variable of the agent's environment, which its recipes inherit."},
		{Name: "docker.agent", Example: "/usr/local/bin/roboconf-agent", Type: Path, Does: "The program of this host that is the agent. Without it, the image must start one."},
		{Name: "docker.agent.args", Type: Prose, Example: "--verbose", Does: "Arguments of the agent, separated by spaces."},
		{Name: "docker.recipes", Default: "run", Values: []string{"run", "pretend"}, Does: "Whether recipes really run in the container, or are simulated."},
	},
}

var (
	// packageName matches a Debian package (Debian Policy 5.6.7) with an optional architecture, version or release, as
	// apt accepts it.
	packageName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9+.-]+(:[a-z0-9]+)?([=/][A-Za-z0-9.+:~-]+)?$`)
	// dockerVolume matches the names that engines accept for volumes. "/" and ":" have another meaning there.
	dockerVolume = regexp.MustCompile(`^[a-zA-Z0-9][a-zA-Z0-9_.-]*$`)
)

// dockerRules leaves out docker.ports, which model.ParsePublishedPort parses.
func dockerRules(t *target) {
	const packages, volumes, run, env = "docker.packages", "docker.volumes", "docker.option.run.", "docker.option.env."
	const endpoint = "docker.endpoint"
	if _, address, _ := strings.Cut(t.text(endpoint), "://"); t.has(endpoint) && address == "" {
		t.doubt(endpoint, diag.Say("it must start with unix://, tcp:// or ssh://")) // DOCKER_HOST is tried next
	}
	for _, name := range Items(t.text(packages)) {
		if !packageName.MatchString(name) { // apt would interpret it as an option
			t.refuse(packages, diag.Say("it must contain names of Debian packages such as python3, not %s",
				strconv.Quote(name)))
		}
	}
	for _, item := range Items(t.text(volumes)) {
		_, _, err := ParseVolume(item)
		t.parsed(volumes, err)
	}
	for _, key := range t.family(run) {
		_, err := ParseOption(key[len(run):], t.properties[key])
		t.parsed(key, err)
	}
	for _, key := range t.family(env) {
		if strings.ContainsAny(key, "=\x00 ") || strings.Contains(t.properties[key], "\x00") {
			t.refuse(key, diag.Say("it is not a valid environment variable"))
		}
	}
}

// ParseVolume parses an item of docker.volumes.
func ParseVolume(text string) (name, folder string, err error) {
	name, folder, _ = strings.Cut(text, ":")
	if !dockerVolume.MatchString(name) || !path.IsAbs(folder) || path.Clean(folder) != folder || folder == "/" ||
		strings.ContainsAny(folder, ":,") {
		return "", "", notOfForm("NAME:FOLDER", "data:/var/lib/mysql", text)
	}
	return name, folder, nil
}
