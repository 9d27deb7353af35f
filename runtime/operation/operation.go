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
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// Table returns the phrase table with which the manager's operations are parsed and formatted.
var Table = sync.OnceValue(func() *phrase.Table {
	return phrase.New(Kinds, slices.Concat(basicForms(), agentForms(), rolloutForms(), ruleForms())...)
})

// basicForms returns the phrases for the operations on instances, applications, templates and targets, with their help
// texts.
func basicForms() []phrase.Form {
	return []phrase.Form{
		{
			Text:  "deploy all [{Path}]",
			Value: DeployAndStart{},
			Does:  "deploy and start everything, or an instance and everything below it",
		},
		{Text: "start {Path}", Value: Request{State: lifecycle.DeployedStarted}, Does: "deploy and start an instance"},
		{
			Text:  "stop {Path}",
			Value: Request{State: lifecycle.DeployedStopped},
			Does:  "stop an instance; deploy it if it is not deployed",
		},
		{
			Text:  "stop all [{Path}]",
			Value: StopAll{},
			Does:  "stop everything but machines, or everything from an instance down",
		},
		{
			Text:  "undeploy {Path}",
			Value: Request{State: lifecycle.NotDeployed},
			Does:  "undeploy an instance and everything below it",
		},
		{
			Text:  "undeploy all [{Path}]",
			Value: UndeployAll{},
			Does:  "undeploy everything, or everything from an instance down",
		},
		{
			Text:  "undeploy at once [{Path}]",
			Value: UndeployAll{Now: true},
			Does:  "the same, without draining or stopping first",
		},
		{
			Text:  "undeploy software [{Path}]",
			Value: UndeployAll{Software: true},
			Does:  "undeploy the software on machines, and keep the machines",
		},
		{
			Text:  "request {State} {Path}",
			Value: Request{},
			Does:  "request any state; states that cannot be requested are refused",
		},
		{Text: "cancel {ID:word} [{Path}]", Value: Cancel{}, Does: "cancel what an operation has not finished"},
		{Text: "resync", Value: Resync{}, Does: "every agent publishes its exports again"},

		{Text: "add {:instance}", Value: Add{}, Does: "add an instance"},
		{Text: "insert {:contents} with its contents", Value: Add{}, WriteOnly: true},
		{Text: "replicate {Path} as {Name}", Value: Replicate{}, Does: "copy a root instance with everything below it"},
		{Text: "rename {Path} as {Name}", Value: Rename{}, Does: "rename an instance that is not deployed"},
		{Text: "remove {Path}", Value: Remove{}, Does: "remove an instance that is not deployed"},
		{
			Text:  "remove {Path} later",
			Value: Remove{Deferred: true},
			Does:  "remove an instance as soon as it is not deployed",
		},

		{Text: "describe [{Description}]", Value: Describe{}, Does: "change the description of the application"},
		{
			Text:  "bind {Prefix:word} to {Apps:names}",
			Value: Bind{},
			Does:  "import what other applications export with a prefix",
		},
		{Text: "unbind {Prefix:word}", Value: Bind{}, Does: "end such a binding"},
		{Text: "delete the application", Value: Delete{}, Does: "delete the application, of which nothing is deployed"},
		{Text: "create the application", Value: Create{}, WriteOnly: true},
		{Text: "change the graph", Value: SetGraph{}, WriteOnly: true},
		{Text: "change the values of {Path}", Value: SetValues{}, WriteOnly: true},
		{Text: "change the recipes", Value: SetRecipes{}, WriteOnly: true},

		{Text: "upgrade to {Template}", Value: Upgrade{}, Does: "use another version of the application's template"},
		{Text: "load template {ID}", Value: LoadTemplate{}, WriteOnly: true},
		{Text: "delete template {ID}", Value: DeleteTemplate{}, Does: "delete a template that no application uses"},
		{
			Text:  "delete template {ID} with targets",
			Value: DeleteTemplate{Targets: true},
			Does:  "the same, with the targets that only it uses",
		},

		{Text: "define target {:target}", Value: SetTarget{}, WriteOnly: true},
		{Text: "delete target {ID:word}", Value: RemoveTarget{}, Does: "delete a target that nothing uses"},
		{
			Text:  "delete target {ID:word} by force",
			Value: RemoveTarget{Force: true},
			Does:  "the same, with its associations",
		},
		{
			Text:  "associate {Element:element} with {Target:word}",
			Value: Associate{},
			Does:  "choose the target of an instance, of a @COMPONENT, or by default",
		},
		{
			Text:  "associate {Element:element} with {Target:word} in {Template}",
			Value: Associate{},
			Does:  "the same for new applications of a template",
		},
		{Text: "dissociate {Element:element}", Value: Associate{}, Does: "end such a choice"},
		{Text: "dissociate {Element:element} in {Template}", Value: Associate{}, Does: "the same for a template"},
		{Text: "hint {Target:word} to {App}", Value: Hint{}, Does: "offer a target to an application first"},
		{
			Text:  "hint {Target:word} to template {Template}",
			Value: Hint{},
			Does:  "offer a target to the applications of a template first",
		},
		{Text: "unhint {Target:word} to {App}", Value: Hint{Off: true}, Does: "end such an offer"},
		{Text: "unhint {Target:word} to template {Template}", Value: Hint{Off: true}, Does: "the same for a template"},
	}
}

