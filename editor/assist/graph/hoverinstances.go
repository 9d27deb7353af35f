package graph

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/model/syntax"
)

// pathRange holds the paths that the block of an instance stands for. If a count creates replicas, it has the first
// path, the last path and their number.
type pathRange struct {
	first, last string
	replicas    int
}

// pathRangeOf computes the paths of nested blocks, starting at the outermost block (MOD-90, MOD-100).
func pathRangeOf(blocks []syntax.Node) pathRange {
	b := pathRange{replicas: 1}
	for _, n := range blocks {
		name := nameProperty(n)
		count := countOf(n)
		first := name
		last := name
		if count > 1 {
			width := len(strconv.Itoa(count))
			first = fmt.Sprintf("%s%0*d", name, width, 1)
			last = fmt.Sprintf("%s%0*d", name, width, count)
			b.replicas = min(b.replicas, 1<<30/count) * count
		}

		b.first += "/" + first
		b.last += "/" + last
	}

	return b
}

// countOf returns the count of a block, or 1 if it has none.
func countOf(n syntax.Node) int {
	if p, present := findProperty(n, "count"); present {
		if k, err := strconv.Atoi(valueOf(p)); err == nil && k > 1 {
			return k
		}
	}
	return 1
}

// describeInstance describes the instance of the innermost of nested blocks.
func (q *hoverQuery) describeInstance(blocks []syntax.Node) string {
	if len(blocks) == 0 {
		return ""
	}

	b := pathRangeOf(blocks)
	component := nameOf(blocks[len(blocks)-1])
	var s render.Sheet
	s.Add(fmt.Sprintf("**%s** %s", q.translate("instance"), q.formatPathRange(b)))

	c := q.types.Component(component)
	if c == nil {
		s.Add(q.translate("Nothing declares %s.", code(component)))
		return s.String()
	}

	s.Fact(q.translate("Component"), q.componentLine(c))

	i := model.Find(q.Result.App.Instances, b.first)
	if i == nil || i.Component != component {
		return s.String()
	}

	if machine := model.Scoped(q.types, q.Result.App.Instances, b.first); machine != b.first {
		s.Fact(q.translate("Machine"), code(machine))
	}

	q.listEffectiveVariables(&s, b.first, i)
	q.listNeeds(&s, b.first, c)
	return s.String()
}

// formatPathRange returns the path, or the range of paths.
func (d *document) formatPathRange(b pathRange) string {
	if b.replicas == 1 {
		return code(b.first)
	}
	return d.translate("%s to %s, %d copies", code(b.first), code(b.last), b.replicas)
}

// componentLine returns the name of a component with the first line of its comment.
func (q *hoverQuery) componentLine(c *model.Component) string {
	text := code(c.Name)
	if doc := q.typeDoc(c.Name); doc != "" {
		first, _, _ := strings.Cut(doc, "\n")
		text += " — " + render.EscapeMarkdown(first)
	}
	return text
}

// listEffectiveVariables lists the variables that the instance publishes under the name of its component, and the
// variables that only its recipes get (MOD-115).
func (q *hoverQuery) listEffectiveVariables(s *render.Sheet, path string, i *model.Instance) {
	declared := q.types.Exports(q.types.Component(i.Component))
	lines := 0
	for _, v := range model.ResolvedExports(q.types, path, i, "", model.FinderOf(q.Result.App.Instances)) {
		prefix, _ := model.SplitName(v.Name)
		if prefix != i.Component && prefix != "" {
			continue
		}

		if lines == 0 {
			s.Add("**" + q.translate("Exports") + "**")
		}

		lines++
		if lines > render.Max {
			s.Item("…")
			return
		}

		s.Item(q.formatAssignment(v) + q.overrideNote(declared, v))
	}
}

// overrideNote returns a remark on a variable of an instance: the default of the graph that it overrides, or that only
// its own recipes get it.
func (q *hoverQuery) overrideNote(declared []model.Variable, v model.Variable) string {
	at := slices.IndexFunc(declared, func(d model.Variable) bool { return d.Name == v.Name })
	switch {
	case at < 0:
		return ", " + q.translate("for its own recipes only")
	case declared[at].Value != v.Value && hasFixedValue(declared[at]) &&
		!strings.Contains(declared[at].Value.Text, "$("):
		return ", " + q.translate("instead of %s", code(q.valueText(declared[at])))
	}

	return ""
}

// listNeeds lists the imports that the instance needs to start, with the instances that export them (MOD-147).
func (q *hoverQuery) listNeeds(s *render.Sheet, path string, c *model.Component) {
	needs := bind.Needs(q.types, c)
	outside := slices.DeleteFunc(slices.Clone(q.types.Imports(c)), func(i model.Import) bool { return !i.External })
	parent := model.Parent(path)
	if len(needs)+len(outside) == 0 && parent == "" {
		return
	}

	s.Add("**" + q.translate("To start, it waits for") + "**")

	if parent != "" {
		s.Item(code(parent))
	}

	for _, n := range needs {
		s.Item(q.describeNeed(c, n, path))
	}

	for _, i := range outside {
		line := q.translate("%s, from another application", code(i.Full()))
		if i.Optional {
			line += " " + keywordOptional
		}
		s.Item(line)
	}
}

// describeNeed returns a line with an imported prefix and the other instances that export it.
func (q *hoverQuery) describeNeed(c *model.Component, n bind.Need, path string) string {
	paths, all := q.instancesOf(q.providerFilter(bind.Providers(q.types, n.Prefix), c), render.Max+1)
	if at := slices.Index(paths, path); at >= 0 {
		paths = slices.Delete(paths, at, at+1)
		all--
	}

	paths = paths[:min(len(paths), render.Max)]
	line := code(n.Prefix) + " ← " + q.pathList(paths, all)
	if all == 0 {
		line = code(n.Prefix) + ", " + q.translate("which no instance publishes")
	}

	if n.Optional {
		line += " " + keywordOptional
	}

	return line
}

// describeReplicas describes the instances that a count creates.
func (q *hoverQuery) describeReplicas() string {
	var s render.Sheet
	s.Add(q.explainInstanceProperty("count"))

	if b := pathRangeOf(q.openBlocks); b.replicas > 1 {
		s.Add(q.formatPathRange(b))
	}

	return s.String()
}

// describeOverride describes a variable that an instance sets.
func (q *hoverQuery) describeOverride(owner syntax.Node, name string) string {
	component := nameOf(owner)
	exports := q.types.Exports(q.types.Component(component))
	var s render.Sheet

	m := model.Overridden(exports, name)
	changed := m.Local
	if m.Full >= 0 {
		changed = []int{m.Full}
	}

	if len(changed) == 0 {
		s.Add(q.translate("%s exports no variable of this name: it becomes a variable of this instance only, "+
			"which no component can import.", code(component)))
		return s.String()
	}

	s.Add(fmt.Sprintf("**%s** %s", q.translate("override"), code(name)))

	for _, k := range changed {
		s.Item(q.formatAssignment(exports[k]) + " " + q.translate("in the graph"))
	}

	if len(changed) > 1 && !q.types.OneVariable(exports, changed) {
		s.Add(q.translate("The name stands for all of them. Write the full name to change a single one."))
	}

	first := exports[changed[0]]
	if model.IsNetworkName(first.Name) {
		s.Add(q.explainNetwork())
	} else if first.Random {
		s.Add(q.explainRandom(first.Kind))
	}

	prefix, local := model.SplitName(first.Name)
	s.Fact(q.translate("Imported by"), q.formatNames(q.importers(prefix, local)))
	return s.String()
}
