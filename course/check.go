package course

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/simulator/scenario"
)

// Check is one condition that the solution of an exercise must meet.
type Check struct {
	// Line is the check as written in the file.
	Line string
	form *checkForm
	args []string
	// once is set for a line that begins with "once". Such a check stays met after it has been true; see
	// Exercise.Reach.
	once bool
}

// checkForm defines one kind of check: its syntax, its description and how it is evaluated. The words in capitals in
// pattern are placeholders.
type checkForm struct {
	pattern string
	// description describes the check to the student. Each %s stands for a placeholder, in the order of the pattern.
	description i18n.Text
	// evaluate reports whether the check is met. args holds the values of the placeholders.
	evaluate func(n Now, args []string) bool
	needs    evidence
}

// evidence is the kind of information that a check needs in order to be evaluated.
type evidence uint8

const (
	needsFiles evidence = iota
	needsWeakPoints
	needsAnyRun
	needsRealRun
)

// Form documents the syntax of a check.
type Form struct{ Pattern, Meaning string }

// Forms returns the syntax and the English meaning of all kinds of checks.
func Forms() []Form {
	var out []Form
	for _, f := range allCheckForms() {
		var words []any
		for _, w := range strings.Fields(f.pattern) {
			if isPlaceholder(w) {
				words = append(words, w)
			}
		}
		out = append(out, Form{f.pattern, locale.In(diag.English, f.description, words...)})
	}

	return out
}

// allCheckForms returns all kinds of checks: first the checks of the model, and then the checks of a run.
func allCheckForms() []checkForm {
	return slices.Concat([]checkForm{
		{"component NAME", "there is a component %s", checkComponentExists, needsFiles},
		{"facet NAME", "there is a facet %s", checkFacetExists, needsFiles},
		{"NAME is OTHER", "%s extends %s or has this facet", checkIsSubtype, needsFiles},
		{"NAME holds OTHER", "%s can contain %s", checkMayContain, needsFiles},
		{"NAME exports VARIABLE", "%s exports %s", checkExports, needsFiles},
		{"NAME imports VARIABLE", "%s imports %s", checkImports, needsFiles},
		{"NAME needs VARIABLE", "%s requires %s (the import is not optional)", checkRequires, needsFiles},
		{"NAME has its own OTHER", "%s has a binding of %s for itself alone", checkOwnBinding, needsFiles},
		{"instance PATH", "there is an instance %s", checkInstanceExists, needsFiles},
		{"PATH is NAME", "%s is an instance of %s", checkInstanceOf, needsFiles},
		{"NAME below OTHER", "each %s runs on a %s", checkRunsOn, needsFiles},
		{"at least N NAME", "there are at least %s instances of %s", checkMinInstances, needsFiles},
		{"NAME on N machines", "instances of %s run on at least %s machines", checkMinMachines, needsFiles},
		{"command WORD adds NAME", "the command %s adds an instance of %s", checkCommandAdds, needsFiles},
		{"command WORD removes NAME", "the command %s removes an instance of %s", checkCommandRemoves, needsFiles},
		{"rollout keeps N NAME", "the rollout file keeps %s instances of %s serving", checkRolloutKeeps, needsFiles},
		{"surge NAME", "the rollout file adds replicas of %s", rolloutLineCheck(rollout.Surge), needsFiles},
		{"canary NAME", "the rollout file has stages for %s", rolloutLineCheck(rollout.Canary), needsFiles},
		{"no errors", "there are no errors", checkNoErrors, needsFiles},
		{"no findings", "there are no errors and no warnings", checkNoFindings, needsFiles},
		{"SERVICE is no weak point", "%s is not a weak point", checkNoWeakPoint, needsWeakPoints},
	}, runForms(), realForms())
}

