// Package graph answers editor queries about graph or instances files.
package graph

import (
	"path"
	"strings"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// Language is the language of types in .graph files and of instances in .instances files. The extension of the file
// decides (MOD-12). Queries also work for the valid parts of a file with errors (DSL-95).
type Language struct{}

var _ langquery.Language = Language{}

// Format formats a text.
func (Language) Format(text string) string { return syntax.Format(text) }

// document is the graph or instances file of a query, parsed, with the application around it.
type page struct {
	langquery.Snapshot
	file  string
	text  string
	tree  *syntax.Tree
	types *model.Graph
	// isInstances is true if the name of the file says that it holds instances.
	instances bool
}

// openDocument returns the document for a file, or false if the file cannot be read.
func open(g langquery.Snapshot, file string) (*page, bool) {
	if g.Result == nil || g.Result.App == nil {
		return nil, false
	}

	p := &page{
		Snapshot:  g,
		file:      file,
		types:     g.Result.App.Graph,
		instances: strings.EqualFold(path.Ext(file), ".instances"),
	}

	if f := g.Result.Files[file]; f != nil && f.Tree != nil {
		p.text = f.Text
		p.tree = f.Tree
		return p, true
	}

	text, ok := g.Text(file)
	if !ok {
		return nil, false
	}

	p.text = text
	p.tree = syntax.Parse(text)
	return p, true
}

// clamp limits an offset to the text.
func (p *page) clamp(at int) int { return min(max(at, 0), len(p.text)) }

// of returns the text of a span of a chunk, without CR (DSL-3).
func of(c *syntax.Chunk, s source.Span) string { return syntax.Clean(s.Of(c.Text())) }

// nameOf returns the name in a header, the name of a property, or the location of an import.
func nameOf(n syntax.Node) string { return of(n.Chunk(), n.Name()) }

// valueOf returns the trimmed value of a property.
func valueOf(n syntax.Node) string { return syntax.Trim(of(n.Chunk(), n.Value())) }

// findProperty returns a property of a block. If it is repeated, the first occurrence is used (DSL-41).
func property(block syntax.Node, name string) (syntax.Node, bool) {
	for n := range block.Children() {
		if n.Kind() == syntax.Property && nameOf(n) == name {
			return n, true
		}
	}
	return syntax.Node{}, false
}

// has reports whether a block has a property.
func has(block syntax.Node, name string) bool {
	_, found := property(block, name)
	return found
}

// importRoot returns the folder that import locations are relative to (DSL-71). This is the folder of the language, or
// the file's own folder if the file is elsewhere.
func (p *page) root() string {
	dir := path.Join(p.Result.Base, "graph")
	if p.instances {
		dir = path.Join(p.Result.Base, "instances")
	}

	if strings.HasPrefix(p.file, dir+"/") {
		return dir
	}

	return path.Dir(p.file)
}

// resolveImport returns the file that the location of an import refers to.
func (p *page) target(location string) string { return path.Join(p.root(), location) }
