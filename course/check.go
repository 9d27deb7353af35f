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
	form *form
	args []string
	// once is set for a line that begins with "once". Such a check stays met after it has been true; see
	// Exercise.Reach.
	once bool
}

// checkForm defines one kind of check: its syntax, its description and how it is evaluated. The words in capitals in
// pattern are placeholders.
type form struct {
	pattern string
	// description describes the check to the student. Each %s stands for a placeholder, in the order of the pattern.
	means i18n.Text
	// evaluate reports whether the check is met. args holds the values of the placeholders.
	holds func(n Now, args []string) bool
	needs evidence
}

// evidence is the kind of information that a check needs in order to be evaluated.
type evidence uint8

const (
	onlyFiles evidence = iota
	weakPoints
	anyRun
	realRun
)

// Form documents the syntax of a check.
type Form struct{ Pattern, Meaning string }

// Forms returns the syntax and the English meaning of all kinds of checks.
func Forms() []Form {
	var out []Form
	for _, f := range forms() {
		var words []any
		for _, w := range strings.Fields(f.pattern) {
			if isHole(w) {
				words = append(words, w)
			}
		}
		out = append(out, Form{f.pattern, locale.In(diag.English, f.means, words...)})
	}

	return out
}

// allCheckForms returns all kinds of checks: first the checks of the model, and then the checks of a run.
func forms() []form {
	return slices.Concat([]form{
		{"component NAME", "there is a component %s", isComponent, onlyFiles},
		{"facet NAME", "there is a facet %s", isFacet, onlyFiles},
		{"NAME is OTHER", "%s extends %s or has this facet", isKind, onlyFiles},
		{"NAME holds OTHER", "%s can contain %s", mayHold, onlyFiles},
		{"NAME exports VARIABLE", "%s exports %s", exports, onlyFiles},
		{"NAME imports VARIABLE", "%s imports %s", imports, onlyFiles},
		{"NAME needs VARIABLE", "%s requires %s (the import is not optional)", needs, onlyFiles},
		{"NAME has its own OTHER", "%s has a binding of %s for itself alone", ownsBinding, onlyFiles},
		{"instance PATH", "there is an instance %s", isInstance, onlyFiles},
		{"PATH is NAME", "%s is an instance of %s", isOf, onlyFiles},
		{"NAME below OTHER", "each %s runs on a %s", below, onlyFiles},
		{"at least N NAME", "there are at least %s instances of %s", atLeast, onlyFiles},
		{"NAME on N machines", "instances of %s run on at least %s machines", onMachines, onlyFiles},
		{"command WORD adds NAME", "the command %s adds an instance of %s", adds, onlyFiles},
		{"command WORD removes NAME", "the command %s removes an instance of %s", removes, onlyFiles},
		{"rollout keeps N NAME", "the rollout file keeps %s instances of %s serving", keeps, onlyFiles},
		{"surge NAME", "the rollout file adds copies of %s", hasLine(rollout.Surge), onlyFiles},
		{"canary NAME", "the rollout file has stages for %s", hasLine(rollout.Canary), onlyFiles},
		{"no errors", "there are no errors", noErrors, onlyFiles},
		{"no findings", "there are no errors and no warnings", noFindings, onlyFiles},
		{"SERVICE is no weak point", "%s is no weak point", noWeakPoint, weakPoints},
	}, runForms(), realForms())
}

// runForms returns the kinds of checks that need a run, either simulated or real.
func runForms() []form {
	return []form{
		{"all started", "everything is started", allStarted, anyRun},
		{"N NAME started", "%s instances of %s are started", started, anyRun},
		{"PATH STATE", "%s is %s", isIn, anyRun},
		{"PATH was STATE", "%s was %s at some time", wasIn, anyRun},
		{"fault FAULT", "this fault was injected: %s", happened, anyRun},
		{"PATH survived", "%s kept running during a fault", survived, anyRun},
		{"PATH recovered", "%s stopped and started again", recovered, anyRun},
		{"rule ran COMMAND", "a rule ran the command %s", ruleRan, anyRun},
		{"rule WORD accepted", "the rule %s is accepted", ruleAccepted, anyRun},
		{"N machines lost", "%s machines did not answer at the same time", lost, anyRun},
		{"machine replaced", "a machine was lost and replaced", replaced, anyRun},
		{"at a gate", "a rollout waits at a gate", atGate, anyRun},
		{"rollout promoted", "a rollout was promoted, and is done", promoted, anyRun},
	}
}

// isHole reports whether a word of a pattern is a placeholder.
func isHole(word string) bool { return strings.ToUpper(word) == word }

