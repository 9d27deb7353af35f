package refactor

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// placeholder is a value that the user must replace. It is easy to find.
const placeholder = "change-me"

// fixUnresolvableImport offers to correct an import, to export the variable, to declare an exporter, or to remove the
// import.
func fixUnresolvableImport(s *fixSearch) {
	full := s.detail(diag.KindVariable)
	prefix, local := model.SplitName(full)
	at := s.exactPlace()

	t := s.graph.Component(prefix)
	f := s.graph.Facet(prefix)
	switch {
	case local == "*" || !model.IsID(local):
		if t != nil {
			s.offerExport(t.Origin, "ip")
		} else if f != nil {
			s.offerExport(f.Origin, "ip")
		}
	case t != nil:
		s.offerExport(t.Origin, local)
	case f != nil:
		s.offerExport(f.Origin, local)
	}

	if s.graph.Component(prefix) == nil && s.graph.Facet(prefix) == nil {
		s.offerDeclareExporter(prefix, local)
	}

	s.offerRemoveEntry(diag.Say("Remove the import"), at)
}

// offerExport offers to export a variable from a type. If the platform does not set it, it gets a placeholder, so that
// no instance lacks a value.
func (s *fixSearch) offerExport(o model.Origin, local string) {
	b, ok := bodyOf(s.Result, o)
	if !ok {
		return
	}
	s.offer(diag.Say("Export %s from %s", local, b.chunkText(o.Name)), b.addListEntry("exports", exportEntry(local))...)
}

// exportEntry returns the entry of exports for a new variable.
func exportEntry(local string) string {
	if model.IsNetworkName(local) {
		return local
	}
	return local + " = " + placeholder
}

// offerDeclareExporter offers to declare a component that exports the variable, beside the importing component.
func (s *fixSearch) offerDeclareExporter(prefix, local string) {
	t := s.graph.Component(s.problem.On)
	if t == nil || !isDeclarable(prefix) || (local != "*" && !model.IsID(local)) {
		return
	}

	b, at, ok := s.spanAfterBlock(t.Origin)
	if !ok {
		return
	}

	if local == "*" {
		local = "ip"
	}

	installer := model.MachineInstaller
	edits := []source.Edit(nil)
	if over := s.graph.Ancestors(t); len(over) > 0 {
		if holder, ok := bodyOf(s.Result, over[0].Origin); ok {
			installer = "script"
			edits = holder.addListEntry("children", prefix)
		}
	}

	text := blockAfter(b.text, at.Start, prefix+" {", "installer: "+installer+";", "exports: "+exportEntry(local)+";")
	s.offer(diag.Say("Declare the component %s", prefix), append(edits, b.edit(at, text))...)
}

// fixUnresolvableFacetVariable offers to add the facet that declares a variable to a component.
func fixUnresolvableFacetVariable(s *fixSearch) {
	prefix, _ := model.SplitName(s.detail(diag.KindVariable))
	f := s.graph.Facet(prefix)
	if f == nil {
		return
	}

	for _, t := range s.facetCandidates(f) {
		if t.Name == s.problem.On {
			continue
		}

		if b, ok := bodyOf(s.Result, t.Origin); ok {
			s.offer(diag.Say("Give %s to %s", prefix, t.Name), b.addListEntry("facets", prefix)...)
		}
	}

	s.offerRemoveEntry(diag.Say("Remove the import"), s.exactPlace())
}

// fixSelfImport offers to remove the import of a component's own export. The finding itself has the fix that makes the
// import optional.
func fixSelfImport(s *fixSearch) { s.offerRemoveEntry(diag.Say("Remove the import"), s.exactPlace()) }

// fixInvalidRandomKind offers the only valid kind, or to make the variable a normal variable.
func fixInvalidRandomKind(s *fixSearch) {
	random, _, ok := s.randomExportParts()
	if !ok || random.Span.Len() == 0 {
		return
	}
	s.offerReplace(diag.Say("Write random[port]"), random, "random[port]")
}

// fixRandomWithValue offers to remove the default of a random variable, or its random kind.
func fixRandomWithValue(s *fixSearch) {
	random, value, ok := s.randomExportParts()
	if !ok {
		return
	}

	s.offerReplace(diag.Say("Remove the default"), value, "")
	text := s.fileText(random.File)
	for random.Span.End < len(text) && (text[random.Span.End] == ' ' || text[random.Span.End] == '\t') {
		random.Span.End++
	}

	s.offerReplace(diag.Say("Remove random[port]"), random, "")
}

