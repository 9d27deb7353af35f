package explore

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/simulator/timetable"
)

// Scenario is the result of one of the application's own scenarios.
type Scenario struct {
	File     string      `json:"file"`
	Failures []i18n.Text `json:"failures"` // none if it has passed

	failed []scenario.Step
}

// ScenarioOf returns the result of a scenario file that was played.
func ScenarioOf(file string, r *simulator.Report) Scenario {
	s := Scenario{File: file, Failures: nonNil(r.ProblemWords())}
	for _, f := range r.Failures {
		s.failed = append(s.failed, f.Step)
	}
	return s
}

// Result is the complete result of testing an application: its own scenarios, and the search.
type Result struct {
	Report
	Application string
	Scenarios   []Scenario
	Files       map[Kind]string // the file in which each finding was saved
	Seconds     float64         // the duration of the test
}

// OK reports whether all scenarios have passed, and the search has found nothing.
func (r Result) OK() bool { return len(r.Findings)+r.failedScenarios() == 0 }

func (r Result) failedScenarios() (n int) {
	for _, s := range r.Scenarios {
		n += min(len(s.Failures), 1)
	}
	return n
}

// isShownBy reports whether the failure of a step indicates this kind of harm.
func (k Kind) isShownBy(step scenario.Step) bool {
	switch step.(type) {
	case scenario.ExpectSteady:
		return k == Flapping
	case scenario.ExpectBounded:
		return k == Growth
	case scenario.ExpectInvariants:
		return k == Invariant
	case scenario.ExpectData:
		return k == Data
	case scenario.ExpectRecovered:
		return k == Recovery
	case scenario.ExpectAtLeast:
		return k == Recovery || k == Scaling
	case scenario.ExpectAtMost:
		return k == Scaling
	case scenario.ExpectCommands:
		return k == Command
	case scenario.ExpectEffects:
		return k == Effect
	case scenario.ExpectRule, scenario.ExpectNoRepair, scenario.ExpectSchedules:
		return k == Trigger
	case scenario.ExpectRollout:
		return k == Release
	}

	return false
}

// skipReason returns why a kind without a finding does not count as passed, or "" if it has passed.
func (r Result) skipReason(kind Kind) i18n.Text {
	for _, s := range r.Scenarios {
		if slices.ContainsFunc(s.failed, kind.isShownBy) {
			return i18n.Textf("%s fails; the search found no other story", s.File)
		}
	}

	if r.Directed == 0 {
		return "no story was played to its end"
	}
	if r.Unplayed > 0 && r.Unchecked[kind] == "" {
		return i18n.Textf("incomplete, %d of the directed stories not played; raise --time or --stories", r.Unplayed)
	}

	return r.Unchecked[kind]
}

// Language renders the texts of a report in one language.
type Language func(i18n.Text) string

// English renders a text in English. It is the Language of the reports that programs read.
func English(text i18n.Text) string { return text.String() }

func (lang Language) line(format i18n.Text, args ...any) string {
	return lang(i18n.Textf(format, args...)) + "\n"
}

// Text formats the result for users.
func (r Result) Text(lang Language) (text string) {
	const passed, failed i18n.Text = "[[test]]ok    %s", "[[test]]FAIL  %s"
	for _, s := range r.Scenarios {
		if len(s.Failures) == 0 {
			text += lang.line(passed, s.File)
		} else {
			text += lang.line(failed, s.File) + indent(lang.line(i18n.Join("\n", s.Failures...)), 8)
		}
	}

	for _, kind := range Kinds {
		if f := r.Finding(kind); f != nil {
			text += lang.line(failed, i18n.Textf("%s: %s", kind, f.Text)) + indent(r.details(lang, f), 6)
		} else if reason := r.skipReason(kind); reason != "" {
			text += lang.line("[[test]]skip  %s: %s", kind, reason)
		} else {
			text += lang.line(passed, kind)
		}
	}

	for _, p := range r.Pushes {
		text += lang.line("A push of %s: %s.", p.Component, p.Visitor)
	}

	return text + r.remarks(lang) +
		lang.line("scenarios: %d, failed: %d; stories: %d directed, %d random, seed %d; findings: %d; %.1fs",
			len(r.Scenarios), r.failedScenarios(), r.Directed, r.Random, r.Seed, len(r.Findings), r.Seconds)
}

