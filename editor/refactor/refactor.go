// Package refactor computes the file changes for a requested change of an application.
//
// All functions are pure: they take a loaded application and return edits, new files and moves. A fix is tested before
// it is offered (DIA-52). An instance below an instance with a count is declared once for all replicas, so a new
// instance there appears in each replica.
package refactor

import (
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// Copy adds a copy of an instance, with all instances below it, right after its block. The copy keeps overrides and
// channels. Its count, private data and states are left out (MOD-101).
//
// It returns an error if the instance does not exist or is in no file, or if the name is invalid or already used by a
// sibling.
func Copy(r *load.Result, path, name string) ([]source.Edit, error) {
	b, err := blockOf(r, path)
	if err == nil {
		err = checkInstanceName(r, model.Parent(path), name)
	}

	if err != nil {
		return nil, i18n.Errorf("copy %s: %w", path, err)
	}

	span := b.span()
	end := syntax.LineEnd(b.text[b.span().Start:])
	text := end + b.textWithName(name)
	if !strings.HasSuffix(b.text[:span.End], "\n") {
		text = end + text
	}

	return []source.Edit{b.edit(source.Span{Start: span.End, End: span.End}, text)}, nil
}

// textWithName returns the text of the block with another name.
func (b *block) textWithName(name string) string {
	edits := []source.Edit{b.edit(b.instance.NameSpan.Shift(b.base), name)}
	for _, line := range b.propertyLines(b.node, false, isCount) {
		edits = append(edits, b.edit(line, ""))
	}

	for _, line := range b.propertyLines(b.node, true, isPrivate) {
		edits = append(edits, b.edit(line, ""))
	}

	span := b.span()
	for k := range edits {
		edits[k].Place.Span = edits[k].Place.Span.Shift(-span.Start)
	}

	return source.Apply(span.Of(b.text), edits)
}

func isCount(name string) bool { return name == "count" }

// isPrivate reports whether a property must not be copied: private data and the state of an instance.
func isPrivate(name string) bool {
	return name == "instance-data" || name == "instance-state" || syntax.IsData(name)
}

// checkInstanceName returns an error if a new instance below a parent cannot have a name.
func checkInstanceName(r *load.Result, parent, name string) error {
	if !model.IsFlexID(name) {
		return i18n.Errorf("%q is not a valid name: it starts with a letter or _, then has letters, digits, spaces, _, - or dots",
			name)
	}

	siblings := r.App.Instances
	if over := model.Find(r.App.Instances, parent); over != nil {
		siblings = over.Children
	}

	for _, i := range siblings {
		switch path := parent + "/" + i.Name; {
		case i.Name == name:
			return i18n.Errorf("the instance %s already exists; give another name", path)
		case declaredName(r, i) == name:
			return i18n.Errorf("the block of %s has the name %s already, its count adds the index; give another name",
				path, name)
		}
	}

	return nil
}

// declaredName returns the name in the text, without the index of a replica.
func declaredName(r *load.Result, i *model.Instance) string {
	f := r.Files[i.File]
	if f == nil || i.Count < 2 {
		return i.Name
	}
	return syntax.Clean(i.NameSpan.Shift(i.Base).Of(f.Text))
}