// runForms returns the kinds of checks that need a run, either simulated or real.
func runForms() []checkForm {
	return []checkForm{
		{"all started", "everything is started", checkAllStarted, needsAnyRun},
		{"N NAME started", "%s instances of %s are started", checkMinStarted, needsAnyRun},
		{"PATH STATE", "%s is %s", checkInState, needsAnyRun},
		{"PATH was STATE", "%s was %s at some time", checkWasInState, needsAnyRun},
		{"fault FAULT", "this fault was injected: %s", checkFaultInjected, needsAnyRun},
		{"PATH survived", "%s kept running during a fault", checkSurvived, needsAnyRun},
		{"PATH recovered", "%s stopped and started again", checkRecovered, needsAnyRun},
		{"rule ran COMMAND", "a rule ran the command %s", checkRuleRan, needsAnyRun},
		{"rule WORD accepted", "the rule %s is accepted", checkRuleAccepted, needsAnyRun},
		{"N machines lost", "%s machines did not answer at the same time", checkMachinesLost, needsAnyRun},
		{"machine replaced", "a machine was lost and replaced", checkMachineReplaced, needsAnyRun},
		{"at a gate", "a rollout waits at a gate", checkRolloutAtGate, needsAnyRun},
		{"rollout promoted", "a rollout was promoted, and is done", checkPromoted, needsAnyRun},
	}
}

// isPlaceholder reports whether a word of a pattern is a placeholder.
func isPlaceholder(word string) bool { return strings.ToUpper(word) == word }

// ParseCheck parses a line that states a check. Names with spaces must be quoted.
func ParseCheck(line string) (Check, error) {
	words, err := splitQuoted(line)
	if err != nil {
		return Check{}, err
	}

	c, err := parseWords(line, words)
	// the first attempt allows for a component that is named "once"
	if err != nil && len(words) > 1 && words[0] == "once" {
		c, err = parseWords(line, words[1:])
		c.once = true
	}

	return c, err
}

// parseWords returns the check of the first form that the words match.
func parseWords(line string, words []string) (Check, error) {
	var problem error
	for _, f := range allCheckForms() {
		args, err := f.match(words)
		if err == nil {
			return Check{Line: line, form: &f, args: args}, nil
		}

		if args != nil { // the form matches, but an argument is invalid
			problem = err
		}
	}

	if problem != nil {
		return Check{}, problem
	}

	return Check{}, unknownCheckError(line, words)
}

// unknownCheckError returns the error for a line that matches no form. It suggests a similar keyword, or lists all
// forms.
func unknownCheckError(line string, words []string) error {
	var keywords, patterns []string
	for _, f := range allCheckForms() {
		patterns = append(patterns, f.pattern)
		for _, w := range strings.Fields(f.pattern) {
			if !isPlaceholder(w) && !slices.Contains(keywords, w) {
				keywords = append(keywords, w)
			}
		}
	}

	for _, w := range words {
		if names := near.Names(w, keywords); len(names) > 0 && !slices.Contains(keywords, w) {
			return i18n.Errorf("%q is not a check: did you mean %s?", line, names[0])
		}
	}

	return i18n.Errorf("%q is not a check: use one of %s", line, strings.Join(patterns, "; "))
}

// splitQuoted splits a line into words. Text in double quotes counts as one word.
func splitQuoted(line string) (words []string, err error) {
	for i, part := range strings.Split(line, `"`) {
		if i%2 == 1 {
			words = append(words, part)
			continue
		}
		words = append(words, strings.Fields(part)...)
	}

	if strings.Count(line, `"`)%2 == 1 {
		return nil, i18n.Errorf("missing closing quote in %s", line)
	}

	return words, nil
}

// match returns the words that fill the placeholders of the form. If the words do not have this form, it returns nil
// and errors.ErrUnsupported. If only an argument is invalid, it returns both the arguments and an error.
func (f checkForm) match(words []string) (args []string, err error) {
	pattern := strings.Fields(f.pattern)
	if last := len(pattern) - 1; pattern[last] == "FAULT" && len(words) > len(pattern) {
		words = append(slices.Clone(words[:last]), strings.Join(words[last:], " "))
	}

	if len(words) != len(pattern) {
		return nil, errors.ErrUnsupported
	}

	for i, p := range pattern {
		if (!isPlaceholder(p) && words[i] != p) || (p != "TEXT" && p == "PATH" != strings.HasPrefix(words[i], "/")) {
			return nil, errors.ErrUnsupported
		}
	}

	for i, p := range pattern {
		if !isPlaceholder(p) {
			continue
		}

		args = append(args, words[i])

		if err == nil {
			err = validateArgument(p, words[i])
		}
	}

	return args, err
}

