package refactor

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/decl"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// isSoftware reports whether a root that is not a machine is probably software that lacks a parent, because its
// installer runs recipes and it is not used like a machine.
func (s *fixSearch) isSoftware(t *model.Component) bool {
	if installer := intendedInstaller(s.graph, t); installer == model.MachineInstaller ||
		!slices.Contains(builtinInstallers, installer) {
		return false
	}

	holdsOthers := slices.ContainsFunc(s.Result.App.Instances, func(i *model.Instance) bool {
		return i.Component == t.Name && len(i.Children) > 0
	})

	return !holdsOthers && !s.exists(projectPath(s.Result, "graph", t.Name, "target.properties"))
}

// hostComponents returns the names of the components whose instances contain an instance of t.
func (s *fixSearch) hostComponents(t *model.Component) map[string]bool {
	found := map[string]bool{}
	eachInstance(s.Result.App.Instances, func(branch []*model.Instance) bool {
		if n := len(branch); n > 1 && branch[n-1].Component == t.Name {
			found[branch[n-2].Component] = true
		}
		return true
	})

	return found
}

// fixUnknownInstaller offers the installers that run recipes, in place of an unknown installer.
func fixUnknownInstaller(s *fixSearch) {
	s.offerNames(s.problem.Place, []string{"script", "puppet", "file"})
}

// offerImportsForDependencies offers imports in place of a property such as depends_on, if all its entries are types.
func (s *fixSearch) offerImportsForDependencies(b body, p syntax.Node) {
	if b.node.Kind() != syntax.Component || !decl.MeansImports(b.chunkText(p.Name())) {
		return
	}

	types := s.typeNames()
	var imports []string
	separates := func(r rune) bool { return strings.ContainsRune(`, []"'`, r) }
	for word := range strings.FieldsFuncSeq(b.chunkText(p.Value()), separates) {
		name, variable, _ := strings.Cut(word, ".")
		if !slices.Contains(types, name) {
			names := s.similarNames(name, types)
			if len(names) == 0 {
				return
			}
			name = names[0]
		}
		imports = append(imports, name+"."+cmp.Or(variable, "*"))
	}

	if len(imports) > 0 {
		list := strings.Join(imports, ", ")
		s.offer(diag.Say("Write %s", "imports: "+list+";"),
			b.edit(p.Name().Shift(b.base), "imports"), b.edit(b.valueSpan(p), list))
	}
}

// fixSharedPort offers to give an instance a port of its own, or to let the platform choose a port for each instance.
func fixSharedPort(s *fixSearch) {
	i := s.findingInstance()
	if i == nil {
		return
	}

	t := s.graph.Component(i.Component)
	port, err := strconv.Atoi(syntax.Trim(s.detail(diag.KindValue)))
	if t == nil || err != nil {
		return
	}

	full := check.PortVariable(s.graph, i, port)
	_, local := model.SplitName(full)
	name := local
	overridden := false

	if !isUniqueLocalName(s.graph, t, local) {
		name = full
	}

	for _, o := range i.Overrides {
		if o.Name == full || (o.Name == local && !overridden) {
			name = o.Name
			overridden = true
		}
	}

	if b, ok := bodyOf(s.Result, i.Origin); ok && full != "" && i.Count < 2 {
		free := strconv.Itoa(s.reserveNextPort(port))
		s.offer(diag.Say("Set %s to %s on this instance", name, free), b.setProperty(name, free)...)
	}

	var edits []source.Edit
	if b, ok := bodyOf(s.Result, i.Origin); ok && overridden {
		if p, ok := b.property(name); ok {
			edits = append(edits, b.removeNode(p))
		}
	}

	for _, v := range t.Exports {
		if entry, _, ok := s.exportAt(t.Place(v.Span)); ok && model.FullName(t.Name, v.Name) == full {
			at := source.Place{File: t.File, Span: entry}
			s.offer(diag.Say("Use a random port"),
				append(edits, source.Edit{Place: at, With: "random[port] " + v.Name})...)
		}
	}
}

// reserveNextPort returns the next number after a port that no variable has. It reserves the number, so that one run of
// fixes does not use it twice.
func (s *fixSearch) reserveNextPort(port int) int {
	if s.cache.values == nil {
		s.cache.values = map[string]bool{}
		for _, t := range s.graph.Components() {
			for _, v := range s.graph.Exports(t) {
				s.cache.values[v.Value.Text] = true
			}
		}

		eachInstance(s.Result.App.Instances, func(branch []*model.Instance) bool {
			for _, o := range branch[len(branch)-1].Overrides {
				s.cache.values[syntax.Trim(o.Value)] = true
			}
			return true
		})
	}

	const last = 65535
	for range last {
		port = port%last + 1
		if !s.cache.values[strconv.Itoa(port)] {
			break
		}
	}

	s.cache.values[strconv.Itoa(port)] = true
	return port
}
