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

// completeExports offers variables to export, or parts of their values.
func (comp *completer) completeExports(owner syntax.Node, value source.Span) {
	list, here, ok := comp.replaceListItem(value, true)
	if !ok && !strings.Contains(here.word.Of(comp.text), "=") {
		return
	}

	equals := strings.IndexByte(here.whole.Of(comp.text), '=')
	if equals >= 0 && comp.at > here.whole.Start+equals {
		comp.tail = ""
		comp.offerMetaVariables(owner, source.Span{Start: here.whole.Start + equals + 1, End: here.whole.End})
		return
	}

	if equals >= 0 {
		// The variable already has a value, so only its name is replaced.
		name := (source.Span{Start: here.whole.Start, End: here.whole.Start + equals}).Trim(comp.text)
		if comp.at < name.Start || comp.at > name.End {
			return
		}
		comp.setReplaceSpan(name)
	}

	comp.offerExportNames(owner, comp.exportedElsewhere(owner, list, here), equals >= 0)
}

// exportedElsewhere returns the variables that other lines of the block export.
func (comp *completer) exportedElsewhere(owner syntax.Node, list []listItem, here listItem) map[string]bool {
	out := map[string]bool{}
	for n := range owner.Children() {
		if n.Kind() == syntax.Property && nameOf(n) == "exports" && n != comp.node {
			found, _ := syntax.ScanExports(chunkText(n.Chunk(), n.Value()))
			for _, e := range found {
				out[e.Name] = true
			}
		}
	}

	for _, other := range otherItems(comp.text, list, here) {
		name, _, _ := strings.Cut(other, "=")
		if n := strings.IndexByte(name, ']'); n >= 0 && strings.HasPrefix(strings.ToLower(name), "random[") {
			name = name[n+1:]
		}
		out[syntax.Trim(name)] = true
	}

	return out
}

// offerExportNames offers first the variables that other components import but no component exports, then inherited
// variables that can be overridden.
func (comp *completer) offerExportNames(owner syntax.Node, taken map[string]bool, valued bool) {
	name := nameOf(owner)
	add := func(rank int, local, detail, doc, text string) {
		if taken[local] || taken[name+"."+local] {
			return
		}

		if valued {
			comp.offerWord(rank, langquery.KindVariable, local, detail, doc)
			return
		}

		comp.offerSnippet(rank, langquery.KindVariable, local, detail, doc, text)
	}

	drawn := unusedName(taken, "port")
	asked := comp.missingExports(name)
	for _, local := range sortedKeys(asked) {
		text := render.Escape(local) + " = ${1:value}"
		if model.IsNetworkName(local) {
			text = render.Escape(local)
		}
		add(0, local, comp.translate("imported, but not exported"),
			comp.translate("Imported by %s.", comp.formatNames(asked[local])), text)
		taken[local] = true
	}

	for _, v := range comp.inheritedVariables(owner) {
		_, local := model.SplitName(v.Name)
		if model.IsNetworkName(v.Name) || taken[local] {
			continue
		}

		text := render.Escape(local) + " = " + tabStop(1, quoteIfNeeded(v.Value.Text))
		if !v.Value.Set {
			text = render.Escape(local) + " = ${1:8080}"
		}

		add(3, local, comp.translate("inherited: %s", comp.valueText(v)),
			comp.translate("From %s.", code(v.Name)), text)
		taken[local] = true
	}

	add(1, "ip", comp.translate("set by the platform"), comp.explainNetwork(), "ip")
	add(2, "port", "", "", "port = ${1:8080}")

	if !valued {
		comp.offerSnippet(2, langquery.KindKeyword, "random[port]",
			comp.translate("a random port"), comp.explainRandom("port"),
			"random[port] "+tabStop(1, drawn))
		comp.offerSnippet(3, langquery.KindKeyword, "random[secret]",
			comp.translate("a generated password"), comp.explainRandom("secret"),
			"random[secret] "+tabStop(1, unusedName(taken, "password")))
	}
}

// unusedName returns a free name.
func unusedName(taken map[string]bool, name string) string {
	if taken[name] {
		return "other_" + name
	}
	return name
}

// missingExports returns the variables of a type that are imported but not exported (MOD-140), with the importing
// components.
func (comp *completer) missingExports(name string) map[string][]string {
	out := map[string][]string{}
	for _, a := range comp.types.Unresolved() {
		if a.Import.Prefix == name && a.Import.Name != "*" && model.IsID(a.Import.Name) {
			out[a.Import.Name] = append(out[a.Import.Name], a.Component.Name)
		}
	}
	return out
}

// inheritedVariables returns the inherited variables of a type.
func (comp *completer) inheritedVariables(owner syntax.Node) []model.Variable {
	if owner.Kind() == syntax.Facet {
		// A facet does not override by local name (MOD-71).
		return nil
	}

	var out []model.Variable
	c := comp.types.Component(nameOf(owner))
	for i, s := range comp.types.Supers(c) {
		if i > 0 {
			out = append(out, exportsWithPrefix(comp.types.Exports(s), s.Name)...)
		}
	}

	for _, f := range comp.types.FacetsOf(c) {
		out = append(out, exportsWithPrefix(comp.types.FacetExports(f), f.Name)...)
	}

	return slices.DeleteFunc(out, func(v model.Variable) bool { return !v.Value.Set && !v.Random })
}

// quoteIfNeeded returns a value with quotes if it needs them. A value that contains a double quote cannot be written
// (DSL-102).
func quoteIfNeeded(s string) string {
	if strings.ContainsAny(s, "\"\r\n") {
		return "value"
	}
	return syntax.Quote(s)
}

// metaNames lists the names of the meta-variables (MOD-115).
var metaNames = []string{
	"ROBOCONF_INSTANCE_NAME", "ROBOCONF_INSTANCE_PATH", "ROBOCONF_COMPONENT_NAME",
	"ROBOCONF_CLEAN_INSTANCE_PATH", "ROBOCONF_CLEAN_REVERSED_INSTANCE_PATH",
}

// offerMetaVariables offers the meta-variables in a value: after $(, or if the value is empty. After $( it also offers
// other variables.
func (comp *completer) offerMetaVariables(owner syntax.Node, value source.Span) {
	before := comp.text[value.Start:comp.at]
	start := strings.LastIndexByte(before, '$')
	switch {
	case start >= 0 && !strings.ContainsAny(before[start:], ") "):
		end := comp.at
		for end < value.End && (comp.text[end] == '(' || comp.text[end] == ')' || isNameByte(comp.text[end])) {
			end++
			if comp.text[end-1] == ')' {
				break
			}
		}

		comp.setReplaceSpan(source.Span{Start: value.Start + start, End: end})
		comp.offerReferences(owner, len(metaNames))

	case syntax.Trim(value.Of(comp.text)) == "":
		comp.setReplaceSpan(source.Span{Start: comp.at, End: comp.at})

	default:
		return
	}

	for i, name := range metaNames {
		comp.offerWord(i, langquery.KindValue, "$("+name+")", "", comp.explainMeta(name))
	}
}
