package cluster

import (
	"cmp"
	_ "embed"
	"fmt"
	"maps"
	"math"
	"net"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secretenv"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agentd/pid1"
	"github.com/roboconf/workbench/runtime/plugin/program"
	"github.com/roboconf/workbench/runtime/target"
)

// The properties of both engines, see targetkeys.Cluster.
const (
	ImageKey    = "engine.image"
	CPUsKey     = "engine.cpus"
	MemoryKey   = "engine.memory"
	LabelPrefix = "engine.label."
)

// The properties that the platform adds, besides target.ManagerAddress, target.PortsKey and target.VolumesKey.
const (
	// AgentsKey lists the agents that the manager serves as PROCESSOR=DIGEST, where PROCESSOR is the output of uname
	// -m.
	AgentsKey = "engine.agents"
	// ServiceKey names the machines that can answer the same requests. ReplicasKey names the machines that should be
	// on different nodes. Without them, a machine has no replicas.
	ServiceKey  = "engine.service"
	ReplicasKey = "engine.replicas"
	// VariablePrefix is the prefix of the keys that set environment variables, which recipes inherit.
	VariablePrefix = "engine.env."
)

const (
	// StockImage is the image of machines for which none is named.
	StockImage = "debian:bookworm-slim"
	// SettingsFile is where a machine must have Workload.Settings, readable by root only.
	SettingsFile = "/etc/roboconf-agent/user-data"
	// Grace is the time from SIGTERM to SIGKILL. It is longer than the agents' setting "drain".
	Grace = 70 * time.Second
)

// bootScript is process 1 of a machine. It has no double dollar sign, which Kubernetes would reduce to one.
//
//go:embed boot.sh
var bootScript string

// Workload is the container of one machine. It runs as root.
type Workload struct {
	Image string
	// Command replaces the entry point. It names the agent of the current manager, so a difference does not count as
	// drift. It keeps running while there is no manager.
	Command  []string
	Settings string // the engine stores them as a secret, mounted at SettingsFile
	Ports    []model.PublishedPort
	Volumes  []Volume
	MilliCPU int64             // both the reservation and the limit; 0 for none
	Memory   int64             // like MilliCPU, in bytes
	Labels   map[string]string // the user's labels
	Names    []string          // see NamesKey
	Service  string            // see ServiceKey
	Replicas string            // see ReplicasKey
	Program  *Program          // nil unless Image is the image of a component

	Readiness   string // follows Settings in the secret
	VolumeUsers VolumeUsers
}

// WorkloadOf returns the container of a machine.
func WorkloadOf(s target.Spec) (w Workload, err error) {
	p := s.Properties
	host, port, _ := net.SplitHostPort(p[target.ManagerAddress]) // a plan may not know it yet
	w = Workload{
		Image:    cmp.Or(p[ImageKey], StockImage),
		Command:  []string{"bash", "--norc", "-c", bootScript, "roboconf", host, port, p[AgentsKey], SettingsFile},
		Settings: settingsText(s),
		Volumes:  volumesOf(p),
		Labels:   WithoutPrefix(p, LabelPrefix),
		Names:    targetkeys.Items(p[NamesKey]),
		Service:  cmp.Or(p[ServiceKey], path.Base(s.Key.Scope)),
		Replicas: cmp.Or(p[ReplicasKey], path.Base(s.Key.Scope)),

		VolumeUsers: volumeUsersOf(p),
	}

	w.configureProgram(p, host, port)
	w.Readiness = readinessText(s, w.Program)

	for _, item := range targetkeys.Items(p[target.PortsKey]) {
		published, err := model.ParsePublishedPort(item)
		if err != nil {
			return w, invalid(s, target.PortsKey, i18n.Errorf("%s %w", item, err))
		}
		w.Ports = append(w.Ports, published)
	}

	if text := p[MemoryKey]; text != "" {
		w.Memory, err = targetkeys.ParseMemory(text)
		if err != nil {
			return w, invalid(s, MemoryKey, err)
		}
	}

	cpus, err := strconv.ParseFloat(cmp.Or(p[CPUsKey], "0"), 64)
	if err != nil || math.IsNaN(cpus) || cpus < 0 || cpus > 1e6 {
		return w, invalid(s, CPUsKey, i18n.Errorf("it must be a number such as 0.5, not %q", p[CPUsKey]))
	}

	w.MilliCPU = int64(math.Round(cpus * 1000))
	return w, nil
}

func invalid(s target.Spec, key string, err error) error {
	return &target.Error{
		Op:     i18n.Key("describe the machine"),
		Target: s.Properties["handler"],
		Scope:  s.Key.Scope,
		Class:  target.Invalid,
		Err:    i18n.Errorf("%s: %w", key, err),
	}
}

// settingsText returns the user data, with the environment variables as comments that process 1 reads. The variables
// are passed this way because they may be secrets.
func settingsText(s target.Spec) string {
	variables := WithoutPrefix(s.Properties, VariablePrefix)
	scope := s.Key.Scope
	if IsSuccessor(s) {
		scope = s.SurgeOf
		variables[program.SucceedsVariable] = scope
	}

	words := strings.NewReplacer("<application-name>", s.Key.App, "<scoped-instance-path>", scope)
	for name, value := range variables {
		variables[name] = words.Replace(value)
	}

	secretenv.Mark(variables, s.Secrets)
	lines := []string{strings.TrimSuffix(s.UserData, "\n"), "agent.ends-with-machine = true"}
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		lines = append(lines, pid1.VariableLine(name, variables[name]))
	}

	return strings.Join(lines, "\n") + "\n"
}

// ReadinessPort is open while the agent of a machine says that its programs are ready.
const ReadinessPort = 28569

// readinessText returns the lines of the user data for ReadinessPort. A temporary replica of an image is not in the DNS,
// but tells its callers the names of its original once it is ready.
func readinessText(s target.Spec, p *Program) string {
	text := fmt.Sprintf("agent.readiness-port = %d\n", ReadinessPort)
	if p == nil {
		return text
	}

	names := append([]string{path.Base(cmp.Or(s.SurgeOf, s.Key.Scope))}, p.Aliases...)
	names = slices.DeleteFunc(names, func(name string) bool { return !IsHostName(name) })
	slices.Sort(names)

	return text + "agent.host-names = " + strings.Join(slices.Compact(names), " ") + "\n"
}

// WithoutPrefix returns the properties whose keys have a prefix, with that prefix removed.
func WithoutPrefix(properties map[string]string, prefix string) map[string]string {
	found := map[string]string{}
	for key, value := range properties {
		if name, ok := strings.CutPrefix(key, prefix); ok && name != "" {
			found[name] = value
		}
	}
	return found
}
