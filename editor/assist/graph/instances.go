package graph

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// completeInInstance offers the content of the block of an instance.
func (comp *completer) completeInInstance(owner syntax.Node) {
	if comp.hasNode && comp.node.Kind() == syntax.Property && comp.at > comp.toFileSpan(comp.node.Name()).End {
		if value := comp.valueSpan(comp.text); comp.at >= value.Start && comp.at <= value.End {
			comp.completeInstanceValue(owner, value)
		}
		return
	}

	first := strings.TrimLeft(comp.text[comp.line.Start:comp.at], " \t")
	if after, word := leadingKeyword(first); word == "instance of" {
		comp.completeInstanceHeader(comp.at-len(first)+after, &owner)
		return
	}

	if !comp.replacePropertyName() {
		return
	}

	comp.offerInstanceProperties(owner)

	if comp.restOfLine(comp.replace.End) == "" {
		comp.offerInstanceBlocks(&owner)
	}
}

// completeInstanceHeader offers the components that are allowed here after "instance of" (MOD-95).
func (comp *completer) completeInstanceHeader(from int, parent *syntax.Node) {
	end := comp.line.End
	if n := strings.IndexAny(comp.text[from:end], "{#"); n >= 0 {
		end = from + n
	}

	if comp.at > end {
		return
	}

	comp.setReplaceSpan(source.Span{
		Start: from,
		End:   max(comp.at, (source.Span{Start: from, End: end}).Trim(comp.text).End),
	})
	alone := comp.restOfLine(comp.replace.End) == ""
	for rank, c := range comp.placeableComponents(parent) {
		comp.offer(rank, c.Name, c, func(comp *completer, k candidate) langquery.Item {
			item := comp.componentItem(k)
			if alone {
				item.Text = comp.instanceSnippet(k.data.(*model.Component), parent)
				item.Snippet = true
			}
			return item
		})
	}
}

// offerInstanceBlocks offers whole blocks for the components that are allowed here.
func (comp *completer) offerInstanceBlocks(parent *syntax.Node) {
	for rank, c := range comp.placeableComponents(parent) {
		comp.offer(20+rank, "instance of "+c.Name, c, func(comp *completer, k candidate) langquery.Item {
			c := k.data.(*model.Component)
			return langquery.Item{
				Label:   k.label,
				Kind:    langquery.KindInstance,
				Detail:  comp.types.Installer(c),
				Doc:     comp.typeSummary(c.Name),
				Text:    "instance of " + comp.instanceSnippet(c, parent),
				Snippet: true,
			}
		})
	}
}

// instanceSnippet returns the block of a new instance, starting with the name of its component.
func (comp *completer) instanceSnippet(c *model.Component, parent *syntax.Node) string {
	return comp.blockSnippet(render.Escape(c.Name), "", "name: "+tabStop(1, comp.freshName(c.Name, parent))+";$0")
}

// placeableComponents yields the components that are allowed below a block, or at the top level, with their ranks.
// Components whose exports other instances wait for come first, then components without an instance.
func (comp *completer) placeableComponents(parent *syntax.Node) iter.Seq2[int, *model.Component] {
	list := comp.types.Roots()
	if parent != nil {
		list = comp.types.Children(comp.types.Component(nameOf(*parent)))
	}

	present := make(map[string]bool, len(comp.types.Components()))
	for i := range everyInstance(comp.Result.App.Instances) {
		present[i.Component] = true
	}

	waited := comp.unsatisfiedPrefixes(list, present)
	return func(yield func(int, *model.Component) bool) {
		for _, c := range list {
			rank := 2
			switch {
			case comp.exportsAny(c, waited):
				rank = 0
			case !present[c.Name]:
				rank = 1
			}

			if parent == nil && !comp.types.IsMachine(c) {
				rank = 3
			}

			if !yield(rank, c) {
				return
			}
		}
	}
}

// unsatisfiedPrefixes returns the prefixes that existing instances need, that no instance exports, and that one of the
// listed components could export.
func (comp *completer) unsatisfiedPrefixes(list []*model.Component, present map[string]bool) map[string]bool {
	// Only imports that one of the components can satisfy are relevant.
	could := map[string]bool{}
	waited := map[string]bool{}
	for _, c := range list {
		for _, prefix := range bind.Prefixes(comp.types, c) {
			could[prefix] = true
		}
	}

	for _, c := range comp.types.Components() {
		if !present[c.Name] {
			continue
		}

		needs := c.Imports
		if c.Extends.Name != "" {
			needs = comp.types.Imports(c)
		}

		for _, i := range needs {
			if !i.External && !i.Optional && could[i.Prefix] {
				waited[i.Prefix] = true
			}
		}
	}

	for _, prefix := range sortedKeys(waited) {
		if slices.ContainsFunc(bind.Providers(comp.types, prefix),
			func(c *model.Component) bool { return present[c.Name] }) {
			delete(waited, prefix)
		}
	}

	return waited
}

