package model

import (
	"slices"
	"strings"
	"time"
)

// RunScript is the file of a recipe that can stand for the key run. Policy.Run is then this name.
const RunScript = "scripts/run.sh"

// RunImage is Policy.Run for the entry point and the command of an image.
const RunImage = "<image>"

// Ready is the check that tells whether a service is ready to serve requests.
type Ready struct {
	Kind ReadyKind `json:"kind,omitempty"`
	// Arg is the port of ReadyTCP ("" for the exported one), the path of ReadyHTTP, or the command of ReadyExec.
	Arg string `json:"arg,omitempty"`
}

// ReadyKind is a kind of check.
type ReadyKind string

// The kinds of checks.
const (
	// ReadyDefault means ReadyTCP if the instance exports a variable port. Otherwise the process must stay alive for a
	// moment.
	ReadyDefault ReadyKind = ""
	ReadyTCP     ReadyKind = "tcp"
	ReadyHTTP    ReadyKind = "http"
	ReadyExec    ReadyKind = "exec"
	ReadyNone    ReadyKind = "none" // ready as soon as the process exists
)

// Service reports whether the agent keeps a process running for each instance.
func (p Policy) Service() bool { return p.Run != "" }

// ServicePolicy holds the defaults of a service, which is restarted without limit.
var ServicePolicy = Policy{Retries: Unlimited, Delay: 250 * time.Millisecond}

// RunsServices reports whether the components of an installer can have a service.
func RunsServices(installer string) bool {
	return strings.EqualFold(installer, "script")
}

// BuiltinInstallers returns the installers of the program: the plug-ins, and the installer that marks a machine (PL-4).
func BuiltinInstallers() []string {
	return []string{"file", "logger", "puppet", "script", MachineInstaller}
}

// InstallerFile returns the name that the executable of an external installer has in a recipe (PL-66).
func InstallerFile(installer string) string { return "installers/" + strings.ToLower(installer) }

// Software returns the components that the graph allows on a machine, at any depth, without inner machines.
func (g *Graph) Software(machine *Component) []*Component {
	if machine == nil {
		return nil
	}

	seen := []*Component{machine}
	for i := 0; i < len(seen); i++ {
		for _, child := range g.Children(seen[i]) {
			if !g.IsMachine(child) && !slices.Contains(seen, child) {
				seen = append(seen, child)
			}
		}
	}

	return seen[1:]
}
