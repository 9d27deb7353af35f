package refactor

import (
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// moveTypeActions offers to move the component or facet to another file of the graph, existing or new, with the
// necessary import.
func (sel selection) moveTypeActions() (list []Action) {
	if !sel.inBlock || !sel.body.isWellFormed() || sel.body.node.Kind() == syntax.Instance {
		return nil
	}

	name := sel.body.chunkText(sel.body.node.Name())
	if !model.IsTypeName(name) || len(findSevere(syntax.Parse(sel.body.span().Of(sel.body.text)))) > 0 {
		return nil // a type with errors is not moved
	}

	if o := sel.originOf(name); o.File != sel.file || o.Base != sel.body.base {
		return nil
	}

	b := &block{body: sel.body}
	whole := source.Span{Start: b.commentsStart(), End: b.span().End}
	cut := b.edit(b.withSurroundings(), "")

	text := whole.Of(b.text)
	if !strings.HasSuffix(text, "\n") {
		text += syntax.LineEnd(b.text[whole.Start:])
	}

	s := &fixSearch{Snapshot: sel.Snapshot, cache: sel.cache, graph: sel.graph}
	root := projectPath(sel.Result, "graph")
	if !sel.isOnlyDeclaration() {
		for _, file := range sel.Result.Reached {
			if file == sel.file || !strings.HasPrefix(file, root+"/") || len(list) == maxSimilarFixes {
				continue
			}

			if f := sel.Result.Files[file]; f == nil || f.Tree == nil || f.Tree.Kind() == syntax.InstancesFile {
				continue
			}

			if _, edits, ok := s.appendToFile(file, text); ok {
				list = append(list, Action{
					ID:     "move.component",
					Kind:   MoveTo,
					Title:  diag.Say("Move %s to %s", name, strings.TrimPrefix(file, root+"/")),
					Change: source.Change{Edits: append(edits, cut)},
				})
			}
		}
	}

	return append(list, sel.moveToNewFile(root, name, text, cut)...)
}

func (sel selection) originOf(name string) model.Origin {
	if t := sel.graph.Component(name); t != nil {
		return t.Origin
	}

	if f := sel.graph.Facet(name); f != nil {
		return f.Origin
	}

	return model.Origin{}
}

// moveToNewFile returns the action that creates a file with the type, and imports it in the old file.
func (sel selection) moveToNewFile(root, name, text string, cut source.Edit) []Action {
	location := strings.ToLower(name) + ".graph"
	file := path.Join(root, location)
	if sel.cache.exists(sel.Result, file) || !strings.HasPrefix(sel.file, root+"/") ||
		!slices.Contains(sel.Result.Reached, sel.file) {
		return nil
	}

	edits := sel.replaceByImport(location, cut)
	return []Action{{
		ID:     "move.component",
		Kind:   MoveTo,
		Title:  diag.Say("Move %s to the new file %s", name, location),
		Change: source.Change{Edits: edits, Files: []source.File{{Name: file, Text: text}}},
	}}
}

// replaceByImport returns the edits that remove a block from the file and import the file to which it moves.
func (sel selection) replaceByImport(location string, cut source.Edit) []source.Edit {
	text := sel.body.text
	end := syntax.LineEnd(sel.body.text)
	at, below := sel.importOffset()
	line := "import " + location + ";" + end
	s := cut.Place.Span

	if at > firstLineStart(text) && text[at-1] != '\n' {
		line = end + strings.TrimSuffix(line, end)
	}

	switch {
	case at >= s.Start && at < s.End: // only one of the blank lines around the block is removed
		line = text[s.Start:at] + line
		if s.Start == at &&
			!strings.HasPrefix(strings.TrimLeft(text[at:], " \t\r"), "\n") {
			line += end
		}
		cut.With = line
		return []source.Edit{cut}
	case !below:
		line += end
	}

	return []source.Edit{sel.body.edit(source.Span{Start: at, End: at}, line), cut}
}

// importOffset returns the offset for a new import: below the existing imports, or else above the first block and its
// comment. below is true if there are imports.
func (sel selection) importOffset() (at int, below bool) {
	block := block{body: sel.body}
	at = firstLineStart(sel.body.text)

	found := false
	for base, chunk := range sel.Result.Files[sel.file].Tree.Chunks() {
		switch item := chunk.Item(); {
		case item.Kind() == syntax.Import:
			at = base + len(chunk.Text())
			below = true
		case !found && !below && item.Opens():
			block.base = base
			block.node = item
			at = block.commentsStart()
			found = true
		}
	}

	return at, below
}

// isOnlyDeclaration reports whether the type is the only declaration of the file, which would be empty without it.
func (sel selection) isOnlyDeclaration() bool {
	for at, chunk := range sel.Result.Files[sel.file].Tree.Chunks() {
		if k := chunk.Item().Kind(); at != sel.body.base && k != syntax.Blank && k != syntax.Comment {
			return false
		}
	}
	return true
}
