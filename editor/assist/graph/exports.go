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

// exports offers variables to export, or parts of their values.
func (w *writer) exports(owner syntax.Node, value source.Span) {
	list, here, ok := w.entry(value, true)
	if !ok && !strings.Contains(here.word.Of(w.text), "=") {
		return
	}

	equals := strings.IndexByte(here.whole.Of(w.text), '=')
	if equals >= 0 && w.at > here.whole.Start+equals {
		w.tail = ""
		w.metaVariables(owner, source.Span{Start: here.whole.Start + equals + 1, End: here.whole.End})
		return
	}

	if equals >= 0 {
		// The variable already has a value, so only its name is replaced.
		name := (source.Span{Start: here.whole.Start, End: here.whole.Start + equals}).Trim(w.text)
		if w.at < name.Start || w.at > name.End {
			return
		}
		w.word(name)
	}

	w.exportNames(owner, w.exported(owner, list, here), equals >= 0)
}

// exported returns the variables that other lines of the block export.
func (w *writer) exported(owner syntax.Node, list []piece, here piece) map[string]bool {
	out := map[string]bool{}
	for n := range owner.Children() {
		if n.Kind() == syntax.Property && nameOf(n) == "exports" && n != w.node {
			found, _ := syntax.ScanExports(of(n.Chunk(), n.Value()))
			for _, e := range found {
				out[e.Name] = true
			}
		}
	}

	for _, other := range others(w.text, list, here) {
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
func (w *writer) exportNames(owner syntax.Node, taken map[string]bool, valued bool) {
	name := nameOf(owner)
	add := func(rank int, local, detail, doc, text string) {
		if taken[local] || taken[name+"."+local] {
			return
		}

		if valued {
			w.plainItem(rank, langquery.KindVariable, local, detail, doc)
			return
		}

		w.snippet(rank, langquery.KindVariable, local, detail, doc, text)
	}

	drawn := unused(taken, "port")
	asked := w.asked(name)
	for _, local := range sortedKeys(asked) {
		text := render.Escape(local) + " = ${1:value}"
		if model.IsNetworkName(local) {
			text = render.Escape(local)
		}
		add(0, local, w.translate("imported, but not exported"),
			w.translate("Imported by %s.", w.names(asked[local])), text)
		taken[local] = true
	}

	for _, v := range w.inherited(owner) {
		_, local := model.SplitName(v.Name)
		if model.IsNetworkName(v.Name) || taken[local] {
			continue
		}

		text := render.Escape(local) + " = " + stop(1, quoted(v.Value.Text))
		if !v.Value.Set {
			text = render.Escape(local) + " = ${1:8080}"
		}

		add(3, local, w.translate("inherited: %s", w.valueText(v)), w.translate("From %s.", code(v.Name)), text)
		taken[local] = true
	}

	add(1, "ip", w.translate("set by the platform"), w.explainNetwork(), "ip")
	add(2, "port", "", "", "port = ${1:8080}")

	if !valued {
		w.snippet(2, langquery.KindKeyword, "random[port]", w.translate("a random port"), w.explainRandom("port"),
			"random[port] "+stop(1, drawn))
		w.snippet(3, langquery.KindKeyword, "random[secret]",
			w.translate("a generated password"), w.explainRandom("secret"),
			"random[secret] "+stop(1, unused(taken, "password")))
	}
}

// unused returns a free name.
func unused(taken map[string]bool, name string) string {
	if taken[name] {
		return "other_" + name
	}
	return name
}

// missingExports returns the variables of a type that are imported but not exported (MOD-140), with the importing
// components.
func (w *writer) asked(name string) map[string][]string {
	out := map[string][]string{}
	for _, a := range w.types.Unresolved() {
		if a.Import.Prefix == name && a.Import.Name != "*" && model.IsID(a.Import.Name) {
			out[a.Import.Name] = append(out[a.Import.Name], a.Component.Name)
		}
	}
	return out
}

// inherited returns the inherited variables of a type.
func (w *writer) inherited(owner syntax.Node) []model.Variable {
	if owner.Kind() == syntax.Facet {
		// A facet does not override by local name (MOD-71).
		return nil
	}

	var out []model.Variable
	c := w.types.Component(nameOf(owner))
	for i, s := range w.types.Supers(c) {
		if i > 0 {
			out = append(out, under(w.types.Exports(s), s.Name)...)
		}
	}

	for _, f := range w.types.FacetsOf(c) {
		out = append(out, under(w.types.FacetExports(f), f.Name)...)
	}

	return slices.DeleteFunc(out, func(v model.Variable) bool { return !v.Value.Set && !v.Random })
}

// quoteIfNeeded returns a value with quotes if it needs them. A value that contains a double quote cannot be written
// (DSL-102).
func quoted(s string) string {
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

// metaVariables offers the meta-variables in a value: after $(, or if the value is empty. After $( it also offers
// other variables.
func (w *writer) metaVariables(owner syntax.Node, value source.Span) {
	before := w.text[value.Start:w.at]
	start := strings.LastIndexByte(before, '$')
	switch {
	case start >= 0 && !strings.ContainsAny(before[start:], ") "):
		end := w.at
		for end < value.End && (w.text[end] == '(' || w.text[end] == ')' || nameByte(w.text[end])) {
			end++
			if w.text[end-1] == ')' {
				break
			}
		}

		w.word(source.Span{Start: value.Start + start, End: end})
		w.references(owner, len(metaNames))

	case syntax.Trim(value.Of(w.text)) == "":
		w.word(source.Span{Start: w.at, End: w.at})

	default:
		return
	}

	for i, name := range metaNames {
		w.plainItem(i, langquery.KindValue, "$("+name+")", "", w.explainMeta(name))
	}
}
