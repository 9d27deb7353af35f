package syntax

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
)

// Fixes returns the fixes of an error (DIA-51): missing characters are added, text after a bracket moves to its own
// line. Edits have absolute offsets and no file name. There is no fix if it would be a guess that may cause another
// error (DIA-52).
func (t *Tree) Fixes(e Error) []diag.Fix {
	at, c := t.chunkOf(e)
	if c == nil {
		return nil
	}

	var title diag.Phrase
	var edits []source.Edit
	switch span := e.Span; e.Code {
	case diag.PPropertyEndsWithSemiColon, diag.PImportEndsWithSemiColon:
		title, edits = t.fixLineEnd(span)
	case diag.POCBracketMissing:
		title, edits = t.fixMissingBracket(c, at, span)
	case diag.POCBracketExtraCharacters:
		title, edits = t.fixTextAfterOpeningBracket(span)
	case diag.PCCBracketExtraCharacters:
		title, edits = t.fixTextAfterClosingBracket(span)
	case diag.POneBlockPerLine:
		title, edits = t.splitLine(span)
	case diag.PCCBracketMissing:
		title = diag.Say("Close the block")
		edits = t.closeBlocks(c, len(t.text))
	case diag.PInvalidProperty, diag.PInvalidPropertyOrInstance:
		if end := at + len(c.text); span.Start >= end {
			title = diag.Say("Close the block before this one")
			edits = t.closeBlocks(c, end)
		}
	}

	if edits == nil || !t.reducesErrors(at, c, edits) {
		return nil
	}

	return []diag.Fix{{Title: title, Edits: edits}}
}

// chunkOf returns the start offset and the chunk of an error, which is the chunk that contains the error or the chunk
// before it.
func (t *Tree) chunkOf(e Error) (int, *Chunk) {
	at, c := t.ChunkAt(e.Span.Start)
	for range 2 {
		if c != nil && slices.Contains(c.errs, Error{e.Code, e.Span.Shift(-at)}) {
			return at, c
		}
		at, c = t.ChunkAt(at - 1)
	}

	return 0, nil
}

func insertEdits(at int, text string) []source.Edit {
	return []source.Edit{replaceEdit(source.Span{Start: at, End: at}, text)}
}

func replaceEdit(s source.Span, text string) source.Edit {
	return source.Edit{Place: source.Place{Span: s}, With: text}
}

// fixLineEnd returns the fix that completes a property or an import. It adds a semicolon, which replaces a final comma,
// or joins the next lines if the list continues there (DSL-7).
func (t *Tree) fixLineEnd(line source.Span) (diag.Phrase, []source.Edit) {
	if !strings.HasSuffix(line.Of(t.text), ",") {
		return diag.Say("Add the semicolon"), insertEdits(line.End, ";")
	}

	var joints []source.Edit
	for end := line.End; ; {
		start := end + trimLeft(t.text[end:])
		next := t.text[start:]
		if n := strings.IndexByte(next, '\n'); n >= 0 {
			next = next[:n]
		}

		next = Trim(next)
		if next == "" || strings.ContainsAny(next, ":{}#") {
			return diag.Say("Write a semicolon instead of the comma"), []source.Edit{
				replaceEdit(source.Span{Start: line.End - 1, End: line.End}, ";"),
			}
		}

		joints = append(joints, replaceEdit(source.Span{Start: end, End: start}, " "))
		end = start + len(next)

		if strings.HasSuffix(next, ";") {
			return diag.Say("Write the list on one line"), joints
		}
	}
}

