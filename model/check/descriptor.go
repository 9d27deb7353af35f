package check

import (
	"io/fs"
	"path"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/source"
)

// hasDescriptor reports whether there is a descriptor to check: it could be read, and was not generated for a reusable
// recipe.
func (s *checker) hasDescriptor() bool {
	return s.result.Descriptor != nil || s.isProgrammatic
}

func (s *checker) descriptorFile() string {
	return path.Join(s.result.Base, "descriptor/application.properties")
}

// descriptorKeyPlace returns the place of the value of a key of the descriptor, or line 1 if the key is missing
// (DIA-12).
func (s *checker) descriptorKeyPlace(key string) source.Place {
	if s.result.Descriptor == nil {
		return source.Place{}
	}

	e, ok := s.result.Descriptor.Key(key)
	if !ok {
		return s.result.FirstLine(s.descriptorFile())
	}
	if e.ValueSpan.Len() == 0 || s.startsOnNextLine(e) {
		return source.Place{File: s.descriptorFile(), Span: e.KeySpan}
	}

	return source.Place{File: s.descriptorFile(), Span: e.ValueSpan}
}

// startsOnNextLine reports whether a value starts on the line after its key. A finding about such a value belongs on
// the line of the key.
func (s *checker) startsOnNextLine(e load.Entry) bool {
	lines := s.result.Files[s.descriptorFile()].Lines
	return lines.Line(e.KeySpan.Start) != lines.Line(e.ValueSpan.Start)
}

// missingKeyProblem returns a finding about a missing key, with a fix that adds it.
func (s *checker) missingKeyProblem(code diag.Code, key, value string) []diag.Problem {
	p := diag.Problem{Code: code, Place: s.descriptorKeyPlace(key)}
	if _, there := s.result.Descriptor.Key(key); !there && !p.Place.IsZero() && value != "" {
		at, text := s.result.Descriptor.Room(key, value)
		p.Fixes = replaceFix(diag.Say("Add %s", key), source.Place{
			File: p.Place.File,
			Span: source.Span{Start: at, End: at},
		}, text)
	}

	return []diag.Problem{p}
}

// checkApplicationName checks that the application has a name, which must be an APP-NAME after its accents are removed
// (MOD-24).
func checkApplicationName(s *checker) []diag.Problem {
	switch name := s.app.Descriptor.Name; {
	case !s.hasDescriptor():
		return nil
	case name == "":
		return s.missingKeyProblem(diag.RMMissingApplicationName, load.KeyName, "")
	case !model.IsAppName(name):
		return []diag.Problem{{
			Code:    diag.RMInvalidApplicationName,
			Place:   s.descriptorKeyPlace(load.KeyName),
			Details: []diag.Detail{detail(diag.KindExpected, "APP-NAME")},
		}}
	}

	return nil
}

// checkApplicationVersion checks that the application has a version in the form of MOD-23.
func checkApplicationVersion(s *checker) []diag.Problem {
	switch version := s.app.Descriptor.Version; {
	case !s.hasDescriptor():
		return nil
	case version == "":
		return s.missingKeyProblem(diag.RMMissingApplicationVersion, load.KeyVersion, "1.0")
	case !IsVersion(version) && !s.isBuildPlaceholder(version):
		return []diag.Problem{{
			Code:    diag.RMInvalidApplicationVersion,
			Place:   s.descriptorKeyPlace(load.KeyVersion),
			Details: []diag.Detail{detail(diag.KindUnexpected, version)},
		}}
	}

	return nil
}

// IsVersion reports whether s has the form of MOD-23: two or three numbers separated by dots, then optionally a dot or
// hyphen with any text.
func IsVersion(s string) bool {
	rest, ok := cutNumber(s)
	if ok && strings.HasPrefix(rest, ".") {
		rest, ok = cutNumber(rest[1:])
	} else {
		return false
	}

	if !ok {
		return false
	}

	if after, third := cutNumber(strings.TrimPrefix(rest, ".")); third &&
		strings.HasPrefix(rest, ".") && isVersionSuffix(after) {
		return true
	}

	return isVersionSuffix(rest)
}

// cutNumber removes the digits at the start of s, and reports whether there were any.
func cutNumber(s string) (rest string, ok bool) {
	rest = strings.TrimLeft(s, "0123456789")
	return rest, len(rest) < len(s)
}

// isVersionSuffix reports whether s is empty, or is a separator followed by text that does not start like another
// number.
func isVersionSuffix(s string) bool {
	return s == "" || (len(s) > 1 && (s[0] == '.' || s[0] == '-'))
}

