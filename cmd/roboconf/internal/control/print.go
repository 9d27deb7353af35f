package control

import (
	"fmt"
	"slices"
	"strings"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/display"
	"github.com/roboconf/workbench/cmd/roboconf/internal/progress"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/present"
)

// actionWords has the words for each action.
var actionWords = map[action]struct{ heading, request, done i18n.Text }{
	restart: {"Restarting %s %s", "[[action]]restart %s", "[[service]]restarted"},
	stop:    {"Stopping %s %s", "[[action]]stop %s", "[[service]]stopped"},
	start:   {"Starting %s %s", "[[action]]start %s", "[[service]]started"},
}

// placeWords returns "locally", or the environment with its preposition.
func placeWords(environment string) i18n.Text {
	if environment == "" {
		return "[[place]]locally"
	}

	return i18n.Textf("[[place]]in %s", environment)
}

// printer shows a plan and its results, with one row for each service.
type printer struct {
	streams  cli.Streams
	selector appdir.Selector
	plan     plan
	// width is that of the terminal, or 0.
	width  int
	layout progress.Layout
}

func newPrinter(s cli.Streams, selector appdir.Selector, p plan) printer {
	layout := progress.NewLayout(s)
	for _, t := range slices.Concat(p.tasks, p.dependents) {
		layout.NameWidth = max(layout.NameWidth, cell.Width(t.label))
	}
	for _, e := range p.effects {
		layout.NameWidth = max(layout.NameWidth, cell.Width(e.Service))
	}

	return printer{streams: s.Cleaned(), selector: selector, plan: p, width: cli.TerminalWidth(s.Out), layout: layout}
}

// row prints a mark, the name of a service and a text.
func (p printer) row(mark progress.Mark, name string, text i18n.Text) {
	p.printRow(progress.Row{Mark: mark, Name: name, Text: text})
}

func (p printer) printRow(r progress.Row) { fmt.Fprintln(p.streams.Out, p.layout.Line(r, 0)) }

// printPlan prints what the plan would do.
func (p printer) printPlan() {
	for _, t := range p.plan.tasks {
		if len(t.steps) == 0 {
			p.row(progress.Skipped, t.label, unchangedWords(present.Service(t.service), t))
		} else {
			p.row(progress.Planned, t.label, plannedWords(p.plan.action, t))
		}
	}

	p.printEffects()

	if p.plan.action == start {
		for _, t := range p.plan.dependents {
			p.row(progress.Planned, t.label, "starts as soon as its dependencies are ready")
		}
	}
}

func plannedWords(a action, t task) i18n.Text {
	isJob := present.Service(t.service).Job

	switch {
	case a == stop:
		return i18n.Plural(len(t.steps), "stop %d replica", "stop %d replicas")
	case isJob:
		return "[[task]]run the job"
	case a == start:
		return i18n.Plural(len(t.steps), "start %d replica", "start %d replicas")
	case t.interrupts:
		return "restart; unavailable until it is ready again"
	}

	return i18n.Plural(len(t.steps), "restart %d replica", "restart %d replicas, one at a time")
}

func unchangedWords(service present.ServiceSummary, t task) i18n.Text {
	switch {
	case t.unreachable:
		return present.ServiceUnreachable.Words()
	case service.State == present.ServiceFinished:
		return "the job has already finished"
	case service.Ready > 0:
		return "already running"
	}

	return "already stopped"
}

// printEffects prints what happens to the services that depend on those of the plan.
func (p printer) printEffects() {
	for _, e := range p.plan.effects {
		var text i18n.Text
		switch {
		case !e.Stops:
			text = i18n.Textf("keeps running without %s", e.Dependency)
		case p.plan.action == restart:
			text = i18n.Textf("restarts with %s", e.Dependency)
		default:
			text = i18n.Textf("stops too, until %s is started again", e.Dependency)
		}

		p.row(progress.Skipped, e.Service, text)
	}
}

// printResult prints the row of a service.
func (p printer) printResult(r result) {
	switch r.Outcome {
	case outcomeDone:
		text := doneWords(p.plan.action, r)
		p.printRow(progress.Row{Mark: progress.Done, Name: r.task.label, Text: text, Took: r.took})
	case outcomeUnchanged:
		p.row(progress.Skipped, r.task.label, unchangedWords(r.ServiceSummary, r.task))
	case outcomeSkipped:
		p.row(progress.Skipped, r.task.label, "not restarted")
	case outcomeTimedOut:
		p.row(progress.Failed, r.task.label, i18n.Textf("timed out: %s", r.State.Words()))
	default:
		p.row(progress.Failed, r.task.label, r.ServiceSummary.Outcome())
	}
}

func doneWords(a action, r result) i18n.Text {
	switch {
	case r.Job && a != stop:
		return r.ServiceSummary.Outcome()
	case r.Total > 1:
		return i18n.Join(", ", actionWords[a].done, i18n.Plural(r.Changed, "%d replica", "%d replicas"))
	}

	return actionWords[a].done
}

// printFailures prints the last output and the cause of each failure, and what to do next.
func (p printer) printFailures(results []result) {
	var text strings.Builder
	var withLog []string
	line := func(format i18n.Text, args ...any) { text.WriteString(p.streams.Text(format, args...) + "\n") }

	for _, r := range results {
		if !r.failed() || r.Outcome == outcomeSkipped {
			continue
		}

		text.WriteString("\n")
		for _, printed := range outputBesideCause(r.ServiceSummary) {
			line("  %s", locale.LogLine(p.streams.Language(), printed))
		}

		switch {
		case r.Cause != "":
			line("%s: %s", r.Name, r.Cause)
		case r.waitReason != "":
			line("%s", r.waitReason)
		case r.Outcome == outcomeTimedOut:
			line("%s is taking longer than --timeout allows. The request has not been cancelled.", r.Name)
		default:
			line("%s is not in the requested state. Another command may have changed it.", r.Name)
		}

		if p.plan.action == restart && r.Ready > 0 && !r.Job {
			line("The restart was halted. Replicas still serving: %d of %d.", r.Ready, r.Total)
		}

		if len(r.Output) > 0 || r.Outcome == outcomeTimedOut {
			withLog = append(withLog, r.Name)
		}
	}

	if len(withLog) > 0 {
		line("Full log: %s", p.selector.CommandWith("logs", shellword.Join(withLog...)))
	}

	fmt.Fprint(p.streams.Out, display.Wrap(text.String(), p.width))
}

// outputBesideCause returns the last output of a failed service, without the line that its cause quotes.
func outputBesideCause(service present.ServiceSummary) []string {
	const shortest = 8 // a shorter line, such as "}", may be in the cause by chance
	return slices.DeleteFunc(slices.Clone(service.Output), func(line string) bool {
		line = strings.TrimSpace(line)
		return len(line) >= shortest && strings.Contains(service.Cause.String(), line)
	})
}