// details formats the story of a finding, its remedies, and the file in which it was saved.
func (r Result) details(lang Language, f *Finding) string {
	text := indent(f.Story.String(), 2)
	if len(f.Sources) > 0 {
		text += lang.line("Look at %s", strings.Join(f.Sources, ", "))
	}

	text += f.remedyText(lang)
	if f.Fix != "" {
		text += lang.line("To mend it: %s", f.Fix)
	}

	if file := r.Files[f.Kind]; file != "" {
		text += lang.line("Saved as %s", file)
	}

	return text
}

// remarks formats the schedules, the rules that never ran, the commands that failed, and what was not tried.
func (r Report) remarks(lang Language) (text string) {
	for _, s := range r.Schedules {
		text += lang.line(s.Words())
	}

	for _, m := range r.Warnings {
		text += lang.line(m.Words())
	}

	for _, name := range r.Never {
		text += lang.line("The rule %s never ran.", name)
	}

	for _, reason := range r.Failed {
		text += lang.line("A command failed: %s", reason)
	}

	return text + lang.line("Not tried:") + indent(lang.line(i18n.Join("\n", r.NotTried...)), 2)
}

func indent(text string, blanks int) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		b.WriteString(strings.Repeat(" ", blanks) + line)
	}
	return b.String()
}

// These types are the JSON form of a Result.
type (
	ResultJSON struct {
		OK        bool               `json:"ok"`
		Seed      uint64             `json:"seed"`
		Seconds   float64            `json:"seconds"`
		Directed  int                `json:"directedStories"`
		Random    int                `json:"randomStories"`
		Scenarios []Scenario         `json:"scenarios"`
		Findings  []findingJSON      `json:"findings"`
		Skipped   map[Kind]i18n.Text `json:"skipped"`
		Stateful  []string           `json:"stateful"`
		Never     []string           `json:"never"`
		Failed    []i18n.Text        `json:"failed"`
		NotTried  []i18n.Text        `json:"notTried"`
		Pushes    []Push             `json:"pushes"`

		Schedules []timetable.Schedule `json:"schedules"`
		Warnings  []timetable.Mistake  `json:"warnings"`
	}
	findingJSON struct {
		Kind     Kind      `json:"kind"`
		Text     i18n.Text `json:"text"`
		Story    []string  `json:"story"`
		File     string    `json:"file,omitempty"`
		Remedies []Remedy  `json:"remedies"`
		Sources  []string  `json:"sources"`
		Cure     i18n.Text `json:"cure,omitempty"`
	}
)

// JSON returns the JSON form of the result.
func (r Result) JSON() ResultJSON {
	out := ResultJSON{
		OK:        r.OK(),
		Seed:      r.Seed,
		Seconds:   r.Seconds,
		Directed:  r.Directed,
		Random:    r.Random,
		Scenarios: nonNil(r.Scenarios),
		Findings:  []findingJSON{},
		Skipped:   map[Kind]i18n.Text{},
		Stateful:  nonNil(r.Stateful),
		Never:     nonNil(r.Never),
		Failed:    nonNil(r.Failed),
		NotTried:  nonNil(r.NotTried),
		Pushes:    nonNil(r.Pushes),
		Schedules: nonNil(r.Schedules),
		Warnings:  nonNil(r.Warnings),
	}

	for _, kind := range Kinds {
		if f := r.Finding(kind); f != nil {
			lines := strings.Split(strings.TrimSpace(f.Story.String()), "\n")
			out.Findings = append(out.Findings, findingJSON{
				kind, f.Text, lines, r.Files[kind], nonNil(f.Remedies), nonNil(f.Sources), f.Fix,
			})
		} else if reason := r.skipReason(kind); reason != "" {
			out.Skipped[kind] = reason
		}
	}

	return out
}

// nonNil returns a copy of list that is never nil, so that JSON shows [] if it is empty.
func nonNil[T any](list []T) []T { return append([]T{}, list...) }
