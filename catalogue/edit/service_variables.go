package edit

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/model/source"
)

var (
	assignmentPattern = regexp.MustCompile(`([^\s=]+=)(?:"([^"]*)"|'([^']*)')(?:\s|$)|(\S+)`)
	// environmentExport matches the exports of a component that are meant as environment variables of its program.
	environmentExport = regexp.MustCompile(`^[A-Z][A-Z0-9_]*$`)
	// typedDollars is the inverse of literalDollars.
	typedDollars = strings.NewReplacer("$${", "$${", "$$", "$")
)

// SplitAssignments splits a list of NAME=VALUE pairs at spaces. A quoted value may contain spaces.
func SplitAssignments(text string) (all []string) {
	for _, m := range assignmentPattern.FindAllStringSubmatch(text, -1) {
		all = append(all, strings.Join(m[1:], ""))
	}
	return all
}

// joinAssignments is the inverse of SplitAssignments. It sorts the variables by name.
func joinAssignments(variables map[string]string) string {
	var all []string
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		value := variables[name]
		if strings.Contains(value, `"`) {
			value = "'" + value + "'"
		} else if strings.ContainsAny(value, " \t'") {
			value = `"` + value + `"`
		}

		all = append(all, name+"="+value)
	}

	return strings.Join(all, " ")
}

// parseVariable splits NAME=VALUE, and records an error if either part is missing.
func (ed *serviceEditor) parseVariable(assignment string) (name, value string) {
	name, value, _ = strings.Cut(assignment, "=")
	if !envName.MatchString(name) || value == "" {
		ed.refuse("%q is no variable; write NAME=VALUE", assignment)
	}
	return name, value
}

// variablesOf returns the environment variables that a form shows for a service. It leaves out those that connections
// and the port maintain, and those that cannot be written on one line.
func (d *Draft) variablesOf(s *services.Service) map[string]string {
	variables := map[string]string{}
	if spec := d.Model().Images[s.Component]; spec != nil {
		for name, value := range spec.Family(image.KeyEnv) { // any order: each has its own entry
			if name != "PORT" && !strings.Contains(value, "{{") {
				variables[name] = typedDollars.Replace(value)
			}
		}
	} else {
		for _, v := range d.graph().Component(s.Component).Exports {
			if environmentExport.MatchString(v.Name) && isLiteral(v) {
				variables[v.Name] = v.Value.Text
			}
		}
	}

	maps.DeleteFunc(variables, func(_, value string) bool {
		hasBothQuotes := strings.Contains(value, `"`) && strings.Contains(value, "'")
		return value == "" || hasBothQuotes || strings.ContainsAny(value, "\r\n")
	})

	return variables
}

// isLiteral reports whether a variable has a value that is neither generated nor computed from other variables.
func isLiteral(v model.Variable) bool {
	return v.Value.Set && !v.Random && !strings.Contains(v.Value.Text, "$(")
}

// addVariables sets environment variables of a service, which are given as NAME=VALUE. It only rewrites those whose
// value changes.
func (ed *serviceEditor) addVariables(s *services.Service, assignments []string) {
	before := ed.variablesOf(s)
	for _, assignment := range assignments {
		if name, value := ed.parseVariable(assignment); ed.err == nil && value != before[name] {
			ed.setEnvironment(s, name, value)
		}
	}
}

// replaceVariables makes a list of NAME=VALUE pairs the variables that variablesOf returns.
func (ed *serviceEditor) replaceVariables(s *services.Service, text string) {
	assignments := SplitAssignments(text)
	for _, name := range slices.Sorted(maps.Keys(ed.variablesOf(s))) {
		if !slices.ContainsFunc(assignments, func(a string) bool { return strings.HasPrefix(a, name+"=") }) {
			ed.setEnvironment(s, name, "")
		}
	}

	ed.addVariables(s, assignments)
}

// setEnvironment sets an environment variable of a service, or removes it if value is empty.
func (ed *serviceEditor) setEnvironment(s *services.Service, name, value string) {
	switch spec := ed.Model().Images[s.Component]; {
	case spec != nil:
		ed.setKey(spec.File, image.KeyEnv+name, literalDollars.Replace(value))
	case value == "":
		ed.removeEntries(s.Component, "exports", "^"+regexp.QuoteMeta(name)+`\b`)
	case !environmentExport.MatchString(name):
		ed.refuse("write the name of the variable %s in capital letters", name)
	default:
		ed.setExport(s.Component, name, value)
	}
}

// setExport makes a component export a variable with a value. It keeps the place of an existing declaration.
func (ed *serviceEditor) setExport(component, local, value string) {
	c := ed.graph().Component(component)
	written := ed.quoteValue(value)

	at := slices.IndexFunc(c.Exports, func(v model.Variable) bool { return v.Name == local })
	if at >= 0 && isLiteral(c.Exports[at]) && written == value && c.Exports[at].Value.Text != "" {
		ed.applyEdits([]source.Edit{{Place: c.Place(c.Exports[at].ValueSpan), With: value}}, nil)
		return
	}

	ed.removeEntries(component, "exports", `^(random\[\w+\] +)?`+regexp.QuoteMeta(local)+`\b`)
	ed.addEntries(component, "exports", local+" = "+written)
}

var bareValue = regexp.MustCompile(`^[\w./:@*+-]+$`)

// quoteValue returns a value as a graph or an instances file writes it. It records an error if they cannot (DSL-20).
func (ed *serviceEditor) quoteValue(value string) string {
	if strings.Contains(value, `"`) {
		ed.refuse("the value %s cannot contain a double quote", value)
	}

	if bareValue.MatchString(value) {
		return value
	}

	return `"` + value + `"`
}
