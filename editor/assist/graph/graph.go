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
type document struct {
	langquery.Snapshot
	file  string
	text  string
	tree  *syntax.Tree
	types *model.Graph
	// isInstances is true if the name of the file says that it holds instances.
	isInstances bool
}

// openDocument returns the document for a file, or false if the file cannot be read.
func openDocument(snap langquery.Snapshot, file string) (*document, bool) {
	if snap.Result == nil || snap.Result.App == nil {
		return nil, false
	}

	d := &document{
		Snapshot:    snap,
		file:        file,
		types:       snap.Result.App.Graph,
		isInstances: strings.EqualFold(path.Ext(file), ".instances"),
	}

	if f := snap.Result.Files[file]; f != nil && f.Tree != nil {
		d.text = f.Text
		d.tree = f.Tree
		return d, true
	}

	text, ok := snap.Text(file)
	if !ok {
		return nil, false
	}

	d.text = text
	d.tree = syntax.Parse(text)
	return d, true
}

// clamp limits an offset to the text.
func (d *document) clamp(at int) int { return min(max(at, 0), len(d.text)) }

// chunkText returns the text of a span of a chunk, without CR (DSL-3).
func chunkText(c *syntax.Chunk, s source.Span) string { return syntax.Clean(s.Of(c.Text())) }

// nameOf returns the name in a header, the name of a property, or the location of an import.
func nameOf(n syntax.Node) string { return chunkText(n.Chunk(), n.Name()) }

// valueOf returns the trimmed value of a property.
func valueOf(n syntax.Node) string { return syntax.Trim(chunkText(n.Chunk(), n.Value())) }

// findProperty returns a property of a block. If it is repeated, the first occurrence is used (DSL-41).
func findProperty(block syntax.Node, name string) (syntax.Node, bool) {
	for n := range block.Children() {
		if n.Kind() == syntax.Property && nameOf(n) == name {
			return n, true
		}
	}
	return syntax.Node{}, false
}

// hasProperty reports whether a block has a property.
func hasProperty(block syntax.Node, name string) bool {
	_, found := findProperty(block, name)
	return found
}

// importRoot returns the folder that import locations are relative to (DSL-71). This is the folder of the language, or
// the file's own folder if the file is elsewhere.
func (d *document) importRoot() string {
	dir := path.Join(d.Result.Base, "graph")
	if d.isInstances {
		dir = path.Join(d.Result.Base, "instances")
	}

	if strings.HasPrefix(d.file, dir+"/") {
		return dir
	}

	return path.Dir(d.file)
}

// resolveImport returns the file that the location of an import refers to.
func (d *document) resolveImport(location string) string { return path.Join(d.importRoot(), location) }
