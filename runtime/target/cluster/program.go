package cluster

import (
	"cmp"
	"regexp"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agentd/pid1"
	"github.com/roboconf/workbench/runtime/target"
)

// The properties that the platform adds for applications with images.
const (
	// NamesKey lists the names by which the other machines of the application reach a machine.
	NamesKey = "engine.names"

	programPrefix = "engine.program."
	// ProgramImageKey is the image that a machine runs unchanged. ImageKey is then the image of its Installer.
	ProgramImageKey = programPrefix + "image"
	// ProgramBuiltKey is set if that image was built, and is pushed only after the plan.
	ProgramBuiltKey    = programPrefix + "built"
	ProgramAliasesKey  = programPrefix + "aliases"
	ProgramHostnameKey = programPrefix + "hostname"
	ProgramPlatformKey = programPrefix + "platform"
	ProgramLabelPrefix = programPrefix + "label."
)

// FromPlatform reports whether the platform adds a property, so that a handler does not report it as unknown.
func FromPlatform(key string) bool {
	return key == AgentsKey || key == target.ManagerAddress || key == NamesKey ||
		key == ServiceKey || key == ReplicasKey ||
		strings.HasPrefix(key, VariablePrefix) || strings.HasPrefix(key, programPrefix)
}

// AgentFolder is where a machine with a Program and its Installer must mount the same volume. No image has that folder.
const AgentFolder = "/.roboconf"

const (
	agentFile    = AgentFolder + "/roboconf-agent"
	downloadFile = AgentFolder + "/download"
)

// Program describes the image of a component, which a machine runs unchanged. Process 1 is the agent, because the image
// may have no shell.
type Program struct {
	Built            bool     // see ProgramBuiltKey
	Aliases          []string // the entries of Workload.Names that the recipe asks for
	Hostname         string   // "" if the recipe names none
	OS, Architecture string   // GOOS and GOARCH values; "" for any
	Labels           map[string]string
	Installer        Installer
}

// Installer is a container that fetches the agent from the manager into AgentFolder.
type Installer struct {
	Image string
	// Command exits with code 0 when the agent is in place. If it gets further arguments, it then executes them as a
	// program.
	Command []string
}

// Environ returns the variables of process 1 of a machine with a Program, as NAME=VALUE. They have no secret.
func Environ() []string {
	return []string{
		pid1.Variable + "=1", pid1.SettingsVariable + "=" + SettingsFile, "ROBOCONF_AGENT_DATA=/var/lib/roboconf-agent",
	}
}

// installScript returns the part of boot.sh that downloads the agent, followed by lines that rename the download. That
// way no machine runs an incomplete file.
func installScript() string {
	_, body, _ := strings.Cut(bootScript, "\nhost=")
	fetch, _, _ := strings.Cut(body, "\nvariables=(")
	return "host=" + fetch + "\nmv -f \"$program\" \"$6\" || exit\nshift 6\ntest $# = 0 || run \"$@\"\n"
}

// configureProgram makes a workload run the image of a component, if the properties name one.
func (w *Workload) configureProgram(p map[string]string, host, port string) {
	if p[ProgramImageKey] == "" {
		return
	}

	system, processor, _ := strings.Cut(strings.ToLower(p[ProgramPlatformKey]), "/")
	processor, _, _ = strings.Cut(processor, "/")
	w.Program = &Program{
		Built:        p[ProgramBuiltKey] != "",
		Aliases:      targetkeys.Items(p[ProgramAliasesKey]),
		Hostname:     p[ProgramHostnameKey],
		OS:           system,
		Architecture: cmp.Or(map[string]string{"x86_64": "amd64", "aarch64": "arm64"}[processor], processor),
		Labels:       WithoutPrefix(p, ProgramLabelPrefix),
		Installer: Installer{w.Image, []string{
			"bash", "--norc", "-c", installScript(), "roboconf", host, port, p[AgentsKey], "", downloadFile, agentFile,
		}},
	}

	w.Image = p[ProgramImageKey]
	w.Command = []string{agentFile}
}

// AgentCommand returns the command that runs the agent of a machine with a Program in a mode without frames.
func AgentCommand(mode execwire.Mode, args ...string) []string {
	command := execwire.Request{Mode: mode, Path: "/", Args: args}.Command()
	command[0] = agentFile

	return command
}

// IsSuccessor reports whether a machine is a temporary replica whose container will become that of its original.
func IsSuccessor(s target.Spec) bool {
	label := strings.TrimPrefix(model.DockerSuccessor, model.DockerLabelPrefix)
	return s.SurgeOf != "" && s.Properties[ProgramLabelPrefix+label] == s.Key.Scope
}

// Shell returns the command of a shell on a machine, which may run the image of a component.
func Shell(runsImage bool) []string {
	if runsImage {
		return []string{"sh"}
	}
	return []string{"bash"}
}

var hostNamePattern = regexp.MustCompile(`^\w[\w.-]{0,62}$`)

// IsHostName reports whether a name is valid as a host name and in DNS lookups. The name of an instance may not be,
// because it can contain spaces.
func IsHostName(name string) bool { return hostNamePattern.MatchString(name) }

// ImageOf returns the image that the properties of a machine name, or "" for the default.
func ImageOf(properties map[string]string) string {
	return cmp.Or(properties[ProgramImageKey], properties[ImageKey])
}

// RunsImage reports whether the platform has given a machine an image to run unchanged. A target never sets that key
// itself.
func RunsImage(properties map[string]string) bool { return properties[ProgramImageKey] != "" }
