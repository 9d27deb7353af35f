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
func (s *subject) described() bool {
	return s.result.Descriptor != nil || s.program
}

func (s *subject) descriptorFile() string {
	return path.Join(s.result.Base, "descriptor/application.properties")
}

// onKey returns the place of the value of a key of the descriptor, or line 1 if the key is missing (DIA-12).
func (s *subject) onKey(key string) source.Place {
	if s.result.Descriptor == nil {
		return source.Place{}
	}

	e, ok := s.result.Descriptor.Key(key)
	if !ok {
		return s.result.FirstLine(s.descriptorFile())
	}
	if e.ValueSpan.Len() == 0 || s.continued(e) {
		return source.Place{File: s.descriptorFile(), Span: e.KeySpan}
	}

	return source.Place{File: s.descriptorFile(), Span: e.ValueSpan}
}

// startsOnNextLine reports whether a value starts on the line after its key. A finding about such a value belongs on
// the line of the key.
func (s *subject) continued(e load.Entry) bool {
	lines := s.result.Files[s.descriptorFile()].Lines
	return lines.Line(e.KeySpan.Start) != lines.Line(e.ValueSpan.Start)
}

// missingKey returns a finding about a missing key, with a fix that adds it.
func (s *subject) missingKey(code diag.Code, key, value string) []diag.Problem {
	p := diag.Problem{Code: code, Place: s.onKey(key)}
	if _, there := s.result.Descriptor.Key(key); !there && !p.Place.IsZero() && value != "" {
		at, text := s.result.Descriptor.Room(key, value)
		p.Fixes = replace(diag.Say("Add %s", key), source.Place{
			File: p.Place.File,
			Span: source.Span{Start: at, End: at},
		}, text)
	}

	return []diag.Problem{p}
}

// applicationName checks that the application has a name, which must be an APP-NAME after its accents are removed
// (MOD-24).
func applicationName(s *subject) []diag.Problem {
	switch name := s.app.Descriptor.Name; {
	case !s.described():
		return nil
	case name == "":
		return s.missingKey(diag.RMMissingApplicationName, load.KeyName, "")
	case !model.IsAppName(name):
		return []diag.Problem{{
			Code:    diag.RMInvalidApplicationName,
			Place:   s.onKey(load.KeyName),
			Details: []diag.Detail{detail(diag.KindExpected, "APP-NAME")},
		}}
	}

	return nil
}

// applicationVersion checks that the application has a version in the form of MOD-23.
func applicationVersion(s *subject) []diag.Problem {
	switch version := s.app.Descriptor.Version; {
	case !s.described():
		return nil
	case version == "":
		return s.missingKey(diag.RMMissingApplicationVersion, load.KeyVersion, "1.0")
	case !IsVersion(version) && !s.filledByBuild(version):
		return []diag.Problem{{
			Code:    diag.RMInvalidApplicationVersion,
			Place:   s.onKey(load.KeyVersion),
			Details: []diag.Detail{detail(diag.KindUnexpected, version)},
		}}
	}

	return nil
}

// IsVersion reports whether s has the form of MOD-23: two or three numbers separated by dots, then optionally a dot or
// hyphen with any text.
func IsVersion(s string) bool {
	rest, ok := number(s)
	if ok && strings.HasPrefix(rest, ".") {
		rest, ok = number(rest[1:])
	} else {
		return false
	}

	if !ok {
		return false
	}

	if after, third := number(strings.TrimPrefix(rest, ".")); third && strings.HasPrefix(rest, ".") && isTail(after) {
		return true
	}

	return isTail(rest)
}

// cutNumber removes the digits at the start of s, and reports whether there were any.
func number(s string) (rest string, ok bool) {
	rest = strings.TrimLeft(s, "0123456789")
	return rest, len(rest) < len(s)
}

// isVersionSuffix reports whether s is empty, or is a separator followed by text that does not start like another
// number.
func isTail(s string) bool {
	return s == "" || (len(s) > 1 && (s[0] == '.' || s[0] == '-'))
}

// isBuildPlaceholder reports whether the version is a placeholder that the build tool of the project fills in (MOD-23).
func (s *subject) filledByBuild(version string) bool {
	if s.fsys == nil || !strings.HasPrefix(version, "${") || !strings.Contains(version, "}") {
		return false
	}
	_, err := fs.Stat(s.fsys, "pom.xml")
	return err == nil
}

