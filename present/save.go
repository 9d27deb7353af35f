package present

import (
	"path"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
)

// SaveResult is the effect that saved files have had on an instance.
type SaveResult int

// These are the results, in the order in which a line lists them. Left means that the program reloads the file itself,
// and Waits that the instance gets the file at its next start.
const (
	Ran SaveResult = iota
	Compiled
	Restarted
	Copied
	Mounted
	Left
	Waits
	saveResultCount
)

var saveResultFormats = [saveResultCount]i18n.Text{
	Ran:       "[[save]]ran %s",
	Compiled:  "compiled and restarted %s",
	Restarted: "[[save]]restarted %s",
	Copied:    "copied to %s",
	Mounted:   "mounted in %s",
	Left:      "left to the auto-reloader of %s",
	Waits:     "will reach %s at the next start",
}

// Save describes what happened in a lab after files were saved.
type Save struct {
	// Files are relative to the project. The list is empty if a new container has received earlier saves.
	Files     []string
	Deleted   []string // those of Files that no longer exist
	At        time.Time
	Took      time.Duration
	Migration bool // the user has asked for the jobs to run
	// Rebuild means that nothing has happened yet, because the files need a build and a plan.
	Rebuild  bool
	Results  [saveResultCount][]string // the paths of instances
	Problems []i18n.Text
	Note     i18n.Text // appended to the line
	Warning  i18n.Text // appended after the note
	Output   []string  // the output of the program that has failed
}

// Add records the result for an instance.
func (s *Save) Add(r SaveResult, instance string) { s.Results[r] = append(s.Results[r], instance) }

// Fail records a problem, unless it is already recorded, because replicas have the same problems.
func (s *Save) Fail(format i18n.Text, args ...any) {
	if text := i18n.Textf(format, args...); !slices.Contains(s.Problems, text) {
		s.Problems = append(s.Problems, text)
	}
}

// IsWorthReporting reports whether the save is worth reporting to the user.
func (s Save) IsWorthReporting() bool {
	return len(s.Files)+len(s.Problems)+len(slices.Concat(s.Results[:Waits]...)) > 0 || s.Migration
}

// Line returns one line for the save.
func (s Save) Line() i18n.Text {
	if s.Note != "" && s.At.IsZero() {
		return s.Note
	}

	return i18n.Join(". ", i18n.Join("; ", s.resultText(), s.Note), s.Warning)
}

// resultText returns the line for the save, without its note.
func (s Save) resultText() i18n.Text {
	var parts []i18n.Text
	for result, instances := range s.Results {
		var names []string
		for _, instance := range instances {
			names = append(names, path.Base(instance))
		}

		slices.Sort(names)
		if len(names) > 0 {
			parts = append(parts, i18n.Textf(saveResultFormats[result], api.Few(slices.Compact(names))))
		}
	}

	switch {
	case s.At.IsZero():
		return i18n.Join("; ", s.Problems...)
	case len(s.Problems) > 0, len(parts) == 1 && len(s.Results[Waits]) > 0:
		return s.withDuration(i18n.Join("; ", slices.Concat(s.Problems, parts)...))
	case len(s.Results[Left]) > 0: // it is unknown when the program has reloaded
		return s.withFiles(i18n.Join(", ", parts...))
	case len(parts) > 0:
		return s.withFiles(i18n.Textf("%s in %.2f s", i18n.Join(", ", parts...), s.Took.Seconds()))
	case s.Rebuild:
		return s.withDuration("the last release needs no change")
	case s.Migration:
		return "none of the project's jobs can run now"
	}

	return s.withDuration("no running service is affected")
}

// Released returns the line for a save whose plan has finished. started tells whether the application runs.
func (s Save) Released(now time.Time, started bool) i18n.Text {
	s.Took = now.Sub(s.At)
	if !started {
		return s.withDuration("it does not run")
	}
	return s.withFiles(i18n.Textf("released in %.2f s", s.Took.Seconds()))
}

// Refused returns the line for a save that did not get as far as a release.
func (s Save) Refused(now time.Time, result i18n.Text) i18n.Text {
	s.Took = now.Sub(s.At)
	return s.withDuration(result)
}

// withDuration returns the line for an outcome, with the saved files and the time that it took.
func (s Save) withDuration(what i18n.Text) i18n.Text {
	return s.withFiles(i18n.Textf("%s (%.2f s)", what, s.Took.Seconds()))
}

// withFiles returns the line for an outcome, beginning with the saved files, or with a deleted one if that is first.
func (s Save) withFiles(what i18n.Text) i18n.Text {
	switch {
	case len(s.Deleted) == 1 && len(s.Files) == 1:
		return i18n.Textf("[[save]]deleted %s: %s", s.Deleted[0], what)
	case len(s.Deleted) > 0 && s.Deleted[0] == s.Files[0]:
		return i18n.Textf("deleted %s (+%d): %s", s.Deleted[0], len(s.Files)-1, what)
	case len(s.Files) == 1:
		return i18n.Textf("saved %s: %s", s.Files[0], what)
	case len(s.Files) > 1:
		return i18n.Textf("saved %s (+%d): %s", s.Files[0], len(s.Files)-1, what)
	case s.Migration || s.Rebuild:
		return what
	}

	return i18n.Textf("brought up to date: %s", what)
}
