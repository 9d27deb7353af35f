package check

import (
	"io/fs"
	"strings"
	"sync"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/textfile"
)

// recipeMemo caches the contents of an application's recipes.
type recipeMemo struct {
	// files is keyed by file name.
	files map[string]*recipeFile
	// puppet maps the text of a manifest to the result of Puppet's parser.
	puppet map[string]puppetResult
}

// puppetResult is the result of Puppet's parser for a manifest.
type puppetResult struct {
	message string
	ok      bool
}

// recipeFile is a file of a recipe. Its content is parsed on first use.
type recipeFile struct {
	name, text string
	form       textfile.Form
	err        error
	scanned    bool
	// names are possible names of imported variables; see recipe.Scan.
	names  []recipe.Use
	script *recipe.Script
	// required returns the result of recipe.Required.
	required func() []recipe.Use
	// commands returns the commands of a shell script.
	commands   func() []recipe.Command
	lines      *source.Lines
	properties *properties.File
}

// readFile reads a file. If its text is unchanged, it returns the cached recipeFile.
func (m *recipeMemo) readFile(fsys fs.FS, name string) *recipeFile {
	text, form, err := textfile.Read(fsys, name)
	if f := m.files[name]; f != nil && f.text == text && f.form == form && (f.err == nil) == (err == nil) {
		return f
	}

	f := &recipeFile{name: name, text: text, form: form, err: err}
	f.required = sync.OnceValue(func() []recipe.Use { return recipe.Required(text) })
	f.commands = sync.OnceValue(func() []recipe.Command {
		if f.language() != recipe.Shell || !recipe.MayServe(text) {
			return nil
		}
		return recipe.Commands(text)
	})

	m.files[name] = f
	return f
}

func (f *recipeFile) language() recipe.Language { return recipe.LanguageOf(f.name, f.text) }

// variableUses returns the names in the file that may be imported variables.
func (f *recipeFile) variableUses() []recipe.Use {
	if !f.scanned {
		f.scanned = true
		for u := range recipe.Scan(f.language(), f.text) {
			if containsIndex(u.Name) {
				f.names = append(f.names, u)
			}
		}
	}

	return f.names
}

// containsIndex reports whether a name contains an index: _0_ or _*_.
func containsIndex(name string) bool {
	for at := 0; ; {
		n := strings.IndexByte(name[at:], '_')
		if n < 0 {
			return false
		}

		start := at + n + 1
		end := start
		for end < len(name) && (('0' <= name[end] && name[end] <= '9') || name[end] == '*') {
			end++
		}

		if end > start && end < len(name)-1 && name[end] == '_' {
			return true
		}

		at = start
	}
}

// parsedScript returns the completely parsed file.
func (f *recipeFile) parsedScript() *recipe.Script {
	if f.script == nil {
		f.script = recipe.Read(f.language(), f.text)
	}
	return f.script
}

// parsedProperties returns the file parsed as a properties file.
func (f *recipeFile) parsedProperties() *properties.File {
	if f.properties == nil {
		f.properties = properties.Parse(f.text)
	}
	return f.properties
}

func (f *recipeFile) rangeOf(at source.Span) source.Range {
	if f.lines == nil {
		f.lines = source.NewLines(f.text)
	}
	return f.lines.Range(at)
}

func (f *recipeFile) place(at source.Span) source.Place {
	return source.Place{File: f.name, Span: at}
}

// firstLine returns the place of a finding about the whole file (DIA-13).
func (f *recipeFile) firstLine() source.Span {
	line, _, _ := strings.Cut(f.text, "\n")
	return source.Span{End: len(strings.TrimSuffix(line, "\r"))}
}

// setRanges sets the ranges of findings in recipes, because the loader does not read those files.
func (r *recipeChecker) setRanges(found []diag.Problem) []diag.Problem {
	for i := range found {
		p := &found[i]
		p.Range = r.rangeOf(p.Place)
		for k := range p.Related {
			p.Related[k].Range = r.rangeOf(p.Related[k].Place)
		}
	}

	return found
}

func (r *recipeChecker) rangeOf(at source.Place) source.Range {
	if f := r.memo.files[at.File]; f != nil && f.err == nil {
		return f.rangeOf(at.Span)
	}

	if f := r.result.Files[at.File]; f != nil {
		return f.Lines.Range(at.Span)
	}

	first := source.Position{Line: 1, Column: 1}
	return source.Range{Start: first, End: first}
}