// applicationDSL checks that the descriptor names the language of the model.
func applicationDSL(s *subject) []diag.Problem {
	if !s.described() || s.app.Descriptor.DSL != "" {
		return nil
	}
	return s.missingKey(diag.RMMissingApplicationDSLID, load.KeyDSL, "roboconf-1.0")
}

// applicationGraph checks that the descriptor names the graph (MOD-13). Models built by a program have no files to
// name.
func applicationGraph(s *subject) []diag.Problem {
	if s.result.Descriptor == nil || s.app.Descriptor.GraphEntry != "" {
		return nil
	}
	return s.missingKey(diag.RMMissingApplicationGEP, load.KeyGraphEntry, "main.graph")
}

// exportsPrefix checks that an application with external exports has a prefix, which must be an ID.
func exportsPrefix(s *subject) []diag.Problem {
	d := s.app.Descriptor
	switch {
	case !s.described():
		return nil
	case d.ExportsPrefix == "" && s.exports():
		return s.missingKey(diag.RMMissingApplicationExportPrefix, load.KeyExportsPrefix, "")
	case d.ExportsPrefix != "" && !model.IsID(d.ExportsPrefix):
		return []diag.Problem{{Code: diag.RMInvalidApplicationExportPrefix, Place: s.onKey(load.KeyExportsPrefix)}}
	}

	return nil
}

// exports reports whether the descriptor has external exports, valid or not.
func (s *subject) exports() bool {
	e, _ := s.result.Descriptor.Key(load.KeyExports)
	return len(s.app.Descriptor.Exports) > 0 || e.Value != ""
}

// onExport returns a finding about one external export.
func (s *subject) onExport(code diag.Code, e model.Export, name string) diag.Problem {
	p := diag.Problem{Code: code, Details: []diag.Detail{detail(diag.KindVariable, name)}}
	if s.result.Descriptor != nil {
		p.Place = source.Place{File: s.descriptorFile(), Span: e.Span}
	}
	return p
}

// externalNames checks that both names of each external export are IDs (MOD-132).
func externalNames(s *subject) (found []diag.Problem) {
	for _, e := range s.app.Descriptor.Exports {
		for _, name := range []string{e.Variable, e.Alias} {
			if !model.IsID(name) {
				found = append(found, s.onExport(diag.RMInvalidVariableName, e, name))
			}
		}
	}

	return found
}

// externalAliases checks that each alias is used once (MOD-132).
func externalAliases(s *subject) (found []diag.Problem) {
	first := make(map[string]model.Export)
	for _, e := range s.app.Descriptor.Exports {
		other, taken := first[e.Alias]
		if !taken {
			first[e.Alias] = e
			continue
		}

		p := s.onExport(diag.RMAlreadyDefinedExternalExport, e, e.Alias)
		if !p.Place.IsZero() {
			p.Related = related(source.Place{File: p.Place.File, Span: other.Span}, diag.Say("first used here"))
		}

		found = append(found, p)
	}

	return found
}

// externalVariables checks that a component exports each externally exported variable (MOD-132).
func externalVariables(s *subject) (found []diag.Problem) {
	if !s.result.HasGraph || s.result.Holes {
		return nil
	}

	var guesses load.Guesses
	for _, e := range s.app.Descriptor.Exports {
		prefix, local := model.SplitName(e.Variable)
		if !model.IsID(e.Variable) || s.graph.Exported(model.Import{Prefix: prefix, Name: local}) ||
			s.doubtfulPrefix(prefix) || s.unknown()[prefix] {
			continue
		}

		p := s.onExport(diag.RMInvalidExternalExport, e, e.Variable)
		if !p.Place.IsZero() {
			at := source.Place{
				File: p.Place.File,
				Span: source.Span{Start: e.Span.Start, End: e.Span.Start + len(e.Variable)},
			}

			var known *near.Known
			if guesses.Left() {
				known = guesses.Among(s.exportersLike(model.Import{Prefix: prefix, Name: local}))
			}

			load.Suggest(&p, e.Variable, known, at)
		}

		found = append(found, p)
	}

	return found
}
