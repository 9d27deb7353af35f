package explain

import (
	"cmp"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// failingWord stands for any failure in a sentence.
const failingWord = "[[state]]failing"

// String returns Words in English.
func (r Reason) String() string { return r.Words().String() }

// Words returns the reason as one sentence.
func (r Reason) Words() i18n.Text {
	text := cmp.Or(r.describeState(), r.describeImports(), r.describeFailure())
	if lasted := durationWords(r.Lasted); lasted != "" {
		return i18n.Textf("%s  (%s)", text, lasted)
	}
	return text
}

// stateWords returns the name of the state of the instance, preferring Word to State.
func (r Reason) stateWords() i18n.Text { return cmp.Or(i18n.Merge(r.Word, r.Text), r.State.Words()) }

// describeState returns the sentence for the codes that are about states, and "" for other codes.
func (r Reason) describeState() i18n.Text {
	switch r.Code {
	case Unknown:
		return i18n.Textf("there is no instance %s", r.Path)
	case Started:
		return i18n.Textf("%s is started", r.Path)
	case Busy:
		return i18n.Textf("%s is %s: wait for that to finish", r.Path, r.stateWords())
	case NotAsked:
		return i18n.Textf("%s is not deployed: no deployment was requested, or the request is on its way", r.Path)
	case Stopped:
		return i18n.Textf("%s is %s: it only starts when you start it", r.Path, r.stateWords())
	case ParentFirst:
		return i18n.Textf("%s is %s: its parent %s must be started first", r.Path, r.stateWords(), r.Other)
	case MachineDown:
		return i18n.Textf("%s cannot run: its machine %s is not deployed", r.Path, r.Other)
	case MachineBusy:
		return i18n.Textf("%s waits for its machine %s", r.Path, r.Other)
	case MachineSilent:
		return i18n.Textf("the agent of %s does not answer: its instances may or may not run", r.Other)
	case SetupFailed:
		return i18n.Textf("the set-up of %s failed: no recipe runs there", r.Other)
	case Retried:
		return i18n.Textf("it is retried automatically: attempt %d", r.Count)
	case Done:
		return i18n.Textf("%s has completed", r.Path)
	case Unreachable:
		return i18n.Textf("%s is unreachable: the agent of its machine %s does not answer", r.Path, r.Other)
	case Crashes:
		return i18n.Textf("crashes since its last requested start: %d", r.Count)
	case Awaited:
		return i18n.Textf("%s is starting: its service is not ready yet", r.Path)
	case ReadyWhen:
		return i18n.Merge(r.Other, r.Text)
	case MustReturn:
		return "a start recipe must return: a server that stays in the foreground blocks its machine"
	case Requested:
		return i18n.Textf("%s for %s: its agent has not answered yet", requestWords(r.Wanted), r.Path)
	case Queued:
		return i18n.Textf("%s waits for the %s recipe of %s", r.Path, r.Recipe, r.Other)
	case ReplayWaits:
		return i18n.Textf("%s is deployed again after a pause: its machine keeps losing its disk", r.Path)
	case Draining:
		return i18n.Textf("%s is draining: it stops when %s no longer uses it", r.Path, r.Other)
	case Outdated:
		return i18n.Textf("%s is outdated: %s", r.Path, upgradeWords(r.Upgrade))
	}

	return ""
}

// describeImports returns the sentence for the codes that are about imports, and "" for other codes.
func (r Reason) describeImports() i18n.Text {
	switch r.Code {
	case Missing:
		return i18n.Textf("%s waits for %s", r.Path, r.Prefix)
	case Gives:
		return i18n.Textf("%s could provide %s, but it is %s", r.Path, r.Prefix, r.stateWords())
	case OnItsWay:
		return i18n.Textf("%s is started: %s is on its way", r.Path, r.Prefix)
	case NobodyGives:
		return i18n.Textf("no instance can provide %s", r.Prefix)
	case ForOthers:
		return i18n.Textf("%s provides %s only to %s", r.Path, r.Prefix, strings.Join(r.Types, ", "))
	case External:
		return i18n.Textf("%s comes from another application, but no bound application exports it", r.Prefix)
	case Deadlock:
		return i18n.Textf("each of these instances waits for the next one: %s", strings.Join(r.Cycle, " → "))
	case Withdrawn:
		return i18n.Textf("the exports of %s are withdrawn until it is reachable again", r.Path)
	case UsesUnreachable:
		return i18n.Textf("%s uses %s, which is unreachable", r.Path, r.Other)
	case More:
		return i18n.Textf("%d more could provide %s", r.Count, r.Prefix)
	}

	return ""
}

// describeFailure returns the sentence for the codes Failed and Printed, and "" for other codes.
func (r Reason) describeFailure() i18n.Text {
	switch f := cmp.Or(r.Fail, &lifecycle.Failure{}); {
	case r.Code == Printed:
		return i18n.Textf("its last output: %s", f.Cause.Output)
	case r.Code != Failed:
		return ""
	case f.Operation == lifecycle.Crashed || f.Operation == lifecycle.Unready: // The failure was not a try.
		return f.Words()
	default:
		return i18n.Textf("the last attempt failed: %s", f)
	}
}

// String returns Words in English.
func (a Advice) String() string { return a.Words().String() }

// Words returns the advice as a short text.
func (a Advice) Words() i18n.Text {
	switch a.Verb {
	case Start:
		return i18n.Textf("[[advice]]start %s", a.Path)
	case Deploy:
		return i18n.Textf("[[advice]]deploy %s", a.Path)
	case Add:
		return i18n.Textf("add an instance of %s", a.Component)
	case Declare:
		return i18n.Textf("let a component export %s", a.Prefix)
	case Admit:
		return i18n.Textf("add an instance like %s with for: %s", a.Path, a.Component)
	case Bind:
		return i18n.Textf("bind %s to an application that exports it", a.Prefix)
	case Loosen:
		return i18n.Textf("make the import of %s by %s optional", a.Prefix, a.Component)
	case LookInto:
		return i18n.Textf("look into what failed at %s", a.Path)
	case Revive:
		return i18n.Textf("see whether the machine %s runs and reaches the broker", a.Path)
	case Await:
		return i18n.Textf("wait until the engine runs %s again: its instances then restart automatically", a.Path)
	case UseRun:
		return i18n.Textf("if it is a server, write its command as run = ... in recipe.properties of %s", a.Component)
	}

	return ""
}

// Line is a line of an answer.
type Line struct {
	Text  string // Words in English
	Words i18n.Text
	// Failed is the path of the instance whose failure the line describes. It is "" for other lines.
	Failed string
	// Path is the path of the instance that a reason is about. It is "" for advice.
	Path string
	// Depth is the nesting level of a reason, starting at 0.
	Depth int
	// Explains is Path if the line is about the state of that instance, and deeper lines give the reasons.
	Explains string
}

// Lines returns the answer as text: the reasons, indented below the reasons that they cause, then the advice.
func (a Answer) Lines() (texts []string) {
	for _, l := range a.Outline() {
		texts = append(texts, l.Text)
	}
	return texts
}

// Outline returns the same lines as Lines, each with what it is about.
func (a Answer) Outline() (lines []Line) {
	for _, r := range a.Reasons {
		lines = r.appendLines(lines, 0)
	}

	for _, advice := range a.Advice {
		lines = append(lines, newLine("→ ", advice))
	}

	return lines
}

// appendLines appends the line of the reason, and below it the lines of the reasons that cause it.
func (r Reason) appendLines(lines []Line, depth int) []Line {
	line := newLine(strings.Repeat("  ", depth), r)
	line.Path = r.Path
	line.Depth = depth

	isAboutState := r.Code != Failed && r.Code != MachineSilent && r.Code != SetupFailed
	if len(r.Behind) > 0 && isAboutState {
		line.Explains = r.Path
	}
	if r.Fail != nil {
		line.Failed = r.Path
	}

	lines = append(lines, line)
	for _, b := range r.Behind {
		lines = b.appendLines(lines, depth+1)
	}

	return lines
}

func newLine(margin string, content i18n.Worded) Line {
	words := i18n.Textf("%s%s", margin, content)
	return Line{Text: words.String(), Words: words}
}
