package check

import (
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/source"
)

// metaNames are the meta-variables, which are replaced in values (MOD-115).
var metaNames = []string{
	"$(ROBOCONF_INSTANCE_NAME)", "$(ROBOCONF_INSTANCE_PATH)", "$(ROBOCONF_COMPONENT_NAME)",
	"$(ROBOCONF_CLEAN_INSTANCE_PATH)", "$(ROBOCONF_CLEAN_REVERSED_INSTANCE_PATH)",
}

// variableOwner is a component, or an instance of it, with the variables that a reference can name.
type variableOwner struct {
	component *model.Component
	exports   []model.Variable
}

// referenceScope holds the variables that a value can refer to (MOD-118): the variables of its own type or instance,
// and the variables of its ancestors.
type referenceScope struct{ own, ancestors []variableOwner }

// has reports whether a name refers to a variable.
func (v referenceScope) has(g *model.Graph, name string) bool {
	own := func(h variableOwner) bool { return model.Referred(h.component.Name, h.exports, name) >= 0 }
	above := func(h variableOwner) bool {
		at, _ := g.ReferredAbove(h.component, h.exports, name)
		return at >= 0
	}
	return slices.ContainsFunc(v.own, own) || slices.ContainsFunc(v.ancestors, above)
}

// validNames returns the names that a reference can use: the meta-variables and the variables in the scope.
func (v referenceScope) validNames() []string {
	var words []string
	for k, h := range slices.Concat(v.own, v.ancestors) {
		for _, export := range h.exports {
			_, name := model.SplitName(export.Name)
			if k >= len(v.own) {
				name = model.AncestorPrefix + h.component.Name + "_" + name
			}
			words = append(words, "$("+name+")")
		}
	}

	slices.Sort(words)
	return slices.Concat(metaNames, slices.Compact(words))
}

// scopeOfType returns the variables that a default value of a type can refer to in at least one instance.
func (s *checker) scopeOfType(owner string) (v referenceScope) {
	g := s.graph
	f := g.Facet(owner)
	if g.Component(owner) != nil {
		f = nil
	} else if f != nil {
		v.own = append(v.own, variableOwner{&model.Component{Name: owner}, g.FacetExports(f)})
	}

	family := s.exportingComponents(owner, f)
	for _, c := range family {
		v.own = append(v.own, variableOwner{c, g.Exports(c)})
	}

	for _, c := range g.Above(family...) {
		v.ancestors = append(v.ancestors, variableOwner{c, g.Exports(c)})
	}

	return v
}

// scopeOfInstance returns the variables that a value of the instance at index k can refer to.
func (s *checker) scopeOfInstance(k int) (v referenceScope) {
	for at := k; at >= 0 && s.instances[at].component != nil; at = s.instances[at].parent {
		l := &s.instances[at]
		h := variableOwner{l.component, model.EffectiveExports(s.graph, s.instancePath(at), l.Instance, "")}
		if at == k {
			v.own = append(v.own, h)
		} else {
			v.ancestors = append(v.ancestors, h)
		}

		if s.graph.IsMachine(l.component) {
			break
		}
	}

	return v
}

func checkDefaultReferences(s *checker, v *model.Variable, owner string, o *model.Origin) []diag.Problem {
	if !strings.Contains(v.Value.Text, "$(") {
		return nil
	}
	return s.checkUnknownReferences(v.Value.Text, owner, o.Place(v.ValueSpan), func() referenceScope {
		return s.scopeOfType(owner)
	})
}

// checkUnknownReferences reports each $(...) in a value that names no variable, because it is not replaced.
func (s *checker) checkUnknownReferences(
	value, owner string, at source.Place, getScope func() referenceScope,
) (found []diag.Problem) {
	for from := 0; ; {
		start := strings.Index(value[from:], "$(")
		end := strings.IndexByte(value[from+max(start, 0):], ')')
		if start < 0 || end < 0 {
			return found
		}

		end = from + start + end + 1
		from += start
		start = from + strings.LastIndex(value[from:end], "$(") // Take the innermost reference.

		word := value[start:end]
		from = end
		if slices.Contains(metaNames, word) {
			continue
		}

		s.mustRecheck = true // the result depends on other types and instances

		v := getScope()
		if name := word[len("$(") : len(word)-1]; model.IsID(name) && v.has(s.graph, name) {
			continue
		}

		spot := placeInValue(at, value, source.Span{Start: start, End: end})
		p := problemOnWord(diag.XUnknownMetaVariable, owner, spot, detail(diag.KindVariable, word))
		if !spot.IsZero() {
			load.Suggest(&p, word, near.Among(v.validNames(), nil), spot)
		}

		found = append(found, p)
	}
}

