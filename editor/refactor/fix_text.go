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
func fromTree(c *fixSearch) {
	if f := c.Result.Files[c.p.Place.File]; len(c.fixes) == 0 && f != nil && f.Tree != nil {
		c.fixes = f.CuresOf(syntax.Error{Code: c.p.Code, Span: c.p.Place.Span})
	}
}

// fixTrailingText handles text after a bracket or a semicolon that cannot move to its own line. It offers to turn the
// text into a comment, or to remove it.
func textAfter(c *fixSearch) {
	fromTree(c)

	if len(c.fixes) > 0 {
		return
	}

	line := c.word(c.p.Place)
	at := strings.IndexByte(line, ';')
	switch c.p.Code {
	case diag.POCBracketExtraCharacters:
		at = strings.IndexByte(line, '{')
	case diag.PCCBracketExtraCharacters:
		at = strings.IndexByte(line, '}')
	}

	raw := c.p.Place.Span.Of(c.text(c.p.Place.File))
	if at < 0 || len(raw) != len(line) {
		return
	}

	rest := source.Place{File: c.p.Place.File, Span: c.p.Place.Span}
	rest.Span.Start += at + 1
	text := syntax.Trim(c.word(rest))
	c.put(diag.Say("Make the rest of the line a comment"), rest, " # "+text)
	c.put(diag.Say("Remove the rest of the line"), rest, "")
}

// fixUnrecognizedLine offers to correct a typing error in an invalid line, or else to turn the line into a comment or
// to remove it.
func unknownLine(c *fixSearch) {
	fromTree(c)

	if len(c.fixes) > 0 || c.p.Place.IsZero() {
		return
	}

	line := syntax.Trim(c.word(c.p.Place))
	if strings.Trim(line, "}; ") == "" {
		c.dropLine(diag.Say("Remove the bracket"), c.p.Place)
		return
	}

	c.colon(line)

	start := source.Place{
		File: c.p.Place.File,
		Span: source.Span{Start: c.p.Place.Span.Start, End: c.p.Place.Span.Start},
	}

	c.put(diag.Say("Make the line a comment"), start, "# ")
	c.dropLine(diag.Say("Remove the line"), c.p.Place)
}

// offerMissingColon offers to correct "name = value;" or "name value;" inside a block.
func (c *fixSearch) colon(line string) {
	if c.p.Code == diag.PUnrecognizedBlock {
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
	if plain && knownProperty(name+"s") {
		name += "s" // the user wrote "import Type.variable;"
	}

	if !strings.HasSuffix(value, ";") || strings.Contains(value, "{") || (plain && !knownProperty(name)) {
		return
	}

	if c.p.Code == diag.PInvalidProperty && !knownProperty(name) && model.IsID(name) {
		export := "exports: " + name + " = " + value
		c.put(diag.Say("Write %s", export), c.p.Place, export)
		return
	}

	c.put(diag.Say("Write it as a property"), c.p.Place, name+": "+value)
}

// knownProperty reports whether a word names a property of some block.
func knownProperty(word string) bool {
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
func mixedFile(c *fixSearch) {
	f := c.Result.Files[c.p.Place.File]
	if f == nil || f.Tree == nil || !strings.HasPrefix(f.Name, inProject(c.Result, "graph")+"/") {
		return
	}

	entry := c.Result.App.Descriptor.InstanceEntry
	var edits []source.Edit
	if entry == "" && c.Result.Descriptor != nil {
		entry = "model.instances"
		at := source.Place{File: c.descriptorFile()}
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

	if file, more, ok := c.appendTo(inProject(c.Result, "instances", entry), moved.String()); ok {
		title := diag.Say("Move the instances to %s", entry)
		c.fixes = append(c.fixes, diag.Fix{Title: title, Edits: append(edits, more...), Files: file})
	}
}

// appendToFile returns the new file or the edits that add text at the end of a file. It returns false if the last block
// of the file is not closed.
func (c *fixSearch) appendTo(name, text string) ([]source.File, []source.Edit, bool) {
	f := c.Result.Files[name]
	if f == nil {
		return []source.File{{Name: name, Text: text}}, nil, !c.exists(name)
	}
	if f.Tree == nil {
		return nil, nil, false
	}

	if _, last := f.Tree.ChunkAt(len(f.Text)); last != nil && last.Item().Opens() && last.Item().Close().Len() == 0 {
		return nil, nil, false
	}

	end := source.Place{File: name, Span: source.Span{Start: len(f.Text), End: len(f.Text)}}
	return nil, []source.Edit{{Place: end, With: gap(f.Text) + strings.TrimLeft(text, "\r\n")}}, true
}

// blockSeparator returns the text between the end of a text and a new block: a line ending if necessary, then a blank
// line.
func gap(text string) string {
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
