package puppet

import (
	"fmt"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/environ"
)

// runningStates maps each operation to its value of the parameter runningState (PL-52).
var runningStates = map[lifecycle.Operation]string{
	lifecycle.Start:    "running",
	lifecycle.Deploy:   "stopped",
	lifecycle.Stop:     "stopped",
	lifecycle.Update:   "undef",
	lifecycle.Undeploy: "undef",
}

// Code returns the Puppet code that applies a class with the parameters of a call (PL-52). Values are quoted and
// names are made valid (PL-53), so that exported values cannot become code. Warnings report parameters with the same
// name, of which only the first is used. The error reports a value that a command line cannot contain.
func Code(class string, c *plugin.Call) (code string, warnings []string, err error) {
	p := parameters{seen: map[string]string{}}
	state, known := runningStates[c.Op]
	if !known {
		state = "undef"
	}

	p.add("runningState", "runningState", state)

	for _, v := range localExports(c.View.Component, c.View.Exports) {
		_, local := model.SplitName(v.Name)
		p.add(strings.ToLower(environ.Mangle(local)), v.Name, quoteOrUndef(v.Value))
	}

	for _, i := range c.View.Imports {
		p.add(strings.ToLower(environ.Mangle(i.Prefix)), "the imports of "+i.Prefix, importsHash(i.From))
	}

	if c.Op == lifecycle.Update && c.Change != nil {
		p.add("importDiff", "importDiff", changeHash(c.Change))
	}

	code = "class{" + Quote(class) + ": " + strings.Join(p.list, ", ") + "}"
	if strings.IndexByte(code, 0) >= 0 {
		return "", nil, i18n.Errorf("apply the class %s: an exported or imported value contains a zero byte, "+
			"which is not allowed in a command line", class)
	}

	return code, p.warnings, nil
}

// localExports returns the exports that get a parameter with their local name (PL-36). It keeps the exports without a
// value, which become undef.
func localExports(component string, exports []model.Variable) []model.Variable {
	list := make([]model.Variable, len(exports))
	unset := make(map[string]bool)
	for i, v := range exports {
		if !v.Value.Set {
			unset[v.Name] = true
			v.Value = model.Text("")
		}
		list[i] = v
	}

	list = environ.Locals(component, list)
	for i := range list {
		if unset[list[i].Name] {
			list[i].Value = model.Value{}
		}
	}

	return list
}

// parameters collects the parameters of a Puppet class.
type parameters struct {
	list     []string
	seen     map[string]string
	warnings []string
}

// add adds a parameter that comes from the variable from. If the name is already taken, in any letter case, it records
// a warning instead.
func (p *parameters) add(name, from, value string) {
	if first, taken := p.seen[strings.ToLower(name)]; taken {
		p.warnings = append(p.warnings,
			fmt.Sprintf("%s and %s both have the parameter name %s: the class gets the first one", first, from, name))
		return
	}
	p.seen[strings.ToLower(name)] = from
	p.list = append(p.list, name+" => "+value)
}

// importsHash returns the Puppet value for a prefix, which is a hash of its imports by path, or undef (PL-52).
func importsHash(imports []agent.Import) string {
	if len(imports) == 0 {
		return "undef"
	}

	var b strings.Builder
	b.WriteString("{ ")
	for i, imp := range imports {
		if i > 0 {
			b.WriteString(", ")
		}
		b.WriteString(importEntry(imp))
	}

	b.WriteString(" }")
	return b.String()
}

// importEntry returns 'PATH' => { name => 'value', ... } for an import. If two variables get the same name, the first
// is used.
func importEntry(imp agent.Import) string {
	vars := make([]string, 0, len(imp.Vars))
	seen := make(map[string]bool, len(imp.Vars))
	for _, v := range imp.Vars {
		_, local := model.SplitName(v.Name)
		name := strings.ToLower(environ.Mangle(local))
		if name == "" || seen[name] {
			continue
		}
		seen[name] = true
		vars = append(vars, hashKey(name)+" => "+quoteOrUndef(v.Value))
	}

	if len(vars) == 0 {
		return Quote(imp.Path) + " => { }"
	}

	return Quote(imp.Path) + " => { " + strings.Join(vars, ", ") + " }"
}

// hashKey returns a name as a key of a hash. The name is quoted if Puppet would not accept it as a word; both forms are
// the same key.
func hashKey(name string) string {
	if name[0] == '_' || keywords[name] {
		return Quote(name)
	}
	return name
}

// keywords are the words that Puppet reserves, so that they must be quoted as keys.
var keywords = map[string]bool{
	"and":         true,
	"application": true,
	"attr":        true,
	"case":        true,
	"class":       true,
	"component":   true,
	"consumes":    true,
	"default":     true,
	"define":      true,
	"else":        true,
	"elsif":       true,
	"environment": true,
	"false":       true,
	"function":    true,
	"if":          true,
	"import":      true,
	"in":          true,
	"inherits":    true,
	"node":        true,
	"or":          true,
	"plan":        true,
	"private":     true,
	"produces":    true,
	"site":        true,
	"true":        true,
	"type":        true,
	"undef":       true,
	"unless":      true,
}

// changeHash returns the Puppet hash that describes the import that was added or removed.
func changeHash(c *agent.Change) string {
	added := "{ " + importEntry(c.Import) + " }"
	removed := "undef"
	if c.Status != lifecycle.DeployedStarted {
		added, removed = removed, added
	}

	return "{ added => " + added + ", removed => " + removed + ", 'component' => " + Quote(c.Prefix) + " }"
}

func quoteOrUndef(v model.Value) string {
	if v.Text == "" {
		return "undef"
	}
	return Quote(v.Text)
}

// Quote returns a text in single quotes, with escaped \ and ' (PL-53). Puppet reads it back unchanged.
func Quote(text string) string {
	return "'" + quoter.Replace(text) + "'"
}

var quoter = strings.NewReplacer(`\`, `\\`, `'`, `\'`)