// placeInValue returns the place of a part of a value. If the place of the value contains ignored characters, it
// returns that whole place.
func placeInValue(at source.Place, value string, part source.Span) source.Place {
	if at.Span.Len() == len(value) {
		at.Span = part.Shift(at.Span.Start)
	}
	return at
}

func hasReference(v model.Variable) bool { return strings.Contains(v.Value.Text, "$(") }

func overrideHasReference(o model.Override) bool { return strings.Contains(o.Value, "$(") }

// checkUnresolvedValues reports references that form a cycle or make a value too long. It checks the defaults first,
// then the instances.
func checkUnresolvedValues(s *checker) (found []diag.Problem) {
	reported := map[source.Place]bool{} // Other types inherit a default, and replicas share one declaration.
	check := func(on, path string, c *model.Component, i *model.Instance) {
		for _, u := range model.UnresolvedExports(s.graph, path, i, model.FinderOf(s.app.Instances)) {
			if p := s.unresolvedValueProblem(on, c, i, u); !reported[p.Place] {
				reported[p.Place] = true
				found = append(found, p)
			}
		}
	}

	referring := map[*model.Component]bool{}
	for _, c := range s.graph.Components() {
		if slices.ContainsFunc(s.graph.Exports(c), hasReference) {
			referring[c] = true
			check(c.Name, "", c, &model.Instance{Component: c.Name})
		}
	}

	seen := map[source.Place]bool{}
	for k := range s.instances {
		l := &s.instances[k]
		if l.component == nil || (!referring[l.component] && !slices.ContainsFunc(l.Overrides, overrideHasReference)) {
			continue
		}

		if at := l.Place(l.Header); at.IsZero() || !seen[at] {
			seen[at] = true
			check(s.instancePath(k), s.instancePath(k), l.component, l.Instance)
		}
	}

	return found
}

// unresolvedValueProblem returns the finding for a variable that cannot be resolved. If an override is involved, the
// finding is placed there.
func (s *checker) unresolvedValueProblem(
	on string, c *model.Component, i *model.Instance, u model.Unresolved,
) diag.Problem {
	_, local := model.SplitName(u.Name)
	p := problemOnWord(diag.XValueTooLong, on, s.localVariablePlace(c, local),
		detail(diag.KindVariable, local), detail(diag.KindExpected, strconv.Itoa(model.MaxValueBytes)))
	if u.Cycle != nil {
		p.Code = diag.XReferenceCycle
		p.Details = []diag.Detail{detail(diag.KindCycle, formatCycle(append(u.Cycle, local)))}
	}

	for _, o := range i.Overrides {
		if _, name := model.SplitName(o.Name); overrideHasReference(o) &&
			(name == local || slices.Contains(u.Cycle, name)) {
			p.Place = i.Place(o.Span)
		}
	}

	return p
}

// localVariablePlace returns the place of the nearest declaration of a local name for a component.
func (s *checker) localVariablePlace(c *model.Component, local string) source.Place {
	for _, super := range s.graph.Supers(c) {
		if at := s.variablePlace(c, super.Name+"."+local); !at.IsZero() {
			return at
		}
	}

	for _, f := range s.graph.FacetsOf(c) {
		if at := s.variablePlace(c, f.Name+"."+local); !at.IsZero() {
			return at
		}
	}

	return headerPlace(c.Origin)
}

// isReferenced reports whether a value refers to a variable of a family of components, by its local name. It may set
// mustRecheck as a side effect.
func (s *checker) isReferenced(family []*model.Component, local string) bool {
	s.mustRecheck = true // the result depends on other types and on instances
	return slices.ContainsFunc(family, func(c *model.Component) bool {
		return s.cache.referencedVariables(s)[reference{c, local}]
	})
}

// reference is a variable of a component, by its local name.
type reference struct {
	component *model.Component
	local     string
}

// referencedVariables returns the variables that defaults and overrides refer to.
func (t *lazyTables) referencedVariables(s *checker) map[reference]bool {
	if t.references != nil {
		return t.references
	}

	t.references = map[reference]bool{}

	for _, c := range s.graph.Components() {
		for _, v := range s.graph.Exports(c) {
			t.addReferences(s.graph, c, v.Value.Text)
		}
	}

	for k := range s.instances {
		for _, o := range s.instances[k].Overrides {
			t.addReferences(s.graph, s.instances[k].component, o.Value)
		}
	}

	return t.references
}

// addReferences records the variables that a value of component c refers to.
func (t *lazyTables) addReferences(g *model.Graph, c *model.Component, value string) {
	for ref := range model.References(value) {
		for _, target := range g.Targets(c, ref.Name) {
			t.references[reference{target.Component, target.Local}] = true
		}
	}
}