// ParseCheck parses a line that states a check. Names with spaces must be quoted.
func ParseCheck(line string) (Check, error) {
	words, err := split(line)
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
	for _, f := range forms() {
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

	return Check{}, unknown(line, words)
}

// unknownCheckError returns the error for a line that matches no form. It suggests a similar keyword, or lists all
// forms.
func unknown(line string, words []string) error {
	var keywords, patterns []string
	for _, f := range forms() {
		patterns = append(patterns, f.pattern)
		for _, w := range strings.Fields(f.pattern) {
			if !isHole(w) && !slices.Contains(keywords, w) {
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
func split(line string) (words []string, err error) {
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
func (f form) match(words []string) (args []string, err error) {
	pattern := strings.Fields(f.pattern)
	if last := len(pattern) - 1; pattern[last] == "FAULT" && len(words) > len(pattern) {
		words = append(slices.Clone(words[:last]), strings.Join(words[last:], " "))
	}

	if len(words) != len(pattern) {
		return nil, errors.ErrUnsupported
	}

	for i, p := range pattern {
		if (!isHole(p) && words[i] != p) || (p != "TEXT" && p == "PATH" != strings.HasPrefix(words[i], "/")) {
			return nil, errors.ErrUnsupported
		}
	}

	for i, p := range pattern {
		if !isHole(p) {
			continue
		}

		args = append(args, words[i])

		if err == nil {
			err = fits(p, words[i])
		}
	}

	return args, err
}

// validateArgument returns an error if word is not a valid value for the given placeholder.
func fits(hole, word string) error {
	switch hole {
	case "N":
		if n, err := strconv.Atoi(word); err != nil || n < 1 {
			return i18n.Errorf("%q is not a positive number", word)
		}

	case "TEXT":
		if strings.TrimSpace(word) == "" {
			return i18n.Errorf("the text is empty, so every page contains it")
		}

	case "STATE":
		_, err := stateOf(word)
		return err

	case "FAULT":
		s, err := scenario.Parse("", word)
		if err != nil || len(s.Acts) != 1 {
			return i18n.Errorf("%q is not a fault: write it as in a scenario, such as \"crash /vm\" "+
				"(docs/guides/simulation.md)", word)
		}

		if _, fault := s.Acts[0].Step.(scenario.Break); !fault {
			return i18n.Errorf("%q is not a fault: write one such as \"crash /vm\"", word)
		}
	}

	return nil
}

// parseState parses the name of a lifecycle state, written with hyphens instead of spaces.
func stateOf(word string) (lifecycle.State, error) {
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
	for i, hole := range c.holes() {
		word := c.args[i]
		if s, err := stateOf(word); hole == "STATE" && err == nil {
			word = locale.In(lang, s.Words())
		}

		if hole == "FAULT" {
			word = locale.In(lang, faultOf(word))
		}

		args = append(args, word)
	}

	return locale.In(lang, c.form.means, args...)
}

// Running reports whether the check needs a run.
func (c Check) Running() bool { return c.form.needs >= anyRun }

// Holds reports whether the check is met in the state n. It is false if n lacks the information that the check needs.
func (c Check) Holds(n Now) bool {
	switch needs := c.form.needs; {
	case c.once && slices.Contains(n.Reached, c.Line):
		return true
	case n.Model == nil, c.Running() && n.Run == nil:
		return false
	case needs == anyRun && n.Run.Behind, needs == realRun && n.Run.Real == nil, needs == weakPoints && n.Weak == nil:
		return false
	}

	return c.form.holds(n, c.args)
}

// Reach returns n.Reached, extended by the "once" checks that are met now.
func (e *Exercise) Reach(n Now) []string {
	reached := slices.Clip(n.Reached)
	for _, c := range e.conditions() {
		if c.once && !slices.Contains(reached, c.Line) && c.Holds(n) {
			reached = append(reached, c.Line)
		}
	}
	return reached
}

// NeedsWeakPoints reports whether any check of the exercise or of its steps needs Now.Weak.
func (e *Exercise) NeedsWeakPoints() bool {
	return slices.ContainsFunc(e.conditions(), func(c Check) bool { return c.form.needs == weakPoints })
}

// placeholders returns the placeholders of the check's form, in the order of the arguments.
func (c Check) holes() []string {
	return slices.DeleteFunc(strings.Fields(c.form.pattern), func(w string) bool { return !isHole(w) })
}

// component returns a component by name.
func (n Now) component(name string) *model.Component { return n.Model.App.Graph.Component(name) }

// faultText returns the description that a trace uses for the fault in line.
func faultOf(line string) i18n.Text {
	f, err := fault.Read(line)
	if err != nil {
		return i18n.Raw(line)
	}
	return fault.Words(f)
}
