package pane

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/theme"
)

// RestartInTurn is an intent that restarts the replicas of a service one at a time. Each replica is restarted when the
// previous one works again.
type RestartInTurn struct {
	Service string
	Paths   []string
	Omitted []string // replicas whose state does not allow a restart
}

// serviceIntents returns the intents that act on all replicas of the service, by the name of their action. They replace
// the intents for a single instance. The result is nil if the target is not a service.
func (t Target) serviceIntents() map[string]Intent {
	if t.Service == nil || t.View == nil || len(t.Service.Copies) == 0 {
		return nil
	}

	ops := map[string][]manager.Op{}
	isReplica := map[string]bool{} // true for a replica, false for its parts
	for _, c := range t.Service.Copies {
		isReplica[c.Path] = true
		for _, part := range c.Parts {
			isReplica[part] = false
		}
	}

	var broken, working, omitted []string
	var machine manager.Status // the machine of s, because parents precede their children
	for _, s := range t.View.Statuses {
		request := func(name string, off i18n.Text, state lifecycle.State) {
			if off == "" {
				ops[name] = append(ops[name], manager.Request{Path: s.Path, State: state})
			}
		}

		if s.Machine {
			machine = s
		} else if isRoot, isMember := isReplica[s.Path]; isRoot || (isMember && !s.Job) {
			// Jobs on a replica are left out, because one of them may restore a backup.
			request("start", explain.NotStartable(s.State), lifecycle.DeployedStarted)
		}

		if !isReplica[s.Path] {
			continue
		}

		request("stop", explain.NotStoppable(s.State, false), lifecycle.DeployedStopped)
		request("undeploy", explain.NotDeployed(s.State), lifecycle.NotDeployed)

		deploy := manager.DeployAndStart{Path: s.Path}
		if machine.State == lifecycle.NotDeployed {
			deploy.Path = t.View.MachineOf(s.Path)
		}

		ops["deploy"] = append(ops["deploy"], deploy)

		if IsWorking(s) {
			working = append(working, s.Path)
		} else if RecipeFailed(s) && s.State != lifecycle.NotDeployed {
			broken = append(broken, s.Path)
		} else {
			omitted = append(omitted, s.Path)
		}
	}

	return t.intentsForOps(ops, slices.Concat(broken, working), omitted)
}

// intentsForOps turns the operations of each action into one intent, and adds the intents that restart the service and
// show its logs.
func (t Target) intentsForOps(ops map[string][]manager.Op, restarted, omitted []string) map[string]Intent {
	intents := map[string]Intent{}
	hasSeveralReplicas := len(restarted) > 1 || (len(restarted) == 1 && omitted != nil)
	if hasSeveralReplicas {
		intents["restart"] = RestartInTurn{t.Service.Name, restarted, omitted}
	} else if len(restarted) == 1 {
		ops["restart"] = []manager.Op{manager.Restart{Path: restarted[0]}}
	}

	for name, list := range ops {
		intents[name] = OperateAll{list}
		if len(list) == 1 {
			intents[name] = Operate{list[0]}
		}
	}

	if t.whyNoLogs() == "" {
		intents["log"] = t.serviceLog()
	}

	return intents
}

// serviceLog returns the intent that shows the logs of the service. While a rollout waits for a new replica, it shows
// only that one, because the requests and old errors of the other replicas would hide why it does not get ready.
func (t Target) serviceLog() ReadLog {
	if t.View.Rollout.Open() {
		for _, s := range t.View.Statuses {
			if s.Component == t.Service.Component && s.State == lifecycle.Starting {
				return ReadLog{Path: s.Path}
			}
		}
	}

	return ReadLog{Path: t.Service.Copies[0].Path, Service: true}
}

// BuildOf returns the state of the build of an instance, or the age of its image. It returns "" if the component is not
// built from source.
func BuildOf(snap *workspace.Snapshot, v *live.View, path, component string) (i18n.Text, theme.Role) {
	switch v.Builds[component] {
	case live.Building:
		return "[[build]]building", theme.StateMoving
	case live.BuildFailed:
		return "[[build]]build failed", theme.StateProblem
	}

	if snap == nil || snap.Result.Images[component] == nil ||
		snap.Result.Images[component].Values[image.KeyBuild] == "" {
		return "", theme.Muted
	}

	built := v.Machines[v.MachineOf(path)].Built
	switch age := v.Time.Sub(built); {
	case built.IsZero():
		return i18n.Raw("-"), theme.Muted
	case age < time.Hour:
		return i18n.Textf("%dm ago", max(int(age.Minutes()), 0)), theme.Muted
	case age < 48*time.Hour:
		return i18n.Textf("%dh ago", int(age.Hours())), theme.Muted
	default:
		return i18n.Textf("%dd ago", int(age.Hours()/24)), theme.Muted
	}
}
