package refactor

import (
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// unlessAlreadyFixed returns a finder that only runs find if the finding itself has no fix.
func unlessKnown(find func(*fixSearch)) func(*fixSearch) {
	return func(c *fixSearch) {
		if len(c.fixes) == 0 {
			find(c)
		}
	}
}

// fixLegacySyntax offers to convert old syntax for which the finding itself has no fix: the installer of a facet, and
// the property channel beside channels.
func legacy(c *fixSearch) {
	b, p, ok := c.property()
	switch {
	case !ok:
	case b.node.Kind() == syntax.Facet && b.word(p.Name()) == "installer" && c.p.Place.Span == p.Name().Shift(b.base):
		c.facetInstaller(b, p)
	case b.node.Kind() == syntax.Instance && b.word(p.Name()) == "channel":
		c.channel(b, p)
	}
}

// offerMoveInstaller offers to move the installer of a facet to the components that use it.
func (c *fixSearch) facetInstaller(b body, p syntax.Node) {
	f := c.graph.Facet(b.word(b.node.Name()))
	if f == nil {
		return
	}

	edits := []source.Edit{b.remove(p)}
	for _, t := range c.graph.Members(f) {
		if !c.takesFrom(t, f) {
			continue
		}

		own, ok := bodyOf(c.Result, t.Origin)
		if !ok {
			return
		}

		edits = append(edits, own.add("installer", c.graph.Installer(t))...)
	}

	c.offer(diag.Say("Set the installer in the components"), edits...)
}

// needsOwnInstaller reports whether a component needs its own installer when the facet loses it. This is the case if
// neither the component nor a super component sets an installer, and no super component has the facet.
func (c *fixSearch) takesFrom(t *model.Component, f *model.Facet) bool {
	for _, super := range c.graph.Supers(t) {
		if super.Installer.Name != "" || (super != t && slices.Contains(c.graph.FacetsOf(super), f)) {
			return false
		}
	}
	return true
}

// offerRenameChannel offers to rename the property channel to channels. If both exist, it merges their lists.
func (c *fixSearch) channel(b body, p syntax.Node) {
	modern, there := b.property("channels")
	if !there {
		return
	}

	c.fixes = nil
	c.offer(diag.Say("Merge both lists"), b.edit(b.value(modern), b.merged(modern, p)), b.remove(p))
}

// fixRepeatedExport offers to remove the unused declarations, which are all but the last (DSL-43).
func repeatedExport(c *fixSearch) {
	b, _, ok := c.property()
	if !ok {
		return
	}

	owner := b.word(b.node.Name())
	name := model.FullName(owner, c.word(c.p.Place))
	for _, prop := range b.all("exports") {
		l := b.list(prop)
		for i := range l.entries {
			own, _, _ := strings.Cut(l.text(i), "=")
			earlier := l.entries[i].Start < c.p.Place.Span.Start && !l.entries[i].Contains(c.p.Place.Span.Start)
			if earlier && model.FullName(owner, bareName(own)) == name {
				c.offer(diag.Say("Remove the unused declaration"), l.without(i)...)
				return
			}
		}
	}
}

// bareName returns the name of an exported variable without random[...].
func bareName(entry string) string {
	entry = syntax.Trim(entry)
	if strings.HasPrefix(strings.ToLower(entry), "random[") {
		if _, rest, ok := strings.Cut(entry, "]"); ok {
			return syntax.Trim(rest)
		}
	}
	return entry
}

// fixRepeatedImport offers to remove the first of two equal imports, because the flags of the last import are used. If
// a wildcard includes an import, that import is removed.
func repeatedImport(c *fixSearch) {
	b, _, ok := c.property()
	if !ok {
		return
	}

	word := c.word(c.p.Place)
	for _, prop := range b.all("imports") {
		l := b.list(prop)
		for i := range l.entries {
			if l.entries[i].Contains(c.p.Place.Span.Start) {
				break
			}

			if l.entries[i].Start < c.p.Place.Span.Start && reference(l.text(i)) == word {
				c.offer(diag.Say("Remove the unused import"), l.without(i)...)
				return
			}
		}
	}

	if strings.HasSuffix(word, ".*") {
		return
	}

	c.dropEntry(diag.Say("Remove %s", word), c.p.Place)
}

// reference returns an import without its flags.
func reference(entry string) string {
	list, _, _ := syntax.ScanImports(entry)
	if len(list) != 1 {
		return ""
	}
	return list[0].Prefix + "." + list[0].Name
}

// fixByRemovingEntry offers to remove the entry of a list that the finding is about.
func dropNamed(c *fixSearch) { c.dropEntry(diag.Say("Remove %s", c.word(c.p.Place)), c.p.Place) }

// fixMultipleInheritance offers to keep only one of several extended components.
func oneSuper(c *fixSearch) {
	b, p, ok := c.property()
	if !ok {
		return
	}

	l := b.list(p)
	for i := range l.entries {
		if model.IsID(l.text(i)) {
			c.offer(diag.Say("Extend only %s", l.text(i)), b.edit(b.value(p), l.text(i)))
		}
	}
}

// fixInstanceInType offers to move an instance from a type to an instances file.
func instanceInType(c *fixSearch) {
	b, ok := c.body()
	entry := c.Result.App.Descriptor.InstanceEntry
	if !ok || b.node.Kind() != syntax.Instance {
		return
	}

	cut := b.edit((&block{body: b}).withSurroundings(), "")
	if entry != "" {
		text := unindented(b.span().Of(b.text), indentOf(b.text, b.span().Start))
		if files, edits, ok := c.appendTo(inProject(c.Result, "instances", entry), text); ok {
			c.fixes = append(c.fixes, diag.Fix{
				Title: diag.Say("Move it to %s", entry),
				Edits: append(edits, cut),
				Files: files,
			})
		}
	}

	c.offer(diag.Say("Remove the instance"), cut)
}

// states are the valid states of a saved instance.
var states = []string{
	"not_deployed", "deploying", "deployed_stopped", "unresolved",
	"waiting_for_ancestor", "starting", "deployed_started", "stopping",
	"undeploying", "problem",
}

// fixUnknownState offers to correct a misspelt state, or to remove it.
func unknownState(c *fixSearch) {
	c.replaceBy(c.p.Place, c.like(c.word(c.p.Place), states))
	c.dropProperty(diag.Say("Remove the property"), c.p.Place)
}

// metaNames are the meta-variables, which are replaced in values (MOD-115).
var metaNames = []string{
	"ROBOCONF_INSTANCE_NAME", "ROBOCONF_INSTANCE_PATH", "ROBOCONF_COMPONENT_NAME", "ROBOCONF_CLEAN_INSTANCE_PATH",
	"ROBOCONF_CLEAN_REVERSED_INSTANCE_PATH",
}

// fixUnknownMetaVariable offers a meta-variable with the same ending, or with a similar name.
func unknownMeta(c *fixSearch) {
	word := c.word(c.p.Place)
	name := strings.ToUpper(strings.TrimSuffix(strings.TrimPrefix(word, "$("), ")"))
	var near []string
	for _, known := range metaNames {
		if name != "" && strings.HasSuffix(known, "_"+name) {
			near = append(near, "$("+known+")")
		}
	}

	if len(near) == 0 {
		for _, known := range c.like("ROBOCONF_"+strings.TrimPrefix(name, "ROBOCONF_"), metaNames) {
			near = append(near, "$("+known+")")
		}
	}

	if strings.HasPrefix(word, "$(") {
		c.replaceBy(c.p.Place, near)
	}
}

// fixPortConflict offers another value for the second of two equal ports.
func freePort(c *fixSearch) {
	at := c.exact()
	used := map[int]bool{}
	for _, i := range model.Walk(c.Result.App.Instances) {
		for _, o := range i.Overrides {
			if n, err := strconv.Atoi(syntax.Trim(o.Value)); err == nil {
				used[n] = true
			}
		}
	}

	for _, n := range model.ForbiddenPorts {
		used[n] = true
	}

	b, p, ok := c.propertyAt(at)
	if !ok {
		return
	}

	if port, ok := model.FreePort(used); ok {
		c.offer(diag.Say("Use port %s", strconv.Itoa(port)), b.edit(b.value(p), strconv.Itoa(port)))
	}

	c.offer(diag.Say("Use a random port"), b.remove(p))
}

// fixImportDeadlock offers to make one of the imports of a cycle optional.
func deadlock(c *fixSearch) {
	for _, r := range c.p.Related {
		b, p, ok := c.propertyAt(r.Place)
		if !ok || b.word(p.Name()) != "imports" {
			continue
		}

		l := b.list(p)
		if n := l.at(r.Place.Span.Start); n >= 0 && !strings.HasSuffix(strings.ToLower(l.text(n)), "(optional)") {
			edit := optionalEdit(source.Place{File: b.file, Span: l.entries[n]})
			c.offer(diag.Say("Mark the import of %s optional", reference(l.text(n))), edit)
		}
	}
}

// fixUnusedFacet offers to remove a facet without effect, with all references to it.
func unusedFacet(c *fixSearch) {
	if f := c.graph.Facet(c.p.On); f != nil {
		c.removeFacet(f)
	}
}

// fixUnreachableComponent offers to add a component that no root can contain to the children of machines.
func unheld(c *fixSearch) {
	if t := c.component(); t != nil {
		c.holders(t)
	}
}

// fixShadowedVariable offers to remove a variable that is already inherited with the same value.
func shadowedVariable(c *fixSearch) { c.dropExport(diag.Say("Remove the variable")) }

// fixUnusedExport offers to remove a variable that no component imports.
func unusedExport(c *fixSearch) { c.dropExport(diag.Say("Stop exporting it")) }

// offerRemoveExport offers to remove a variable with all its declarations in the block.
func (c *fixSearch) dropExport(title diag.Phrase) {
	b, _, ok := c.property()
	if !ok {
		return
	}

	name := c.word(c.p.Place)
	var edits []source.Edit
	for _, p := range b.all("exports") {
		l := b.list(p)
		var drop []int
		for i := range l.entries {
			if own, _, _ := strings.Cut(l.text(i), "="); bareName(own) == name {
				drop = append(drop, i)
			}
		}

		if len(drop) > 0 {
			edits = append(edits, l.without(drop...)...)
		}
	}

	c.offer(title, edits...)
}

// fixAmbiguousInheritedValue offers to set the variable in the component, so that it does not depend on the inherited
// values.
func ownValue(c *fixSearch) {
	t := c.component()
	_, local := model.SplitName(c.detail(diag.KindVariable))
	if t == nil || local == "" {
		return
	}

	b, ok := bodyOf(c.Result, t.Origin)
	if !ok {
		return
	}

	var values []string
	for _, v := range c.graph.Exports(t) {
		prefix, name := model.SplitName(v.Name)
		if name == local && prefix != t.Name && v.Value.Set &&
			!slices.Contains(values, v.Value.Text) && len(values) < atMost {
			values = append(values, v.Value.Text)
		}
	}

	for _, value := range values {
		c.offer(diag.Say("Set %s to %s here", local, value), b.addTo("exports", local+" = "+syntax.Quote(value))...)
	}
}

// fixInheritedRandom offers to declare an inherited random port again.
func ownRandom(c *fixSearch) {
	t := c.component()
	_, local := model.SplitName("." + c.detail(diag.KindVariable))
	if t == nil || !model.IsID(local) {
		return
	}

	if b, ok := bodyOf(c.Result, t.Origin); ok {
		c.offer(diag.Say("Declare it here as well"), b.addTo("exports", "random[port] "+local)...)
	}
}

// fixValuelessExport offers to add a default to a variable.
func valuelessExport(c *fixSearch) {
	if _, value, ok := c.exportAt(c.p.Place); ok && value.Len() == 0 {
		end := source.Place{File: c.p.Place.File, Span: source.Span{Start: value.Start, End: value.Start}}
		c.put(diag.Say("Give it a default"), end, " = "+placeholder)
	}
}

// fixEmptyDefault offers to remove an empty default, or to set a default that other tools accept.
func emptyDefault(c *fixSearch) {
	entry, value, ok := c.exportAt(c.p.Place)
	if !ok || value.Len() == 0 {
		return
	}

	c.put(diag.Say("Remove the default"), source.Place{File: c.p.Place.File, Span: value}, "")
	whole := source.Place{File: c.p.Place.File, Span: source.Span{Start: value.Start, End: entry.End}}
	c.put(diag.Say("Write %s", placeholder), whole, " = "+placeholder)
}

// fixInvalidPort offers to remove the value of a random port.
func wrongPort(c *fixSearch) {
	at := c.exact()
	b, p, ok := c.propertyAt(at)
	if !ok {
		return
	}

	if b.node.Kind() == syntax.Instance {
		c.offer(diag.Say("Use a random port"), b.remove(p))
		return
	}

	c.dropEntry(diag.Say("Use a random port"), at)
}

// fixUnboundPrefix offers a prefix that an open application exports, or to remove the import.
func unboundPrefix(c *fixSearch) {
	var known []string
	for _, n := range c.Beside {
		if n.Result == nil {
			continue
		}

		if prefix := n.Result.App.Descriptor.ExportsPrefix; prefix != "" {
			known = append(known, prefix)
		}
	}

	word := c.word(c.p.Place)
	prefix, local := model.SplitName(word)
	for _, name := range c.like(prefix, known) {
		c.replaceBy(c.p.Place, []string{name + "." + local})
	}
}

// fixLocalPrefix offers a unique prefix for the exports.
func localPrefix(c *fixSearch) {
	prefix := model.FreeName(exportsPrefix(c), func(name string) bool {
		return c.graph.Component(name) != nil || c.graph.Facet(name) != nil
	})
	c.put(diag.Say("Write %s", prefix), c.p.Place, prefix)
}

// fixByRemovingLine offers to remove the line of the finding.
func unusedLine(c *fixSearch) { c.dropLine(diag.Say("Remove the line"), c.p.Place) }
