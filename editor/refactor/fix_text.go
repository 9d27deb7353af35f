package refactor

import (
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// fixFromParser offers the fixes of the parser for a syntax error, if the loader has not already done so.
func fixFromParser(s *fixSearch) {
	if f := s.Result.Files[s.problem.Place.File]; len(s.fixes) == 0 && f != nil && f.Tree != nil {
		s.fixes = f.CuresOf(syntax.Error{Code: s.problem.Code, Span: s.problem.Place.Span})
	}
}

// fixTrailingText handles text after a bracket or a semicolon that cannot move to its own line. It offers to turn the
// text into a comment, or to remove it.
func fixTrailingText(s *fixSearch) {
	fixFromParser(s)

	if len(s.fixes) > 0 {
		return
	}

	line := s.textAt(s.problem.Place)
	at := strings.IndexByte(line, ';')
	switch s.problem.Code {
	case diag.POCBracketExtraCharacters:
		at = strings.IndexByte(line, '{')
	case diag.PCCBracketExtraCharacters:
		at = strings.IndexByte(line, '}')
	}

	raw := s.problem.Place.Span.Of(s.fileText(s.problem.Place.File))
	if at < 0 || len(raw) != len(line) {
		return
	}

	rest := source.Place{File: s.problem.Place.File, Span: s.problem.Place.Span}
	rest.Span.Start += at + 1
	text := syntax.Trim(s.textAt(rest))
	s.offerReplace(diag.Say("Make the rest of the line a comment"), rest, " # "+text)
	s.offerReplace(diag.Say("Remove the rest of the line"), rest, "")
}

// fixUnrecognizedLine offers to correct a typing error in an invalid line, or else to turn the line into a comment or
// to remove it.
func fixUnrecognizedLine(s *fixSearch) {
	fixFromParser(s)

	if len(s.fixes) > 0 || s.problem.Place.IsZero() {
		return
	}

	line := syntax.Trim(s.textAt(s.problem.Place))
	if strings.Trim(line, "}; ") == "" {
		s.offerRemoveLines(diag.Say("Remove the bracket"), s.problem.Place)
		return
	}

	s.offerMissingColon(line)

	start := source.Place{
		File: s.problem.Place.File,
		Span: source.Span{Start: s.problem.Place.Span.Start, End: s.problem.Place.Span.Start},
	}

	s.offerReplace(diag.Say("Make the line a comment"), start, "# ")
	s.offerRemoveLines(diag.Say("Remove the line"), s.problem.Place)
}

// offerMissingColon offers to correct "name = value;" or "name value;" inside a block.
func (s *fixSearch) offerMissingColon(line string) {
	if s.problem.Code == diag.PUnrecognizedBlock {
		return
	}

	n := strings.IndexAny(line, " \t=")
	if n <= 0 {
		return
	}

	value := strings.TrimLeft(line[n:], " \t")
	plain := !strings.HasPrefix(value, "=")
	value = strings.TrimLeft(strings.TrimPrefix(value, "="), " \t")

	name := line[:n]
	if plain && isKnownProperty(name+"s") {
		name += "s" // the user wrote "import Type.variable;"
	}

	if !strings.HasSuffix(value, ";") || strings.Contains(value, "{") || (plain && !isKnownProperty(name)) {
		return
	}

	if s.problem.Code == diag.PInvalidProperty && !isKnownProperty(name) && model.IsID(name) {
		export := "exports: " + name + " = " + value
		s.offerReplace(diag.Say("Write %s", export), s.problem.Place, export)
		return
	}

	s.offerReplace(diag.Say("Write it as a property"), s.problem.Place, name+": "+value)
}

// isKnownProperty reports whether a word names a property of some block.
func isKnownProperty(word string) bool {
	for _, names := range propertyNames {
		for _, name := range names {
			if name == word {
				return true
			}
		}
	}

	return false
}

// propertyNames are the properties of each kind of block.
var propertyNames = map[syntax.Kind][]string{
	syntax.Component: {"installer", "children", "exports", "imports", "facets", "extends"},
	syntax.Facet:     {"children", "exports", "extends"},
	syntax.Instance:  {"name", "count", "channels", "instance-data", "instance-state"},
}

// fixMixedFile offers to move the instances of a file that mixes both languages to another file.
func fixMixedFile(s *fixSearch) {
	f := s.Result.Files[s.problem.Place.File]
	if f == nil || f.Tree == nil || !strings.HasPrefix(f.Name, projectPath(s.Result, "graph")+"/") {
		return
	}

	entry := s.Result.App.Descriptor.InstanceEntry
	var edits []source.Edit
	if entry == "" && s.Result.Descriptor != nil {
		entry = "model.instances"
		at := source.Place{File: s.descriptorFile()}
		edits = append(edits, source.Edit{Place: at, With: load.KeyInstanceEntry + " = " + entry + "\n"})
	}

	if entry == "" {
		return
	}

	var moved strings.Builder
	for at, chunk := range f.Tree.Chunks() {
		if chunk.Item().Kind() == syntax.Instance {
			span := source.Span{Start: at, End: at + len(chunk.Text())}
			edits = append(edits, source.Edit{Place: source.Place{File: f.Name, Span: span}})
			moved.WriteString(chunk.Text())
		}
	}

	if file, more, ok := s.appendToFile(projectPath(s.Result, "instances", entry), moved.String()); ok {
		title := diag.Say("Move the instances to %s", entry)
		s.fixes = append(s.fixes, diag.Fix{Title: title, Edits: append(edits, more...), Files: file})
	}
}

// appendToFile returns the new file or the edits that add text at the end of a file. It returns false if the last block
// of the file is not closed.
func (s *fixSearch) appendToFile(name, text string) ([]source.File, []source.Edit, bool) {
	f := s.Result.Files[name]
	if f == nil {
		return []source.File{{Name: name, Text: text}}, nil, !s.exists(name)
	}
	if f.Tree == nil {
		return nil, nil, false
	}

	if _, last := f.Tree.ChunkAt(len(f.Text)); last != nil && last.Item().Opens() && last.Item().Close().Len() == 0 {
		return nil, nil, false
	}

	end := source.Place{File: name, Span: source.Span{Start: len(f.Text), End: len(f.Text)}}
	return nil, []source.Edit{{Place: end, With: blockSeparator(f.Text) + strings.TrimLeft(text, "\r\n")}}, true
}

// blockSeparator returns the text between the end of a text and a new block: a line ending if necessary, then a blank
// line.
func blockSeparator(text string) string {
	last, some := lineBefore(text, len(text))
	end := syntax.LineEnd(text)
	with := ""
	if some && !isBlank(last.Of(text)) {
		with = end
		if !strings.HasSuffix(text, "\n") {
			with += end
		}
	}

	return with
}
