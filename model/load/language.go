package load

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// language is the language of graph files or of instances files.
type language struct {
	// dir is the folder that import locations are relative to (DSL-71).
	dir           string
	ext           string
	kind          syntax.FileKind
	extensionCode diag.Code
}

var (
	graphLanguage     = language{graphDir, ".graph", syntax.GraphFile, diag.CONotAGraph}
	instancesLanguage = language{instancesDir, ".instances", syntax.InstancesFile, diag.CONotInstances}
)

// accepts reports whether a file may be used where this language is expected (DSL-8).
func (lang language) accepts(k syntax.FileKind) bool {
	return k == lang.kind || k == syntax.Aggregator || k == syntax.Empty
}

// languageFiles is the result of reading all files of one language.
type languageFiles struct {
	// units are in the order of reading: the entry file, then its imports, breadth first.
	units []*fileUnit
	// hasMissingFile is true if an imported file is missing, so its declarations are unknown.
	hasMissingFile bool
}

// readLanguage reads the entry file and its imports, transitively, each file once (DSL-73). Locations are relative to
// root. Two spellings of one path are the same file (DEV-38).
func (l *loader) readLanguage(lang language, root string, entries ...string) languageFiles {
	var todo []importLine
	for _, entry := range entries {
		todo = append(todo, importLine{location: entry})
	}

	var r languageFiles
	seen := map[string]bool{}
	var guesses Guesses
	for len(todo) > 0 {
		line := todo[0]
		todo = todo[1:]

		name := path.Clean(l.folder.path(root, line.location))
		if seen[name] {
			continue
		}

		seen[name] = true
		l.Reached = append(l.Reached, name)

		u, err := l.loadUnit(name)
		if err != nil {
			r.hasMissingFile = true
			p := unreadableFileProblem(name, line, err)
			if p.Code == diag.COUnreachableFile {
				l.suggestFile(&p, lang, line.location, &guesses)
			}
			l.report(p)
			continue
		}

		l.Problems = append(l.Problems, u.problems...)

		if !l.checkFileKind(u, lang, line) {
			r.hasMissingFile = true // the declarations of the missing file are unknown
			continue
		}

		r.units = append(r.units, u)
		todo = append(todo, importsWithLocation(u.imports)...)
	}

	return r
}

// importsWithLocation removes imports without a location, because the parser has reported them.
func importsWithLocation(lines []importLine) []importLine {
	return slices.DeleteFunc(slices.Clone(lines), func(i importLine) bool { return i.location == "" })
}

// unreadableFileProblem returns the finding for an imported file that could not be read. It distinguishes a missing
// file, which is reported on the import line (DSL-74), from a file that exists but cannot be read (DSL-75).
func unreadableFileProblem(name string, from importLine, err error) diag.Problem {
	if errors.Is(err, fs.ErrNotExist) || !fs.ValidPath(name) {
		return diag.Problem{
			Code:    diag.COUnreachableFile,
			Place:   from.place,
			Details: []diag.Detail{{Kind: diag.KindFile, Text: name}},
		}
	}

	return diag.Problem{
		Code:    diag.PIOError,
		Place:   source.Place{File: name},
		Details: []diag.Detail{{Kind: diag.KindException, Text: err.Error()}},
		Related: importedHere(from),
	}
}

// checkFileKind returns true if a file is of the expected language. Otherwise it reports the file, unless the file has
// syntax errors (DEV-7). If a file mixes both languages, the declarations of the expected language are used (DSL-95).
func (l *loader) checkFileKind(u *fileUnit, lang language, from importLine) bool {
	kind := u.file.Tree.Kind()
	switch {
	case lang.accepts(kind), kind == syntax.Undetermined:
		return true
	case !u.hasSyntaxError:
		l.report(diag.Problem{
			Code:    lang.extensionCode,
			Place:   l.FirstLine(u.file.Name),
			Details: []diag.Detail{{Kind: diag.KindUnrecognized, Text: kind.String()}},
			Related: importedHere(from),
		})
	}

	return false
}

func importedHere(from importLine) []diag.Related {
	if from.place.IsZero() {
		return nil
	}
	return []diag.Related{{Place: from.place, Message: diag.Say("imported here")}}
}

// reportStrayFiles reports graph and instances files that are in the wrong folder, or that no entry file imports
// (MOD-14).
func (l *loader) reportStrayFiles() {
	slices.Sort(l.Reached)
	ofProject := l.projectFileFilter()
	for _, lang := range []language{graphLanguage, instancesLanguage} {
		for _, name := range l.listing.models {
			// A package has an example and tests, which the application does not import.
			if !hasExt(name, lang.ext) || ofProject(name) || l.PackageOf(name) != nil {
				continue
			}

			code := diag.ProjUnreachableFile
			if !l.folder.isBelow(name, lang.dir) {
				code = diag.ProjInvalidFileLocation
			} else if _, reached := slices.BinarySearch(l.Reached, name); reached || l.hasUnreadEntry(lang) {
				continue
			}

			// Editors need its text. A file that cannot be read is reported without text.
			if _, err := l.loadUnit(name); err != nil {
				l.report(unreadableFileProblem(name, importLine{place: source.Place{File: name}}, err))
			}

			p := diag.Problem{Code: code, Place: l.FirstLine(name)}
			if code == diag.ProjUnreachableFile {
				p.Fixes = l.addImportFix(lang, name)
			}

			l.report(p)
		}
	}
}

// addImportFix returns a fix that imports a file from the entry file of its language, if the entry file can be read
// (DIA-51).
func (l *loader) addImportFix(lang language, name string) []diag.Fix {
	root := l.folder.path(lang.dir)
	entry := l.App.Descriptor.GraphEntry
	if lang.dir == instancesDir {
		entry = l.App.Descriptor.InstanceEntry
	}

	file := path.Clean(path.Join(root, entry))
	if entry == "" || l.Files[file] == nil {
		return nil
	}

	start := 0
	if strings.HasPrefix(l.Files[file].Text, "\uFEFF") {
		start = len("\uFEFF")
	}

	location := strings.TrimPrefix(name, root+"/")
	return []diag.Fix{insertionFix(diag.Say("Import it from %s", entry), file, start, "import "+location+";\n")}
}

// hasUnreadEntry reports whether the descriptor names an entry file of the instances that was not read, so that its
// imports are not known (MOD-31).
func (l *loader) hasUnreadEntry(lang language) bool {
	return lang.dir == instancesDir && !l.HasGraph && l.App.Descriptor.InstanceEntry != ""
}