// fixMissingBracket adds the bracket of a header. If it is on its own line below, it is removed there. A header that
// was skipped becomes an empty block.
func (t *Tree) fixMissingBracket(c *Chunk, at int, header source.Span) (diag.Phrase, []source.Edit) {
	edits := insertEdits(header.End, " {")

	i := slices.IndexFunc(c.nodes, func(n node) bool {
		return int(n.start)+at <= header.Start && header.Start < int(n.end)+at && int(n.headEnd)+at == header.End
	})
	if i < 0 {
		return diag.Phrase{}, nil
	}

	n := Node{c, i}
	if n.Kind() == Bad {
		return diag.Say("Add the brackets"), insertEdits(header.End,
			" {"+LineEnd(t.text[header.End:])+t.indentAt(header.Start)+"}")
	}

	for child := range n.Children() {
		switch child.Kind() {
		case Blank, Comment:
			continue
		case Bad:
			if child.Head().Of(c.text) == "{" && child.Comment().Len() == 0 {
				edits = append(edits, replaceEdit(child.Span().Shift(at), ""))
			}
		}
		break
	}

	return diag.Say("Add the bracket"), edits
}

// fixTextAfterOpeningBracket moves the text after an opening bracket to the next line, and a closing bracket to the
// line after that.
func (t *Tree) fixTextAfterOpeningBracket(header source.Span) (diag.Phrase, []source.Edit) {
	text := header.Of(t.text)
	indent := t.indentAt(header.Start)
	bracket := strings.IndexByte(text, '{')
	rest := Trim(text[bracket+1:])

	body, closes := strings.CutSuffix(rest, "}")
	end := LineEnd(t.text[header.End:])
	var b strings.Builder
	body = Trim(body)
	if body != "" {
		b.WriteString(end + indent + "\t" + body)
	}
	if closes {
		b.WriteString(end + indent + "}")
	}

	after := source.Span{Start: header.Start + bracket + 1, End: header.End}
	return diag.Say("Move the text to the next line"), []source.Edit{replaceEdit(after, b.String())}
}

// fixTextAfterClosingBracket moves the text after a closing bracket to the next line. A semicolon is removed.
func (t *Tree) fixTextAfterClosingBracket(line source.Span) (diag.Phrase, []source.Edit) {
	after := source.Span{Start: line.Start + 1, End: line.End}
	if rest := Trim(after.Of(t.text)); strings.Trim(rest, ";,") != "" {
		return diag.Say("Move the text to the next line"), []source.Edit{
			replaceEdit(after, LineEnd(t.text[line.End:])+t.indentAt(line.Start)+rest),
		}
	}
	return diag.Say("Remove the text"), []source.Edit{replaceEdit(after, "")}
}

// maxBlocksToClose is the maximum number of open blocks that a fix closes. Each closing line is indented by its depth,
// so the text grows with the square.
const maxBlocksToClose = 100

// closeBlocks returns the edits that close all open blocks of a chunk at an offset. It returns nothing for more than
// maxBlocksToClose.
func (t *Tree) closeBlocks(c *Chunk, at int) []source.Edit {
	depth := 0
	for i := range c.nodes {
		if n := (Node{c, i}); n.Opens() && c.nodes[i].flags&flagClosed == 0 {
			depth++
		}
	}

	if depth > maxBlocksToClose {
		return nil
	}

	end := LineEnd(t.text[t.entries[0].start:])
	var b strings.Builder
	if at > 0 && t.text[at-1] != '\n' {
		b.WriteString(end)
	}

	for depth--; depth >= 0; depth-- {
		b.WriteString(strings.Repeat("\t", depth) + "}" + end)
	}

	return insertEdits(at, b.String())
}

// indentAt returns the indentation of the line with an offset.
func (t *Tree) indentAt(at int) string {
	line := t.text[strings.LastIndexByte(t.text[:at], '\n')+1 : at]
	return line[:trimLeft(line)]
}

// splitLine puts each construct of a line on its own line. Extra semicolons are removed.
func (t *Tree) splitLine(line source.Span) (diag.Phrase, []source.Edit) {
	text := line.Of(t.text)
	at := firstSemicolon(text)
	if at < 0 {
		return diag.Phrase{}, nil
	}

	after := source.Span{Start: line.Start + at + 1, End: line.End}
	var b strings.Builder
	for rest := after.Of(t.text); rest != ""; {
		end := firstSemicolon(rest) + 1
		if end == 0 {
			end = len(rest)
		}

		if piece := Trim(rest[:end]); piece != "" && piece != ";" {
			b.WriteString(LineEnd(t.text[line.End:]) + t.indentAt(line.Start) + piece)
		}

		rest = rest[end:]
	}

	if b.Len() == 0 {
		return diag.Say("Remove the text"), []source.Edit{replaceEdit(after, "")}
	}

	return diag.Say("Move the text to the next line"), []source.Edit{replaceEdit(after, b.String())}
}

