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
func unlessAlreadyFixed(find func(*fixSearch)) func(*fixSearch) {
	return func(s *fixSearch) {
		if len(s.fixes) == 0 {
			find(s)
		}
	}
}

// fixLegacySyntax offers to convert old syntax for which the finding itself has no fix: the installer of a facet, and
// the property channel beside channels.
func fixLegacySyntax(s *fixSearch) {
	b, p, ok := s.findingProperty()
	switch {
	case !ok:
	case b.node.Kind() == syntax.Facet && b.chunkText(p.Name()) == "installer" &&
		s.problem.Place.Span == p.Name().Shift(b.base):
		s.offerMoveInstaller(b, p)
	case b.node.Kind() == syntax.Instance && b.chunkText(p.Name()) == "channel":
		s.offerRenameChannel(b, p)
	}
}

// offerMoveInstaller offers to move the installer of a facet to the components that use it.
func (s *fixSearch) offerMoveInstaller(b body, p syntax.Node) {
	f := s.graph.Facet(b.chunkText(b.node.Name()))
	if f == nil {
		return
	}

	edits := []source.Edit{b.removeNode(p)}
	for _, t := range s.graph.Members(f) {
		if !s.needsOwnInstaller(t, f) {
			continue
		}

		own, ok := bodyOf(s.Result, t.Origin)
		if !ok {
			return
		}

		edits = append(edits, own.addProperty("installer", s.graph.Installer(t))...)
	}

	s.offer(diag.Say("Set the installer in the components"), edits...)
}

// needsOwnInstaller reports whether a component needs its own installer when the facet loses it. This is the case if
// neither the component nor a super component sets an installer, and no super component has the facet.
func (s *fixSearch) needsOwnInstaller(t *model.Component, f *model.Facet) bool {
	for _, super := range s.graph.Supers(t) {
		if super.Installer.Name != "" || (super != t && slices.Contains(s.graph.FacetsOf(super), f)) {
			return false
		}
	}
	return true
}

// offerRenameChannel offers to rename the property channel to channels. If both exist, it merges their lists.
func (s *fixSearch) offerRenameChannel(b body, p syntax.Node) {
	modern, there := b.property("channels")
	if !there {
		return
	}

	s.fixes = nil
	s.offer(diag.Say("Merge both lists"), b.edit(b.valueSpan(modern), b.mergeEntries(modern, p)), b.removeNode(p))
}

// fixRepeatedExport offers to remove the unused declarations, which are all but the last (DSL-43).
func fixRepeatedExport(s *fixSearch) {
	b, _, ok := s.findingProperty()
	if !ok {
		return
	}

	owner := b.chunkText(b.node.Name())
	name := model.FullName(owner, s.textAt(s.problem.Place))
	for _, prop := range b.propertiesNamed("exports") {
		l := b.parseList(prop)
		for i := range l.entries {
			own, _, _ := strings.Cut(l.entryText(i), "=")
			earlier := l.entries[i].Start < s.problem.Place.Span.Start &&
				!l.entries[i].Contains(s.problem.Place.Span.Start)
			if earlier && model.FullName(owner, exportName(own)) == name {
				s.offer(diag.Say("Remove the unused declaration"), l.without(i)...)
				return
			}
		}
	}
}

