package tui

import (
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
)

// risk is what a step can do to an environment.
type risk int

const (
	reads    risk = iota // it needs no confirmation
	changes              // it needs a yes
	disrupts             // it may stop something that runs, so it needs the name of the environment
)

// riskOf returns the risk of a step. Steps that it does not know have the highest one.
func riskOf(step scenario.Step, v *live.View) risk {
	switch s := step.(type) {
	case scenario.Break:
		switch s.Fault.(type) {
		case fault.Heal, fault.StartBroker:
			return changes
		}
	case scenario.Do:
		switch op := s.Op.(type) {
		case manager.Ping, manager.GatherLogs:
			return reads
		case manager.DeployAndStart, manager.Add, manager.Replicate, manager.Describe, manager.Resync,
			manager.Recheck, manager.SetLogLevel, manager.PauseRollout:
			return changes
		case manager.Request:
			if now, _ := v.Status(op.Path); op.State == lifecycle.DeployedStarted || now.State == lifecycle.NotDeployed {
				return changes
			}
		case manager.SetRule: // a rule that may run its commands can remove machines
			if op.Do == manager.Freeze || op.Do == manager.Observe || op.Do == manager.Hold {
				return changes
			}
		}
	}
	return disrupts
}

// inEnvironment reports whether the open run is an environment.
func (rs *runs) inEnvironment() bool { return rs.option.Environment != "" }

// confirmSteps calls then, which executes steps, once the user has given the confirmation that they need. All
// operations and faults that the user asks for pass through it.
func (rs *runs) confirmSteps(steps []scenario.Step, then func()) {
	v, highest := rs.run.View(), reads
	for _, s := range steps {
		highest = max(highest, riskOf(s, v))
	}
	if !rs.inEnvironment() || highest == reads {
		then()
		return
	}
	c := pane.Confirm{Title: "Do this in " + rs.option.where() + "?"}
	for _, s := range steps {
		c.Lines = append(append(c.Lines, s.String()), rs.effects(s, v)...)
	}
	if highest == disrupts {
		c.Name = rs.option.Environment
	}
	rs.confirm(c, then)
}

// askForServer asks the last question of the server once. It covers the requests whose risk the server rates higher.
func (rs *runs) askForServer() {
	if q := rs.run.View().Question; q != nil && q != rs.asked {
		rs.asked = q
		title := "Do this in " + rs.option.where() + "?"
		rs.confirm(pane.Confirm{Title: title, Lines: []string{q.Words}, Name: q.Name}, q.Retry)
	}
}

// confirm asks a question about the open run. The answer has no effect if that run has ended in the meantime. A dialog
// with a name accepts only that text, which goes to the server with the requests of then, and with no others.
func (rs *runs) confirm(c pane.Confirm, then func()) {
	run := rs.run
	c.Then = func() []pane.Intent {
		if rs.run != run {
			return nil
		}
		if run != nil {
			run.Confirm(c.Name)
			defer run.Confirm("")
		}
		then()
		return nil
	}
	rs.do(c)
}

// effects lists what a step affects: the instances whose state it changes, or the instructions of its command.
func (rs *runs) effects(step scenario.Step, v *live.View) []string {
	do, _ := step.(scenario.Do)
	if top, is := undeployed(do.Op); is {
		return rs.losses(top)
	}
	started := func(s manager.Status) bool { return s.State == lifecycle.DeployedStarted }
	stops := func(s manager.Status) bool { return started(s) && !s.Machine }
	switch op := do.Op.(type) {
	case manager.DeployAndStart:
		return indented(pathsBelow(v, op.Path, func(s manager.Status) bool { return !started(s) }))
	case manager.StopAll:
		return indented(pathsBelow(v, op.Path, stops))
	case manager.Request:
		if op.State == lifecycle.DeployedStopped {
			return indented(slices.DeleteFunc(pathsBelow(v, op.Path, stops), func(p string) bool { return p == op.Path }))
		}
	case manager.RunCommand:
		return indented(instructions(v, op.Command))
	}
	return nil
}

// undeployed returns the path that an operation undeploys, which is "" for everything; false for other operations.
func undeployed(op manager.Op) (path string, is bool) {
	switch op := op.(type) {
	case manager.UndeployAll:
		return op.Path, true
	case manager.Request:
		return op.Path, op.State == lifecycle.NotDeployed
	}
	return "", false
}

// pathsBelow returns the paths of the matching instances from top down; "" is above all.
func pathsBelow(v *live.View, top string, match func(manager.Status) bool) (paths []string) {
	for _, s := range v.Statuses {
		if strings.HasPrefix(s.Path+"/", top+"/") && match(s) {
			paths = append(paths, s.Path)
		}
	}
	return paths
}

// instructions returns the lines of a deployed command, without comments.
func instructions(v *live.View, command string) (lines []string) {
	for _, s := range v.Automation.Scripts {
		if path.Base(s.Name) != command+".commands" {
			continue
		}
		for line := range strings.Lines(s.Text) {
			if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
				lines = append(lines, line)
			}
		}
	}
	return lines
}

func indented(lines []string) []string {
	out := make([]string, len(lines))
	for i, line := range lines {
		out[i] = "  " + line
	}
	return out
}
