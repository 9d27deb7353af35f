package course

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/simulator/scenario"
)

// Open returns the checks that are not met yet.
func (e *Exercise) Open(n Now) (open []Check) {
	for _, c := range e.Checks {
		if !c.Holds(n) {
			open = append(open, c)
		}
	}
	return open
}

// Prove checks the exercise with several seeds: the start must not be solved, and the solution must be. The error
// describes what the author must change.
func (e *Exercise) Prove() error {
	var problems mistakes
	now, _ := e.try(e.Start, nil, 0)
	if len(e.Checks) > 0 && len(e.Open(now)) == 0 {
		problems.add(e.Name+"/"+definition, 0, "the start already passes all checks")
	}
	for seed := range uint64(3) {
		now, failed := e.try(e.Solution, e.Story, seed)
		for _, f := range failed {
			problems.add(e.Name+"/solution.story", 0, "%s", f)
		}
		for _, c := range e.Open(now) {
			problems.add(e.Name+"/solution", 0, "the solution does not pass %q%s", c.Line, e.why(c, now))
		}
		if len(problems) > 0 {
			break
		}
	}
	return problems.err()
}

// why explains why the solution does not meet a check, if there is another cause.
func (e *Exercise) why(c Check, n Now) string {
	for _, p := range n.Problems {
		if p.Level() == diag.Severe {
			return fmt.Sprintf("; %s:%d %s", p.Place.File, p.Range.Start.Line, p.Message(diag.English))
		}
	}
	if c.Running() && e.Story == nil {
		return ": this check needs a simulation; add a solution.story with its steps, such as \"deploy all\" and \"settle\""
	}
	return ""
}

// try loads a project, and simulates it if there is a story. It returns the failed expectations of the story.
func (e *Exercise) try(p Project, story *scenario.Story, seed uint64) (now Now, failed []string) {
	result, problems := check.Dir(p, load.Options{})
	now = Now{Model: result, Problems: problems}
	if story == nil || severe(problems) {
		return now, nil
	}
	w, failed := e.world(result.App, seed)
	if w == nil {
		return now, failed
	}
	report := w.Tell(story)
	now.Run = &Run{Statuses: w.Statuses(), Rollout: w.Rollout(), Trace: w.Trace(), Len: w.Trace().Len()}
	return now, report.Failed
}

// Shown returns the solution as text: the changed files, then the steps in the run.
func (e *Exercise) Shown() string {
	var b strings.Builder
	for _, name := range e.Added {
		fmt.Fprintf(&b, "roboconf add %s\n\n", name)
	}
	for _, name := range e.Changed {
		fmt.Fprintf(&b, "%s\n\n", name)
		for line := range strings.Lines(e.Solution[name]) {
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
