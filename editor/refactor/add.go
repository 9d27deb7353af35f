package refactor

import (
	"path"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// Add adds an instance of a component at the end of a parent's block, or at the end of the entry file if parent is "".
// The entry file may not exist; the edit then refers to an empty text.
//
// It does not check whether the component is allowed there, because a finding reports that (DIA-1).
func Add(r *load.Result, parent, component, name string) ([]source.Edit, error) {
	parent = strings.TrimSuffix(parent, "/")
	edits, err := addInstance(r, parent, component, name)
	if err != nil {
		return nil, i18n.Errorf("add %s/%s: %w", parent, name, err)
	}

	return edits, nil
}

// addInstance returns the edits that declare a new instance below the instance at the path parent, or as a root
// instance if parent is empty. It fails if the component or the parent's block is not found, or if the name cannot be
// used.
func addInstance(r *load.Result, parent, component, name string) ([]source.Edit, error) {
	if err := checkComponentExists(r.App.Graph, component); err != nil {
		return nil, err
	}

	if parent == "" {
		if err := checkInstanceName(r, parent, name); err != nil {
			return nil, err
		}
		return addRoot(r, component, name)
	}

	b, err := blockOf(r, parent)
	if err != nil {
		return nil, i18n.Errorf("below %s: %w", parent, err)
	}

	if err := checkInstanceName(r, parent, name); err != nil {
		return nil, err
	}

	return []source.Edit{b.appendInstance(component, name)}, nil
}

// checkComponentExists returns an error for a component that the graph does not have.
func checkComponentExists(g *model.Graph, component string) error {
	if g.Component(component) != nil {
		return nil
	}

	var names []string
	for _, c := range g.Components() {
		names = append(names, c.Name)
	}

	if alike := near.Names(component, names); len(alike) > 0 {
		return i18n.Errorf("there is no component %q; did you mean %s?", component, strings.Join(alike, " or "))
	}

	return i18n.Errorf("there is no component %q", component)
}

// appendInstance returns the edit that adds the block of a new instance before the closing bracket of b.
func (b body) appendInstance(component, name string) source.Edit {
	return b.appendBlocks(instanceText(component, name))
}

// appendBlocks returns the edit that adds blocks before the closing bracket of b.
func (b body) appendBlocks(text string) source.Edit {
	shut := b.node.Close().Start + b.base
	start := strings.LastIndexByte(b.text[:shut], '\n') + 1
	own := indentOf(b.text, b.base+b.node.Head().Start)
	text = reindent(text, syntax.LineEnd(b.text[b.span().Start:]), b.indentInside(own), indentUnit(b.text))
	if line, ok := lineBefore(b.text, start); ok && !isBlank(line.Of(b.text)) && line.End > b.base+b.node.Head().End {
		text = syntax.LineEnd(b.text[b.span().Start:]) + text
	}

	return b.edit(source.Span{Start: start, End: start}, text)
}

// indentInside returns the indentation of the existing content of the block.
func (b body) indentInside(own string) string {
	for child := range b.node.Children() {
		if child.Kind() == syntax.Property || child.Kind() == syntax.Instance {
			return indentOf(b.text, b.base+child.Head().Start)
		}
	}
	return own + indentUnit(b.text)
}

// addRoot adds a block at the end of the entry file.
func addRoot(r *load.Result, component, name string) ([]source.Edit, error) {
	entry := r.App.Descriptor.InstanceEntry
	if entry == "" {
		return nil, i18n.Errorf("the descriptor names no file of instances; add instance-entry-point = main.instances to it")
	}

	file := path.Join(r.Base, "instances", entry)
	if f := r.Files[file]; f != nil && f.Tree != nil {
		if f.Tree.Kind() == syntax.GraphFile {
			return nil, i18n.Errorf("%s is a file of the graph; instances have a file of their own", file)
		}

		if _, last := f.Tree.ChunkAt(len(f.Text)); last != nil &&
			last.Item().Opens() && last.Item().Close().Len() == 0 {
			return nil, i18n.Errorf("the last block of %s has no closing bracket; add it first", file)
		}
	}

	return Append(r, file, instanceText(component, name)), nil
}

func instanceText(component, name string) string {
	return "instance of " + component + " {\n\tname: " + name + ";\n}\n"
}

// indentUnit returns one level of indentation, which is the indentation of the first indented line, or else a tab.
func indentUnit(text string) string {
	for line := range strings.Lines(text) {
		if indent := line[:len(line)-len(strings.TrimLeft(line, " \t"))]; indent != "" && !isBlank(line) {
			return indent
		}
	}
	return "\t"
}