// exportsAny reports whether a component exports one of the prefixes.
func (comp *completer) exportsAny(c *model.Component, waited map[string]bool) bool {
	return len(waited) > 0 && slices.ContainsFunc(comp.types.Exports(c), func(v model.Variable) bool {
		prefix, _ := model.SplitName(v.Name)
		return waited[prefix]
	})
}

// freshName returns a free name for an instance of a component.
func (comp *completer) freshName(component string, parent *syntax.Node) string {
	taken := comp.siblingNames(parent)
	return model.FreeName(strings.ToLower(component), func(name string) bool { return taken[name] })
}

// siblingNames returns the names of the instances below a block, or of the root instances. They are collected once for
// all items.
func (comp *completer) siblingNames(parent *syntax.Node) map[string]bool {
	if comp.siblings != nil {
		return comp.siblings
	}

	comp.siblings = map[string]bool{}

	if parent == nil {
		for _, i := range comp.Result.App.Instances {
			comp.siblings[i.Name] = true
		}
		return comp.siblings
	}

	for n := range parent.Children() {
		comp.siblings[nameProperty(n)] = true
	}

	return comp.siblings
}

// nameProperty returns the name property of the block of an instance.
func nameProperty(n syntax.Node) string {
	if n.Kind() != syntax.Instance {
		return ""
	}

	p, present := findProperty(n, "name")
	if !present {
		return ""
	}

	return chunkText(p.Chunk(), p.Value())
}

// offerInstanceProperties offers missing properties, then the variables that can be overridden (MOD-110).
func (comp *completer) offerInstanceProperties(owner syntax.Node) {
	present := comp.existingPropertyNames(owner)
	own := func(rank int, name, value string) {
		if !present[name] {
			comp.offerSnippet(rank, langquery.KindProperty, name, "",
				comp.explainInstanceProperty(name), comp.propertySnippet(name, value))
		}
	}

	own(0, "name", tabStop(1, comp.freshName(nameOf(owner), comp.parentBlock())))
	comp.siblings = nil // an instance inside this block has other siblings
	own(4, "count", "${1:2}")
	own(5, "channels", "${1:label}")
	comp.offerSnippet(6, langquery.KindProperty, "data.", "",
		comp.explainInstanceProperty("data."), comp.dataPropertySnippet(present))

	if c := comp.types.Component(nameOf(owner)); c != nil && comp.types.IsMachine(c) {
		for _, k := range targetkeys.Machine {
			if _, open := k.Prefix(); !open && !present["data."+model.DockerName(k.Name)] {
				own(7, "data."+k.Name, tabStop(1, k.Example))
			}
		}
	}

	if !present[model.ForProperty] && comp.isConsumersProperty(owner, model.ForProperty) {
		if list := comp.possibleConsumers(owner); len(list) > 0 {
			text := comp.propertySnippet(model.ForProperty, tabStop(1, list[0].Name))
			comp.offerSnippet(10, langquery.KindProperty, model.ForProperty, "", comp.explainFor(), text)
		}
	}

	own(40, "instance-state", "${1:not_deployed}")
	own(41, "instance-data", "${1:key} = ${2:value}")
	comp.offerOverrides(owner, present)
}

// dataPropertySnippet returns a property with private data under a free key.
func (comp *completer) dataPropertySnippet(present map[string]bool) string {
	key := model.FreeName("key", func(name string) bool { return present["data."+name] })
	if strings.HasPrefix(comp.restOfLine(comp.replace.End), ":") {
		return "data." + tabStop(1, key)
	}
	return "data." + tabStop(1, key) + ": ${2:value};"
}

// parentBlock returns the block around the innermost block, or nil at the top level.
func (comp *completer) parentBlock() *syntax.Node {
	if len(comp.openBlocks) < 2 {
		return nil
	}
	return &comp.openBlocks[len(comp.openBlocks)-2]
}

// existingPropertyNames returns the names of the properties on other lines of the block.
func (comp *completer) existingPropertyNames(owner syntax.Node) map[string]bool {
	out := map[string]bool{}
	for n := range owner.Children() {
		if n.Kind() == syntax.Property && n != comp.node {
			out[nameOf(n)] = true
		}
	}
	return out
}

