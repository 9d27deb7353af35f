// Package operation describes everything that a manager can be asked for: words, arguments, effect.
//
// Scenarios, roboconf do, the log of operations and the control socket read and write operations with its table.
package operation

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/roboconf/workbench/internal/codec/phrase"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// Table returns the table of operations. Its values are operations of the manager.
var Table = sync.OnceValue(func() *phrase.Table {
	return phrase.New(Kinds, slices.Concat(forms(), formsOfRollouts(), formsOfRules())...)
})

func forms() []phrase.Form {
	return []phrase.Form{
		{Text: "deploy all [{Path}]", Value: manager.DeployAndStart{}, Does: "deploy and start everything, or an instance and everything below it"},
		{Text: "start {Path}", Value: manager.Request{State: lifecycle.DeployedStarted}, Does: "deploy and start an instance"},
		{Text: "stop {Path}", Value: manager.Request{State: lifecycle.DeployedStopped}, Does: "stop an instance; deploy it if it is not deployed"},
		{Text: "stop all [{Path}]", Value: manager.StopAll{}, Does: "stop everything but machines, or everything from an instance down"},
		{Text: "undeploy {Path}", Value: manager.Request{State: lifecycle.NotDeployed}, Does: "undeploy an instance and everything below it"},
		{Text: "undeploy all [{Path}]", Value: manager.UndeployAll{}, Does: "undeploy everything, or everything from an instance down"},
		{Text: "undeploy at once [{Path}]", Value: manager.UndeployAll{Now: true}, Does: "the same, without draining or stopping first"},
		{Text: "undeploy software [{Path}]", Value: manager.UndeployAll{Software: true}, Does: "undeploy the software on machines, and keep the machines"},
		{Text: "request {State} {Path}", Value: manager.Request{}, Does: "request any state; states that cannot be requested are refused"},
		{Text: "cancel {ID:word} [{Path}]", Value: manager.Cancel{}, Does: "cancel what an operation has not finished"},
		{Text: "resync", Value: manager.Resync{}, Does: "every agent publishes its exports again"},

		{Text: "add {:instance}", Value: manager.Add{}, Does: "add an instance"},
		{Text: "insert {:contents} with its contents", Value: manager.Add{}, WriteOnly: true},
		{Text: "replicate {Path} as {Name}", Value: manager.Replicate{}, Does: "copy a root instance with everything below it"},
		{Text: "rename {Path} as {Name}", Value: manager.Rename{}, Does: "rename an instance that is not deployed"},
		{Text: "remove {Path}", Value: manager.Remove{}, Does: "remove an instance that is not deployed"},
		{Text: "remove {Path} later", Value: manager.Remove{Deferred: true}, Does: "remove an instance as soon as it is not deployed"},

		{Text: "describe [{Description}]", Value: manager.Describe{}, Does: "change the description of the application"},
		{Text: "bind {Prefix:word} to {Apps:names}", Value: manager.Bind{}, Does: "import what other applications export with a prefix"},
		{Text: "unbind {Prefix:word}", Value: manager.Bind{}, Does: "end such a binding"},
		{Text: "delete the application", Value: manager.Delete{}, Does: "delete the application, of which nothing is deployed"},
		{Text: "create the application", Value: manager.Create{}, WriteOnly: true},
		{Text: "change the graph", Value: manager.SetGraph{}, WriteOnly: true},
		{Text: "change the values of {Path}", Value: manager.SetValues{}, WriteOnly: true},
		{Text: "change the recipes", Value: manager.SetRecipes{}, WriteOnly: true},

		{Text: "upgrade to {Template}", Value: manager.Upgrade{}, Does: "use another version of the application's template"},
		{Text: "load template {ID}", Value: manager.LoadTemplate{}, WriteOnly: true},
		{Text: "delete template {ID}", Value: manager.DeleteTemplate{}, Does: "delete a template that no application uses"},
		{Text: "delete template {ID} with targets", Value: manager.DeleteTemplate{Targets: true}, Does: "the same, with the targets that only it uses"},

		{Text: "define target {:target}", Value: manager.SetTarget{}, WriteOnly: true},
		{Text: "delete target {ID:word}", Value: manager.RemoveTarget{}, Does: "delete a target that nothing uses"},
		{Text: "delete target {ID:word} by force", Value: manager.RemoveTarget{Force: true}, Does: "the same, with its associations"},
		{Text: "associate {Element:element} with {Target:word}", Value: manager.Associate{}, Does: "choose the target of an instance, of a @COMPONENT, or by default"},
		{Text: "associate {Element:element} with {Target:word} in {Template}", Value: manager.Associate{}, Does: "the same for new applications of a template"},
		{Text: "dissociate {Element:element}", Value: manager.Associate{}, Does: "end such a choice"},
		{Text: "dissociate {Element:element} in {Template}", Value: manager.Associate{}, Does: "the same for a template"},
		{Text: "hint {Target:word} to {App}", Value: manager.Hint{}, Does: "offer a target to an application first"},
		{Text: "hint {Target:word} to template {Template}", Value: manager.Hint{}, Does: "offer a target to the applications of a template first"},
		{Text: "unhint {Target:word} to {App}", Value: manager.Hint{Off: true}, Does: "end such an offer"},
		{Text: "unhint {Target:word} to template {Template}", Value: manager.Hint{Off: true}, Does: "the same for a template"},

		{Text: "recheck machines [of {Handler:word}]", Value: manager.Recheck{}, Does: "ask the targets again whether the machines run"},
		{Text: "ping [{Path}]", Value: manager.Ping{}, Does: "ask an agent, or all agents, to answer"},
		{Text: "ping with text", Value: manager.Ping{}, WriteOnly: true},
		{Text: "log level {Level:word} [{Path}]", Value: manager.SetLogLevel{}, Does: "change the log level of an agent, or of all agents"},
		{Text: "log level {Level:word} of {Logger:word} [{Path}]", Value: manager.SetLogLevel{}, Does: "the same for one logger"},
		{Text: "gather logs [{Path}]", Value: manager.GatherLogs{}, Does: "get the logs of an agent, or of all agents"},
		{Text: "gather some logs", Value: manager.GatherLogs{}, WriteOnly: true},

		{Text: "move agent {Path}", Value: manager.MoveAgent{}, WriteOnly: true},
		{Text: "reset agent {Path}", Value: manager.ResetAgent{}, WriteOnly: true},
		{Text: "lose agent {Path}", Value: manager.LoseAgent{}, WriteOnly: true},
	}
}

