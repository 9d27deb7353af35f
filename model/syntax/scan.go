package syntax

import (
	"strings"

	"github.com/roboconf/workbench/model/diag"
)

// closingLine is the kind of a line that closes a block. Such a line is not a node of its own.
const closingLine Kind = 255

// flag is a property of a line that its offsets do not show.
type flag uint8

const (
	// flagSemicolon means that a property or an import has a semicolon.
	flagSemicolon flag = 1 << iota
	// flagNoBracket means that a header has no bracket.
	flagNoBracket
	// flagClosedOnHeader means that the text after the bracket of a header ends with } (DSL-31.2).
	flagClosedOnHeader
	// flagClosed means that a block has a closing line.
	flagClosed
	// flagCutShort means that a header has text after its bracket (DSL-31.2).
	flagCutShort
)

// lineShape is the structure of one line. Offsets are relative to the line.
type lineShape struct {
	kind      Kind
	flags     flag
	head      int // first non-blank character
	tail      int // end of the line without its comment, trimmed
	name, end int // the name, as Node.Name says
	faults    [2]diag.Code
}

func (s *lineShape) addFault(code diag.Code) {
	if s.faults[0] == "" {
		s.faults[0] = code
		return
	}
	s.faults[1] = code
}

// markBad marks the line as one that cannot be parsed.
func (s *lineShape) markBad(code diag.Code) {
	s.kind = Bad
	s.name = s.tail
	s.end = s.tail
	s.addFault(code)
}

// scanTrivia returns true for a blank line or a comment line, and records its kind in s. For any other line, it records
// the trimmed range.
func scanTrivia(line string, s *lineShape) bool {
	*s = lineShape{}
	s.head, s.tail = trim(line, 0, len(line))
	switch {
	case s.head == s.tail:
		s.kind = Blank
	case line[s.head] == '#':
		s.kind = Comment
		s.tail = s.head
	default:
		return false
	}

	s.name = s.head
	s.end = s.head
	return true
}

// scanTop recognises a line at top level.
func scanTop(line string, s *lineShape) {
	if scanTrivia(line, s) {
		return
	}

	s.dropComment(line)
	kind, after := matchKeyword(line[s.head:s.tail])
	if after < 0 {
		kind = Component
		after = 0
	}

	if kind == Import {
		s.scanImport(line, s.head+after)
		return
	}

	if !s.scanHeader(line, kind, s.head+after) {
		s.markBad(diag.PUnrecognizedBlock)
	}
}

// scanInside recognises a line in a block of the given kind.
func scanInside(line string, owner Kind, s *lineShape) {
	if scanTrivia(line, s) {
		return
	}

	switch line[s.head] {
	case '}':
		s.scanClosingLine(line)
		return
	case 'i', 'I':
		if s.scanNestedHeader(line) {
			return
		}
	}

	if s.scanProperty(line, owner) {
		return
	}

	s.dropComment(line)

	if owner == Instance {
		s.markBad(diag.PInvalidPropertyOrInstance)
		return
	}

	s.markBad(diag.PInvalidProperty)
}

// dropComment cuts the line at its first #.
func (s *lineShape) dropComment(line string) {
	if h := strings.IndexByte(line[s.head:s.tail], '#'); h >= 0 {
		s.tail = trimRight(line, s.head, s.head+h)
	}
}

// IsKeyword reports whether a name is a word that starts a block or an import, in any letter case (DSL-22).
func IsKeyword(name string) bool {
	switch strings.ToLower(name) {
	case "facet", "import", "instance", "instanceof":
		return true
	}
	return false
}

// matchKeyword returns the kind for the first words of a trimmed text, and the offset after them, or -1 if there is no
// keyword. A keyword needs white space after it, or the end of the text (DSL-22).
func matchKeyword(s string) (Kind, int) {
	switch s[0] {
	case 'i', 'I':
		if after := matchWord(s, 0, "import"); after > 0 {
			return Import, after
		}
		return Instance, matchInstanceOf(s)
	case 'f', 'F':
		return Facet, matchWord(s, 0, "facet")
	}

	return Component, -1
}

// matchInstanceOf parses "instance of" with any blanks between the words (DSL-21), and the legacy "instanceof".
func matchInstanceOf(s string) int {
	if after := matchWord(s, 0, "instanceof"); after > 0 {
		return after
	}

	at := matchWord(s, 0, "instance")
	if at < 0 {
		return -1
	}

	for at < len(s) && isSpace(s[at]) {
		at++
	}

	return matchWord(s, at, "of")
}

// matchWord returns the offset after a whole word at an offset, -1 if it is not there.
func matchWord(s string, at int, w string) int {
	if !hasPrefixFold(s[at:], w) {
		return -1
	}

	at += len(w)
	if at < len(s) && !isSpace(s[at]) {
		return -1
	}

	return at
}

// scanImport parses the text after the word import (rule 3).
func (s *lineShape) scanImport(line string, at int) {
	if at == s.tail {
		s.markBad(diag.PUnrecognizedBlock)
		return
	}

	s.kind = Import
	end := s.tail
	if n := strings.IndexByte(line[at:s.tail], ';'); n >= 0 {
		end = at + n
		s.flags |= flagSemicolon
		if end+1 < s.tail {
			s.addFault(diag.POneBlockPerLine)
		}
	} else {
		s.addFault(diag.PImportEndsWithSemiColon)
	}

	s.name, s.end = trim(line, at, end)
}

