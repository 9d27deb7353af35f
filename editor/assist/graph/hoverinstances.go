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
type branch struct {
	first, last string
	copies      int
}

// pathRangeOf computes the paths of nested blocks, starting at the outermost block (MOD-90, MOD-100).
func branchOf(blocks []syntax.Node) branch {
	b := branch{copies: 1}
	for _, n := range blocks {
		name := nameProperty(n)
		count := countOf(n)
		first := name
		last := name
		if count > 1 {
			width := len(strconv.Itoa(count))
			first = fmt.Sprintf("%s%0*d", name, width, 1)
			last = fmt.Sprintf("%s%0*d", name, width, count)
			b.copies = min(b.copies, 1<<30/count) * count
		}

		b.first += "/" + first
		b.last += "/" + last
	}

	return b
}

// countOf returns the count of a block, or 1 if it has none.
func countOf(n syntax.Node) int {
	if p, there := property(n, "count"); there {
		if k, err := strconv.Atoi(valueOf(p)); err == nil && k > 1 {
			return k
		}
	}
	return 1
}

// describeInstance describes the instance of the innermost of nested blocks.
func (l *hoverQuery) instance(blocks []syntax.Node) string {
	if len(blocks) == 0 {
		return ""
	}

	b := branchOf(blocks)
	component := nameOf(blocks[len(blocks)-1])
	var s render.Sheet
	s.Add(fmt.Sprintf("**%s** %s", l.translate("instance"), l.pathOf(b)))

	c := l.types.Component(component)
	if c == nil {
		s.Add(l.translate("Nothing declares %s.", code(component)))
		return s.String()
	}

	s.Fact(l.translate("Component"), l.componentLine(c))

	i := model.Find(l.Result.App.Instances, b.first)
	if i == nil || i.Component != component {
		return s.String()
	}

	if machine := model.Scoped(l.types, l.Result.App.Instances, b.first); machine != b.first {
		s.Fact(l.translate("Machine"), code(machine))
	}

	l.effective(&s, b.first, i)
	l.waits(&s, b.first, c)
	return s.String()
}

// pathOf returns the path, or the range of paths.
func (p *page) pathOf(b branch) string {
	if b.copies == 1 {
		return code(b.first)
	}
	return p.translate("%s to %s, %d copies", code(b.first), code(b.last), b.copies)
}

// componentLine returns the name of a component with the first line of its comment.
func (l *hoverQuery) componentLine(c *model.Component) string {
	text := code(c.Name)
	if doc := l.doc(c.Name); doc != "" {
		first, _, _ := strings.Cut(doc, "\n")
		text += " — " + render.Prose(first)
	}
	return text
}

// listEffectiveVariables lists the variables that the instance publishes under the name of its component, and the
// variables that only its recipes get (MOD-115).
func (l *hoverQuery) effective(s *render.Sheet, path string, i *model.Instance) {
	declared := l.types.Exports(l.types.Component(i.Component))
	lines := 0
	for _, v := range model.ResolvedExports(l.types, path, i, "", model.FinderOf(l.Result.App.Instances)) {
		prefix, _ := model.SplitName(v.Name)
		if prefix != i.Component && prefix != "" {
			continue
		}

		if lines == 0 {
			s.Add("**" + l.translate("Exports") + "**")
		}

		lines++
		if lines > render.Max {
			s.Item("…")
			return
		}

		s.Item(l.equation(v) + l.instead(declared, v))
	}
}

// overrideNote returns a remark on a variable of an instance: the default of the graph that it overrides, or that only
// its own recipes get it.
func (l *hoverQuery) instead(declared []model.Variable, v model.Variable) string {
	at := slices.IndexFunc(declared, func(d model.Variable) bool { return d.Name == v.Name })
	switch {
	case at < 0:
		return ", " + l.translate("for its own recipes only")
	case declared[at].Value != v.Value && fixed(declared[at]) && !strings.Contains(declared[at].Value.Text, "$("):
		return ", " + l.translate("instead of %s", code(l.valueText(declared[at])))
	}

	return ""
}

// waits lists the imports that the instance needs to start, with the instances that export them (MOD-147).
func (l *hoverQuery) waits(s *render.Sheet, path string, c *model.Component) {
	needs := bind.Needs(l.types, c)
	outside := slices.DeleteFunc(slices.Clone(l.types.Imports(c)), func(i model.Import) bool { return !i.External })
	parent := model.Parent(path)
	if len(needs)+len(outside) == 0 && parent == "" {
		return
	}

	s.Add("**" + l.translate("To start, it waits for") + "**")

	if parent != "" {
		s.Item(code(parent))
	}

	for _, n := range needs {
		s.Item(l.need(c, n, path))
	}

	for _, i := range outside {
		line := l.translate("%s, from another application", code(i.Full()))
		if i.Optional {
			line += " " + optional
		}
		s.Item(line)
	}
}

// describeNeed returns a line with an imported prefix and the other instances that export it.
func (l *hoverQuery) need(c *model.Component, n bind.Need, path string) string {
	paths, all := l.instancesOf(l.serving(bind.Providers(l.types, n.Prefix), c), render.Max+1)
	if at := slices.Index(paths, path); at >= 0 {
		paths = slices.Delete(paths, at, at+1)
		all--
	}

	paths = paths[:min(len(paths), render.Max)]
	line := code(n.Prefix) + " ← " + l.pathList(paths, all)
	if all == 0 {
		line = code(n.Prefix) + ", " + l.translate("which no instance publishes")
	}

	if n.Optional {
		line += " " + optional
	}

	return line
}

// copies describes the instances that a count creates.
func (l *hoverQuery) copies() string {
	var s render.Sheet
	s.Add(l.explainInInstance("count"))

	if b := branchOf(l.around); b.copies > 1 {
		s.Add(l.pathOf(b))
	}

	return s.String()
}

// override describes a variable that an instance sets.
func (l *hoverQuery) override(owner syntax.Node, name string) string {
	component := nameOf(owner)
	exports := l.types.Exports(l.types.Component(component))
	var s render.Sheet

	m := model.Overridden(exports, name)
	changed := m.Local
	if m.Full >= 0 {
		changed = []int{m.Full}
	}

	if len(changed) == 0 {
		s.Add(l.translate("%s exports no variable of this name: it becomes a variable of this instance only, "+
			"which no component can import.", code(component)))
		return s.String()
	}

	s.Add(fmt.Sprintf("**%s** %s", l.translate("override"), code(name)))

	for _, k := range changed {
		s.Item(l.equation(exports[k]) + " " + l.translate("in the graph"))
	}

	if len(changed) > 1 && !l.types.OneVariable(exports, changed) {
		s.Add(l.translate("The name stands for all of them. Write the full name to change a single one."))
	}

	first := exports[changed[0]]
	if model.IsNetworkName(first.Name) {
		s.Add(l.explainNetwork())
	} else if first.Random {
		s.Add(l.explainRandom(first.Kind))
	}

	prefix, local := model.SplitName(first.Name)
	s.Fact(l.translate("Imported by"), l.names(l.importers(prefix, local)))
	return s.String()
}
