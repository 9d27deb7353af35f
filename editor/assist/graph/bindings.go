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
func (d *document) isConsumersProperty(owner syntax.Node, property string) bool {
	exports := d.types.Exports(d.types.Component(nameOf(owner)))
	return property == model.ForProperty && len(model.Overridden(exports, property).Local) == 0
}

// explainFor describes the property "for".
func (d *document) explainFor() string {
	return d.translate("The types that may import from this instance, with commas between them. Those that extend them may too.")
}

// possibleConsumers returns the components that import something that the component of an instance exports.
func (d *document) possibleConsumers(owner syntax.Node) (list []*model.Component) {
	provider := d.types.Component(nameOf(owner))
	if provider == nil {
		return nil
	}

	served := func(i model.Import) bool { return !i.External && bind.Publishes(d.types, provider, i.Prefix) }
	for _, c := range d.types.Components() {
		if slices.ContainsFunc(d.types.Imports(c), served) {
			list = append(list, c)
		}
	}

	return list
}

// offerConsumers offers the values of the property "for".
func (comp *completer) offerConsumers(owner syntax.Node, value source.Span) {
	list, here, ok := comp.replaceListItem(value, false)
	if !ok {
		return
	}

	taken := otherItems(comp.text, list, here)
	for _, c := range comp.possibleConsumers(owner) {
		if !slices.Contains(taken, c.Name) {
			comp.offer(0, c.Name, c, (*completer).componentItem)
		}
	}
}

// exportsOf returns the variables of a type, or of the component of an instance.
func (d *document) exportsOf(owner syntax.Node) []model.Variable {
	if f := d.types.Facet(nameOf(owner)); owner.Kind() == syntax.Facet && f != nil {
		return d.types.FacetExports(f)
	}
	return d.types.Exports(d.types.Component(nameOf(owner)))
}

// offerReferences offers the variables that a value can refer to (MOD-118): first the variables of its owner, then the
// variables of the components above it.
func (comp *completer) offerReferences(owner syntax.Node, rank int) {
	offered := map[string]bool{}
	add := func(rank int, prefix string, exports []model.Variable) {
		for _, v := range exports {
			_, local := model.SplitName(v.Name)
			if name := prefix + local; !offered[name] && model.IsID(name) {
				offered[name] = true
				comp.offerWord(rank, langquery.KindVariable, "$("+name+")", comp.valueText(v), "")
			}
		}
	}

	add(rank, "", comp.exportsOf(owner))

	if c := comp.types.Component(nameOf(owner)); c != nil && owner.Kind() != syntax.Facet {
		for _, above := range comp.types.Above(c) {
			add(rank+1, model.AncestorPrefix+above.Name+"_", comp.types.Exports(above))
		}
	}
}

// describeReference describes the variable that $(name) refers to. It returns "" if there is no such variable.
func (q *hoverQuery) describeReference(owner syntax.Node, name string) string {
	exports := q.exportsOf(owner)
	if k := model.Referred(nameOf(owner), exports, name); k >= 0 {
		return q.describeVariable(model.SplitName(exports[k].Name))
	}

	if targets := q.types.Targets(q.types.Component(nameOf(owner)), name); len(targets) > 0 {
		return q.describeVariable(targets[0].Component.Name, targets[0].Local)
	}

	return ""
}
