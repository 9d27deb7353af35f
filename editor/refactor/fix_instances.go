package refactor

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// fixMisplacedInstance offers to move an instance to an allowed place: below an existing instance, or below a new
// instance around it.
func fixMisplacedInstance(s *fixSearch) {
	i := s.findingInstance()
	if i == nil {
		return
	}

	t := s.graph.Component(i.Component)
	b, ok := bodyOf(s.Result, i.Origin)
	if t == nil || !ok {
		return
	}

	if s.problem.Code == diag.RMMissingInstanceParent {
		s.offerWrapInParents(b, t)
	}

	s.offerMoveBelowParents(b, t)

	if s.problem.Code != diag.RMInvalidInstanceParent {
		return
	}

	if s.graph.IsRoot(t) {
		s.offerMoveToRoot(b)
	}

	if over := model.Find(s.Result.App.Instances, model.Parent(s.problem.On)); over != nil {
		holder := s.graph.Component(over.Component)
		if holder == nil || descendantsOf(s.graph, t)[holder] || s.graph.IsRoot(t) {
			return
		}

		if h, ok := bodyOf(s.Result, holder.Origin); ok {
			s.offer(diag.Say("Let %s run on %s", t.Name, holder.Name), h.addListEntry("children", t.Name)...)
		}
	}
}

// offerWrapInParents offers to add the missing parent instances around a block.
func (s *fixSearch) offerWrapInParents(b body, t *model.Component) {
	n := 0
	for _, over := range s.graph.Ancestors(t) {
		way := chainToRoot(s.graph, over)
		if way == nil || n == maxSimilarFixes {
			continue
		}

		n++

		end := syntax.LineEnd(b.text[b.span().Start:])
		by := indentUnit(b.text)
		var head, tail strings.Builder
		for depth, holder := range slices.Backward(way) {
			indent := strings.Repeat(by, len(way)-1-depth)
			head.WriteString(indent + "instance of " + holder.Name + " {" + end)
			head.WriteString(indent + by + "name: " + s.reserveInstanceName(holder.Name) + ";" + end)
			for _, v := range requiredVariables(s.graph, holder) {
				head.WriteString(indent + by + v + ": " + placeholder + ";" + end)
			}
			head.WriteString(end)
		}

		for depth := range way {
			tail.WriteString(strings.Repeat(by, len(way)-1-depth) + "}" + end)
		}

		span := b.span()
		inner := indentLines(span.Of(b.text), strings.Repeat(by, len(way)))
		if !strings.HasSuffix(inner, "\n") {
			inner += end
		}

		s.offer(diag.Say("Put it on a new instance of %s", over.Name), b.edit(span, head.String()+inner+tail.String()))
	}
}

// chainToRoot returns a chain of components that leads from a component to a root, each allowed below the next. It
// returns nil if there is no such root.
func chainToRoot(g *model.Graph, from *model.Component) []*model.Component {
	before := map[*model.Component]*model.Component{from: nil}
	for todo := []*model.Component{from}; len(todo) > 0; todo = todo[1:] {
		one := todo[0]
		if g.IsRoot(one) {
			var way []*model.Component
			for ; one != nil; one = before[one] {
				way = append(way, one)
			}
			slices.Reverse(way)
			return way
		}

		for _, over := range g.Ancestors(one) {
			if _, seen := before[over]; !seen {
				before[over] = one
				todo = append(todo, over)
			}
		}
	}

	return nil
}

// requiredVariables returns the local names of the variables that each instance of a component must set (MOD-116).
func requiredVariables(g *model.Graph, t *model.Component) (list []string) {
	for _, v := range g.Exports(t) {
		if v.Value.Set || v.Random || model.IsNetworkName(v.Name) {
			continue
		}

		if _, local := model.SplitName(v.Name); isUniqueLocalName(g, t, local) {
			list = append(list, local)
		} else {
			list = append(list, v.Name)
		}
	}

	return list
}

// indentLines adds indentation to each line that is not blank.
func indentLines(text, by string) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		if !isBlank(line) {
			b.WriteString(by)
		}
		b.WriteString(line)
	}

	return b.String()
}

// unindentLines removes indentation from the start of lines.
func unindentLines(text, by string) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		b.WriteString(strings.TrimPrefix(line, by))
	}
	return b.String()
}

