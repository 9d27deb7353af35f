package refactor

import (
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// fixUnknownChild offers to declare the missing type, or to remove the name. The finding itself suggests similar names.
func fixUnknownChild(s *fixSearch) {
	at := s.exactPlace()
	name := s.detail(diag.KindName)
	s.offerDeclareComponent(diag.Say("Declare the component %s", name), name, "script")
	s.offerDeclareFacet(name)
	s.offerRemoveEntry(diag.Say("Remove it from the children"), at)
}

// fixUnknownComponent offers to declare the missing component of an instance or of extends, or to remove extends.
func fixUnknownComponent(s *fixSearch) {
	at := s.exactPlace()
	name := s.detail(diag.KindComponent)

	if i := s.findingInstance(); i != nil {
		s.offerDeclareForInstance(name)
		return
	}

	installer := model.MachineInstaller
	if owner := s.graph.Component(s.problem.On); owner != nil && owner.Installer.Name != "" {
		installer = owner.Installer.Name
	}

	s.offerDeclareComponent(diag.Say("Declare the component %s", name), name, installer)
	s.offerRemoveProperty(diag.Say("Extend nothing"), at)
}

// fixUnknownFacet offers to declare the missing facet, or to remove the name.
func fixUnknownFacet(s *fixSearch) {
	at := s.exactPlace()
	name := s.detail(diag.KindFacet)
	s.offerDeclareFacet(name)
	s.offerRemoveEntry(diag.Say("Remove it"), at)
}

func componentNames(list []*model.Component) (out []string) {
	for _, t := range list {
		out = append(out, t.Name)
	}
	return out
}

// spanAfterBlock returns the block of a declaration, and the empty span at its end.
func (s *fixSearch) spanAfterBlock(o model.Origin) (body, source.Span, bool) {
	b, ok := bodyOf(s.Result, o)
	end := b.node
	if !ok {
		return b, source.Span{}, false
	}

	at := end.Span().Shift(b.base).End
	return b, source.Span{Start: at, End: at}, true
}

// findingOrigin returns the place of the type that the finding is about.
func (s *fixSearch) findingOrigin() model.Origin {
	if t := s.graph.Component(s.problem.On); t != nil {
		return t.Origin
	}

	if f := s.graph.Facet(s.problem.On); f != nil {
		return f.Origin
	}

	return model.Origin{}
}

// isDeclarable reports whether a type can have a name. Keywords cannot be alone in a header (DSL-23).
func isDeclarable(name string) bool {
	switch strings.ToLower(name) {
	case "import", "facet", "instance", "instanceof":
		return false
	}
	return model.IsTypeName(name)
}

// offerDeclareComponent offers a new component after the type that the finding is about.
func (s *fixSearch) offerDeclareComponent(title diag.Phrase, name, installer string) {
	if !isDeclarable(name) {
		return
	}
	s.offerBlockAfter(title, s.findingOrigin(), name+" {", "installer: "+installer+";")
}

// offerDeclareFacet offers a new facet after the type that the finding is about.
func (s *fixSearch) offerDeclareFacet(name string) {
	if isDeclarable(name) {
		s.offerBlockAfter(diag.Say("Declare the facet %s", name), s.findingOrigin(), "facet "+name+" {")
	}
}

// offerBlockAfter offers a new block after a declaration.
func (s *fixSearch) offerBlockAfter(title diag.Phrase, o model.Origin, header string, properties ...string) {
	if b, at, ok := s.spanAfterBlock(o); ok {
		s.offer(title, b.edit(at, blockAfter(b.text, at.Start, header, properties...)))
	}
}

// blockAfter returns the text of a new top-level block behind the line that ends at an offset.
func blockAfter(text string, at int, header string, properties ...string) string {
	end := syntax.LineEnd(text[max(0, strings.LastIndexByte(text[:max(0, at-1)], '\n')):])
	out := end + header + end
	if at > 0 && text[at-1] != '\n' {
		out = end + out
	}

	for _, p := range properties {
		out += indentUnit(text) + p + end
	}

	out += "}" + end
	if line, some := lineAt(text, at); some && !isBlank(line.Of(text)) {
		out += end
	}

	return out
}

// offerDeclareForInstance offers to declare the component of an instance: as a machine for a root instance, and
// otherwise as a child of the component of its parent.
func (s *fixSearch) offerDeclareForInstance(name string) {
	if !isDeclarable(name) {
		return
	}

	above := model.Find(s.Result.App.Instances, model.Parent(s.problem.On))
	if above == nil {
		if at, ok := s.lastComponent(); ok {
			s.offerBlockAfter(diag.Say("Declare the component %s", name),
				at, name+" {", "installer: "+model.MachineInstaller+";")
		}
		return
	}

	holder := s.graph.Component(above.Component)
	if holder == nil {
		return
	}

	b, at, ok := s.spanAfterBlock(holder.Origin)
	if ok {
		text := blockAfter(b.text, at.Start, name+" {", "installer: script;")
		s.offer(diag.Say("Declare the component %s", name),
			append(b.addListEntry("children", name), b.edit(at, text))...)
	}
}

// lastComponent returns the last component of the entry file, after which new components are added.
func (s *fixSearch) lastComponent() (model.Origin, bool) {
	all := s.graph.Components()
	for _, t := range slices.Backward(all) {
		if t.File == s.Result.GraphFile {
			return t.Origin, true
		}
	}

	if len(all) == 0 {
		return model.Origin{}, false
	}

	return all[len(all)-1].Origin, true
}

// findingInstance returns the instance that the finding is about.
func (s *fixSearch) findingInstance() *model.Instance {
	return model.Find(s.Result.App.Instances, s.problem.On)
}

// fixMissingInstaller offers the installer target for a root, and a choice of installers for other components.
func fixMissingInstaller(s *fixSearch) {
	t := s.findingComponent()
	if t == nil {
		return
	}

	b, ok := bodyOf(s.Result, t.Origin)
	if !ok {
		return
	}

	choices := []string{"script", "puppet", "file"}
	if s.graph.IsRoot(t) {
		choices = []string{model.MachineInstaller}
	}

	for _, name := range choices {
		s.offer(diag.Say("Set the installer to %s", name), b.setProperty("installer", name)...)
	}
}

// fixRootInstaller offers to make a root component a machine, or a child of a machine.
func fixRootInstaller(s *fixSearch) {
	t := s.findingComponent()
	if t == nil {
		return
	}

	if b, ok := bodyOf(s.Result, t.Origin); ok && len(s.fixes) == 0 {
		s.offer(diag.Say("Make it a machine"), b.setProperty("installer", model.MachineInstaller)...)
	}

	asMachine := len(s.fixes)
	s.offerParents(t)

	if s.isSoftware(t) {
		s.fixes = slices.Concat(s.fixes[asMachine:], s.fixes[:asMachine])
	}
}

// offerParents offers to make a component a child of the components whose instances already contain it, then of
// machines.
func (s *fixSearch) offerParents(t *model.Component) {
	if !model.IsTypeName(t.Name) {
		return
	}

	below := descendantsOf(s.graph, t)
	hosts := s.hostComponents(t)
	n := 0
	for _, hosting := range []bool{true, false} {
		for m, installer := range s.graph.Installers() {
			if hosts[m.Name] != hosting || (!hosting && installer != model.MachineInstaller) {
				continue
			}
			if n == maxSimilarFixes || below[m] || s.graph.MayContain(m, t) || m == t {
				continue
			}

			if b, ok := bodyOf(s.Result, m.Origin); ok {
				n++
				s.offer(diag.Say("Let it run on %s", m.Name), b.addListEntry("children", t.Name)...)
			}
		}
	}
}

// descendantsOf returns the components that can be inside t at any depth, together with t and the components that
// extend it.
func descendantsOf(g *model.Graph, t *model.Component) map[*model.Component]bool {
	seen := map[*model.Component]bool{}
	todo := append([]*model.Component{t}, g.Subs(t)...)
	for len(todo) > 0 {
		one := todo[0]
		todo = todo[1:]
		if !seen[one] {
			seen[one] = true
			todo = append(todo, g.Children(one)...)
		}
	}

	return seen
}

// fixOrphanFacet offers to remove a facet that no component has, or to add it to a component.
func fixOrphanFacet(s *fixSearch) {
	f := s.graph.Facet(s.problem.On)
	if f == nil || !model.IsTypeName(f.Name) {
		return
	}

	s.offerRemoveFacet(f)
	n := 0
	for _, t := range s.facetCandidates(f) {
		if b, ok := bodyOf(s.Result, t.Origin); ok && n < maxSimilarFixes {
			n++
			s.offer(diag.Say("Give it to %s", t.Name), b.addListEntry("facets", f.Name)...)
		}
	}
}

// facetCandidates returns the components to which a facet can be added, components of the same file first. It leaves
// out components that would then contain themselves, lose their place, or have instances without a value.
func (s *fixSearch) facetCandidates(f *model.Facet) (out []*model.Component) {
	holding := s.heldBy(f)
	over := s.holdersOf(f)
	open := slices.ContainsFunc(s.graph.FacetExports(f), func(v model.Variable) bool {
		return !v.Value.Set && !v.Random && !model.IsNetworkName(v.Name)
	})
	for _, near := range []bool{true, false} {
		for _, t := range s.graph.Components() {
			switch {
			case len(out) == maxSimilarFixes:
				return out
			case (t.File == f.File) != near, holding[t], len(f.Children) > 0 && !s.graph.IsMachine(t):
			case len(over) > 0 && (s.graph.IsRoot(t) || containsAny(descendantsOf(s.graph, t), over)):
			case open && s.isInstantiated(t):
			default:
				out = append(out, t)
			}
		}
	}

	return out
}

// heldBy returns the components that the children of a facet can contain, at any depth.
func (s *fixSearch) heldBy(f *model.Facet) map[*model.Component]bool {
	all := map[*model.Component]bool{}
	for _, ref := range f.Children {
		if t := s.graph.Component(ref.Name); t != nil {
			maps.Copy(all, descendantsOf(s.graph, t))
		}
	}
	return all
}

// holdersOf returns the components that have a facet, or a facet that it extends, among their children.
func (s *fixSearch) holdersOf(f *model.Facet) (list []*model.Component) {
	names := map[string]bool{f.Name: true}
	for _, super := range s.graph.SuperFacets(f) {
		names[super.Name] = true
	}

	lists := func(refs []model.Ref) bool {
		return slices.ContainsFunc(refs, func(r model.Ref) bool { return names[r.Name] })
	}
	for _, t := range s.graph.Components() {
		if lists(t.Children) {
			list = append(list, t)
		}
	}

	for _, other := range s.graph.Facets() {
		if lists(other.Children) {
			list = append(list, s.graph.Members(other)...)
		}
	}

	return list
}

func containsAny(set map[*model.Component]bool, list []*model.Component) bool {
	return slices.ContainsFunc(list, func(t *model.Component) bool { return set[t] })
}

// isInstantiated reports whether there is an instance of a component, or of a component that extends it.
func (s *fixSearch) isInstantiated(t *model.Component) bool {
	for _, i := range model.Walk(s.Result.App.Instances) {
		if of := s.graph.Component(i.Component); of != nil && s.graph.Extends(of, t) {
			return true
		}
	}
	return false
}

// offerRemoveFacet offers to remove the block of a facet and all references to it.
func (s *fixSearch) offerRemoveFacet(f *model.Facet) {
	twice := slices.ContainsFunc(s.Problems, func(p diag.Problem) bool {
		return p.Code == diag.COAlreadyDefinedFacet && p.On == f.Name
	})
	edits := s.removeTypeBlock(f.Origin)
	if edits == nil || twice {
		return // otherwise another declaration would be used
	}

	edits = append(edits, s.removeReferences(f.Name)...)
	s.offer(diag.Say("Remove the facet"), edits...)
}

// removeReferences returns the edits that remove a name from all lists.
func (s *fixSearch) removeReferences(name string) (edits []source.Edit) {
	for _, at := range s.typeReferences(name) {
		b, p, ok := s.propertyAt(at)
		if !ok {
			continue
		}

		if l := b.parseList(p); l.indexAt(at.Span.Start) >= 0 {
			edits = append(edits, l.without(l.indexAt(at.Span.Start))...)
		}
	}

	return edits
}

// removeTypeBlock returns the edits that remove the block of a type with its comments, or nil if its brackets are
// uncertain.
func (s *fixSearch) removeTypeBlock(o model.Origin) []source.Edit {
	b, ok := bodyOf(s.Result, o)
	if !ok {
		return nil
	}
	return []source.Edit{b.edit((&block{body: b}).withSurroundings(), "")}
}

// fixRepeatedType offers to remove a declaration that the model does not use.
func fixRepeatedType(s *fixSearch) {
	b, ok := s.findingBody()
	if !ok {
		return
	}

	first := s.findingOrigin()
	if first.File == s.problem.Place.File && first.Base == b.base {
		return
	}

	s.offer(diag.Say("Remove this declaration"), b.edit((&block{body: b}).withSurroundings(), ""))
}

// fixCycle offers to remove one step of a cycle, which is an extended type or a child.
func fixCycle(s *fixSearch) {
	if t := s.graph.Component(s.problem.On); t != nil && s.problem.Code == diag.RMCycleInComponents {
		way := strings.Split(s.detail(diag.KindCycle), " -> ")
		for _, ref := range t.Children {
			if len(way) > 1 && ref.Name == way[1] {
				s.offerRemoveEntry(diag.Say("Remove %s from the children", ref.Name), t.Place(ref.Span))
			}
		}

		if len(s.fixes) > 0 {
			return
		}
	}

	if t := s.graph.Component(s.problem.On); t != nil && t.Extends.Span.Len() > 0 {
		s.offerRemoveProperty(diag.Say("Extend nothing"), t.Place(t.Extends.Span))
	}

	if f := s.graph.Facet(s.problem.On); f != nil {
		for _, ref := range f.Extends {
			if up := s.graph.Facet(ref.Name); up == f || (up != nil && slices.Contains(s.graph.SuperFacets(up), f)) {
				s.offerRemoveEntry(diag.Say("Stop extending %s", ref.Name), f.Place(ref.Span))
			}
		}
	}
}
