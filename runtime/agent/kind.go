package agent

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
)

// kind holds the facts about a component that the agent needs. It is immutable.
type kind struct {
	name      string
	installer string
	machine   bool
	prefixes  []prefix // imported prefixes, sorted by name
}

// importedPrefix describes what a component imports under one prefix.
type prefix struct {
	name      string
	external  bool
	mandatory bool // whether at least one variable is mandatory (LC-51)
	all       bool // whether all variables are imported, with a wildcard
	names     []string
}

func newKind(g *model.Graph, c *model.Component) *kind {
	k := &kind{name: c.Name, installer: g.Installer(c), machine: g.IsMachine(c)}
	for _, imp := range g.Imports(c) {
		k.addImport(imp)
	}

	slices.SortFunc(k.prefixes, func(a, b prefix) int { return strings.Compare(a.name, b.name) })
	return k
}

func (k *kind) addImport(imp model.Import) {
	at := slices.IndexFunc(k.prefixes, func(p prefix) bool { return p.name == imp.Prefix })
	if at < 0 {
		k.prefixes = append(k.prefixes, prefix{name: imp.Prefix})
		at = len(k.prefixes) - 1
	}

	p := &k.prefixes[at]
	p.external = p.external || imp.External
	p.mandatory = p.mandatory || !imp.Optional

	if imp.Name == "*" {
		p.all = true
	} else {
		p.names = append(p.names, imp.Full())
	}
}

// prefixIndex returns the position of a prefix, or -1 if the component does not import it.
func (k *kind) index(name string) int {
	for i := range k.prefixes {
		if k.prefixes[i].name == name {
			return i
		}
	}
	return -1
}

func (p prefix) equal(o prefix) bool {
	sameFlags := p.external == o.external && p.mandatory == o.mandatory && p.all == o.all
	return p.name == o.name && sameFlags && slices.Equal(p.names, o.names)
}

// filterVariables returns only the variables that the component imports (LC-52). It returns vars itself if it imports
// all of them.
func (p *prefix) tailor(vars []model.Variable) []model.Variable {
	if p.all || !slices.ContainsFunc(vars, p.drops) {
		return vars
	}
	return slices.DeleteFunc(slices.Clone(vars), p.drops)
}

func (p *prefix) drops(v model.Variable) bool { return !slices.Contains(p.names, v.Name) }

// prefixOf returns the text before the first dot of a full name, or "" if there is no dot.
func prefixOf(full string) string {
	p, _, dotted := strings.Cut(full, ".")
	if !dotted {
		return ""
	}
	return p
}
