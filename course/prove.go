package course

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/simulator/weak"
)

// UnmetChecks returns the checks that are not met yet.
func (e *Exercise) UnmetChecks(n Now) (open []Check) {
	for _, c := range e.Checks {
		if !c.Holds(n) {
			open = append(open, c)
		}
	}
	return open
}

// Prove verifies that the initial project does not pass the checks, and that the solution passes them with several
// simulation seeds. The error describes what the author must change. Prove starts no container; see Untried.
func (e *Exercise) Prove(lang diag.Language) error {
	var problems errorList
	now, _ := e.evaluateProject(e.Start, nil, 0)
	if len(e.Checks) > 0 && len(e.UnmetChecks(now)) == 0 {
		problems.add(e.Name+"/"+definitionFile, 0, "the start already passes all checks")
	}

	for seed := range uint64(3) {
		now, failed := e.evaluateProject(e.Solution, e.Story, seed)
		for _, f := range failed {
			problems.add(e.Name+"/solution.story", 0, "%s", f)
		}

		for _, c := range e.UnmetChecks(now) {
			if e.canProve(c) {
				problems.add(e.Name+"/solution", 0, "the solution does not pass %q%s",
					c.Line, e.explainUnmet(c, now, lang))
			}
		}

		if e.Engine {
			problems.addError(e.checkRunnable(now, lang))
		}

		if len(problems) > 0 {
			break
		}
	}

	return problems.err()
}

// canProve reports whether Prove can evaluate a check without a real run.
func (e *Exercise) canProve(c Check) bool {
	return !e.Engine || !c.Running() || (c.form.needs == needsAnyRun && e.Story != nil)
}

// Untried returns the lines of the checks that Prove does not evaluate, because only a real run can meet them.
func (e *Exercise) Untried() (lines []string) {
	for _, c := range e.Checks {
		if !e.canProve(c) {
			lines = append(lines, c.Line)
		}
	}
	return lines
}

// checkRunnable verifies what can be known about a real run from the files alone: the solution has no errors, and has
// every component, service and environment that the checks name.
func (e *Exercise) checkRunnable(n Now, lang diag.Language) error {
	var problems errorList

	if first := firstError(n, lang); first != "" {
		problems.add(e.Name+"/solution", 0, "the solution cannot run%s", first)
		return problems.err()
	}

	has := map[string]func(string) bool{
		"NAME":    func(name string) bool { return n.component(name) != nil || checkFacetExists(n, []string{name}) },
		"SERVICE": func(name string) bool { return services.Of(n.Model.App).Named(name) != nil },
		"ENVIRONMENT": func(name string) bool {
			return slices.Contains(config.Names(Model(e.Solution), config.Environments), name)
		},
	}

	for _, c := range e.allChecks() {
		for i, placeholder := range c.placeholders() {
			if known := has[placeholder]; known != nil && c.Running() && !known(c.args[i]) {
				problems.add(e.Name+"/"+definitionFile, 0, "%q names %s, which the solution lacks", c.Line, c.args[i])
			}
		}
	}

	return problems.err()
}

// firstError returns the first severe problem as a suffix for a message, or "" if there is none.
func firstError(n Now, lang diag.Language) i18n.Text {
	for _, p := range n.Problems {
		if p.Level() == diag.Severe {
			return i18n.Textf("; %s:%d %s", p.Place.File, p.Range.Start.Line, p.Message(lang))
		}
	}
	return ""
}

// explainUnmet returns a suffix for a message that says why the solution fails a check: an error in its files, or a
// missing story. It returns "" if neither applies.
func (e *Exercise) explainUnmet(c Check, n Now, lang diag.Language) i18n.Text {
	if first := firstError(n, lang); first != "" {
		return first
	}

	if c.Running() && e.Story == nil {
		return ": this check needs a simulation; add a solution.story with its steps, such as \"deploy all\" and \"settle\""
	}

	return ""
}

// evaluateProject loads a project, analyses its weak points if a check needs them, and simulates the story if there is
// one. It returns the resulting state, and the failures of the analysis or of the story.
func (e *Exercise) evaluateProject(p Project, story *scenario.Story, seed uint64) (now Now, failed []i18n.Text) {
	result, problems := check.Dir(Model(p), load.Options{})
	now = Now{Model: result, Problems: problems}
	if e.NeedsWeakPoints() && !hasSevereProblem(problems) {
		subject, err := weak.Read(Model(p), result, weak.Options{Seed: seed})
		if err == nil {
			now.Weak, err = subject.Analyze(context.Background())
		}

		if err != nil {
			return now, []i18n.Text{i18n.FromError(err)}
		}
	}

	if story == nil || hasSevereProblem(problems) {
		return now, nil
	}

	w, failed := e.newSimulation(result.App, seed)
	if w == nil {
		return now, failed
	}

	report := w.Tell(story)
	now.Run = &Run{Statuses: w.Statuses(), Rollout: w.Rollout(), Trace: w.Trace(), Len: w.Trace().Len()}
	now.Run.Rules = w.Automation().Rules

	for _, f := range report.Failures {
		failed = append(failed, f.Text)
	}

	return now, failed
}

// SolutionText returns the solution as text for the student: the added packages, the changed files, and then the steps
// of the run.
func (e *Exercise) SolutionText(lang diag.Language) string {
	var b strings.Builder
	for _, name := range e.Added {
		fmt.Fprintf(&b, "roboconf add %s\n\n", name)
	}

	for _, name := range e.Changed {
		fmt.Fprintf(&b, "%s\n\n", name)
		for line := range strings.Lines(locale.File(lang, e.Solution[name])) {
			b.WriteString("    " + strings.ReplaceAll(line, "\t", "    "))
		}
		b.WriteString("\n")
	}

	if e.Story != nil {
		b.WriteString(storyHeading + "\n\n")
		for line := range strings.Lines(e.Story.String()) {
			b.WriteString("    " + line)
		}
	}

	return b.String()
}

const storyHeading = "solution.story"

// Files returns the names of the files of a project, sorted.
func Files(p Project) []string { return slices.Sorted(maps.Keys(p)) }