func formsOfRollouts() []phrase.Form {
	return []phrase.Form{
		{Text: "restart {Path}", Value: manager.Restart{}, Does: "stop an instance and what runs on it, then start them again"},
		{Text: "reload {Path}", Value: manager.Reload{}, Does: "bring changed templates and synced files to an instance"},
		{Text: "begin a rollout", Value: manager.Rollout{}, WriteOnly: true},
		{Text: "bring up {Path}", Value: manager.StartAlone{}, WriteOnly: true},
		{Text: "upgrade and start {Path}", Value: manager.StartAlone{Upgrade: true}, WriteOnly: true},
		{Text: "add a surge machine", Value: manager.Add{}, WriteOnly: true},
		{Text: "confirm exports", Value: manager.Confirm{}, WriteOnly: true},
		{Text: "confirm imports", Value: manager.Confirm{Importers: true}, WriteOnly: true},
		{Text: "change weights", Value: manager.Weigh{}, WriteOnly: true},
		{Text: "wait at a gate", Value: manager.Watch{}, WriteOnly: true},
		{Text: "pause rollout", Value: manager.PauseRollout{}, Does: "let the rollout begin no further step"},
		{Text: "continue rollout", Value: manager.ContinueRollout{}, Does: "continue it; a step that failed is repeated"},
		{Text: "promote rollout", Value: manager.PromoteRollout{}, Does: "pass the gate that it waits at"},
		{Text: "abort rollout", Value: manager.AbortRollout{}, Does: "end it; a deployment returns to its last good release"},
	}
}

func formsOfRules() []phrase.Form {
	return []phrase.Form{
		{Text: "change the commands and rules", Value: manager.SetScripts{}, WriteOnly: true},
		{Text: "execute {Command}", Value: manager.RunCommand{}, Does: "run a command of the application"},
		{Text: "execute {Command} with {Given:parameters}", Value: manager.RunCommand{}, Does: "the same, with values for its variables"},
		{Text: "execute a command with values", Value: manager.RunCommand{}, WriteOnly: true},
		{Text: "raise {Event:word} at {Path}", Value: manager.Raise{}, Does: "report an event as a probe would, to try a rule"},
		{Text: "raise an event with a value", Value: manager.Raise{}, WriteOnly: true},
		{Text: "accept rules [{Name}]", Value: manager.SetRule{Do: manager.Accept}, Does: "let a rule run its commands, or all rules"},
		{Text: "observe rules [{Name}]", Value: manager.SetRule{Do: manager.Observe}, Does: "let a rule, or all rules, only report when they would run"},
		{Text: "continue rules [{Name}]", Value: manager.SetRule{Do: manager.Continue}, Does: "let a rule continue that stopped with a question"},
		{Text: "freeze rules", Value: manager.SetRule{Do: manager.Freeze}, Does: "no rule runs"},
		{Text: "thaw rules", Value: manager.SetRule{Do: manager.Thaw}, Does: "rules run again"},
		{Text: "hold rules", Value: manager.SetRule{Do: manager.Hold}, Does: "no rule adds, removes or repairs instances, as during a push; for 30 minutes at most"},
		{Text: "release rules", Value: manager.SetRule{Do: manager.Release}, Does: "they do again as soon as all instances are stable"},
		{Text: "suspend jobs [{Name}]", Value: manager.SetJob{Suspend: true}, Does: "keep a job, or all jobs, from running"},
		{Text: "resume jobs [{Name}]", Value: manager.SetJob{}, Does: "let a job, or all jobs, run again from now on"},
		{Text: "allow {Machines:int} machines of rules", Value: manager.SetLimits{Limited: true}, Does: "limit how many machines rules may create, of all applications together"},
		{Text: "allow all machines of rules", Value: manager.SetLimits{}, Does: "end that limit"},
	}
}

// Read returns the operation of a line such as "stop /vm/server".
func Read(line string) (manager.Op, error) {
	op, err := Table().Read(line)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", line, err)
	}
	return op.(manager.Op), nil
}

// Words returns the line of an operation.
func Words(op manager.Op) string {
	if text, known := Table().Write(op); known {
		return text
	}
	return strings.TrimPrefix(fmt.Sprintf("%T", op), "manager.")
}
