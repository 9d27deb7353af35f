package check

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/roboconf/workbench/internal/config/profiletext"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/textfile"
)

// ProfileFile is the file that sets the durations of simulated recipes (docs/reference/simulator.md).
const ProfileFile = ".roboconf/profile"

// checkProfileSyntax reports the invalid lines of the profile, which make a simulation refuse to run.
func checkProfileSyntax(s *checker) (found []diag.Problem) {
	if s.fsys == nil || s.result.Recipe {
		return nil
	}

	text, _, err := textfile.Read(s.fsys, ProfileFile)
	if err != nil {
		return nil // Either the file does not exist, or a simulation reports the error.
	}

	lines := source.NewLines(textfile.EndLines(text))
	_, mistakes := profiletext.Parse(text)
	for _, m := range mistakes {
		at := lines.Span(min(m.Line, lines.Count()))
		for range m.Column - 1 {
			_, n := utf8.DecodeRuneInString(at.Of(text))
			at.Start += n
		}

		place := source.Place{File: ProfileFile, Span: at}
		found = append(found, diag.Problem{
			Code:   diag.XProfileLine,
			Place:  place,
			Range:  lines.Range(at),
			Reason: m.Reason,
		})
	}

	return found
}

// checkProfileNames reports lines of the profile whose component or instance does not exist, because they have no
// effect.
func checkProfileNames(s *checker) (found []diag.Problem) {
	if s.fsys == nil || s.result.Recipe || s.result.Holes || s.result.Broken {
		return nil
	}

	text, _, err := textfile.Read(s.fsys, ProfileFile)
	if err != nil {
		return nil // Either the file does not exist, or a simulation reports the error.
	}

	lines := source.NewLines(text)
	var subjects *near.Known
	var guesses load.Guesses
	for n := range lines.Count() {
		at, name := profileLineSubject(text, lines.Span(n+1))
		if name == "" || s.isValidProfileSubject(name) {
			continue
		}

		place := source.Place{File: ProfileFile, Span: at}
		p := diag.Problem{
			Code:    diag.XProfileName,
			Place:   place,
			Range:   lines.Range(at),
			Details: []diag.Detail{detail(diag.KindName, name)},
		}

		if subjects == nil {
			subjects = near.Among(s.profileSubjects(), nil)
		}

		load.Suggest(&p, name, guesses.Among(subjects), place)
		p.Related[0].Range = p.Range
		found = append(found, p)
	}

	return found
}

// profileLineSubject returns the span of the first word of a line, and that word without quotes. The word is "" for an
// empty line or a comment.
func profileLineSubject(text string, line source.Span) (source.Span, string) {
	blank := func(r rune) bool {
		r = textfile.PlainRune(r)
		return r <= ' '
	}

	rest := strings.TrimLeftFunc(line.Of(text), blank)
	ends := func(r rune) bool { return blank(r) || r == '#' }
	if r, n := utf8.DecodeRuneInString(rest); textfile.PlainRune(r) == '"' {
		rest = rest[n:]
		ends = func(r rune) bool { return textfile.PlainRune(r) == '"' }
	}

	start := line.End - len(rest)
	end := strings.IndexFunc(rest, ends)
	if end < 0 {
		end = len(rest)
	}

	return source.Span{Start: start, End: start + end}, textfile.Plain(rest[:end])
}

// isValidProfileSubject reports whether a name can be the subject of a line. Commands may create instances that the
// model does not have.
func (s *checker) isValidProfileSubject(name string) bool {
	if strings.HasPrefix(name, "/") {
		return len(s.result.Scripts) > 0 || model.Find(s.app.Instances, name) != nil
	}
	return slices.Contains([]string{"*", "machine", "network"}, name) || s.graph.Component(name) != nil
}

// profileSubjects returns the possible subjects of a line.
func (s *checker) profileSubjects() []string {
	names := []string{"machine", "network"}
	for _, c := range s.graph.Components() {
		names = append(names, c.Name)
	}

	for path := range model.Walk(s.app.Instances) {
		names = append(names, path)
	}

	return names
}