// scanHeader parses the text after the keyword of a header. It returns false if the line is not a header.
func (s *lineShape) scanHeader(line string, kind Kind, at int) bool {
	text := line[at:s.tail]
	b := strings.IndexByte(text, '{')
	if b < 0 {
		s.name, s.end = trim(line, at, s.tail)
		if s.name < s.end && !IsID(line[s.name:s.end]) {
			return false
		}

		s.kind = kind
		s.flags |= flagNoBracket
		s.addFault(diag.POCBracketMissing)
		return true
	}

	s.kind = kind
	s.name, s.end = trim(line, at, at+b)

	if rest := text[b+1:]; strings.Trim(rest, "{") != "" {
		s.flags |= flagCutShort
		if rest[len(rest)-1] == '}' {
			s.flags |= flagClosedOnHeader
		}
		s.addFault(diag.POCBracketExtraCharacters)
	}

	return true
}

// scanNestedHeader parses the header of an instance inside a block.
func (s *lineShape) scanNestedHeader(line string) bool {
	cut := *s
	cut.dropComment(line)

	after := matchInstanceOf(line[cut.head:cut.tail])
	if after < 0 || !cut.scanHeader(line, Instance, cut.head+after) {
		return false
	}

	*s = cut
	return true
}

// scanClosingLine parses a line that starts with a closing bracket.
func (s *lineShape) scanClosingLine(line string) {
	s.dropComment(line)
	s.kind = closingLine
	s.name = s.head
	s.end = s.head + 1

	if s.tail > s.head+1 {
		s.addFault(diag.PCCBracketExtraCharacters)
	}
}

// scanProperty parses a line name: value; (rule 5). Colons without a name before them are part of the text before the
// property.
func (s *lineShape) scanProperty(line string, owner Kind) bool {
	for from := s.head; ; {
		colon := strings.IndexByte(line[from:s.tail], ':')
		if colon < 0 {
			return false
		}

		colon += from
		if strings.IndexByte(line[from:colon], '#') >= 0 {
			return false
		}

		end := colon
		for end > from && isSpace(line[end-1]) {
			end--
		}

		start := end
		for start > from && !isSpace(line[start-1]) {
			start--
		}

		if start < end {
			s.kind = Property
			s.name = start
			s.end = end
			s.scanValue(line, colon+1, quotingOf(owner, line[start:end]))
			return true
		}

		from = colon + 1
	}
}

// scanValue finds the end of the value of a property, and errors of its semicolons.
func (s *lineShape) scanValue(line string, at int, q quoting) {
	text := line[at:s.tail]
	s.tail = trimRight(line, at, at+commentStart(text, q))

	value := line[at:s.tail]
	if strings.HasSuffix(value, ";") {
		s.flags |= flagSemicolon
		value = value[:len(value)-1]
	} else {
		s.addFault(diag.PPropertyEndsWithSemiColon)
	}

	if strings.IndexByte(value, ';') >= 0 && strings.IndexByte(withoutQuoted(value), ';') >= 0 {
		s.addFault(diag.POneBlockPerLine)
	}
}

// quoting defines where double quotes have a meaning (DSL-18).
type quoting uint8

const (
	quotesArePlain quoting = iota
	quotesAnywhere         // exports
	quotesAround           // the whole value of an override
)

func quotingOf(owner Kind, name string) quoting {
	switch {
	case owner != Instance && name == "exports":
		return quotesAnywhere
	case owner != Instance:
		return quotesArePlain
	case IsInstanceProperty(name):
		return quotesArePlain
	}

	return quotesAround
}

// IsInstanceProperty reports whether a property of an instance has a fixed meaning, and is not an override.
func IsInstanceProperty(name string) bool {
	switch name {
	case "name", "count", "channels", "instance-data", "instance-state":
		return true
	}
	return IsData(name)
}

// IsData reports whether the name of an instance's property is data.something, in any case (DSL-20).
func IsData(name string) bool { return hasPrefixFold(name, "data.") }

// commentStart returns the offset of the # that starts a comment in a value, or the length of the value. A # in closed
// quotes is text, if quotes have a meaning there (DSL-16).
func commentStart(value string, q quoting) int {
	hash := strings.IndexByte(value, '#')
	if hash < 0 {
		return len(value)
	}

	if q == quotesArePlain {
		return hash
	}
	if q == quotesAround && !strings.HasPrefix(value[trimLeft(value):], `"`) {
		return hash
	}

	for at := 0; ; {
		open := strings.IndexByte(value[at:], '"')
		if open < 0 || at+open > hash {
			return hash
		}

		shut := strings.IndexByte(value[at+open+1:], '"')
		if shut < 0 {
			return hash
		}

		at += open + shut + 2
		if hash < at {
			if n := strings.IndexByte(value[at:], '#'); n >= 0 {
				hash = at + n
			} else {
				return len(value)
			}
		}

		if q == quotesAround {
			return hash
		}
	}
}

func trimLeft(s string) int {
	start, _ := trim(s, 0, len(s))
	return start
}

// withoutQuoted removes the parts between double quotes.
func withoutQuoted(s string) string {
	var b strings.Builder
	for {
		open := strings.IndexByte(s, '"')
		if open < 0 {
			break
		}

		shut := strings.IndexByte(s[open+1:], '"')
		if shut < 0 {
			break
		}

		b.WriteString(s[:open])
		s = s[open+shut+2:]
	}

	b.WriteString(s)
	return b.String()
}