// exportName returns the name of an exported variable without random[...].
func exportName(entry string) string {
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
func fixRepeatedImport(s *fixSearch) {
	b, _, ok := s.findingProperty()
	if !ok {
		return
	}

	word := s.textAt(s.problem.Place)
	for _, prop := range b.propertiesNamed("imports") {
		l := b.parseList(prop)
		for i := range l.entries {
			if l.entries[i].Contains(s.problem.Place.Span.Start) {
				break
			}

			if l.entries[i].Start < s.problem.Place.Span.Start && importWithoutFlags(l.entryText(i)) == word {
				s.offer(diag.Say("Remove the unused import"), l.without(i)...)
				return
			}
		}
	}

	if strings.HasSuffix(word, ".*") {
		return
	}

	s.offerRemoveEntry(diag.Say("Remove %s", word), s.problem.Place)
}

// importWithoutFlags returns an import without its flags.
func importWithoutFlags(entry string) string {
	list, _, _ := syntax.ScanImports(entry)
	if len(list) != 1 {
		return ""
	}
	return list[0].Prefix + "." + list[0].Name
}

// fixByRemovingEntry offers to remove the entry of a list that the finding is about.
func fixByRemovingEntry(s *fixSearch) {
	s.offerRemoveEntry(diag.Say("Remove %s", s.textAt(s.problem.Place)), s.problem.Place)
}

// fixMultipleInheritance offers to keep only one of several extended components.
func fixMultipleInheritance(s *fixSearch) {
	b, p, ok := s.findingProperty()
	if !ok {
		return
	}

	l := b.parseList(p)
	for i := range l.entries {
		if model.IsID(l.entryText(i)) {
			s.offer(diag.Say("Extend only %s", l.entryText(i)), b.edit(b.valueSpan(p), l.entryText(i)))
		}
	}
}

// fixInstanceInType offers to move an instance from a type to an instances file.
func fixInstanceInType(s *fixSearch) {
	b, ok := s.findingBody()
	entry := s.Result.App.Descriptor.InstanceEntry
	if !ok || b.node.Kind() != syntax.Instance {
		return
	}

	cut := b.edit((&block{body: b}).withSurroundings(), "")
	if entry != "" {
		text := unindentLines(b.span().Of(b.text), indentOf(b.text, b.span().Start))
		if files, edits, ok := s.appendToFile(projectPath(s.Result, "instances", entry), text); ok {
			s.fixes = append(s.fixes, diag.Fix{
				Title: diag.Say("Move it to %s", entry),
				Edits: append(edits, cut),
				Files: files,
			})
		}
	}

	s.offer(diag.Say("Remove the instance"), cut)
}

// instanceStates are the valid states of a saved instance.
var instanceStates = []string{
	"not_deployed", "deploying", "deployed_stopped", "unresolved",
	"waiting_for_ancestor", "starting", "deployed_started", "stopping",
	"undeploying", "problem",
}

// fixUnknownState offers to correct a misspelt state, or to remove it.
func fixUnknownState(s *fixSearch) {
	s.offerNames(s.problem.Place, s.similarNames(s.textAt(s.problem.Place), instanceStates))
	s.offerRemoveProperty(diag.Say("Remove the property"), s.problem.Place)
}

// metaNames are the meta-variables, which are replaced in values (MOD-115).
var metaNames = []string{
	"ROBOCONF_INSTANCE_NAME", "ROBOCONF_INSTANCE_PATH", "ROBOCONF_COMPONENT_NAME", "ROBOCONF_CLEAN_INSTANCE_PATH",
	"ROBOCONF_CLEAN_REVERSED_INSTANCE_PATH",
}

// fixUnknownMetaVariable offers a meta-variable with the same ending, or with a similar name.
func fixUnknownMetaVariable(s *fixSearch) {
	word := s.textAt(s.problem.Place)
	name := strings.ToUpper(strings.TrimSuffix(strings.TrimPrefix(word, "$("), ")"))
	var near []string
	for _, known := range metaNames {
		if name != "" && strings.HasSuffix(known, "_"+name) {
			near = append(near, "$("+known+")")
		}
	}

	if len(near) == 0 {
		for _, known := range s.similarNames("ROBOCONF_"+strings.TrimPrefix(name, "ROBOCONF_"), metaNames) {
			near = append(near, "$("+known+")")
		}
	}

	if strings.HasPrefix(word, "$(") {
		s.offerNames(s.problem.Place, near)
	}
}

// fixPortConflict offers another value for the second of two equal ports.
func fixPortConflict(s *fixSearch) {
	at := s.exactPlace()
	used := map[int]bool{}
	for _, i := range model.Walk(s.Result.App.Instances) {
		for _, o := range i.Overrides {
			if n, err := strconv.Atoi(syntax.Trim(o.Value)); err == nil {
				used[n] = true
			}
		}
	}

	for _, n := range model.ForbiddenPorts {
		used[n] = true
	}

	b, p, ok := s.propertyAt(at)
	if !ok {
		return
	}

	if port, ok := model.FreePort(used); ok {
		s.offer(diag.Say("Use port %s", strconv.Itoa(port)), b.edit(b.valueSpan(p), strconv.Itoa(port)))
	}

	s.offer(diag.Say("Use a random port"), b.removeNode(p))
}

// fixImportDeadlock offers to make one of the imports of a cycle optional.
func fixImportDeadlock(s *fixSearch) {
	for _, r := range s.problem.Related {
		b, p, ok := s.propertyAt(r.Place)
		if !ok || b.chunkText(p.Name()) != "imports" {
			continue
		}

		l := b.parseList(p)
		if n := l.indexAt(r.Place.Span.Start); n >= 0 &&
			!strings.HasSuffix(strings.ToLower(l.entryText(n)), "(optional)") {
			edit := optionalEdit(source.Place{File: b.file, Span: l.entries[n]})
			s.offer(diag.Say("Mark the import of %s optional", importWithoutFlags(l.entryText(n))), edit)
		}
	}
}

// fixUnusedFacet offers to remove a facet without effect, with all references to it.
func fixUnusedFacet(s *fixSearch) {
	if f := s.graph.Facet(s.problem.On); f != nil {
		s.offerRemoveFacet(f)
	}
}

// fixUnreachableComponent offers to add a component that no root can contain to the children of machines.
func fixUnreachableComponent(s *fixSearch) {
	if t := s.findingComponent(); t != nil {
		s.offerParents(t)
	}
}

// fixShadowedVariable offers to remove a variable that is already inherited with the same value.
func fixShadowedVariable(s *fixSearch) { s.offerRemoveExport(diag.Say("Remove the variable")) }

// fixUnusedExport offers to remove a variable that no component imports.
func fixUnusedExport(s *fixSearch) { s.offerRemoveExport(diag.Say("Stop exporting it")) }

// offerRemoveExport offers to remove a variable with all its declarations in the block.
func (s *fixSearch) offerRemoveExport(title diag.Phrase) {
	b, _, ok := s.findingProperty()
	if !ok {
		return
	}

	name := s.textAt(s.problem.Place)
	var edits []source.Edit
	for _, p := range b.propertiesNamed("exports") {
		l := b.parseList(p)
		var drop []int
		for i := range l.entries {
			if own, _, _ := strings.Cut(l.entryText(i), "="); exportName(own) == name {
				drop = append(drop, i)
			}
		}

		if len(drop) > 0 {
			edits = append(edits, l.without(drop...)...)
		}
	}

	s.offer(title, edits...)
}

// fixAmbiguousInheritedValue offers to set the variable in the component, so that it does not depend on the inherited
// values.
func fixAmbiguousInheritedValue(s *fixSearch) {
	t := s.findingComponent()
	_, local := model.SplitName(s.detail(diag.KindVariable))
	if t == nil || local == "" {
		return
	}

	b, ok := bodyOf(s.Result, t.Origin)
	if !ok {
		return
	}

	var values []string
	for _, v := range s.graph.Exports(t) {
		prefix, name := model.SplitName(v.Name)
		if name == local && prefix != t.Name && v.Value.Set &&
			!slices.Contains(values, v.Value.Text) && len(values) < maxSimilarFixes {
			values = append(values, v.Value.Text)
		}
	}

	for _, value := range values {
		s.offer(diag.Say("Set %s to %s here", local, value),
			b.addListEntry("exports", local+" = "+syntax.Quote(value))...)
	}
}

// fixInheritedRandom offers to declare an inherited random port again.
func fixInheritedRandom(s *fixSearch) {
	t := s.findingComponent()
	_, local := model.SplitName("." + s.detail(diag.KindVariable))
	if t == nil || !model.IsID(local) {
		return
	}

	if b, ok := bodyOf(s.Result, t.Origin); ok {
		s.offer(diag.Say("Declare it here as well"), b.addListEntry("exports", "random[port] "+local)...)
	}
}

// fixValuelessExport offers to add a default to a variable.
func fixValuelessExport(s *fixSearch) {
	if _, value, ok := s.exportAt(s.problem.Place); ok && value.Len() == 0 {
		end := source.Place{File: s.problem.Place.File, Span: source.Span{Start: value.Start, End: value.Start}}
		s.offerReplace(diag.Say("Give it a default"), end, " = "+placeholder)
	}
}

// fixEmptyDefault offers to remove an empty default, or to set a default that other tools accept.
func fixEmptyDefault(s *fixSearch) {
	entry, value, ok := s.exportAt(s.problem.Place)
	if !ok || value.Len() == 0 {
		return
	}

	s.offerReplace(diag.Say("Remove the default"), source.Place{File: s.problem.Place.File, Span: value}, "")
	whole := source.Place{File: s.problem.Place.File, Span: source.Span{Start: value.Start, End: entry.End}}
	s.offerReplace(diag.Say("Write %s", placeholder), whole, " = "+placeholder)
}

// fixInvalidPort offers to remove the value of a random port.
func fixInvalidPort(s *fixSearch) {
	at := s.exactPlace()
	b, p, ok := s.propertyAt(at)
	if !ok {
		return
	}

	if b.node.Kind() == syntax.Instance {
		s.offer(diag.Say("Use a random port"), b.removeNode(p))
		return
	}

	s.offerRemoveEntry(diag.Say("Use a random port"), at)
}

// fixUnboundPrefix offers a prefix that an open application exports, or to remove the import.
func fixUnboundPrefix(s *fixSearch) {
	var known []string
	for _, n := range s.Beside {
		if n.Result == nil {
			continue
		}

		if prefix := n.Result.App.Descriptor.ExportsPrefix; prefix != "" {
			known = append(known, prefix)
		}
	}

	word := s.textAt(s.problem.Place)
	prefix, local := model.SplitName(word)
	for _, name := range s.similarNames(prefix, known) {
		s.offerNames(s.problem.Place, []string{name + "." + local})
	}
}

// fixLocalPrefix offers a unique prefix for the exports.
func fixLocalPrefix(s *fixSearch) {
	prefix := model.FreeName(exportsPrefix(s), func(name string) bool {
		return s.graph.Component(name) != nil || s.graph.Facet(name) != nil
	})
	s.offerReplace(diag.Say("Write %s", prefix), s.problem.Place, prefix)
}

// fixByRemovingLine offers to remove the line of the finding.
func fixByRemovingLine(s *fixSearch) {
	s.offerRemoveLines(diag.Say("Remove the line"), s.problem.Place)
}
