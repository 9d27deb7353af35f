package check

import (
	"path"
	"strings"

	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/model/source"
)

// The extensions of command and rule files.
const (
	commandsExt = ".commands"
	rulesExt    = ".drl"
)

// filesWithExt returns the files in a folder that have the extension ext, in exactly that letter case (MOD-12).
func (s *checker) filesWithExt(dir, ext string) (files []*load.File) {
	prefix := path.Join(s.result.Base, dir) + "/"
	for _, name := range s.result.Scripts {
		if !strings.HasPrefix(name, prefix) || !strings.HasSuffix(name, ext) {
			continue
		}

		if f := s.result.Files[name]; f != nil && f.Tree == nil {
			files = append(files, f)
		}
	}

	return files
}

// bareName returns the name of a file without folder and extension (MOD-15).
func bareName(file, ext string) string {
	base := path.Base(file)
	return base[:len(base)-len(ext)]
}

// commandNames returns the names of all commands.
func (s *checker) commandNames() (names []string) {
	for _, f := range s.filesWithExt("commands", commandsExt) {
		names = append(names, bareName(f.Name, commandsExt))
	}
	return names
}

// readRules returns the rules of the application. They are parsed on first use.
func (s *checker) readRules() []*rule.File {
	if s.rules == nil {
		s.rules = []*rule.File{}
		commands := s.commandNames()
		for _, f := range s.filesWithExt("rules.autonomic", rulesExt) {
			s.rules = append(s.rules, rule.ParseAmong(f.Name, f.Text, commands))
		}
	}

	return s.rules
}

// checkRuleFiles reports the findings of each rule file.
func checkRuleFiles(s *checker) (found []diag.Problem) {
	for _, f := range s.readRules() {
		found = append(found, f.Problems...)
	}
	return found
}

// checkRuleCommands reports commands of rules that do not exist (RULE_UNKNOWN_COMMAND).
func checkRuleCommands(s *checker) (found []diag.Problem) {
	var known *near.Known
	commands := make(map[string]bool)
	for _, name := range s.commandNames() {
		commands[name] = true
	}

	for _, f := range s.readRules() {
		for _, c := range f.Rule.Commands {
			if commands[c.Text] || c.Text == rule.Repair {
				continue
			}

			p := problemOnRule(diag.RuleUnknownCommand, f, c.Span, detail(diag.KindName, c.Text))
			if fix := commandNamesFix(c, f.Place(c.Span), commands); fix != nil {
				p.Fixes = fix
			} else if wrong, ok := checkParameterSyntax(f, c, commands); ok {
				p = wrong
			} else {
				if known == nil {
					known = near.Among(append(s.commandNames(), rule.Repair), nil)
				}
				load.Suggest(&p, c.Text, known, f.Place(c.Span))
			}

			found = append(found, p)
		}
	}

	return found
}

// checkParameterSyntax returns the finding for a known command that is followed by parameters in another form (RUL-9).
func checkParameterSyntax(f *rule.File, c rule.Word, known map[string]bool) (diag.Problem, bool) {
	for at := len(c.Text) - 1; at > 0; at-- {
		name := c.Text[:at]
		rest := strings.TrimSpace(c.Text[at:])
		first, _, _ := strings.Cut(rest, " ")
		if (c.Text[at] != ' ' && c.Text[at] != '(') || !known[name] ||
			(first != "with" && !strings.Contains(rest, "=")) {
			continue
		}

		p := problemOnRule(diag.XRuleParameters, f, c.Span)
		p.Reason = diag.Say(`expected "%s", not "%s"`, "with NAME=VALUE, NAME=VALUE", rest)

		if with := name + " with " + rest; command.ParseParameters(rest) != nil {
			p.Fixes = []diag.Fix{load.Replacement(diag.Say("Replace %s by %s", c.Text, with), p.Place, with)}
		}

		return p, true
	}

	return diag.Problem{}, false
}

// checkRuleParameters reports commands of rules that need variables which are neither their parameters nor variables of
// the event.
func checkRuleParameters(s *checker) (found []diag.Problem) {
	commands := make(map[string]*command.Result)
	for _, r := range s.commandResults() {
		commands[r.File.Command] = r
	}

	for _, f := range s.readRules() {
		for i, c := range f.Rule.Commands {
			if r := commands[c.Text]; r != nil {
				for _, p := range r.Lacks(f.Rule.Passes(i)) {
					p.Place = f.Place(c.Span)
					p.On = f.Rule.Name.Text
					found = append(found, p)
				}
			}
		}
	}

	return found
}

// checkRuleComponents reports unknown components in limits (RUL-23), conditions and scale rules.
func checkRuleComponents(s *checker) (found []diag.Problem) {
	if s.result.Holes {
		return nil
	}

	graph := s.result.App.Graph
	for _, f := range s.readRules() {
		names := []rule.Word{f.Rule.Most.Component, f.Rule.Least.Component}
		for _, r := range usedQuantities(f) {
			names = append(names, r.Component)
		}

		for _, name := range names {
			if name.Text != "" && graph.Component(name.Text) == nil && !s.undeclaredNames()[name.Text] {
				var known []string
				for _, c := range graph.Components() {
					known = append(known, c.Name)
				}
				p := problemOnRule(diag.XRuleUnknownComponent, f, name.Span, detail(diag.KindName, name.Text))
				load.Suggest(&p, name.Text, near.Among(known, nil), f.Place(name.Span))
				found = append(found, p)
			}
		}
	}

	return found
}

func problemOnRule(code diag.Code, f *rule.File, at source.Span, details ...diag.Detail) diag.Problem {
	return diag.Problem{Code: code, Place: f.Place(at), On: f.Rule.Name.Text, Details: details}
}

// commandNamesFix returns a fix for names of commands that are separated by commas (RUL-6), or written with their
// extension (RUL-7).
func commandNamesFix(c rule.Word, at source.Place, known map[string]bool) []diag.Fix {
	var names []string
	for piece := range strings.SplitSeq(c.Text, ",") {
		name := strings.TrimSuffix(strings.TrimSpace(piece), commandsExt)
		if !known[name] {
			return nil
		}
		names = append(names, name)
	}

	return []diag.Fix{load.Replacement(diag.Say("Write the names of commands"), at, strings.Join(names, "; "))}
}

// checkRuleNames reports rules whose name differs from the name of their file, or is used twice.
func checkRuleNames(s *checker) (found []diag.Problem) {
	first := make(map[string]*rule.File)
	for _, f := range s.readRules() {
		name := f.Rule.Name
		if name.Text == "" {
			continue
		}

		if other := first[name.Text]; other != nil {
			p := problemOnRule(diag.XRuleDuplicateName, f, f.Header, detail(diag.KindName, name.Text))
			p.Related = relatedPlace(other.Place(other.Header), diag.Say("first used here"))
			found = append(found, p)
		} else {
			first[name.Text] = f
		}

		if bare := bareName(f.Name, rulesExt); bare != name.Text {
			p := problemOnRule(diag.XRuleNameMismatch, f, f.Header,
				detail(diag.KindName, name.Text), detail(diag.KindExpected, bare))
			p.Fixes = []diag.Fix{load.Replacement(diag.Say("Call the rule %s", bare), f.Place(name.Span), bare)}
			found = append(found, p)
		}
	}

	return found
}
