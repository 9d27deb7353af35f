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

// located returns the file that an import refers to (DSL-71).
func located(g langquery.Snapshot, file, location string) string {
	return path.Join(Root(g, file), location)
}

// Root returns the folder that the import locations in a graph or instances file are relative to. This is the folder of
// the file's language, or the file's own folder if the file is elsewhere.
func Root(g langquery.Snapshot, file string) string {
	dir := path.Join(g.Result.Base, "graph")
	if instancesFile(file) {
		dir = path.Join(g.Result.Base, "instances")
	}

	if strings.HasPrefix(file, dir+"/") {
		return dir
	}

	return path.Dir(file)
}

// descriptor collects the occurrences in the descriptor.
func (b *book) descriptor() {
	p := b.Result.Descriptor
	if p == nil || b.Result.Files[b.descriptorName()] == nil ||
		!utf8.ValidString(b.Result.Files[b.descriptorName()].Text) {
		return
	}

	if b.about(File) {
		b.entry(load.KeyGraphEntry, "graph")
		b.entry(load.KeyInstanceEntry, "instances")
	}

	prefix := b.Result.App.Descriptor.ExportsPrefix
	if e, ok := p.Find(load.KeyExportsPrefix); ok && prefix != "" && b.may(Prefix, prefix) {
		if at, ok := b.literal(e); ok {
			b.note(Name{Kind: Prefix, Text: prefix}, at, Declaration)
		}
	}

	for _, x := range b.Result.App.Descriptor.Exports {
		b.externalExport(prefix, x)
	}
}

func (b *book) descriptorName() string { return b.inProject("descriptor", "application.properties") }

// externalExport collects the occurrences in "Type.variable as alias" (MOD-130).
func (b *book) externalExport(prefix string, x model.Export) {
	at := source.Place{File: b.descriptorName(), Span: x.Span}
	raw, _ := b.raw(at)
	words := strings.Fields(raw)
	if len(words) != 3 || words[0] != x.Variable || words[2] != x.Alias {
		return // escaped, or on several lines, so the names cannot be located
	}

	if owner, local := model.SplitName(x.Variable); owner != "" {
		b.typeName(owner, part(at, 0, len(owner)), Reference)
		if word := part(at, len(owner)+1, len(x.Variable)); b.mayBe(local, owner, word) {
			b.note(b.variable(owner, x.Variable), word, Reference)
		}
	}

	if b.may(Alias, x.Alias) {
		b.note(Name{Kind: Alias, Owner: prefix, Text: x.Alias}, part(at, len(raw)-len(x.Alias), len(raw)), Declaration)
	}
}

// literalPlace returns the place of a value, or false if the value contains escapes.
func (b *book) literal(e properties.Entry) (source.Place, bool) {
	at := source.Place{File: b.descriptorName(), Span: e.ValueSpan}
	raw, ok := b.raw(at)
	return at, ok && raw == e.Value
}