// agentForms returns the phrases for the operations on agents and their machines, with their help texts.
func agentForms() []phrase.Form {
	return []phrase.Form{
		{
			Text:  "recheck machines [of {Handler:word}]",
			Value: Recheck{},
			Does:  "ask the targets again whether the machines run",
		},
		{Text: "ping [{Path}]", Value: Ping{}, Does: "ask an agent, or all agents, to answer"},
		{Text: "ping with text", Value: Ping{}, WriteOnly: true},
		{
			Text:  "log level {Level:word} [{Path}]",
			Value: SetLogLevel{},
			Does:  "change the log level of an agent, or of all agents",
		},
		{
			Text:  "log level {Level:word} of {Logger:word} [{Path}]",
			Value: SetLogLevel{},
			Does:  "the same for one logger",
		},
		{Text: "gather logs [{Path}]", Value: GatherLogs{}, Does: "get the logs of an agent, or of all agents"},
		{Text: "gather some logs", Value: GatherLogs{}, WriteOnly: true},

		{Text: "move agent {Path}", Value: MoveAgent{}, WriteOnly: true},
		{Text: "reset agent {Path}", Value: ResetAgent{}, WriteOnly: true},
		{Text: "lose volumes {Path}", Value: LoseVolumes{}, WriteOnly: true},
		{Text: "lose agent {Path}", Value: LoseAgent{}, WriteOnly: true},
	}
}

// rolloutForms returns the phrases for restarts, reloads, and the steps and controls of a rollout, with their help
// texts.
func rolloutForms() []phrase.Form {
	return []phrase.Form{
		{Text: "restart {Path}", Value: Restart{}, Does: "stop an instance and what runs on it, then start them again"},
		{Text: "reload {Path}", Value: Reload{}, Does: "bring changed templates and synced files to an instance"},
		{Text: "begin a rollout", Value: Rollout{}, WriteOnly: true},
		{Text: "bring up {Path}", Value: StartAlone{}, WriteOnly: true},
		{Text: "upgrade and start {Path}", Value: StartAlone{Upgrade: true}, WriteOnly: true},
		{Text: "add a surge machine", Value: Add{}, WriteOnly: true},
		{Text: "confirm exports", Value: Confirm{}, WriteOnly: true},
		{Text: "confirm imports", Value: Confirm{Importers: true}, WriteOnly: true},
		{Text: "change weights", Value: Weigh{}, WriteOnly: true},
		{Text: "wait at a gate", Value: Watch{}, WriteOnly: true},
		{Text: "pause rollout", Value: PauseRollout{}, Does: "let the rollout begin no further step"},
		{Text: "continue rollout", Value: ContinueRollout{}, Does: "continue it; a step that failed is repeated"},
		{Text: "promote rollout", Value: PromoteRollout{}, Does: "pass the gate that it waits at"},
		{Text: "abort rollout", Value: AbortRollout{}, Does: "end it; a deployment returns to its last good release"},
	}
}

// ruleForms returns the phrases for the operations on commands, rules and schedules, with their help texts.
func ruleForms() []phrase.Form {
	return []phrase.Form{
		{Text: "change the commands and rules", Value: SetScripts{}, WriteOnly: true},
		{Text: "execute {Command}", Value: RunCommand{}, Does: "run a command of the application"},
		{
			Text:  "execute {Command} with {Given:parameters}",
			Value: RunCommand{},
			Does:  "the same, with values for its variables",
		},
		{Text: "execute a command with values", Value: RunCommand{}, WriteOnly: true},
		{Text: "raise {Event:word} at {Path}", Value: Raise{}, Does: "report an event as a probe would, to try a rule"},
		{Text: "raise an event with a value", Value: Raise{}, WriteOnly: true},
		{Text: "accept rules [{Name}]", Value: SetRule{Do: Accept}, Does: "let a rule run its commands, or all rules"},
		{
			Text:  "observe rules [{Name}]",
			Value: SetRule{Do: Observe},
			Does:  "let a rule, or all rules, only report when they would run",
		},
		{
			Text:  "continue rules [{Name}]",
			Value: SetRule{Do: Continue},
			Does:  "let a rule continue that stopped with a question",
		},
		{Text: "freeze rules", Value: SetRule{Do: Freeze}, Does: "no rule runs"},
		{Text: "thaw rules", Value: SetRule{Do: Thaw}, Does: "rules run again"},
		{
			Text:  "hold rules",
			Value: SetRule{Do: Hold},
			Does:  "no rule adds, removes or repairs instances, as during a rollout; for 30 minutes at most",
		},
		{Text: "release rules", Value: SetRule{Do: Release}, Does: "they do again as soon as all instances are stable"},
		{
			Text:  "suspend jobs [{Name}]",
			Value: SetJob{Suspend: true},
			Does:  "keep a schedule, or all schedules, from running",
		},
		{
			Text:  "resume jobs [{Name}]",
			Value: SetJob{},
			Does:  "let a schedule, or all schedules, run again from now on",
		},
		{
			Text:  "allow {Machines:int} machines of rules",
			Value: SetLimits{Limited: true},
			Does:  "limit how many machines rules may create, of all applications together",
		},
		{Text: "allow all machines of rules", Value: SetLimits{}, Does: "end that limit"},
	}
}

// Read parses a line such as "stop /vm/server" into an operation.
func Read(line string) (Op, error) {
	op, err := Table().Read(line)
	if err != nil {
		return nil, i18n.Errorf("%s: %w", line, err)
	}
	return op.(Op), nil
}

// Words formats an operation as a line of text.
func Words(op Op) string {
	if text, known := Table().Write(op); known {
		return text
	}
	return Name(op)
}

// Name returns the name of the type of an operation.
func Name(op Op) string { return strings.TrimPrefix(fmt.Sprintf("%T", op), "operation.") }
