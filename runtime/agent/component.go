package agent

import (
	"slices"
	"sort"
	"strings"

	"github.com/roboconf/workbench/model"
)

// componentInfo holds the facts about a component that the agent needs. It is immutable.
type componentInfo struct {
	name      string
	installer string
	isMachine bool
	prefixes  []importedPrefix // imported prefixes, sorted by name
}

// importedPrefix describes what a component imports under one prefix.
type importedPrefix struct {
	name      string
	external  bool
	mandatory bool // whether at least one variable is mandatory (LC-51)
	all       bool // whether all variables are imported, with a wildcard
	names     []string
}

func newComponentInfo(g *model.Graph, c *model.Component) *componentInfo {
	info := &componentInfo{name: c.Name, installer: g.Installer(c), isMachine: g.IsMachine(c)}
	for _, imp := range g.Imports(c) {
		info.addImport(imp)
	}

	sort.Slice(info.prefixes, func(i, j int) bool { return info.prefixes[i].name < info.prefixes[j].name })
	return info
}

func (info *componentInfo) addImport(imp model.Import) {
	at := slices.IndexFunc(info.prefixes, func(p importedPrefix) bool { return p.name == imp.Prefix })
	if at < 0 {
		info.prefixes = append(info.prefixes, importedPrefix{name: imp.Prefix})
		at = len(info.prefixes) - 1
	}

	p := &info.prefixes[at]
	p.external = p.external || imp.External
	p.mandatory = p.mandatory || !imp.Optional

	if imp.Name == "*" {
		p.all = true
	} else {
		p.names = append(p.names, imp.Full())
	}
}

// prefixIndex returns the position of a prefix, or -1 if the component does not import it.
func (info *componentInfo) prefixIndex(name string) int {
	for i := range info.prefixes {
		if info.prefixes[i].name == name {
			return i
		}
	}
	return -1
}

func (p importedPrefix) equal(o importedPrefix) bool {
	sameFlags := p.external == o.external && p.mandatory == o.mandatory && p.all == o.all
	return p.name == o.name && sameFlags && slices.Equal(p.names, o.names)
}

// filterVariables returns only the variables that the component imports (LC-52). It returns vars itself if it imports
// all of them.
func (p *importedPrefix) filterVariables(vars []model.Variable) []model.Variable {
	if p.all || !slices.ContainsFunc(vars, p.excludes) {
		return vars
	}
	return slices.DeleteFunc(slices.Clone(vars), p.excludes)
}

func (p *importedPrefix) excludes(v model.Variable) bool { return !slices.Contains(p.names, v.Name) }

// prefixOf returns the text before the first dot of a full name, or "" if there is no dot.
func prefixOf(full string) string {
	p, _, dotted := strings.Cut(full, ".")
	if !dotted {
		return ""
	}
	return p
}
