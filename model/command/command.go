// Package command parses the scripts that administer an application.
package command

import (
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/model/tint"
)

// File is a parsed script, valid or not. It is immutable.
type File struct {
	// Name is the name of the file; Command is the name with which it is run (MOD-15).
	Name, Command string
	// Problems are the problems that can be found in the text alone. Run finds the others.
	Problems []diag.Problem

	written string
	// source is the original text, with the same offsets as written.
	source string
	lines  []logicalLine
	// continuations are the spans of the backslashes that continue a line.
	continuations []source.Span
}

// logicalLine is a line joined with its continuation lines, trimmed and without its comment (CMD-2, CMD-3, CMD-4).
type logicalLine struct {
	mappedText
	// first is the first physical line, trimmed (CMD-5).
	first source.Span
	// whole covers all physical lines, without the last line end.
	whole source.Span
	// comment starts at the # sign. It is empty if the line has no comment.
	comment source.Span
}

// Tokens returns the coloured pieces of the script. Joined, they are its text.
func (f *File) Tokens() []syntax.Token {
	c := tint.New(f.written)
	for _, s := range f.continuations {
		c.Paint(s, syntax.ClassPunct)
	}

	for _, l := range f.lines {
		c.Paint(l.comment, syntax.ClassComment)
		if l.s != "" {
			f.colourLine(c, l)
		}
	}

	return c.Tokens()
}

// Text returns the text of the script, byte for byte.
func (f *File) Text() string { return f.written }

func (f *File) place(s source.Span) source.Place { return source.Place{File: f.Name, Span: s} }

// Parse parses a script. It returns a script for any text.
func Parse(name, command, src string) *File {
	f := &File{Name: name, Command: command, written: src, source: textfile.Script(src)}
	at := 0
	src = f.source
	if strings.HasPrefix(src, "\uFEFF") {
		at = len("\uFEFF")
	}

	for at < len(src) {
		at = f.parseLine(at)
	}

	return f
}

// parseLine parses the logical line that starts at an offset and returns its end.
func (f *File) parseLine(start int) int {
	length := len(f.source) - start
	if n := strings.IndexByte(f.source[start:], '\n'); n >= 0 {
		length = n
	}

	bytes := make([]byte, 0, length)
	from := make([]source.Span, 0, length)
	take := func(c byte, end int) int {
		bytes = append(bytes, c)
		from = append(from, source.Span{Start: end - 1, End: end})
		return end
	}

	comment := -1
	at := start
	for at < len(f.source) && f.source[at] != '\n' {
		if next := f.skipContinuation(at); next > at {
			at = next
			continue
		}

		switch c := f.source[at]; {
		case comment >= 0, c == '\r': // a CR is part of a line end, or ignored
			at++
		case c == '#':
			comment = at
			at++
		case strings.HasPrefix(f.source[at:], `\#`):
			span := source.Span{Start: at, End: at + 2}
			f.Problems = append(f.Problems, diag.Problem{Code: diag.XCmdHashEscape, Place: f.place(span)})
			at = take('#', at+2)
		default:
			at = take(c, at+1)
		}
	}

	joined := string(bytes)
	l := logicalLine{
		mappedText: mappedText{joined, joined, from, at}.trim(),
		first:      f.physicalLine(start),
		whole:      source.Span{Start: start, End: at},
		comment:    source.Span{Start: at, End: at},
	}

	if comment >= 0 {
		l.comment.Start = comment
	}

	f.lines = append(f.lines, l)
	return min(at+1, len(f.source))
}

// skipContinuation records a backslash at the end of a line and returns the offset where the text continues (CMD-2). It
// returns at if there is no such backslash. Blanks after the backslash are tolerated (DEV-29).
func (f *File) skipContinuation(at int) int {
	if f.source[at] != '\\' {
		return at
	}

	next := f.offsetAfterBackslash(at)
	if next == at {
		return at
	}

	end := at + 1 + strings.IndexByte(f.source[at+1:], '\n')
	f.continuations = append(f.continuations, source.Span{Start: at, End: at + 1})

	blanks := source.Span{Start: at + 1, End: end}
	if f.source[end-1] == '\r' {
		blanks.End--
	}

	if blanks.Len() > 0 {
		p := diag.Problem{Code: diag.XTrailingBlanks, Place: f.place(blanks)}
		p.Fixes = []diag.Fix{{Title: diag.Say("Remove the blanks"), Edits: []source.Edit{{Place: p.Place}}}}
		f.Problems = append(f.Problems, p)
	}

	return next
}

// offsetAfterBackslash returns the offset where the text continues after the backslash at the given offset. It returns
// at if the backslash does not end a line.
func (f *File) offsetAfterBackslash(at int) int {
	end := at + 1
	for end < len(f.source) && f.source[end] != '\n' && isBlank(f.source[end]) {
		end++
	}

	if end == len(f.source) || f.source[end] != '\n' {
		return at
	}

	for end < len(f.source) && isBlank(f.source[end]) {
		end++
	}

	return end
}

// physicalLine returns the line of the file that starts at an offset, trimmed.
func (f *File) physicalLine(start int) source.Span {
	end := len(f.source)
	if n := strings.IndexByte(f.source[start:], '\n'); n >= 0 {
		end = start + n
	}

	for start < end && isBlank(f.source[start]) {
		start++
	}

	for end > start && isBlank(f.source[end-1]) {
		end--
	}

	return source.Span{Start: start, End: end}
}

// colourLine colours a line as it is written, without replacing its variables.
func (f *File) colourLine(c *tint.Canvas, l logicalLine) {
	in, _, known := parseInstruction(l.mappedText)
	if !known {
		if !strings.Contains(l.s, "$(") {
			c.Paint(l.span(), syntax.ClassBad)
		}
		return
	}

	paint := func(class syntax.Class, parts ...Part) {
		for _, p := range parts {
			c.Paint(p.Span, class)
		}
	}

	paint(syntax.ClassName, in.Path, in.Under, in.Name)
	paint(syntax.ClassName, in.Exists...)
	paint(syntax.ClassType, in.Component, in.Command)
	paint(syntax.ClassVariable, in.Variable)
	paint(syntax.ClassValue, in.Target, in.Status, in.Value, in.File, in.length, in.times)

	for _, p := range in.parameters {
		paint(syntax.ClassVariable, p.name)
		paint(syntax.ClassValue, p.value)
	}

	paint(syntax.ClassString, in.Content, in.Message)
	paint(syntax.ClassString, in.To...)

	for _, s := range in.keywords {
		c.Paint(s, syntax.ClassKeyword)
	}

	for _, v := range outermostSpans(l.variableSpans()) {
		c.Paint(l.slice(v.Start, v.End).span(), syntax.ClassVariable)
	}
}
