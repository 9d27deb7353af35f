package names

import (
	"path"
	"strings"

	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// visitFileImports collects the imports of a file.
func (col *collector) visitFileImports(f *load.File) {
	if f.Tree == nil {
		return
	}

	for base, chunk := range f.Tree.Chunks() {
		if n := chunk.Item(); n.Kind() == syntax.Import {
			if s := n.Name(); s.Len() > 0 {
				col.addFileImport(f.Name, syntax.Clean(s.Of(chunk.Text())), s.Shift(base))
			}
		}
	}
}

func (col *collector) addFileImport(file, location string, at source.Span) {
	col.addUse(Name{
		Kind: File,
		Text: resolveImport(col.Snapshot, file, location),
	}, source.Place{File: file, Span: at}, Reference)
}

// addFileDeclaration adds the file that is searched for as its own declaration.
func (col *collector) addFileDeclaration() {
	if !col.restricted || col.Result.Files[col.name.Text] == nil {
		return
	}
	col.addUse(col.name, source.Place{File: col.name.Text}, Declaration)
}

// visitEntryPoint collects the file that a key of the descriptor names as an entry point, relative to the folder of its
// language (MOD-13).
func (col *collector) visitEntryPoint(key, dir string) {
	e, ok := col.Result.Descriptor.Find(key)
	if !ok || e.Value == "" {
		return
	}

	if at, ok := col.literalPlace(e); ok {
		col.addUse(Name{Kind: File, Text: path.Join(col.projectPath(dir), e.Value)}, at, Reference)
	}
}

// The extensions of the languages of an application.
const (
	commandExt = ".commands"
	ruleExt    = ".drl"
	probeExt   = ".measures"
)

// isInstancesFile reports whether a file holds instances, by its name.
func isInstancesFile(file string) bool { return strings.EqualFold(path.Ext(file), ".instances") }
