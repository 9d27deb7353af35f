package automation

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/command"
)

// instructionDocs describes each instruction.
var instructionDocs = map[command.Kind]i18n.Text{
	command.Associate: "`associate PATH with TARGET`: the machine will be made by that target. Only possible while it is not deployed.",
	command.Change: "`change status of PATH to STATUS`: asks for a state: *not deployed*, *deployed and stopped* " +
		"or *deployed and started*.",
	command.Email: "`email ADDRESS, … with TEXT`: sends a message to these people and to the default recipients. " +
		"`\\n` is a line break; a first line `Subject: …` is the subject.",
	command.Webhook:   "`webhook NAME with TEXT`: posts a message to a URL of the preferences. NAME is optional.",
	command.Define:    "`define NAME = VALUE`: from here on, `$(NAME)` stands for the value. It is computed before anything is done.",
	command.Create:    "`create COMPONENT as NAME under PATH`: adds an instance, not deployed. A root instance needs no `under`.",
	command.Replicate: "`replicate PATH as NAME`: copies a root instance with everything on it; the copy is not deployed.",
	command.Rename:    "`rename PATH as NAME`: gives an instance another name. Its machine must not be deployed.",
	command.Write:     "`write TEXT into FILE`: puts the text into a file of the manager's machine, in place of what it holds.",
	command.Append:    "`append TEXT into FILE`: adds a line to a file of the manager's machine.",
	command.Execute:   "`execute COMMAND with NAME=VALUE, …`: runs another command here. It has variables of its own, and these.",
	command.Wait: "`wait DURATION`, `wait until PATH is STATUS for at most DURATION`: lets time pass, " +
		"or waits for a state. Other commands wait too, except repairs and scaling.",
}

// bulkInstructions describes the bulk instructions, in the order in which they are offered.
var bulkInstructions = []struct {
	verb string
	does i18n.Text
}{
	{"deploy and start all", "Deploys and starts an instance with everything below it: parents first."},
	{"stop all", "Stops an instance with everything below it: children first. All stay deployed."},
	{"undeploy all", "Undeploys an instance with everything below it. A machine is given back."},
	{
		"delete",
		"Removes an instance with everything below it from the application. What is still deployed is removed once it no longer is.",
	},
}

// generator is a variable whose value is only known at run time.
type generator struct {
	text       string
	snippet    string
	defineOnly bool // valid only in define
	wholeValue bool // must be the whole value
	doc        i18n.Text
}

var generators = []generator{
	{
		"$(SMART_INDEX)",
		`\$(SMART_INDEX)`,
		true,
		false,
		"The smallest number from 1 on that no instance with such a name has, under the path or at the root.",
	},
	{
		"$(EXISTING_INDEX MAX)",
		`\$(EXISTING_INDEX ${1:MAX})`,
		true,
		false,
		"The greatest number (or with `MIN` the smallest) that an existing instance with such a name has; `< n`, " +
			"`> n` bound it. Without any, the variable has no value and what uses it is skipped.",
	},
	{
		"$(FORMATTED_TIME yyyy-MM-dd)",
		`\$(FORMATTED_TIME ${1:yyyy-MM-dd HH:mm})`,
		true,
		true,
		"The date and the time, in the form of a pattern: `y M d H m s` and so on, texts between quotes. It must be the whole value.",
	},
	{
		"$(PARAMETER)",
		`\$(PARAMETER)`,
		true,
		true,
		"The value that the user or the calling command gives under this name. It must be the whole value.",
	},
	{"$(UUID)", `\$(UUID)`, false, false, "A random identifier, never the same twice."},
	{"$(MILLI_TIME)", `\$(MILLI_TIME)`, false, false, "The current time in milliseconds."},
	{"$(NANO_TIME)", `\$(NANO_TIME)`, false, false, "The current time in nanoseconds."},
}

// requestableStates lists the states that can be requested (CMD-20), as written in a script.
var requestableStates = []struct {
	words, name string
	means       i18n.Text
}{
	{"deployed and started", "DEPLOYED_STARTED", "It runs as soon as its imports are available."},
	{"deployed and stopped", "DEPLOYED_STOPPED", "It is installed and does not run."},
	{"not deployed", "NOT_DEPLOYED", "It is not installed on its machine."},
}

// connectiveDocs describes the keywords between the parts of instructions.
var connectiveDocs = map[string]i18n.Text{
	"as":        "What follows is the name of the new instance.",
	"under":     "What follows is the path of the parent.",
	"with":      "What follows is the target, the text of the message, or values for variables of the command.",
	"to":        "What follows is the state that is asked for.",
	"into":      "What follows is the file.",
	"of":        "What follows says which ones.",
	"instances": "All the instances of exactly one component: those that extend it do not count.",
	"=":         "What follows is the value.",
	"if":        msgIfExists,
	"if exists": msgIfExists,
	"repeat":    msgRepeat,
	"times":     "What follows is the instruction that is repeated.",
	"until":     "What follows is the path of the instance that must reach a state.",
	"is":        "What follows is the state to wait for.",

	"for at most": "What follows is how long to wait. If the state is not reached by then, the command fails.",
}

