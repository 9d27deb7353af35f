package refactor

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/names"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// offerRenameType offers to rename a type with an invalid name, with all references and its recipe folder. It returns
// false if old is not such a type. Other fixes would correct the name in one place only.
func (s *fixSearch) offerRenameType(old string) bool {
	n := names.Name{Kind: names.Component, Text: old}
	if s.graph.Component(old) == nil {
		n.Kind = names.Facet
	}

	if old == "" || model.IsTypeName(old) || (n.Kind == names.Facet && s.graph.Facet(old) == nil) {
		return false
	}

	s.fixes = nil

	to := toTypeName(load.PlainName(old))
	r, err := RenameName(s.Snapshot, n, to)
	if err != nil {
		return true
	}

	edits := slices.Concat(r.Edits, r.Recipes)
	for _, at := range s.mentionsInLists(old) {
		if !slices.ContainsFunc(edits, func(e source.Edit) bool { return e.Place == at }) {
			edits = append(edits, source.Edit{Place: at, With: to})
		}
	}

	s.fixes = []diag.Fix{{Title: diag.Say("Rename %s to %s everywhere", old, to), Edits: edits, Moves: r.Moves}}
	return true
}

// offerRenameVariable offers to rename an exported variable with an invalid name where it is exported, imported and
// set. It returns false if old is not such a variable. Other fixes would correct the name in one place only, or remove
// an import.
func (s *fixSearch) offerRenameVariable(old string) bool {
	to := toTypeName(load.PlainName(old))
	if old == "" || model.IsID(old) || !model.IsID(to) {
		return false
	}

	exported := false
	taken := false
	var edits []source.Edit
	s.forEachListEntry(old, func(property string, l listValue, s source.Span) {
		name := s.Of(l.body.text)
		if end := strings.IndexAny(name, " \t=("); end >= 0 {
			name = name[:end]
		}

		_, local := model.SplitName(name)
		switch {
		case property != "exports" && property != "imports":
		case local == old:
			exported = exported || property == "exports"
			edits = append(edits, l.edit(source.Span{
				Start: s.Start + len(name) - len(old),
				End:   s.Start + len(name),
			}, to))
		case local == to:
			taken = true
		}
	})

	if !exported {
		return false
	}

	s.fixes = nil

	if !taken {
		s.offer(diag.Say("Rename %s to %s everywhere", old, to), append(edits, s.renameOverrides(old, to)...)...)
	}

	return true
}

// renameOverrides returns the edits that rename a variable where instances set it.
func (s *fixSearch) renameOverrides(old, to string) (edits []source.Edit) {
	s.forEachBody(old, func(b body) {
		if b.node.Kind() != syntax.Instance {
			return
		}

		for _, line := range b.propertyLines(b.node, true, func(name string) bool {
			return name == old ||
				strings.HasSuffix(name, "."+old)
		}) {
			start := line.Start + strings.Index(line.Of(b.text), old)
			edits = append(edits, b.edit(source.Span{Start: start, End: start + len(old)}, to))
		}
	})

	return edits
}

// forEachBody calls do for the top-level blocks of all files that contain a text.
func (s *fixSearch) forEachBody(text string, do func(body)) {
	for _, file := range (&renamer{Snapshot: s.Snapshot}).loadedFiles() {
		f := s.Result.Files[file]
		if f.Tree == nil || !strings.Contains(f.Text, text) {
			continue
		}

		for base, chunk := range f.Tree.Chunks() {
			do(body{file: file, text: f.Text, base: base, node: chunk.Item()})
		}
	}
}

// forEachListEntry calls do for the entries of all lists of types, in the files that contain a text.
func (s *fixSearch) forEachListEntry(text string, do func(property string, l listValue, entry source.Span)) {
	s.forEachBody(text, func(b body) {
		if k := b.node.Kind(); k != syntax.Component && k != syntax.Facet {
			return
		}

		for _, property := range []string{"children", "facets", "extends", "imports", "exports"} {
			for _, p := range b.propertiesNamed(property) {
				l := b.parseList(p)
				for _, entry := range l.entries {
					do(property, l, entry)
				}
			}
		}
	})
}

// mentionsInLists returns the places in lists that name a type, including invalid names, which are not in the model. An
// entry names the type if it is the name, or starts with the name and a dot.
func (s *fixSearch) mentionsInLists(old string) (found []source.Place) {
	s.forEachListEntry(old, func(_ string, l listValue, s source.Span) {
		if entry := s.Of(l.body.text); entry == old || strings.HasPrefix(entry, old+".") {
			found = append(found, source.Place{
				File: l.file,
				Span: source.Span{Start: s.Start, End: s.Start + len(old)},
			})
		}
	})

	return found
}
