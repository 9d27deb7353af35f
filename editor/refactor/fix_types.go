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
func inexistingChild(c *fixSearch) {
	at := c.exact()
	name := c.detail(diag.KindName)
	c.declare(diag.Say("Declare the component %s", name), name, "script")
	c.declareFacet(name)
	c.dropEntry(diag.Say("Remove it from the children"), at)
}

// fixUnknownComponent offers to declare the missing component of an instance or of extends, or to remove extends.
func inexistingComponent(c *fixSearch) {
	at := c.exact()
	name := c.detail(diag.KindComponent)

	if i := c.instance(); i != nil {
		c.declareFor(name)
		return
	}

	installer := model.MachineInstaller
	if owner := c.graph.Component(c.p.On); owner != nil && owner.Installer.Name != "" {
		installer = owner.Installer.Name
	}

	c.declare(diag.Say("Declare the component %s", name), name, installer)
	c.dropProperty(diag.Say("Extend nothing"), at)
}

// fixUnknownFacet offers to declare the missing facet, or to remove the name.
func inexistingFacet(c *fixSearch) {
	at := c.exact()
	name := c.detail(diag.KindFacet)
	c.declareFacet(name)
	c.dropEntry(diag.Say("Remove it"), at)
}

func componentNames(list []*model.Component) (out []string) {
	for _, t := range list {
		out = append(out, t.Name)
	}
	return out
}

// spanAfterBlock returns the block of a declaration, and the empty span at its end.
func (c *fixSearch) after(o model.Origin) (body, source.Span, bool) {
	b, ok := bodyOf(c.Result, o)
	end := b.node
	if !ok {
		return b, source.Span{}, false
	}

	at := end.Span().Shift(b.base).End
	return b, source.Span{Start: at, End: at}, true
}

// origin returns the place of the type that the finding is about.
func (c *fixSearch) origin() model.Origin {
	if t := c.graph.Component(c.p.On); t != nil {
		return t.Origin
	}

	if f := c.graph.Facet(c.p.On); f != nil {
		return f.Origin
	}

	return model.Origin{}
}

// declarable reports whether a type can have a name. Keywords cannot be alone in a header (DSL-23).
func declarable(name string) bool {
	switch strings.ToLower(name) {
	case "import", "facet", "instance", "instanceof":
		return false
	}
	return model.IsTypeName(name)
}

// declare offers a new component after the type that the finding is about.
func (c *fixSearch) declare(title diag.Phrase, name, installer string) {
	if !declarable(name) {
		return
	}
	c.insertAfter(title, c.origin(), name+" {", "installer: "+installer+";")
}

// declareFacet offers a new facet after the type that the finding is about.
func (c *fixSearch) declareFacet(name string) {
	if declarable(name) {
		c.insertAfter(diag.Say("Declare the facet %s", name), c.origin(), "facet "+name+" {")
	}
}

// insertAfter offers a new block after a declaration.
func (c *fixSearch) insertAfter(title diag.Phrase, o model.Origin, header string, properties ...string) {
	if b, at, ok := c.after(o); ok {
		c.offer(title, b.edit(at, blockAfter(b.text, at.Start, header, properties...)))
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
		out += step(text) + p + end
	}

	out += "}" + end
	if line, some := lineAt(text, at); some && !isBlank(line.Of(text)) {
		out += end
	}

	return out
}

// offerDeclareForInstance offers to declare the component of an instance: as a machine for a root instance, and
// otherwise as a child of the component of its parent.
func (c *fixSearch) declareFor(name string) {
	if !declarable(name) {
		return
	}

	above := model.Find(c.Result.App.Instances, model.Parent(c.p.On))
	if above == nil {
		if at, ok := c.lastComponent(); ok {
			c.insertAfter(diag.Say("Declare the component %s", name),
				at, name+" {", "installer: "+model.MachineInstaller+";")
		}
		return
	}

	holder := c.graph.Component(above.Component)
	if holder == nil {
		return
	}

	b, at, ok := c.after(holder.Origin)
	if ok {
		text := blockAfter(b.text, at.Start, name+" {", "installer: script;")
		c.offer(diag.Say("Declare the component %s", name), append(b.addTo("children", name), b.edit(at, text))...)
	}
}

