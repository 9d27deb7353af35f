package refactor

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// The functions of this file move whole blocks between files. Their texts use tabs and LF, and have no indentation of
// their own. When a text is inserted in a file, it gets the indentation and the line endings of that file.

// Text returns the block of an instance, with the comments right above it.
func Text(r *load.Result, path string) (string, error) {
	b, err := blockOf(r, path)
	if err != nil {
		return "", err
	}

	own := indentOf(b.text, b.base+b.node.Head().Start)
	one := indentUnit(b.text)
	var out strings.Builder
	for line := range strings.Lines(strings.Trim(b.withSurroundings().Of(b.text), "\r\n")) {
		line = strings.TrimPrefix(strings.TrimRight(line, "\r\n"), own)
		for ; strings.HasPrefix(line, one); line = line[len(one):] {
			out.WriteByte('\t')
		}
		out.WriteString(line + "\n")
	}

	return out.String(), nil
}

// reindent returns a text with the line ending end, with indent before each line, and with step in place of each
// leading tab.
func reindent(text, end, indent, step string) string {
	var out strings.Builder
	for line := range strings.Lines(text) {
		if words := strings.Trim(line, "\t\n"); words != "" {
			out.WriteString(indent + strings.Repeat(step, strings.Index(line, words)) + words)
		}
		out.WriteString(end)
	}

	return out.String()
}

// Append adds blocks at the end of a graph or instances file, which may not exist.
func Append(r *load.Result, file, text string) []source.Edit {
	old := ""
	if f := r.Files[file]; f != nil {
		old = f.Text
	}

	end := syntax.LineEnd(old)
	with := reindent(text, end, "", indentUnit(old))
	if last, some := lineBefore(old, len(old)); some {
		if !isBlank(last.Of(old)) {
			with = end + with
		}
		if !strings.HasSuffix(old, "\n") {
			with = end + with
		}
	}

	return []source.Edit{
		{Place: source.Place{File: file, Span: source.Span{Start: len(old), End: len(old)}}, With: with},
	}
}

// Put adds blocks at the end of the block of an instance.
func Put(r *load.Result, parent, text string) ([]source.Edit, error) {
	b, err := blockOf(r, parent)
	if err != nil {
		return nil, err
	}
	return []source.Edit{b.appendBlocks(text)}, nil
}

// Property returns the value of a property in the block of an instance, or "" if the block does not have it.
func Property(r *load.Result, path, name string) string {
	if b, err := blockOf(r, path); err == nil {
		if p, ok := b.property(name); ok {
			return syntax.Clean(b.valueSpan(p).Of(b.text))
		}
	}
	return ""
}

// SetProperty sets a property in the block of an instance.
func SetProperty(r *load.Result, path, name, value string) ([]source.Edit, error) {
	b, err := blockOf(r, path)
	if err != nil {
		return nil, err
	}
	return b.setProperty(name, value), nil
}

// RemoveProperty removes a property from the block of an instance.
func RemoveProperty(r *load.Result, path, name string) (edits []source.Edit, err error) {
	b, err := blockOf(r, path)
	if err != nil {
		return nil, err
	}

	for _, p := range b.propertiesNamed(name) {
		edits = append(edits, b.removeNode(p))
	}

	return edits, nil
}

// DeleteBlock works like Delete, but removes all instances that the block declares.
func DeleteBlock(r *load.Result, path string) ([]source.Edit, error) {
	b, err := blockOf(r, path)
	if err != nil {
		return nil, err
	}
	return []source.Edit{b.edit(b.withSurroundings(), "")}, nil
}

func typeBody(r *load.Result, c *model.Component) (body, error) {
	b, ok := bodyOf(r, c.Origin)
	if !ok {
		return b, i18n.Errorf("the block of %s in %s is not complete", c.Name, c.File)
	}
	return b, nil
}

// AddEntry adds an entry to a list of a component, such as its imports.
func AddEntry(r *load.Result, c *model.Component, property, entry string) ([]source.Edit, error) {
	b, err := typeBody(r, c)
	if err != nil {
		return nil, err
	}
	return b.addListEntry(property, entry), nil
}

// RemoveEntries removes entries from a list of a component.
func RemoveEntries(r *load.Result, c *model.Component, property string, entries []string) ([]source.Edit, error) {
	return RemoveEntriesFunc(r, c, property, func(entry string) bool { return slices.Contains(entries, entry) })
}

// RemoveEntriesFunc removes the entries for which shouldRemove returns true from a list of a component.
func RemoveEntriesFunc(
	r *load.Result, c *model.Component, property string, shouldRemove func(entry string) bool,
) (edits []source.Edit, err error) {
	b, err := typeBody(r, c)
	if err != nil {
		return nil, err
	}

	for _, p := range b.propertiesNamed(property) {
		l := b.parseList(p)
		var drop []int
		for i := range l.entries {
			if shouldRemove(l.entryText(i)) {
				drop = append(drop, i)
			}
		}

		if len(drop) > 0 {
			edits = append(edits, l.without(drop...)...)
		}
	}

	return edits, nil
}

// DeleteComponent removes the block of a component, with the comments right above it.
func DeleteComponent(r *load.Result, c *model.Component) ([]source.Edit, error) {
	b, err := typeBody(r, c)
	if err != nil {
		return nil, err
	}
	return []source.Edit{b.edit(b.withSurroundings(), "")}, nil
}
