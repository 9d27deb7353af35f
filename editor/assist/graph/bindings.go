package graph

import (
	"slices"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// isConsumersProperty reports whether a property of an instance is "for", and not a variable with that name (MOD-117).
func (p *page) namesConsumers(owner syntax.Node, property string) bool {
	exports := p.types.Exports(p.types.Component(nameOf(owner)))
	return property == model.ForProperty && len(model.Overridden(exports, property).Local) == 0
}

// explainFor describes the property "for".
func (p *page) explainFor() string {
	return p.translate("The types that may import from this instance, with commas between them. Those that extend them may too.")
}

// possibleConsumers returns the components that import something that the component of an instance exports.
func (p *page) possibleConsumers(owner syntax.Node) (list []*model.Component) {
	provider := p.types.Component(nameOf(owner))
	if provider == nil {
		return nil
	}

	served := func(i model.Import) bool { return !i.External && bind.Publishes(p.types, provider, i.Prefix) }
	for _, c := range p.types.Components() {
		if slices.ContainsFunc(p.types.Imports(c), served) {
			list = append(list, c)
		}
	}

	return list
}

// consumers offers the values of the property "for".
func (w *writer) consumers(owner syntax.Node, value source.Span) {
	list, here, ok := w.entry(value, false)
	if !ok {
		return
	}

	taken := others(w.text, list, here)
	for _, c := range w.possibleConsumers(owner) {
		if !slices.Contains(taken, c.Name) {
			w.offer(0, c.Name, c, (*writer).componentItem)
		}
	}
}

// exportsOf returns the variables of a type, or of the component of an instance.
func (p *page) exportsOf(owner syntax.Node) []model.Variable {
	if f := p.types.Facet(nameOf(owner)); owner.Kind() == syntax.Facet && f != nil {
		return p.types.FacetExports(f)
	}
	return p.types.Exports(p.types.Component(nameOf(owner)))
}

// offerReferences offers the variables that a value can refer to (MOD-118): first the variables of its owner, then the
// variables of the components above it.
func (w *writer) references(owner syntax.Node, rank int) {
	offered := map[string]bool{}
	add := func(rank int, prefix string, exports []model.Variable) {
		for _, v := range exports {
			_, local := model.SplitName(v.Name)
			if name := prefix + local; !offered[name] && model.IsID(name) {
				offered[name] = true
				w.plainItem(rank, langquery.KindVariable, "$("+name+")", w.valueText(v), "")
			}
		}
	}

	add(rank, "", w.exportsOf(owner))

	if c := w.types.Component(nameOf(owner)); c != nil && owner.Kind() != syntax.Facet {
		for _, above := range w.types.Above(c) {
			add(rank+1, model.AncestorPrefix+above.Name+"_", w.types.Exports(above))
		}
	}
}

// describeReference describes the variable that $(name) refers to. It returns "" if there is no such variable.
func (l *hoverQuery) reference(owner syntax.Node, name string) string {
	exports := l.exportsOf(owner)
	if k := model.Referred(nameOf(owner), exports, name); k >= 0 {
		return l.variable(model.SplitName(exports[k].Name))
	}

	if targets := l.types.Targets(l.types.Component(nameOf(owner)), name); len(targets) > 0 {
		return l.variable(targets[0].Component.Name, targets[0].Local)
	}

	return ""
}