// lastComponent returns the last component of the entry file, after which new components are added.
func (c *fixSearch) lastComponent() (model.Origin, bool) {
	all := c.graph.Components()
	for _, t := range slices.Backward(all) {
		if t.File == c.Result.GraphFile {
			return t.Origin, true
		}
	}

	if len(all) == 0 {
		return model.Origin{}, false
	}

	return all[len(all)-1].Origin, true
}

// instance returns the instance that the finding is about.
func (c *fixSearch) instance() *model.Instance { return model.Find(c.Result.App.Instances, c.p.On) }

// fixMissingInstaller offers the installer target for a root, and a choice of installers for other components.
func noInstaller(c *fixSearch) {
	t := c.component()
	if t == nil {
		return
	}

	b, ok := bodyOf(c.Result, t.Origin)
	if !ok {
		return
	}

	choices := []string{"script", "puppet", "file"}
	if c.graph.IsRoot(t) {
		choices = []string{model.MachineInstaller}
	}

	for _, name := range choices {
		c.offer(diag.Say("Set the installer to %s", name), b.set("installer", name)...)
	}
}

// fixRootInstaller offers to make a root component a machine, or a child of a machine.
func rootInstaller(c *fixSearch) {
	t := c.component()
	if t == nil {
		return
	}

	if b, ok := bodyOf(c.Result, t.Origin); ok && len(c.fixes) == 0 {
		c.offer(diag.Say("Make it a machine"), b.set("installer", model.MachineInstaller)...)
	}

	asMachine := len(c.fixes)
	c.holders(t)

	if c.isSoftware(t) {
		c.fixes = slices.Concat(c.fixes[asMachine:], c.fixes[:asMachine])
	}
}

// offerParents offers to make a component a child of the components whose instances already contain it, then of
// machines.
func (c *fixSearch) holders(t *model.Component) {
	if !model.IsTypeName(t.Name) {
		return
	}

	below := below(c.graph, t)
	hosts := c.hosts(t)
	n := 0
	for _, hosting := range []bool{true, false} {
		for m, installer := range c.graph.Installers() {
			if hosts[m.Name] != hosting || (!hosting && installer != model.MachineInstaller) {
				continue
			}
			if n == atMost || below[m] || c.graph.MayContain(m, t) || m == t {
				continue
			}

			if b, ok := bodyOf(c.Result, m.Origin); ok {
				n++
				c.offer(diag.Say("Let it run on %s", m.Name), b.addTo("children", t.Name)...)
			}
		}
	}
}

