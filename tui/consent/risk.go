package consent

import (
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/tui/live"
)

// Risk is what a step can do to an environment.
type Risk int

// The risks, in ascending order.
const (
	Reads    Risk = iota // the step needs no confirmation
	Changes              // the user must answer yes
	Disrupts             // the step may stop something that runs, so the user must type the name of the environment
)

// RiskOf returns the highest risk of some steps.
func RiskOf(v *live.View, steps ...scenario.Step) Risk {
	highest := Reads
	for _, s := range steps {
		highest = max(highest, riskOf(s, v))
	}
	return highest
}

// riskOf returns the risk of a step. Unknown steps have the highest risk.
func riskOf(step scenario.Step, v *live.View) Risk {
	switch s := step.(type) {
	case scenario.Break:
		switch s.Fault.(type) {
		case fault.Heal, fault.StartBroker:
			return Changes
		}
	case scenario.Do:
		switch op := s.Op.(type) {
		case manager.Ping, manager.GatherLogs:
			return Reads
		case manager.DeployAndStart, manager.Add, manager.Replicate, manager.Describe, manager.Resync,
			manager.Recheck, manager.SetLogLevel, manager.PauseRollout:
			return Changes
		case manager.Request:
			if now, _ := v.Status(op.Path); op.State == lifecycle.DeployedStarted ||
				now.State == lifecycle.NotDeployed {
				return Changes
			}
		case manager.SetRule: // a rule that may run its commands can remove machines
			if op.Do == manager.Freeze || op.Do == manager.Observe || op.Do == manager.Hold {
				return Changes
			}
		}
	}

	return Disrupts
}

// Effects lists what a step affects: the instances whose state it changes, or the instructions of its command.
func Effects(v *live.View, step scenario.Step) []i18n.Text {
	do, _ := step.(scenario.Do)
	if top, ok := Undeployed(do.Op); ok {
		return Losses(v, top)
	}

	started := func(s manager.Status) bool { return s.State == lifecycle.DeployedStarted }
	stops := func(s manager.Status) bool { return started(s) && !s.Machine }
	switch op := do.Op.(type) {
	case manager.DeployAndStart:
		return indentNames(pathsBelow(v, op.Path, func(s manager.Status) bool { return !started(s) }))
	case manager.StopAll:
		return indentNames(pathsBelow(v, op.Path, stops))
	case manager.Request:
		if op.State == lifecycle.DeployedStopped {
			return indentNames(slices.DeleteFunc(pathsBelow(v, op.Path, stops),
				func(p string) bool { return p == op.Path }))
		}
	case manager.RunCommand:
		return indentNames(commandInstructions(v, op.Command))
	}

	return nil
}

// Undeployed returns the path that an operation undeploys, or "" if it undeploys everything. ok is false for other
// operations.
func Undeployed(op manager.Op) (path string, ok bool) {
	switch op := op.(type) {
	case manager.UndeployAll:
		return op.Path, true
	case manager.Request:
		return op.Path, op.State == lifecycle.NotDeployed
	}
	return "", false
}

// pathsBelow returns the paths of the matching instances at or below top. An empty top stands for the whole
// application.
func pathsBelow(v *live.View, top string, match func(manager.Status) bool) (paths []string) {
	for _, s := range v.Statuses {
		if strings.HasPrefix(s.Path+"/", top+"/") && match(s) {
			paths = append(paths, s.Path)
		}
	}
	return paths
}

// commandInstructions returns the lines of a deployed command, without comments.
func commandInstructions(v *live.View, command string) (lines []string) {
	for _, s := range v.Automation.Scripts {
		if path.Base(s.Name) != command+".commands" {
			continue
		}

		for line := range strings.Lines(s.Text) {
			line = strings.TrimSpace(line)
			if line != "" && line[0] != '#' {
				lines = append(lines, line)
			}
		}
	}

	return lines
}

// Destruction lists what is removed together with a deployment, and what remains.
func Destruction(v *live.View) []i18n.Text {
	lines := Losses(v, "")
	var keep []string
	for _, s := range v.Statuses {
		if v.Machines[s.Path].KeepsVolume {
			keep = append(keep, s.Path)
		}
	}

	switch {
	case v.CloudServer:
		return append([]i18n.Text{
			"Its server in the cloud is removed.", "The volume with its data stays, and costs until v removes it.",
		}, lines...)
	case keep == nil:
		return lines
	case len(v.Waiting().Billed) > 0:
		return append(lines, i18n.Textf("The volumes of %s stay, and cost until v removes them.", api.Few(keep)))
	}

	return append(lines, i18n.Textf("The volumes of %s stay, until v in Deploy removes them.", api.Few(keep)))
}

// Losses lists what would be lost by removing an instance, or the whole lab if path is "". It lists machines, or
// instances if no machine is affected.
func Losses(v *live.View, path string) []i18n.Text {
	var machines, others []string
	for _, s := range v.Statuses {
		switch {
		case s.State == lifecycle.NotDeployed, s.Path != path && !strings.HasPrefix(s.Path, path+"/"):
		case s.Machine:
			machines = append(machines, s.Path)
		default:
			others = append(others, s.Path)
		}
	}

	removed := i18n.Plural(len(machines), "%d machine will be removed", "%d machines will be removed")
	ends := indentNames(machines)
	text := i18n.Textf("%s, with %s:",
		removed, i18n.Plural(len(others), "%d instance", "%d instances"))
	switch {
	case len(machines) == 0:
		ends = indentNames(others)
		text = i18n.Plural(len(others), "%d instance ends:", "%d instances end:")
	case len(others) == 0:
		text = i18n.Plural(len(machines), "%d machine will be removed:", "%d machines will be removed:")
	}

	if len(ends) == 0 {
		return []i18n.Text{"No machine runs."}
	}

	const limit = 8
	if more := len(ends) - limit; more > 1 {
		ends = append(ends[:limit], i18n.Textf("  %d more", more))
	}

	return append([]i18n.Text{text}, ends...)
}

func indentNames(names []string) (lines []i18n.Text) {
	for _, name := range names {
		lines = append(lines, i18n.Raw("  "+name))
	}
	return lines
}
