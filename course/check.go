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
	once bool // it stays true, see Exercise.Reach
}

// form is the syntax of a check. Words in capitals are placeholders.
type form struct {
	pattern string
	// means describes the check; each %s is a placeholder, in the order of the pattern.
	means i18n.Text
	holds func(n Now, args []string) bool
	needs evidence
}

// evidence is what a check looks at.
type evidence uint8

const (
	onlyFiles evidence = iota
	weakPoints
	anyRun
	realRun
)

// Form documents the syntax of a check.
type Form struct{ Pattern, Meaning string }

// Forms returns all kinds of checks.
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

// forms returns all kinds of checks: first those of the model, then those of the run.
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

// ParseCheck parses a line. Names with spaces must be quoted.
func ParseCheck(line string) (Check, error) {
	words, err := split(line)
	if err != nil {
		return Check{}, err
	}

	c, err := parseWords(line, words)
	if err != nil && len(words) > 1 && words[0] == "once" { // a component may have that name
		c, err = parseWords(line, words[1:])
		c.once = true
	}

	return c, err
}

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

// unknown returns an error with similar forms.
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

// split splits a line into words, and respects quotes.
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

// match returns the arguments for the placeholders; none if the line has another form.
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

// fits checks the type of an argument.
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

// stateOf parses the name of a state, with hyphens for spaces.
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

// In describes the check in a language.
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

// Holds reports whether the application meets the check.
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

// Reach returns Now.Reached with the lines "once" that have become true.
func (e *Exercise) Reach(n Now) []string {
	reached := slices.Clip(n.Reached)
	for _, c := range e.conditions() {
		if c.once && !slices.Contains(reached, c.Line) && c.Holds(n) {
			reached = append(reached, c.Line)
		}
	}
	return reached
}

// NeedsWeakPoints reports whether a condition looks at Now.Weak.
func (e *Exercise) NeedsWeakPoints() bool {
	return slices.ContainsFunc(e.conditions(), func(c Check) bool { return c.form.needs == weakPoints })
}

// holes returns the placeholders, in the order of the arguments.
func (c Check) holes() []string {
	return slices.DeleteFunc(strings.Fields(c.form.pattern), func(w string) bool { return !isHole(w) })
}

// component returns a component by name.
func (n Now) component(name string) *model.Component { return n.Model.App.Graph.Component(name) }

// faultOf returns a fault as a trace has it.
func faultOf(line string) i18n.Text {
	f, err := fault.Read(line)
	if err != nil {
		return i18n.Raw(line)
	}
	return fault.Words(f)
}
