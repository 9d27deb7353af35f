package names

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/source"
)

// visitInstances collects the occurrences in the instances below a path. The replicas of one block have the same text,
// so only the first replica is read (MOD-100).
func (col *collector) visitInstances(parentPath string, list []*model.Instance, seen func(file string)) {
	for k, i := range list {
		if k > 0 && i.Count > 1 && sameBlock(i, list[k-1]) {
			continue
		}

		seen(i.File)
		path := ""
		if col.wantsKind(Instance) {
			path = parentPath + "/" + i.Name
		}

		col.visitInstance(path, i)
		col.visitInstances(path, i.Children, seen)
	}
}

func sameBlock(a, b *model.Instance) bool {
	return a.File == b.File && a.Base == b.Base && a.Header == b.Header
}

// visitDeclaredInstance collects the occurrences in a block whose count was not expanded into replicas.
func (col *collector) visitDeclaredInstance(parentPath, file string, base int, i *model.Instance) {
	one := *i
	one.File = file
	one.Base = base

	if one.Count > 1 {
		one.Name += firstIndex(one.Count)
	}

	path := parentPath + "/" + one.Name
	col.visitInstance(path, &one)
	for _, child := range one.Children {
		col.visitDeclaredInstance(path, file, base, child)
	}
}

// firstIndex returns the index at the end of the name of the first replica.
func firstIndex(count int) string { return fmt.Sprintf("%0*d", len(strconv.Itoa(count)), 1) }

// visitInstance collects the occurrences in one block, without the instances inside it.
func (col *collector) visitInstance(path string, i *model.Instance) {
	if i.Component != "" && col.mayMatch(Component, i.Component) {
		col.addUse(Name{Kind: Component, Text: i.Component}, i.Place(i.Origin.Name), Reference)
	}
	if i.Name != "" && !strings.Contains(i.Name, "/") && i.NameSpan.Len() > 0 && col.mayMatch(Instance, path) {
		col.addUse(Name{Kind: Instance, Text: path}, i.Place(i.NameSpan), Declaration)
	}

	if col.wantsKind(Component, Facet, Variable) {
		for _, o := range i.Overrides {
			col.visitOverride(i, o)
			col.visitValueReferences(i.Component, o.Value, i.Place(o.ValueSpan))
		}
		col.visitConsumers(i)
	}
}

// visitOverride collects the occurrences in the name of an override. If it matches no export, it belongs to this
// instance only (MOD-110).
func (col *collector) visitOverride(i *model.Instance, v model.Override) {
	prefix, local := model.SplitName(v.Name)
	at := i.Place(v.Span)
	wanted := !col.restricted || col.name.Text == prefix ||
		col.mayMatchVariable(local, i.Component, at) || col.mayMatchVariable(v.Name, i.Component, at)
	if !wanted || !col.isInScope(at) {
		return
	}

	c := col.types.Component(i.Component)
	if c == nil {
		return
	}

	exports := col.types.Exports(c)
	switch m := model.Overridden(exports, v.Name); {
	case m.Full >= 0:
		col.addTypeName(prefix, col.prefixPlace(i.Origin, v.Span, prefix), Reference)
		if at := col.localNamePlace(i.Origin, v.Span); col.mayMatchVariable(local, c.Name, at) {
			col.addUse(col.exportedVariable(c.Name, v.Name), at, Reference)
		}
	case len(m.Local) > 0 && col.mayMatch(Variable, v.Name):
		col.addUse(col.overriddenVariable(c, exports, m.Local), at, Reference)
	}
}

// overriddenVariable returns the variable that an override by a local name changes. If several variables have that
// local name, it returns the variable whose prefix is the name of the component.
func (col *collector) overriddenVariable(c *model.Component, exports []model.Variable, which []int) Name {
	at := slices.IndexFunc(which, func(k int) bool {
		prefix, _ := model.SplitName(exports[k].Name)
		return prefix == c.Name
	})
	return col.exportedVariable(c.Name, exports[which[max(at, 0)]].Name)
}

// canonicalPath returns the path under which an instance is searched for, in which each replica is replaced by the
// first replica of its block. stem is the length of the last name without the index of a replica. ok is false if there
// is no such instance.
func (col *collector) canonicalPath(path string) (canonical string, stem int, ok bool) {
	branch := model.Branch(col.Result.App.Instances, path)
	for _, i := range branch {
		name := i.Name
		stem = len(name)
		if i.Count > 1 {
			stem -= len(strconv.Itoa(i.Count))
			name = name[:stem] + firstIndex(i.Count)
		}
		canonical += "/" + name
	}

	return canonical, stem, len(branch) > 0
}

// subPlace returns the part of a place between two offsets, which are relative to its start.
func subPlace(p source.Place, start, end int) source.Place {
	return source.Place{File: p.File, Span: source.Span{Start: p.Span.Start + start, End: p.Span.Start + end}}
}