// platformEventDocs describes the events of the platform, by their names without arguments.
var platformEventDocs = map[string]i18n.Text{
	"@problem":        "An instance has a problem.",
	"@recovered":      "The problem of an instance is solved.",
	"@start-failed":   "The recipe that starts an instance failed.",
	"@unresolved-for": "An instance has waited this long for its imports.",
	"@machine-dead":   "A machine has ended by itself, or has not answered for 5 minutes.",

	"@machine-dead-for": "A machine has been silent or gone for this long.",
	"@probe-failed":     "The checks of a probe keep failing.",
	"@command-failed":   "A command has failed.",
	"@alarm":            "The manager has raised an alarm.",
}

// msgRepair describes rule.Repair.
var msgRepair i18n.Text = "`@repair`: starts the instance of the event again. If that does not help, it is undeployed and deployed anew."

// attributeDocs describes each attribute of a rule.
var attributeDocs = map[string]struct {
	snippet string // a component follows if it ends with a blank
	does    i18n.Text
}{
	"sleep period is": {
		"sleep period is ${1:300}s",
		"After the rule has run it sleeps this long. That replaces the default waits, such as for an event that lasts.",
	},
	"time window is": {
		"time window is ${1:60}s",
		"Events older than that do not count. Several events, or several occurrences, must fall within it.",
	},
	"occurrences is": {
		"occurrences is ${1:3}",
		"The event must be met so many times within the time window. Other tools do not know this.",
	},
	"on-sleep: drop": {
		"on-sleep: drop", "What happens while the rule sleeps is forgotten. Other tools do not know this.",
	},
	"on-sleep: defer": {
		"on-sleep: defer",
		"What happens while the rule sleeps makes it run when it wakes up. Other tools do not know this.",
	},
	"until settled": {
		"until settled",
		"The rule also sleeps until the instances that it touched are stable. Other tools do not know this.",
	},
	"at most": {
		"at most ${1:6} ",
		"The rule adds no instance of this component beyond that number. Other tools do not know this.",
	},
	"at least": {
		"at least ${1:2} ", "The rule leaves that many instances of this component. Other tools do not know this.",
	},
}

// handlerDoc describes a handler of probes.
type handlerDoc struct {
	content     string // valid content as a snippet; "" if none is needed
	isExtension bool
	doc         i18n.Text
}

var handlerDocs = map[string]handlerDoc{
	"file": {
		"${1:/tmp/flag}", false,
		"Raises the event when a file exists; `Delete if exists PATH` deletes it first, `Notify if not exists PATH` waits for its absence.",
	},
	"rest": {
		"Check ${1:http://localhost:8080/status} THAT ${2:load} > ${3:80}", false,
		"Asks a web address, compares one value of the answer: `Check URL THAT NAME OPERATOR VALUE`.",
	},
	"nagios": {
		"Nagios configuration at ${1:localhost:50000}\n${2:GET hosts}", false,
		"Sends a LiveStatus query; raises the event whenever there is an answer.",
	},
	"docker": {
		"", false, "Raises the event when a container does not run. Without a name it is the one that is called after the instance.",
	},
	"log": {"Check ${1:/var/log/app.log} THAT ${2:ERROR} for ${3:1m}", true, "Follows a log file."},
	"exec": {
		"Check ${1:/usr/local/bin/probe} THAT ${2:exit != 0}", true,
		"Runs a command, compares its exit status or what it prints.",
	},
	"tcp": {"Check ${1:localhost:8080} THAT ${2:refuses}", true, "Tries to connect."},
	"process": {
		"Check ${1:java} THAT ${2:cpu > 80} for ${3:1m}", true, "Looks at a process: alive, processor, memory.",
	},
	"system": {
		"Check ${1:load} THAT ${2:value > 4} for ${3:1m}", true, "Looks at the machine: cpu, load, disk, memory.",
	},
	"jmx": {
		"Check ${1:http://localhost:8778/jolokia} THAT ${2:HeapMemoryUsage > 80}",
		true, "Asks a Java program through its bridge.",
	},
	"prometheus": {"Check ${1:http://localhost:9090/metrics} THAT ${2:load > 4}", true, "Reads a page of metrics."},
	"rabbitmq":   {"Check ${1:queue} THAT ${2:depth > 1000}", true, "Looks at the depth of a queue."},
}

// msgUnknownToOtherTools is appended to the description of features that only this tool supports.
var msgUnknownToOtherTools i18n.Text = "Other tools do not know it."
