package refactor

import (
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

func (s *fixSearch) descriptorFile() string {
	return projectPath(s.Result, "descriptor/application.properties")
}

// offerDescriptorKey offers to set a key of the descriptor, whether it exists or not.
func (s *fixSearch) offerDescriptorKey(title diag.Phrase, key, value string) {
	text, ok := s.Text(s.descriptorFile())
	if !ok || s.Result.Descriptor == nil {
		return
	}

	if e, there := s.Result.Descriptor.Key(key); there {
		sep := ""
		if e.ValueSpan.Len() == 0 {
			sep = " "
			if !strings.ContainsAny(wholeLines(text, e.KeySpan).Of(text), "=:") {
				sep = " = "
			}
		}

		s.offerReplace(title, source.Place{File: s.descriptorFile(), Span: e.ValueSpan}, sep+value)
		return
	}

	at, line := s.Result.Descriptor.Room(key, value)
	s.offerReplace(title, source.Place{File: s.descriptorFile(), Span: source.Span{Start: at, End: at}}, line)
}

// addKey returns a finder that offers to add a missing key, unless the finding has a fix.
func addKey(key string, value func(*fixSearch) string) func(*fixSearch) {
	return func(s *fixSearch) {
		if len(s.fixes) > 0 {
			return
		}

		if v := value(s); v != "" {
			s.offerDescriptorKey(diag.Say("Set %s to %s", key, v), key, v)
		}
	}
}

// replaceKey returns a finder that offers another value for a key.
func replaceKey(key string, value func(*fixSearch) string) func(*fixSearch) {
	return func(s *fixSearch) {
		if v := value(s); v != "" {
			s.offerDescriptorKey(diag.Say("Set %s to %s", key, v), key, v)
		}
	}
}

func constantValue(value string) func(*fixSearch) string {
	return func(*fixSearch) string { return value }
}

// defaultApplicationName returns a default name, which the user can change later.
func defaultApplicationName(s *fixSearch) string { return "application" }

// isSetByBuildTool reports whether a build tool sets a value, so that it cannot be corrected here.
func isSetByBuildTool(value string) bool { return strings.Contains(value, "${") }

// validName returns the name of the application without invalid characters.
func validName(s *fixSearch) string {
	if isSetByBuildTool(s.Result.App.Descriptor.DisplayName) {
		return ""
	}

	name := sanitize(load.PlainName(s.Result.App.Descriptor.DisplayName), "-_.() ")
	if !model.IsAppName(name) {
		return ""
	}

	return name
}

// validVersion returns a valid version with the same numbers, or else the default version.
func validVersion(s *fixSearch) string {
	if isSetByBuildTool(s.Result.App.Descriptor.Version) {
		return ""
	}

	word := strings.TrimLeft(s.Result.App.Descriptor.Version, "vV ")
	dotted := strings.NewReplacer("-", ".", "_", ".", ",", ".").Replace(word)
	for _, v := range []string{word, dotted, strings.TrimRight(word, ".-"), strings.TrimRight(word, ".") + ".0"} {
		if check.IsVersion(v) && !strings.ContainsAny(v, " =\\") {
			return v
		}
	}

	return "1.0"
}

// likelyGraphEntry returns the probable entry file: main.graph, or else the only graph file.
func likelyGraphEntry(s *fixSearch) string { return s.likelyEntryFile("graph", ".graph", "main.graph") }

// likelyEntryFile returns the only file of a language if there is exactly one, and otherwise the usual name.
func (s *fixSearch) likelyEntryFile(dir, ext, usual string) string {
	var found []string
	for _, f := range s.filesOf(dir, ext) {
		if f == usual {
			return f
		}
		found = append(found, f)
	}

	if len(found) == 1 {
		return found[0]
	}

	return usual
}

// filesOf returns the files of a language, relative to its folder.
func (s *fixSearch) filesOf(dir, ext string) (found []string) {
	root := projectPath(s.Result, dir) + "/"
	for _, f := range s.Result.All {
		if inside, ok := strings.CutPrefix(f, root); ok && strings.HasSuffix(strings.ToLower(f), ext) {
			found = append(found, inside)
		}
	}
	return found
}

// exportsPrefix returns a prefix derived from the name of the application.
func exportsPrefix(s *fixSearch) string {
	prefix := toTypeName(load.PlainName(s.Result.App.Descriptor.DisplayName))
	if prefix == "" {
		return "Application"
	}
	return prefix
}

// validPrefix returns the prefix without invalid characters.
func validPrefix(s *fixSearch) string {
	if prefix := toTypeName(s.Result.App.Descriptor.ExportsPrefix); prefix != "" {
		return prefix
	}
	return exportsPrefix(s)
}

// fixInvalidExternalExport offers to add an alias to an external export, which is its local name.
func fixInvalidExternalExport(s *fixSearch) {
	word := syntax.Trim(s.textAt(s.problem.Place))
	if _, local := model.SplitName(word); model.IsID(word) && model.IsID(local) {
		s.offerReplace(diag.Say("Write %s", word+" as "+local), s.problem.Place, word+" as "+local)
	}
	s.offerRemoveExternalExport()
}

// offerRemoveExternalExport offers to remove an external export.
func (s *fixSearch) offerRemoveExternalExport() {
	e, ok := s.Result.Descriptor.Key(load.KeyExports)
	text, read := s.Text(s.problem.Place.File)
	if !ok || !read || s.problem.Place.Span.Len() == 0 || !isWithin(s.problem.Place.Span, e.ValueSpan) {
		return
	}

	cut := s.problem.Place.Span
	if n := strings.IndexByte(text[cut.End:e.ValueSpan.End], ','); n >= 0 {
		cut.End += n + 1
		for cut.End < e.ValueSpan.End && text[cut.End] == ' ' {
			cut.End++
		}
	} else if n := strings.LastIndexByte(text[e.ValueSpan.Start:cut.Start], ','); n >= 0 {
		cut.Start = e.ValueSpan.Start + n
	} else {
		whole := source.Span{Start: e.KeySpan.Start, End: e.ValueSpan.End}
		s.offerRemoveLines(diag.Say("Export nothing"), source.Place{File: s.problem.Place.File, Span: whole})
		return
	}

	s.offerReplace(diag.Say("Remove the export"), source.Place{File: s.problem.Place.File, Span: cut}, "")
}

// fixInvalidVariableName offers to rename the type of an external export if its name is invalid.
func fixInvalidVariableName(s *fixSearch) {
	prefix, _ := model.SplitName(s.detail(diag.KindVariable))
	s.offerRenameType(prefix)
}

// fixUnknownExternalExport offers to remove an external export of an unknown variable.
func fixUnknownExternalExport(s *fixSearch) { s.offerRemoveExternalExport() }

// fixDuplicateAlias offers a unique alias for an external export.
func fixDuplicateAlias(s *fixSearch) {
	for _, e := range s.Result.App.Descriptor.Exports {
		if e.Span != s.problem.Place.Span {
			continue
		}

		alias := strings.ReplaceAll(e.Variable, ".", "_")

		taken := func(name string) bool {
			for _, other := range s.Result.App.Descriptor.Exports {
				if other.Alias == name {
					return true
				}
			}
			return false
		}

		alias = model.FreeName(alias, taken)
		s.offerReplace(diag.Say("Write %s", e.Variable+" as "+alias), s.problem.Place, e.Variable+" as "+alias)
	}

	s.offerRemoveExternalExport()
}

// descriptorKeys are the valid keys.
var descriptorKeys = []string{
	load.KeyName, load.KeyVersion, load.KeyDescription, load.KeyDSL,
	load.KeyTags, load.KeyGraphEntry, load.KeyInstanceEntry,
	load.KeyExportsPrefix, load.KeyExports,
}

// fixUnknownKey offers to correct a misspelt key, or to remove it.
func fixUnknownKey(s *fixSearch) {
	var free []string
	for _, key := range descriptorKeys {
		if _, there := s.Result.Descriptor.Key(key); !there {
			free = append(free, key)
		}
	}

	e, ok := s.entryAt(s.problem.Place)
	if !ok {
		return
	}

	s.offerNames(source.Place{File: s.problem.Place.File, Span: e.KeySpan}, s.similarNames(e.Key, free))
	s.offerRemoveKey(diag.Say("Remove the key"), e)
}

func (s *fixSearch) offerRemoveKey(title diag.Phrase, e load.Entry) {
	whole := source.Span{Start: e.KeySpan.Start, End: max(e.KeySpan.End, e.ValueSpan.End)}
	s.offerRemoveLines(title, source.Place{File: s.problem.Place.File, Span: whole})
}

// entryAt returns the key of the descriptor whose lines contain a place.
func (s *fixSearch) entryAt(at source.Place) (load.Entry, bool) {
	if s.Result.Descriptor == nil || at.File != s.descriptorFile() {
		return load.Entry{}, false
	}

	for _, e := range s.Result.Descriptor.Entries {
		whole := source.Span{Start: e.KeySpan.Start, End: max(e.KeySpan.End, e.ValueSpan.End)}
		if whole.Contains(at.Span.Start) {
			return e, true
		}
	}

	return load.Entry{}, false
}
