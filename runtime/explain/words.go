package explain

import (
	"fmt"
	"strings"
)

// sentences returns one sentence for each code. The words in braces are replaced by data of the reason.
func sentences() map[Code]string {
	return map[Code]string{
		Unknown:         "there is no instance {path}",
		Started:         "{path} is started",
		Busy:            "{path} is {state}: wait until that is over",
		NotAsked:        "{path} is not deployed: no deployment was requested, or the request is on its way",
		Stopped:         "{path} is {state}: it starts on request",
		ParentFirst:     "{path} is {state}: {other}, above it, must be started first",
		MachineDown:     "{path} cannot run: its machine {other} is not deployed",
		MachineBusy:     "{path} waits for its machine {other}",
		MachineSilent:   "the agent of {other} does not answer: its instances may or may not run",
		SetupFailed:     "the set-up of {other} failed: no recipe runs there",
		Missing:         "{path} waits for {prefix}",
		Gives:           "{path} could give {prefix}, but it is {state}",
		OnItsWay:        "{path} is started: {prefix} is on its way",
		NobodyGives:     "no instance can give {prefix}",
		External:        "{prefix} comes from another application, but no bound application exports it",
		Deadlock:        "each of these instances waits for the next one: {cycle}",
		Failed:          "the last try failed: {failure}",
		Retried:         "it is tried again automatically: try {count}",
		Done:            "{path} has done its work",
		Unreachable:     "{path} is unreachable: the agent of its machine {other} does not answer",
		Withdrawn:       "the exports of {path} are withdrawn until it is reachable again",
		UsesUnreachable: "{path} uses {other}, which is unreachable",
		More:            "{count} more could give {prefix}",
	}
}

func advices() map[Verb]string {
	return map[Verb]string{
		Start:    "start {path}",
		Deploy:   "deploy {path}",
		Add:      "add an instance of {component}",
		Declare:  "let a component export {prefix}",
		Bind:     "bind {prefix} to an application that exports it",
		Loosen:   "make the import of {prefix} by {component} optional",
		LookInto: "look into what failed at {path}",
		Revive:   "see whether the machine {path} runs and reaches the broker",
	}
}

// String returns the reason as one sentence.
func (r Reason) String() string {
	s := strings.NewReplacer(
		"{path}", r.Path, "{state}", r.State.Word(), "{other}", r.Other, "{prefix}", r.Prefix,
		"{cycle}", strings.Join(r.Cycle, " → "), "{count}", fmt.Sprint(r.Count), "{failure}", r.failed(),
	).Replace(sentences()[r.Code])
	return s
}

func (r Reason) failed() string {
	if r.Fail == nil {
		return ""
	}
	return r.Fail.String()
}

// String returns the advice as a short text.
func (a Advice) String() string {
	return strings.NewReplacer("{path}", a.Path, "{component}", a.Component, "{prefix}", a.Prefix).Replace(advices()[a.Verb])
}

// Lines returns the answer as text: the reasons, indented below the reasons that they cause, then the advice.
func (a Answer) Lines() []string {
	var lines []string
	for _, r := range a.Reasons {
		lines = r.lines(lines, "")
	}
	for _, advice := range a.Advice {
		lines = append(lines, "→ "+advice.String())
	}
	return lines
}

func (r Reason) lines(lines []string, indent string) []string {
	lines = append(lines, indent+r.String())
	for _, b := range r.Behind {
		lines = b.lines(lines, indent+"  ")
	}
	return lines
}
