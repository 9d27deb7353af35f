package names

import (
	"path"
	"strings"
	"unicode/utf8"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/source"
)

// resolveImport returns the file that an import refers to (DSL-71).
func resolveImport(snap langquery.Snapshot, file, location string) string {
	return path.Join(Root(snap, file), location)
}

// Root returns the folder that the import locations in a graph or instances file are relative to. This is the folder of
// the file's language, or the file's own folder if the file is elsewhere.
func Root(snap langquery.Snapshot, file string) string {
	dir := path.Join(snap.Result.Base, "graph")
	if isInstancesFile(file) {
		dir = path.Join(snap.Result.Base, "instances")
	}

	if strings.HasPrefix(file, dir+"/") {
		return dir
	}

	return path.Dir(file)
}

// visitDescriptor collects the occurrences in the descriptor.
func (col *collector) visitDescriptor() {
	p := col.Result.Descriptor
	if p == nil || col.Result.Files[col.descriptorPath()] == nil ||
		!utf8.ValidString(col.Result.Files[col.descriptorPath()].Text) {
		return
	}

	if col.wantsKind(File) {
		col.visitEntryPoint(load.KeyGraphEntry, "graph")
		col.visitEntryPoint(load.KeyInstanceEntry, "instances")
	}

	prefix := col.Result.App.Descriptor.ExportsPrefix
	if e, ok := p.Find(load.KeyExportsPrefix); ok && prefix != "" && col.mayMatch(Prefix, prefix) {
		if at, ok := col.literalPlace(e); ok {
			col.addUse(Name{Kind: Prefix, Text: prefix}, at, Declaration)
		}
	}

	for _, x := range col.Result.App.Descriptor.Exports {
		col.visitExternalExport(prefix, x)
	}
}

func (col *collector) descriptorPath() string {
	return col.projectPath("descriptor", "application.properties")
}

// visitExternalExport collects the occurrences in "Type.variable as alias" (MOD-130).
func (col *collector) visitExternalExport(prefix string, x model.Export) {
	at := source.Place{File: col.descriptorPath(), Span: x.Span}
	raw, _ := col.sourceText(at)
	words := strings.Fields(raw)
	if len(words) != 3 || words[0] != x.Variable || words[2] != x.Alias {
		return // escaped, or on several lines, so the names cannot be located
	}

	if owner, local := model.SplitName(x.Variable); owner != "" {
		col.addTypeName(owner, subPlace(at, 0, len(owner)), Reference)
		if word := subPlace(at, len(owner)+1, len(x.Variable)); col.mayMatchVariable(local, owner, word) {
			col.addUse(col.exportedVariable(owner, x.Variable), word, Reference)
		}
	}

	if col.mayMatch(Alias, x.Alias) {
		col.addUse(Name{
			Kind:  Alias,
			Owner: prefix,
			Text:  x.Alias,
		}, subPlace(at, len(raw)-len(x.Alias), len(raw)), Declaration)
	}
}

// literalPlace returns the place of a value, or false if the value contains escapes.
func (col *collector) literalPlace(e properties.Entry) (source.Place, bool) {
	at := source.Place{File: col.descriptorPath(), Span: e.ValueSpan}
	raw, ok := col.sourceText(at)
	return at, ok && raw == e.Value
}