// descendantsOf returns the components that can be inside t at any depth, together with t and the components that
// extend it.
func below(g *model.Graph, t *model.Component) map[*model.Component]bool {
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
func orphanFacet(c *fixSearch) {
	f := c.graph.Facet(c.p.On)
	if f == nil || !model.IsTypeName(f.Name) {
		return
	}

	c.removeFacet(f)
	n := 0
	for _, t := range c.candidates(f) {
		if b, ok := bodyOf(c.Result, t.Origin); ok && n < atMost {
			n++
			c.offer(diag.Say("Give it to %s", t.Name), b.addTo("facets", f.Name)...)
		}
	}
}

// facetCandidates returns the components to which a facet can be added, components of the same file first. It leaves
// out components that would then contain themselves, lose their place, or have instances without a value.
func (c *fixSearch) candidates(f *model.Facet) (out []*model.Component) {
	holding := c.heldBy(f)
	over := c.holdersOf(f)
	open := slices.ContainsFunc(c.graph.FacetExports(f), func(v model.Variable) bool {
		return !v.Value.Set && !v.Random && !model.IsNetworkName(v.Name)
	})
	for _, near := range []bool{true, false} {
		for _, t := range c.graph.Components() {
			switch {
			case len(out) == atMost:
				return out
			case (t.File == f.File) != near, holding[t], len(f.Children) > 0 && !c.graph.IsMachine(t):
			case len(over) > 0 && (c.graph.IsRoot(t) || overlap(below(c.graph, t), over)):
			case open && c.instantiated(t):
			default:
				out = append(out, t)
			}
		}
	}

	return out
}

// heldBy returns the components that the children of a facet can contain, at any depth.
func (c *fixSearch) heldBy(f *model.Facet) map[*model.Component]bool {
	all := map[*model.Component]bool{}
	for _, ref := range f.Children {
		if t := c.graph.Component(ref.Name); t != nil {
			maps.Copy(all, below(c.graph, t))
		}
	}
	return all
}

// holdersOf returns the components that have a facet, or a facet that it extends, among their children.
func (c *fixSearch) holdersOf(f *model.Facet) (list []*model.Component) {
	names := map[string]bool{f.Name: true}
	for _, super := range c.graph.SuperFacets(f) {
		names[super.Name] = true
	}

	lists := func(refs []model.Ref) bool {
		return slices.ContainsFunc(refs, func(r model.Ref) bool { return names[r.Name] })
	}
	for _, t := range c.graph.Components() {
		if lists(t.Children) {
			list = append(list, t)
		}
	}

	for _, other := range c.graph.Facets() {
		if lists(other.Children) {
			list = append(list, c.graph.Members(other)...)
		}
	}

	return list
}

func overlap(set map[*model.Component]bool, list []*model.Component) bool {
	return slices.ContainsFunc(list, func(t *model.Component) bool { return set[t] })
}

// isInstantiated reports whether there is an instance of a component, or of a component that extends it.
func (c *fixSearch) instantiated(t *model.Component) bool {
	for _, i := range model.Walk(c.Result.App.Instances) {
		if of := c.graph.Component(i.Component); of != nil && c.graph.Extends(of, t) {
			return true
		}
	}
	return false
}

// offerRemoveFacet offers to remove the block of a facet and all references to it.
func (c *fixSearch) removeFacet(f *model.Facet) {
	twice := slices.ContainsFunc(c.Problems, func(p diag.Problem) bool {
		return p.Code == diag.COAlreadyDefinedFacet && p.On == f.Name
	})
	edits := c.withoutType(f.Origin)
	if edits == nil || twice {
		return // otherwise another declaration would be used
	}

	edits = append(edits, c.unreferred(f.Name)...)
	c.offer(diag.Say("Remove the facet"), edits...)
}

// removeReferences returns the edits that remove a name from all lists.
func (c *fixSearch) unreferred(name string) (edits []source.Edit) {
	for _, at := range c.references(name) {
		b, p, ok := c.propertyAt(at)
		if !ok {
			continue
		}

		if l := b.list(p); l.at(at.Span.Start) >= 0 {
			edits = append(edits, l.without(l.at(at.Span.Start))...)
		}
	}

	return edits
}

// removeTypeBlock returns the edits that remove the block of a type with its comments, or nil if its brackets are
// uncertain.
func (c *fixSearch) withoutType(o model.Origin) []source.Edit {
	b, ok := bodyOf(c.Result, o)
	if !ok {
		return nil
	}
	return []source.Edit{b.edit((&block{body: b}).withSurroundings(), "")}
}

// fixRepeatedType offers to remove a declaration that the model does not use.
func repeatedType(c *fixSearch) {
	b, ok := c.body()
	if !ok {
		return
	}

	first := c.origin()
	if first.File == c.p.Place.File && first.Base == b.base {
		return
	}

	c.offer(diag.Say("Remove this declaration"), b.edit((&block{body: b}).withSurroundings(), ""))
}

// fixCycle offers to remove one step of a cycle, which is an extended type or a child.
func cycle(c *fixSearch) {
	if t := c.graph.Component(c.p.On); t != nil && c.p.Code == diag.RMCycleInComponents {
		way := strings.Split(c.detail(diag.KindCycle), " -> ")
		for _, ref := range t.Children {
			if len(way) > 1 && ref.Name == way[1] {
				c.dropEntry(diag.Say("Remove %s from the children", ref.Name), t.Place(ref.Span))
			}
		}

		if len(c.fixes) > 0 {
			return
		}
	}

	if t := c.graph.Component(c.p.On); t != nil && t.Extends.Span.Len() > 0 {
		c.dropProperty(diag.Say("Extend nothing"), t.Place(t.Extends.Span))
	}

	if f := c.graph.Facet(c.p.On); f != nil {
		for _, ref := range f.Extends {
			if up := c.graph.Facet(ref.Name); up == f || (up != nil && slices.Contains(c.graph.SuperFacets(up), f)) {
				c.dropEntry(diag.Say("Stop extending %s", ref.Name), f.Place(ref.Span))
			}
		}
	}
}