// isBuildPlaceholder reports whether the version is a placeholder that the build tool of the project fills in (MOD-23).
func (s *checker) isBuildPlaceholder(version string) bool {
	if s.fsys == nil || !strings.HasPrefix(version, "${") || !strings.Contains(version, "}") {
		return false
	}
	_, err := fs.Stat(s.fsys, "pom.xml")
	return err == nil
}

// checkApplicationDSL checks that the descriptor names the language of the model.
func checkApplicationDSL(s *checker) []diag.Problem {
	if !s.hasDescriptor() || s.app.Descriptor.DSL != "" {
		return nil
	}
	return s.missingKeyProblem(diag.RMMissingApplicationDSLID, load.KeyDSL, "roboconf-1.0")
}

// checkApplicationGraph checks that the descriptor names the graph (MOD-13). Models built by a program have no files to
// name.
func checkApplicationGraph(s *checker) []diag.Problem {
	if s.result.Descriptor == nil || s.app.Descriptor.GraphEntry != "" {
		return nil
	}
	return s.missingKeyProblem(diag.RMMissingApplicationGEP, load.KeyGraphEntry, "main.graph")
}

// checkExportsPrefix checks that an application with external exports has a prefix, which must be an ID.
func checkExportsPrefix(s *checker) []diag.Problem {
	d := s.app.Descriptor
	switch {
	case !s.hasDescriptor():
		return nil
	case d.ExportsPrefix == "" && s.hasExternalExports():
		return s.missingKeyProblem(diag.RMMissingApplicationExportPrefix, load.KeyExportsPrefix, "")
	case d.ExportsPrefix != "" && !model.IsID(d.ExportsPrefix):
		return []diag.Problem{
			{Code: diag.RMInvalidApplicationExportPrefix, Place: s.descriptorKeyPlace(load.KeyExportsPrefix)},
		}
	}

	return nil
}

// hasExternalExports reports whether the descriptor has external exports, valid or not.
func (s *checker) hasExternalExports() bool {
	e, _ := s.result.Descriptor.Key(load.KeyExports)
	return len(s.app.Descriptor.Exports) > 0 || e.Value != ""
}

// problemOnExport returns a finding about one external export.
func (s *checker) problemOnExport(code diag.Code, e model.Export, name string) diag.Problem {
	p := diag.Problem{Code: code, Details: []diag.Detail{detail(diag.KindVariable, name)}}
	if s.result.Descriptor != nil {
		p.Place = source.Place{File: s.descriptorFile(), Span: e.Span}
	}
	return p
}

// checkExternalNames checks that both names of each external export are IDs (MOD-132).
func checkExternalNames(s *checker) (found []diag.Problem) {
	for _, e := range s.app.Descriptor.Exports {
		for _, name := range []string{e.Variable, e.Alias} {
			if !model.IsID(name) {
				found = append(found, s.problemOnExport(diag.RMInvalidVariableName, e, name))
			}
		}
	}

	return found
}

// checkExternalAliases checks that each alias is used once (MOD-132).
func checkExternalAliases(s *checker) (found []diag.Problem) {
	first := make(map[string]model.Export)
	for _, e := range s.app.Descriptor.Exports {
		other, taken := first[e.Alias]
		if !taken {
			first[e.Alias] = e
			continue
		}

		p := s.problemOnExport(diag.RMAlreadyDefinedExternalExport, e, e.Alias)
		if !p.Place.IsZero() {
			p.Related = relatedPlace(source.Place{File: p.Place.File, Span: other.Span}, diag.Say("first used here"))
		}

		found = append(found, p)
	}

	return found
}

// checkExternalVariables checks that a component exports each externally exported variable (MOD-132).
func checkExternalVariables(s *checker) (found []diag.Problem) {
	if !s.result.HasGraph || s.result.Holes {
		return nil
	}

	var guesses load.Guesses
	for _, e := range s.app.Descriptor.Exports {
		prefix, local := model.SplitName(e.Variable)
		if !model.IsID(e.Variable) || s.graph.Exported(model.Import{Prefix: prefix, Name: local}) ||
			s.hasIncompleteExports(prefix) || s.undeclaredNames()[prefix] {
			continue
		}

		p := s.problemOnExport(diag.RMInvalidExternalExport, e, e.Variable)
		if !p.Place.IsZero() {
			at := source.Place{
				File: p.Place.File,
				Span: source.Span{Start: e.Span.Start, End: e.Span.Start + len(e.Variable)},
			}

			var known *near.Known
			if guesses.Left() {
				known = guesses.Among(s.importCandidates(model.Import{Prefix: prefix, Name: local}))
			}

			load.Suggest(&p, e.Variable, known, at)
		}

		found = append(found, p)
	}

	return found
}
