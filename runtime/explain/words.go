package explain

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/roboconf/workbench/runtime/lifecycle"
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
		ForOthers:       "{path} gives {prefix} only to {types}",
		External:        "{prefix} comes from another application, but no bound application exports it",
		Deadlock:        "each of these instances waits for the next one: {cycle}",
		Failed:          "the last try failed: {failure}",
		Retried:         "it is tried again automatically: try {count}",
		Done:            "{path} has done its work",
		Unreachable:     "{path} is unreachable: the agent of its machine {other} does not answer",
		Withdrawn:       "the exports of {path} are withdrawn until it is reachable again",
		UsesUnreachable: "{path} uses {other}, which is unreachable",
		More:            "{count} more could give {prefix}",
		Printed:         "its last output: {output}",
		Crashes:         "crashes since its last requested start: {count}",
		Awaited:         "{path} is starting: its service is not ready yet",
		ReadyWhen:       "{other}",
		MustReturn:      "a start recipe must return: a server that stays in the foreground blocks its machine",
		Requested:       "{request} for {path}: its agent has not answered yet",
		Queued:          "{path} waits for the {recipe} recipe of {other}",
		ReplayWaits:     "{path} is deployed again after a pause: its machine keeps losing its disk",
		Draining:        "{path} is draining: it stops when {other} no longer uses it",
		Outdated:        "{path} is outdated: {upgrade}",
	}
}

// failingWord stands for any failure in a sentence.
const failingWord = "failing"

func advices() map[Verb]string {
	return map[Verb]string{
		Start:    "start {path}",
		Deploy:   "deploy {path}",
		Add:      "add an instance of {component}",
		Declare:  "let a component export {prefix}",
		Admit:    "add an instance like {path} with for: {component}",
		Bind:     "bind {prefix} to an application that exports it",
		Loosen:   "make the import of {prefix} by {component} optional",
		LookInto: "look into what failed at {path}",
		Revive:   "see whether the machine {path} runs and reaches the broker",
		Await:    "wait until the engine runs {path} again: its instances then come back by themselves",
		UseRun:   "if it is a server, write its command as run = ... in recipe.properties of {component}",
	}
}

// String returns the reason as one sentence.
func (r Reason) String() string {
	failure, output := "", ""
	if f := r.Fail; f != nil {
		failure, output = f.String(), f.Cause.Output
		if r.Code == Failed && (f.Operation == lifecycle.Crashed || f.Operation == lifecycle.Unready) {
			return failure // it was no try
		}
	}
	s := strings.NewReplacer(
		"{path}", r.Path, "{state}", cmp.Or(r.Word, r.State.Word()), "{other}", r.Other, "{prefix}", r.Prefix,
		"{cycle}", strings.Join(r.Cycle, " → "), "{count}", fmt.Sprint(r.Count), "{failure}", failure,
		"{types}", strings.Join(r.Types, ", "),
		"{output}", output, "{recipe}", r.Recipe, "{request}", requestWords(r.Wanted), "{upgrade}", upgradeWords(r.Upgrade),
	).Replace(sentences()[r.Code])
	if lasted := durationWords(r.Lasted); lasted != "" {
		s += "  (" + lasted + ")" // two blanks end a sentence for its translation
	}
	return s
}

// String returns the advice as a short text.
func (a Advice) String() string {
	return strings.NewReplacer("{path}", a.Path, "{component}", a.Component, "{prefix}", a.Prefix).Replace(advices()[a.Verb])
}

// Line is a line of an answer.
type Line struct {
	Text string
	// Failed is the path of the instance whose failure the line describes; "" for other lines.
	Failed string
}

// Lines returns the answer as text: the reasons, indented below the reasons that they cause, then the advice.
func (a Answer) Lines() (texts []string) {
	for _, l := range a.Outline() {
		texts = append(texts, l.Text)
	}
	return texts
}

// Outline returns the lines of Lines with what they are about.
func (a Answer) Outline() (lines []Line) {
	for _, r := range a.Reasons {
		lines = r.lines(lines, "")
	}
	for _, advice := range a.Advice {
		lines = append(lines, Line{Text: "→ " + advice.String()})
	}
	return lines
}

func (r Reason) lines(lines []Line, indent string) []Line {
	line := Line{Text: indent + r.String()}
	if r.Fail != nil {
		line.Failed = r.Path
	}
	lines = append(lines, line)
	for _, b := range r.Behind {
		lines = b.lines(lines, indent+"  ")
	}
	return lines
}
