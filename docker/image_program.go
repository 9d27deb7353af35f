package docker

import (
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/agentd/pid1"
	"github.com/roboconf/workbench/runtime/plugin/program"
)

// The agent, its keeper and process 1 run in the container of a program. These shares are added to the limits of the
// container for them. They include a helper for roboconf exec.
const (
	agentMemoryShare  = 32 << 20
	agentProcessShare = 48 // Threads count too.
)

// These durations configure the health check of the engine, which only asks for the verdict of the agent.
const (
	engineHealthInterval = 5 * time.Second
	// dependenciesWait extends the start period, because the container starts before the dependencies of its program.
	dependenciesWait = 5 * time.Minute
)

// imageProgram returns the program that the machine runs, or the zero value if it is not known.
func (s machineSettings) imageProgram() program.Program {
	for _, name := range slices.Sorted(maps.Keys(s.env)) {
		if strings.HasPrefix(name, program.VariablePrefix) {
			p, _ := program.Decode(s.env[name]) // The agent reports the error.
			return p
		}
	}

	return program.Program{}
}

// adaptToProgram changes the request for a machine so that its program gets what it would get without an agent, and so
// that the tools of the engine see its variables, its health and its output.
func (s machineSettings) adaptToProgram(o *client.ContainerCreateOptions) {
	p := s.imageProgram()
	c := o.Config
	host := o.HostConfig

	host.CapDrop = slices.Concat(host.CapDrop, s.droppedCapabilities)
	c.Env = append(c.Env, addAgentShare(&host.Resources)...)
	c.Env = append(c.Env, program.OutputVariable+"=true")

	if c.Labels[labelSurgeOf] == "" { // A proxy must not find a replica that is not known to work.
		c.Env = append(c.Env, publicVariables(p, s.env)...)
	}

	if p.Health != nil {
		// An earlier agent refuses a session that it does not know. With a new flag, it would start a second agent.
		helper := execwire.Request{Mode: execwire.Health, Path: "/"}.Command()
		helper[0] = s.agentPathInMachine()

		c.Healthcheck = &container.HealthConfig{
			Test:        append([]string{"CMD"}, helper...),
			Interval:    engineHealthInterval,
			StartPeriod: p.Health.StartPeriod + dependenciesWait,
		}
	}

	// The agent ends with process 1. It must come back to start the program again, or to report its exit.
	if p.ProcessOne {
		host.RestartPolicy = container.RestartPolicy{Name: container.RestartPolicyUnlessStopped}
	}
}

// addAgentShare raises the limits of a container by the share of the agent. It returns the variables that tell the
// agent the original limits.
func addAgentShare(limits *container.Resources) (env []string) {
	if limits.Memory > 0 {
		env = append(env, pid1.MemoryLimitVariable+"="+strconv.FormatFloat(float64(limits.Memory)/(1<<20), 'f', -1, 64)+"m")
		limits.Memory += agentMemoryShare

		if limits.MemorySwap > 0 { // It includes the memory.
			limits.MemorySwap += agentMemoryShare
		}
	}

	if limit := limits.PidsLimit; limit != nil && *limit > 0 {
		env = append(env, pid1.ProcessLimitVariable+"="+strconv.FormatInt(*limit, 10))
		limits.PidsLimit = new(*limit + agentProcessShare)
	}

	return env
}

// affectsAgent matches the names of variables that would change what the agent or its scripts do.
var affectsAgent = regexp.MustCompile(`(?i)^(?:(?:ROBOCONF|AGENT|LD|SSL_CERT|XDG)_.*|.*_PROXY|` +
	`GO(?:DEBUG|GC|MAXPROCS|MEMLIMIT|TRACEBACK)|PATH|HOME|HOSTNAME|TMPDIR|ENV|BASH_ENV)$`)

// publicVariables returns the variables of a program that its container shows, such as VIRTUAL_HOST. It leaves out
// secrets, values that only the agent can complete, and the names in taken.
func publicVariables(p program.Program, taken map[string]string) []string {
	return slices.DeleteFunc(slices.Clone(p.Env), func(variable string) bool {
		name, value, _ := strings.Cut(variable, "=")
		_, isTaken := taken[name]

		address, err := url.Parse(value)
		hasPassword := err == nil && address.User != nil
		hasSecret := slices.ContainsFunc(p.Secrets, func(text string) bool { return strings.Contains(value, text) })

		return isTaken || affectsAgent.MatchString(name) || strings.Contains(value, "{{") ||
			secret.IsName(name) || hasPassword || hasSecret
	})
}

// lacksFileAccess reports whether the agent cannot read a private file of another user, such as mounted user data.
func (s machineSettings) lacksFileAccess() bool {
	dropped, _ := image.ParseCapabilities(s.droppedCapabilities...) // The engine refuses unknown names.
	needed, _ := image.ParseCapabilities("DAC_OVERRIDE")

	return dropped&needed != 0
}

// canRunMountedAgent reports whether the container may execute the agent's file as it is on this host. Otherwise it
// needs a copy.
func (s machineSettings) canRunMountedAgent() bool {
	return !s.lacksFileAccess() || isExecutableByAll(s.agent)
}

// containerVariable returns the value of a variable in the configuration of the container, or "".
func (c machineContainer) containerVariable(name string) string {
	if c.Config == nil {
		return ""
	}

	for _, variable := range c.Config.Env {
		if value, found := strings.CutPrefix(variable, name+"="); found {
			return value
		}
	}

	return ""
}