// offerOverrides offers the variables of the component by their local names, or by their full names if several share a
// local name (MOD-110, MOD-111). Variables that the platform sets are left out.
func (comp *completer) offerOverrides(owner syntax.Node, present map[string]bool) {
	exports := comp.types.Exports(comp.types.Component(nameOf(owner)))
	same := map[string]int{}
	for _, v := range exports {
		_, local := model.SplitName(v.Name)
		same[local]++
	}

	told := map[string]bool{}
	for _, v := range exports {
		prefix, local := model.SplitName(v.Name)

		if model.IsNetworkName(v.Name) || present[v.Name] {
			continue
		}

		// The local name of an inherited variable comes first, because only that name reaches all importers.
		inherited := same[local] > 1 && comp.types.OneVariable(exports, model.Overridden(exports, local).Local)
		if same[local] > 1 {
			rank := 3
			if inherited {
				rank = 9
			} else if prefix == nameOf(owner) {
				rank = 2
			}
			comp.offerOverride(rank, v.Name, v, comp.valueText(v))
		}

		if told[local] || present[local] || syntax.IsInstanceProperty(local) || (inherited && prefix != nameOf(owner)) {
			continue
		}

		told[local] = true

		if same[local] > 1 && !inherited {
			comp.offerOverride(9, local, v, comp.pluralize(same[local], "changes %d variable", "changes %d variables"))
			continue
		}

		rank := 2
		if !v.Value.Set && !v.Random {
			rank = 1
		}

		comp.offerOverride(rank, local, v, comp.valueText(v))
	}
}

func (comp *completer) offerOverride(rank int, name string, v model.Variable, detail string) {
	comp.offer(rank, name, v, func(comp *completer, c candidate) langquery.Item {
		v := c.data.(model.Variable)
		value := tabStop(1, exampleOverride(v))
		item := langquery.Item{
			Label:   c.label,
			Kind:    langquery.KindVariable,
			Detail:  detail,
			Snippet: true,
			Text:    comp.propertySnippet(c.label, value),
		}

		item.Doc = comp.overrideDoc(v)
		return item
	})
}

// exampleOverride returns an example value for the override of a variable.
func exampleOverride(v model.Variable) string {
	switch {
	case v.RandomPort() && !v.Value.Set:
		return fmt.Sprint(model.FirstPort)
	case !v.Value.Set || strings.ContainsAny(v.Value.Text, "\"\r\n"):
		return "value"
	case v.Value.Text != syntax.Trim(v.Value.Text) || strings.ContainsAny(v.Value.Text, ";#"):
		return `"` + v.Value.Text + `"`
	}

	return v.Value.Text
}

func (comp *completer) overrideDoc(v model.Variable) string {
	var s render.Sheet
	s.Add(comp.formatAssignment(v))

	if v.Random {
		s.Add(comp.explainRandom(v.Kind))
	} else if !v.Value.Set {
		s.Add(comp.translate("It has no value in the graph: each instance must give it one."))
	}

	prefix, local := model.SplitName(v.Name)
	s.Fact(comp.translate("Imported by"), comp.formatNames(comp.importers(prefix, local)))
	return s.String()
}

// completeInstanceValue offers values for a property.
func (comp *completer) completeInstanceValue(owner syntax.Node, value source.Span) {
	switch name := nameOf(comp.node); {
	case name == "instance-state":
		comp.replaceSingleValue(value)
		for i, state := range instanceStates {
			comp.offerWord(i, langquery.KindValue, state, "", comp.explainState(state))
		}
	case name == "name":
		comp.replaceSingleValue(value)
		comp.offerWord(0, langquery.KindInstance, comp.freshName(nameOf(owner), comp.parentBlock()), "", "")
	case name == "channels":
		comp.offerChannels(value)
	case comp.isConsumersProperty(owner, name):
		comp.offerConsumers(owner, value)
	case !syntax.IsInstanceProperty(name):
		comp.offerMetaVariables(owner, value)
	}
}

// offerChannels offers the channels of other instances.
func (comp *completer) offerChannels(value source.Span) {
	list, here, ok := comp.replaceListItem(value, false)
	if !ok {
		return
	}

	uses := map[string]int{}
	for i := range everyInstance(comp.Result.App.Instances) {
		for _, label := range i.Channels {
			uses[label]++
		}
	}

	delete(uses, syntax.Clean(here.word.Of(comp.text)))
	taken := otherItems(comp.text, list, here)
	for _, label := range sortedKeys(uses) {
		if label != "" && !slices.Contains(taken, label) && !strings.ContainsAny(label, ";#") {
			comp.offerWord(0, langquery.KindValue, label,
				comp.pluralize(uses[label], "%d instance", "%d instances"), "")
		}
	}
}
