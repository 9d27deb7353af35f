package rule

import (
	"bytes"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// ParametersOf returns what the rule gives to the command at a position of Commands, or nil if it gives nothing.
func (r *Rule) ParametersOf(i int) map[string]string {
	if i >= len(r.Parameters) {
		return nil
	}
	return r.Parameters[i]
}

// Passes returns the names of all variables that the command at position i gets: the variables of the event, and its
// parameters.
func (r *Rule) Passes(i int) []string {
	return slices.Concat(command.EventVariables, slices.Sorted(maps.Keys(r.ParametersOf(i))))
}

// KnownLater is like [command.KnownLater], but adds the variables that rules give to their commands.
func KnownLater(commands []*command.File, rules []*File) map[string][]string {
	later := command.KnownLater(commands, nil)
	for _, f := range rules {
		for i, c := range f.Rule.Commands {
			for _, name := range f.Rule.Passes(i) {
				if !slices.Contains(later[c.Text], name) {
					later[c.Text] = append(later[c.Text], name)
				}
			}
		}
	}

	return later
}

// firstParameter matches the word "with" if a parameter follows it. Otherwise that word belongs to the name of the
// command.
var firstParameter = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`\S\s+((?i:with))\s+[A-Za-z_][\w.-]*\s*=`)
})

// endsInParameterValue reports whether the commands of a rule, up to some offset, end inside a word of a parameter. No
// comment begins there, so that URLs and patterns of files are values (RUL-9).
func endsInParameterValue(commands []byte) bool {
	last := commands[bytes.LastIndexAny(commands, ";\n")+1:]
	return len(last) > 0 && !isBlank(last[len(last)-1]) && firstParameter().Match(last)
}

// parseCommand parses one command: NAME, or NAME with NAME=VALUE, NAME=VALUE (RUL-9).
func (p *parser) parseCommand(s source.Span) {
	r := &p.Rule

	name := s
	var parameters map[string]string
	if m := firstParameter().FindStringSubmatchIndex(s.Of(p.withoutComments)); m != nil &&
		!slices.Contains(p.knownCommands, p.textWithoutComments(s)) {
		with := source.Span{Start: s.Start + m[2], End: s.Start + m[3]}
		list := p.trim(with.End, s.End)
		parameters = command.ParseParameters(strings.ReplaceAll(p.textWithoutComments(list), `\#`, "#"))
		if parameters != nil {
			name = p.trim(s.Start, with.Start)
			p.paint(with, syntax.ClassKeyword)
			p.paint(list, syntax.ClassValue)
			p.report(diag.XRuleExtension, with, diag.Detail{
				Kind: diag.KindValue,
				Text: "with " + p.textWithoutComments(list),
			})
			p.checkParameters(p.textWithoutComments(name), list)
		}
	}

	if parameters != nil && r.Parameters == nil {
		r.Parameters = make([]map[string]string, len(r.Commands))
	}
	if r.Parameters != nil {
		r.Parameters = append(r.Parameters, parameters)
	}

	p.paint(name, syntax.ClassType)
	p.addPart(Command, s, "")
	r.Commands = append(r.Commands, Word{p.textWithoutComments(name), name})

	if p.textWithoutComments(name) == Repair {
		p.report(diag.XRuleExtension, name, diag.Detail{Kind: diag.KindValue, Text: Repair})
	}
}

// nameOrVariable matches the name of a parameter, or a variable in a value.
var nameOrVariable = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?:^|,)\s*([A-Za-z_][\w.-]*)\s*=|\$\(\w+\)`)
})

// checkParameters reports the first parameter that would not reach a command as it is meant.
func (p *parser) checkParameters(name string, list source.Span) {
	l := p.newLineReader(list, diag.XRuleParameters)

	word := func(start, end int) Word {
		s := source.Span{Start: list.Start + start, End: list.Start + end}
		return Word{p.textWithoutComments(s), s}
	}

	if name == Repair {
		l.fail(word(0, list.Len()), diag.Say("%s takes none", name), "")
	}

	var variables []string
	for _, v := range command.EventVariables {
		variables = append(variables, "$("+v+")")
	}

	given := map[string]bool{}
	for _, m := range nameOrVariable().FindAllStringSubmatchIndex(list.Of(p.withoutComments), -1) {
		if m[2] >= 0 {
			w := word(m[2], m[3])
			if given[w.Text] {
				l.fail(w, diag.Say("%s is given twice", w.Text), "")
			}
			given[w.Text] = true
		} else if w := word(m[0], m[1]); !slices.Contains(variables, w.Text) {
			correction := ""
			if k := slices.IndexFunc(variables, func(v string) bool {
				return near.Distance(strings.ToUpper(w.Text), v, 1) <= 1 // they are all similar, by their prefix
			}); k >= 0 {
				correction = variables[k]
			}

			l.fail(w, diag.Say("%s has no value here; a rule knows %s",
				w.Text, strings.Join(variables, ", ")), correction)
		}
	}
}
