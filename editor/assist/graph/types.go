package graph

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// The properties of components and of facets, in their usual order.
var (
	componentProperties = []string{"extends", "installer", "facets", "imports", "exports", "children"}
	facetProperties     = []string{"extends", "exports", "children"}
)

// completeInType offers the content of a component or a facet.
func (comp *completer) completeInType(owner syntax.Node) {
	if !comp.hasNode || comp.node.Kind() != syntax.Property || comp.at <= comp.toFileSpan(comp.node.Name()).End {
		comp.offerPropertyNames(owner)
		return
	}

	value := comp.valueSpan(comp.text)
	if comp.at < value.Start || comp.at > value.End {
		return
	}

	isFacet := owner.Kind() == syntax.Facet
	switch name := nameOf(comp.node); {
	case name == "exports":
		comp.completeExports(owner, value)
	case name == "children":
		comp.offerChildren(owner, value)
	case name == "extends" && isFacet:
		comp.offerFacets(owner, value, true)
	case isFacet:
	case name == "extends":
		comp.offerSuperComponents(owner, value)
	case name == "facets":
		comp.offerFacets(owner, value, false)
	case name == "imports":
		comp.completeImports(owner, value)
	case name == "installer":
		comp.offerInstallers(owner, value)
	}
}

// replacePropertyName sets the first word of the line as the span to replace. It returns false if no property can start
// there.
func (comp *completer) replacePropertyName() bool {
	s := comp.wordAround()
	if rest := comp.restOfLine(s.End); syntax.Trim(comp.text[comp.line.Start:s.Start]) != "" ||
		(rest != "" && rest[0] != ':') {
		return false
	}

	comp.setReplaceSpan(s)
	return true
}

// offerPropertyNames offers the missing properties. Properties that can be repeated come last.
func (comp *completer) offerPropertyNames(owner syntax.Node) {
	if !comp.replacePropertyName() {
		return
	}

	names := componentProperties
	if owner.Kind() == syntax.Facet {
		names = facetProperties
	}

	for i, name := range names {
		rank := comp.propertyRank(owner, name, i)
		if n, present := findProperty(owner, name); present && n != comp.node {
			if name != "exports" && name != "imports" {
				continue
			}
			rank += 50
		}

		doc := comp.explainProperty(name, owner.Kind())
		comp.offerSnippet(rank, langquery.KindProperty, name, "", doc,
			comp.propertySnippet(name, comp.exampleValue(owner, name)))
	}
}

// propertyRank returns the rank of a property. Properties that a component needs come first.
func (comp *completer) propertyRank(owner syntax.Node, name string, place int) int {
	c := comp.types.Component(nameOf(owner))
	if name == "installer" && (c == nil || comp.types.Installer(c) == "") {
		return 0
	}
	return place + 1
}

// propertySnippet returns a property with its value, or only its name if a colon follows.
func (comp *completer) propertySnippet(name, value string) string {
	if strings.HasPrefix(comp.restOfLine(comp.replace.End), ":") {
		return render.Escape(name)
	}
	return render.Escape(name) + ": " + value + ";"
}

// exampleValue returns an example value, from the model if possible.
func (comp *completer) exampleValue(owner syntax.Node, name string) string {
	words := map[string]string{
		"installer": "script", "extends": "Component", "facets": "role", "children": "Component",
		"exports": "variable", "imports": "Component.variable",
	}

	inner := &completer{document: comp.document, cursor: comp.cursor}
	inner.replace = source.Span{Start: comp.at, End: comp.at}

	here := source.Span{Start: comp.at, End: comp.at}
	switch {
	case name == "installer":
		inner.offerInstallers(owner, here)
	case name == "children":
		inner.offerChildren(owner, here)
	case name == "facets":
		inner.offerFacets(owner, here, false)
	case name == "extends" && owner.Kind() == syntax.Facet:
		inner.offerFacets(owner, here, true)
		words[name] = "role"
	}

	if best := sortCandidates(inner.candidates); len(best) > 0 {
		return tabStop(1, best[0].label)
	}

	return tabStop(1, words[name])
}

// replaceListItem sets the item of a list at the cursor as the span to replace. If the cursor is before an item, a
// comma is inserted too. ok is false if no item is possible.
func (comp *completer) replaceListItem(value source.Span, quotes bool) (rest []listItem, here listItem, ok bool) {
	list := splitList(comp.text, value, quotes)
	here = listItemAt(list, comp.at)
	switch {
	case here.word.Len() == 0 || comp.at < here.word.Start:
		comp.setReplaceSpan(source.Span{Start: comp.at, End: comp.at})
		if here.word.Len() > 0 {
			comp.tail = ", "
		}
	case comp.at <= here.word.End:
		comp.setReplaceSpan(here.word)
	default:
		return list, here, false
	}

	return list, here, true
}

// replaceSingleValue sets a value of one word as the span to replace, and adds a missing semicolon.
func (comp *completer) replaceSingleValue(value source.Span) {
	word := value.Trim(comp.text)
	if word.Len() == 0 || comp.at < word.Start || comp.at > word.End {
		word = source.Span{Start: min(comp.at, max(word.Start, value.Start)), End: max(comp.at, word.End)}
	}
	if word.Len() == 0 || strings.TrimSpace(word.Of(comp.text)) == "" {
		word = source.Span{Start: comp.at, End: comp.at}
	}

	comp.setReplaceSpan(word)

	if comp.hasNode && comp.node.Kind() == syntax.Property && !comp.node.HasSemicolon() {
		comp.tail = ";"
	}
}