// randomExportParts returns the places of random[...] and of the default, with the equals sign, for the export of the
// finding.
func (s *fixSearch) randomExportParts() (random, value source.Place, ok bool) {
	at := s.exactPlace()
	b, p, found := s.propertyAt(at)
	if !found {
		return random, value, false
	}

	base := p.Value().Shift(b.base).Start
	raw := p.Value().Shift(b.base).Of(b.text)
	list, _ := syntax.ScanExports(raw)
	for _, e := range list {
		if e.Span.Shift(base) != at.Span {
			continue
		}

		end := e.ValueSpan.End
		if e.Quoted {
			end++
		}

		return source.Place{File: at.File, Span: e.Random.Shift(base)},
			source.Place{
				File: at.File,
				Span: source.Span{Start: base + e.Span.End, End: base + max(end, e.Span.End)},
			}, true
	}

	return random, value, false
}

// fixMissingValue offers to set the variable on the instance, or to add a default.
func fixMissingValue(s *fixSearch) {
	full := s.detail(diag.KindVariable)
	_, local := model.SplitName(full)

	i := s.findingInstance()
	if i == nil {
		return
	}

	if b, ok := bodyOf(s.Result, i.Origin); ok {
		name := local
		if t := s.graph.Component(i.Component); t != nil && !isUniqueLocalName(s.graph, t, local) {
			name = full
		}

		for _, value := range s.valuesElsewhere(i.Component, name, local) {
			s.offer(diag.Say("Set %s to %s on this instance", name, value),
				b.addProperty(name, quoteOverride(value))...)
		}

		s.offer(diag.Say("Set %s on this instance", name), b.addProperty(name, placeholder)...)
	}

	s.offerDefault(s.exactPlace())
}

// isUniqueLocalName reports whether only one variable of a component has a local name, under whatever prefixes.
func isUniqueLocalName(g *model.Graph, t *model.Component, local string) bool {
	exports := g.Exports(t)
	return g.OneVariable(exports, model.Overridden(exports, local).Local)
}

// valuesElsewhere returns up to two values that other instances of the component set.
func (s *fixSearch) valuesElsewhere(component, name, local string) (values []string) {
	for _, i := range model.Walk(s.Result.App.Instances) {
		if i.Component != component || len(values) == 2 {
			continue
		}

		for _, o := range i.Overrides {
			if (o.Name != name && o.Name != local) || o.Value == "" || strings.ContainsAny(o.Value, "\"\n#") {
				continue
			}

			if !slices.Contains(values, o.Value) {
				values = append(values, o.Value)
			}
		}
	}

	return values
}

// quoteOverride returns a value as it must be written in an override, with quotes if it would otherwise be read
// differently (DSL-64).
func quoteOverride(value string) string {
	if strings.ContainsAny(value, ";#") || value != syntax.Trim(value) {
		return `"` + value + `"`
	}
	return value
}

// offerDefault offers a default where the variable is declared.
func (s *fixSearch) offerDefault(at source.Place) {
	if at == s.problem.Place || at.IsZero() {
		return
	}

	if _, value, ok := s.exportAt(at); ok && value.Len() == 0 {
		end := source.Place{File: at.File, Span: source.Span{Start: value.Start, End: value.Start}}
		s.offerReplace(diag.Say("Give it a default"), end, " = "+placeholder)
	}
}

// exportAt returns the export whose name is at a place: the whole entry, and the text after its name.
func (s *fixSearch) exportAt(at source.Place) (entry, value source.Span, ok bool) {
	b, p, found := s.propertyAt(at)
	if !found {
		return entry, value, false
	}

	l := b.parseList(p)
	n := l.indexAt(at.Span.Start)
	if n < 0 {
		return entry, value, false
	}

	entry = l.entries[n]
	return entry, source.Span{Start: at.Span.End, End: max(entry.End, at.Span.End)}, true
}

// fixUnknownOverride offers to correct the name of an override, to export the variable, or to remove the override.
func fixUnknownOverride(s *fixSearch) {
	at := s.exactPlace()
	name := s.detail(diag.KindVariable)

	i := s.findingInstance()
	if i == nil {
		return
	}

	t := s.graph.Component(i.Component)
	if t == nil {
		return
	}

	known := slices.Clone(propertyNames[syntax.Instance])
	for _, v := range s.graph.Exports(t) {
		_, local := model.SplitName(v.Name)
		known = append(known, local)
	}

	slices.Sort(known)
	s.offerNames(at, s.similarNames(name, slices.Compact(known)))

	if model.IsID(name) && !strings.Contains(name, ".") {
		s.offerExport(t.Origin, name)
	}

	s.offerRemoveProperty(diag.Say("Remove the property"), at)
}