// validateArgument returns an error if word is not a valid value for the given placeholder.
func validateArgument(placeholder, word string) error {
	switch placeholder {
	case "N":
		if n, err := strconv.Atoi(word); err != nil || n < 1 {
			return i18n.Errorf("%q is not a positive number", word)
		}

	case "TEXT":
		if strings.TrimSpace(word) == "" {
			return i18n.Errorf("the text is empty, so every page contains it")
		}

	case "STATE":
		_, err := parseState(word)
		return err

	case "FAULT":
		s, err := scenario.Parse("", word)
		if err != nil || len(s.Acts) != 1 {
			return i18n.Errorf("%q is not a fault: write it as in a scenario, such as \"crash /vm\" "+
				"(docs/reference/simulator.md)", word)
		}

		if _, fault := s.Acts[0].Step.(scenario.Break); !fault {
			return i18n.Errorf("%q is not a fault: write one such as \"crash /vm\"", word)
		}
	}

	return nil
}

// parseState parses the name of a lifecycle state, written with hyphens instead of spaces.
func parseState(word string) (lifecycle.State, error) {
	var words []string
	for _, s := range lifecycle.States() {
		w := strings.ReplaceAll(s.Word(), " ", "-")
		words = append(words, w)
		if strings.EqualFold(w, word) {
			return s, nil
		}
	}

	return 0, i18n.Errorf("%q is not a state: use one of %s", word, strings.Join(words, ", "))
}

// In returns the description of the check in the given language.
func (c Check) In(lang diag.Language) string {
	var args []any
	for i, placeholder := range c.placeholders() {
		word := c.args[i]
		if s, err := parseState(word); placeholder == "STATE" && err == nil {
			word = locale.In(lang, s.Words())
		}

		if placeholder == "FAULT" {
			word = locale.In(lang, faultText(word))
		}

		args = append(args, word)
	}

	return locale.In(lang, c.form.description, args...)
}

// Running reports whether the check needs a run.
func (c Check) Running() bool { return c.form.needs >= needsAnyRun }

// Holds reports whether the check is met in the state n. It is false if n lacks the information that the check needs.
func (c Check) Holds(n Now) bool {
	switch needs := c.form.needs; {
	case c.once && slices.Contains(n.Reached, c.Line):
		return true
	case n.Model == nil, c.Running() && n.Run == nil:
		return false
	case needs == needsAnyRun && n.Run.Behind, needs == needsRealRun && n.Run.Real == nil,
		needs == needsWeakPoints && n.Weak == nil:
		return false
	}

	return c.form.evaluate(n, c.args)
}

// Reach returns n.Reached, extended by the "once" checks that are met now.
func (e *Exercise) Reach(n Now) []string {
	reached := slices.Clip(n.Reached)
	for _, c := range e.allChecks() {
		if c.once && !slices.Contains(reached, c.Line) && c.Holds(n) {
			reached = append(reached, c.Line)
		}
	}
	return reached
}

// NeedsWeakPoints reports whether any check of the exercise or of its steps needs Now.Weak.
func (e *Exercise) NeedsWeakPoints() bool {
	return slices.ContainsFunc(e.allChecks(), func(c Check) bool { return c.form.needs == needsWeakPoints })
}

// placeholders returns the placeholders of the check's form, in the order of the arguments.
func (c Check) placeholders() []string {
	return slices.DeleteFunc(strings.Fields(c.form.pattern), func(w string) bool { return !isPlaceholder(w) })
}

// component returns a component by name.
func (n Now) component(name string) *model.Component { return n.Model.App.Graph.Component(name) }

// faultText returns the description that a trace uses for the fault in line.
func faultText(line string) i18n.Text {
	f, err := fault.Read(line)
	if err != nil {
		return i18n.Raw(line)
	}
	return fault.Words(f)
}