// builtinInstallers lists the installers of the platform.
var builtinInstallers = []string{"script", "puppet", "file", "logger", model.MachineInstaller}

// offerInstallers offers the known installers: script first, then the installers that the application uses.
func (comp *completer) offerInstallers(owner syntax.Node, value source.Span) {
	comp.replaceSingleValue(value)
	uses := map[string]int{}
	for _, c := range comp.types.Components() {
		uses[c.Installer.Name]++
	}

	names := slices.Clone(builtinInstallers)
	for _, name := range sortedKeys(comp.Result.Installers) {
		if !slices.Contains(names, name) && model.IsFlexID(name) && name != "readme" && name != "license" {
			names = append(names, name)
		}
	}

	for _, name := range sortedKeys(uses) {
		if name != "" && name != installerOfBlock(owner) && !slices.Contains(names, name) &&
			model.IsFlexID(name) && name == syntax.Trim(name) {
			names = append(names, name)
		}
	}

	c := comp.types.Component(nameOf(owner))
	machine := c != nil && comp.types.IsRoot(c) && len(comp.types.Children(c)) > 0
	for _, name := range names {
		rank := 3
		switch {
		case name == model.MachineInstaller && machine:
			rank = 0
		case name == model.MachineInstaller:
			rank = 4
		case name == builtinInstallers[0]: // used by most components
			rank = 1
		case uses[name] > 0:
			rank = 2
		}

		comp.offerWord(rank, langquery.KindValue, name,
			comp.formatComponentCount(uses[name]), comp.explainInstaller(name))
	}
}

// installerOfBlock returns the installer that the block names, or "". If no other block uses that installer, it is
// probably being typed.
func installerOfBlock(owner syntax.Node) string {
	if n, present := findProperty(owner, "installer"); present {
		return valueOf(n)
	}
	return ""
}

func (comp *completer) formatComponentCount(n int) string {
	if n == 0 {
		return ""
	}
	return comp.pluralize(n, "%d component", "%d components")
}

// offerSuperComponents offers the components that a component can extend without a cycle.
func (comp *completer) offerSuperComponents(owner syntax.Node, value source.Span) {
	comp.replaceSingleValue(value)

	self := nameOf(owner)
	bad := map[string]bool{self: true}
	for _, c := range comp.types.Subs(comp.types.Component(self)) {
		bad[c.Name] = true
	}

	for _, c := range comp.types.Components() {
		if bad[c.Name] {
			continue
		}

		rank := 1
		if len(comp.types.Subs(c)) > 0 {
			rank = 0
		}

		comp.offer(rank, c.Name, c, (*completer).componentItem)
	}
}

// offerFacets offers facets for a list, which is the property extends of a facet if super is set. Facets that no
// component has come first (MOD-65).
func (comp *completer) offerFacets(owner syntax.Node, value source.Span, super bool) {
	list, here, ok := comp.replaceListItem(value, false)
	if !ok {
		return
	}

	taken := otherItems(comp.text, list, here)
	self := comp.types.Facet(nameOf(owner))

	inherited := map[string]bool{}
	for _, f := range comp.inheritedFacets(owner) {
		inherited[f] = true
	}

	mayHave := comp.acyclicFacetFilter(owner)
	for _, f := range comp.types.Facets() {
		circle := super && (f.Name == nameOf(owner) || slices.Contains(comp.types.SuperFacets(f), self))
		if circle || slices.Contains(taken, f.Name) || !mayHave(f) {
			continue
		}

		rank := 1
		switch {
		case inherited[f.Name]:
			rank = 2
		case comp.types.IsOrphan(f):
			rank = 0
		}

		comp.offer(rank, f.Name, f, (*completer).facetItem)
	}
}

// inheritedFacets returns the facets that a component inherits from the component that it extends.
func (comp *completer) inheritedFacets(owner syntax.Node) []string {
	supers := comp.types.Supers(comp.types.Component(nameOf(owner)))
	if owner.Kind() != syntax.Component || len(supers) < 2 {
		return nil
	}
	return facetNames(comp.types.FacetsOf(supers[1]))
}

func (comp *completer) componentItem(c candidate) langquery.Item {
	t := c.data.(*model.Component)
	return langquery.Item{
		Label:  c.label,
		Kind:   langquery.KindComponent,
		Text:   c.label,
		Detail: comp.types.Installer(t),
		Doc:    comp.typeSummary(t.Name),
	}
}

func (comp *completer) facetItem(c candidate) langquery.Item {
	f := c.data.(*model.Facet)
	members := typeNames(comp.types.Members(f))
	detail := comp.pluralize(len(members), "facet of %d component", "facet of %d components")
	return langquery.Item{
		Label:  c.label,
		Kind:   langquery.KindFacet,
		Text:   c.label,
		Detail: detail,
		Doc:    comp.typeSummary(f.Name),
	}
}

// typeSummary describes a type in a few lines.
func (d *document) typeSummary(name string) string {
	var s render.Sheet
	s.Add(render.EscapeMarkdown(d.typeDoc(name)))

	if f := d.types.Facet(name); f != nil {
		s.Fact(d.translate("Components"), d.formatNames(typeNames(d.types.Members(f))))
	}

	var exports []string
	for _, v := range d.ownExports(name) {
		exports = append(exports, v.Name)
	}

	s.Fact(d.translate("Exports"), d.formatNames(exports))

	if c := d.types.Component(name); c != nil {
		s.Fact(d.translate("Runs on"), d.formatNames(typeNames(d.types.Ancestors(c))))
	}

	return s.String()
}