// firstSemicolon returns the end of the first construct of a line. Quoted text is skipped (DSL-20).
func firstSemicolon(line string) int {
	for i := 0; i < len(line); i++ {
		switch line[i] {
		case ';':
			return i
		case '"':
			if shut := strings.IndexByte(line[i+1:], '"'); shut >= 0 {
				i += shut + 1
			}
		}
	}

	return -1
}

// reducesErrors reports whether edits improve the chunk of an error and the chunks after it. There must be fewer errors
// than before, and no new error on a valid line.
func (t *Tree) reducesErrors(at int, c *Chunk, edits []source.Edit) bool {
	end := t.Settled(at + len(c.text))
	before := Parse(t.text[at:end])
	after := Parse(withEdits(t.text[at:end], at, edits))
	was := before.errorLinesByCode()
	now := after.errorLinesByCode()

	// The order does not matter, because one additional error is enough.
	for code, lines := range now {
		if len(lines) > len(was[code]) && !allHadErrors(was, lines) {
			return false
		}
	}

	return countErrors(now) < countErrors(was) && !t.wouldMixLanguages(after, edits)
}

// Settled returns an offset after which a change before at cannot affect parsing any more: the end of the next block
// with correct brackets. at is the end of a chunk.
func (t *Tree) Settled(at int) int {
	for i := t.entryAt(at); i < len(t.entries); i++ {
		if c := t.entries[i].chunk; at <= t.entries[i].start {
			at = t.entries[i].start + len(c.text)
			if c.Item().Opens() &&
				!slices.ContainsFunc(c.errs, func(e Error) bool { return stopsHistoricalParser(e.Code) }) {
				break
			}
		}
	}

	return at
}

// withEdits applies sorted edits to a part of the text that starts at an offset.
func withEdits(text string, at int, edits []source.Edit) string {
	for _, e := range slices.Backward(edits) {
		text = text[:e.Place.Span.Start-at] + e.With + text[e.Place.Span.End-at:]
	}
	return text
}

// wouldMixLanguages reports whether edits turn the file into a mixture of both languages, because text after an error
// was ignored before (DEV-7).
func (t *Tree) wouldMixLanguages(part *Tree, edits []source.Edit) bool {
	has := kindsOf(t.entries)
	more := kindsOf(part.entries)
	graph := has[Component] || has[Facet] || more[Component] || more[Facet]
	if !graph || (!has[Instance] && !more[Instance]) {
		return false
	}

	return mixesLanguages(t.Reparse(withEdits(t.text, 0, edits))) && !mixesLanguages(t)
}

func mixesLanguages(t *Tree) bool {
	return slices.ContainsFunc(t.fileErrors(), func(e Error) bool { return e.Code == diag.PInvalidFileType })
}

// errorLinesByCode returns the lines with errors, by code. Errors about the whole file are left out.
func (t *Tree) errorLinesByCode() map[diag.Code][]string {
	found := make(map[diag.Code][]string)
	for _, e := range t.entries {
		for _, err := range e.chunk.errs {
			found[err.Code] = append(found[err.Code], Trim(err.Span.Shift(e.start).Of(t.text)))
		}
	}
	return found
}

// allHadErrors reports whether each line already had an error. Another error on the same line is the same mistake.
func allHadErrors(before map[diag.Code][]string, lines []string) bool {
	return !slices.ContainsFunc(lines, func(line string) bool {
		// The order does not matter, because one match is enough.
		for _, had := range before {
			if slices.Contains(had, line) {
				return false
			}
		}
		return true
	})
}

func countErrors(faults map[diag.Code][]string) (n int) {
	// The order does not matter, because the result is a sum.
	for _, lines := range faults {
		n += len(lines)
	}
	return n
}