// offerMoveBelowParents offers to move a block below instances that can contain it.
func (s *fixSearch) offerMoveBelowParents(b body, t *model.Component) {
	n := 0
	done := map[source.Place]bool{}
	eachInstance(s.Result.App.Instances, func(branch []*model.Instance) bool {
		i := branch[len(branch)-1]
		holder := s.graph.Component(i.Component)
		if holder == nil || !s.graph.MayContain(holder, t) || done[i.Place(i.Header)] {
			return true
		}

		done[i.Place(i.Header)] = true

		into, ok := bodyOf(s.Result, i.Origin)
		inside := into.file == b.file && into.base == b.base && isWithin(into.node.Span(), b.node.Span())
		if !ok || inside || model.Find(i.Children, "/"+baseName(s.problem.On)) != nil {
			return true
		}

		n++
		s.offer(diag.Say("Move it to %s", pathOf(branch)), into.appendCopyOf(b),
			b.edit((&block{body: b}).withSurroundings(), ""))

		return n < maxSimilarFixes
	})
}

func isWithin(inner, outer source.Span) bool {
	return outer.Start <= inner.Start && inner.End <= outer.End
}

// baseName returns the last name of a path.
func baseName(path string) string { return path[strings.LastIndexByte(path, '/')+1:] }

// appendCopyOf returns the edit that copies another block before the closing bracket of b.
func (b body) appendCopyOf(other body) source.Edit {
	own := indentOf(other.text, other.span().Start)
	indent := b.indentInside(indentOf(b.text, b.base+b.node.Head().Start))

	end := syntax.LineEnd(b.text[b.span().Start:])
	text := unindentLines(other.span().Of(other.text), own)
	if !strings.HasSuffix(text, "\n") {
		text += end
	}

	shut := b.node.Close().Start + b.base
	start := strings.LastIndexByte(b.text[:shut], '\n') + 1
	return b.edit(source.Span{Start: start, End: start}, end+indentLines(text, indent))
}

// offerMoveToRoot offers to make a block a root instance.
func (s *fixSearch) offerMoveToRoot(b body) {
	text := unindentLines(b.span().Of(b.text), indentOf(b.text, b.span().Start))

	f := s.Result.Files[b.file]
	start, chunk := f.Tree.ChunkAt(b.base)
	end := start + len(chunk.Text())
	nl := syntax.LineEnd(b.text[start:])
	if !strings.HasSuffix(b.text[:end], "\n") {
		text = nl + text
	}

	cut := b.edit((&block{body: b}).withSurroundings(), "")
	s.offer(diag.Say("Make it a root"), b.edit(source.Span{Start: end, End: end}, nl+text), cut)
}

// fixRepeatedInstance offers to rename or to remove one of several instances with the same path.
func fixRepeatedInstance(s *fixSearch) {
	b, ok := s.findingBody()
	if !ok || b.node.Kind() != syntax.Instance {
		return
	}

	p, ok := b.property("name")
	if !ok {
		return
	}

	first := s.findingInstance()
	if first != nil && first.Place(first.Header).Span.Start == b.base+b.node.Head().Start && first.File == b.file {
		return // this is the declaration that the model uses
	}

	name := s.reserveInstanceName(b.chunkText(p.Value()))
	s.offer(diag.Say("Call it %s", name), b.edit(b.valueSpan(p), name))
	s.offer(diag.Say("Remove this instance"), b.edit((&block{body: b}).withSurroundings(), ""))
}

// fixUselessProperty offers to remove a property of an instance.
func fixUselessProperty(s *fixSearch) {
	s.offerRemoveProperty(diag.Say("Remove the property"), s.exactPlace())
}

// fixNeverInstantiated offers to add an instance where the graph allows it.
func fixNeverInstantiated(s *fixSearch) {
	if t := s.findingComponent(); t != nil {
		s.offerAddInstance(t)
	}
}

// offerAddInstance offers to add an instance of a component: as a root, or below existing instances.
func (s *fixSearch) offerAddInstance(t *model.Component) {
	for _, a := range addInstanceActions(s.Snapshot, s.cache, t) {
		s.fixes = append(s.fixes, diag.Fix{Title: a.Title, Edits: a.Edits, Files: a.Files})
	}
}

// fixUnsatisfiedImport offers to add an instance that exports the prefix, or to make the import optional.
func fixUnsatisfiedImport(s *fixSearch) {
	full := s.detail(diag.KindVariable)
	prefix, _ := model.SplitName(full + ".")
	if t := s.graph.Component(prefix); t != nil {
		s.offerAddInstance(t)
	} else if f := s.graph.Facet(prefix); f != nil {
		for _, t := range firstN(s.graph.Members(f), 2) {
			s.offerAddInstance(t)
		}
	}

	i := s.findingInstance()
	if i == nil {
		return
	}

	s.offer(diag.Say("Mark the import optional"), optionalImportEdits(s.graph, i.Component, prefix)...)
}

// optionalEdit returns the edit that makes the import at a place optional.
func optionalEdit(at source.Place) source.Edit {
	return source.Edit{
		Place: source.Place{File: at.File, Span: source.Span{Start: at.Span.End, End: at.Span.End}},
		With:  " (optional)",
	}
}

func firstN[T any](list []T, n int) []T { return list[:min(n, len(list))] }
