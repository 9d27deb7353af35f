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

// moves offers to move the component or facet to another file of the graph, existing or new, with the necessary import.
func (p selection) moves() (list []Action) {
	if !p.inBlock || !p.body.sound() || p.body.node.Kind() == syntax.Instance {
		return nil
	}

	name := p.body.word(p.body.node.Name())
	if !model.IsTypeName(name) || len(severeOf(syntax.Parse(p.body.span().Of(p.body.text)))) > 0 {
		return nil // a type with errors is not moved
	}

	if o := p.originOf(name); o.File != p.file || o.Base != p.body.base {
		return nil
	}

	b := &block{body: p.body}
	whole := source.Span{Start: b.comments(), End: b.span().End}
	cut := b.edit(b.withSurroundings(), "")

	text := whole.Of(b.text)
	if !strings.HasSuffix(text, "\n") {
		text += syntax.LineEnd(b.text[whole.Start:])
	}

	c := &fixSearch{Snapshot: p.Snapshot, notes: p.notes, graph: p.graph}
	root := inProject(p.Result, "graph")
	if !p.onlyConstruct() {
		for _, file := range p.Result.Reached {
			if file == p.file || !strings.HasPrefix(file, root+"/") || len(list) == atMost {
				continue
			}

			if f := p.Result.Files[file]; f == nil || f.Tree == nil || f.Tree.Kind() == syntax.InstancesFile {
				continue
			}

			if _, edits, ok := c.appendTo(file, text); ok {
				list = append(list, Action{
					ID:     "move.component",
					Kind:   MoveTo,
					Title:  diag.Say("Move %s to %s", name, strings.TrimPrefix(file, root+"/")),
					Change: source.Change{Edits: append(edits, cut)},
				})
			}
		}
	}

	return append(list, p.moveToNew(root, name, text, cut)...)
}

func (p selection) originOf(name string) model.Origin {
	if t := p.graph.Component(name); t != nil {
		return t.Origin
	}

	if f := p.graph.Facet(name); f != nil {
		return f.Origin
	}

	return model.Origin{}
}

// moveToNewFile returns the action that creates a file with the type, and imports it in the old file.
func (p selection) moveToNew(root, name, text string, cut source.Edit) []Action {
	location := strings.ToLower(name) + ".graph"
	file := path.Join(root, location)
	if p.notes.exists(p.Result, file) || !strings.HasPrefix(p.file, root+"/") ||
		!slices.Contains(p.Result.Reached, p.file) {
		return nil
	}

	edits := p.importing(location, cut)
	return []Action{{
		ID:     "move.component",
		Kind:   MoveTo,
		Title:  diag.Say("Move %s to the new file %s", name, location),
		Change: source.Change{Edits: edits, Files: []source.File{{Name: file, Text: text}}},
	}}
}

// replaceByImport returns the edits that remove a block from the file and import the file to which it moves.
func (p selection) importing(location string, cut source.Edit) []source.Edit {
	text := p.body.text
	end := syntax.LineEnd(p.body.text)
	at, below := p.importSpot()
	line := "import " + location + ";" + end
	s := cut.Place.Span

	if at > top(text) && text[at-1] != '\n' {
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

	return []source.Edit{p.body.edit(source.Span{Start: at, End: at}, line), cut}
}

// importOffset returns the offset for a new import: below the existing imports, or else above the first block and its
// comment. below is true if there are imports.
func (p selection) importSpot() (at int, below bool) {
	block := block{body: p.body}
	at = top(p.body.text)

	found := false
	for base, chunk := range p.Result.Files[p.file].Tree.Chunks() {
		switch item := chunk.Item(); {
		case item.Kind() == syntax.Import:
			at = base + len(chunk.Text())
			below = true
		case !found && !below && item.Opens():
			block.base = base
			block.node = item
			at = block.comments()
			found = true
		}
	}

	return at, below
}

// onlyConstruct reports whether the type is the only declaration of the file, which would be empty without it.
func (p selection) onlyConstruct() bool {
	for at, chunk := range p.Result.Files[p.file].Tree.Chunks() {
		if k := chunk.Item().Kind(); at != p.body.base && k != syntax.Blank && k != syntax.Comment {
			return false
		}
	}
	return true
}
