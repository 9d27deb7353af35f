package probe

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/textfile"
)

// Format formats a probe file: headers as [EVENT handler event], their content on the lines below, one blank line
// before each section and its comments, the keywords of handlers as in their documentation, separated by one blank.
// Comments, values and lines outside of sections do not change. All lines get the line end of the first one. A
// byte-order mark is removed.
func Format(text string) string {
	text = textfile.Straighten(textfile.EndLines(text))
	if strings.HasPrefix(text, "\uFEFF\uFEFF") {
		return text
	}
	if !strings.HasPrefix(text, "\uFEFF") && strings.HasPrefix(strings.TrimLeft(text, " \t\r\n"), "\uFEFF") {
		return text // at the start of the text this character would be read as a byte-order mark
	}

	p := printer{source: text, eol: source.LineEnd(text), rows: Rows(text), out: make([]byte, 0, len(text)+len(text)/8)}
	for i := range p.rows {
		p.writeRow(i)
	}

	return string(p.out)
}

// printer writes a probe file.
type printer struct {
	source string
	eol    string
	rows   []Row
	out    []byte
	// needsBlankLine is true if an empty line must precede the next line.
	needsBlankLine bool
	// afterHeader is true if only the header of the section has been written.
	afterHeader bool
	// handler is the handler of the current section.
	handler string
}

// writeRow appends the formatted row i to the output, or copies it unchanged if its kind has no format. Consecutive
// blank rows become one. A blank line is added before a section, and dropped after a header.
func (p *printer) writeRow(i int) {
	r := p.rows[i]
	if r.Kind == Blank {
		p.needsBlankLine = true
		return
	}

	if opens := p.startsSection(i); len(p.out) > 0 && ((p.needsBlankLine && !p.afterHeader) || opens) {
		p.out = append(p.out, p.eol...)
	}

	p.needsBlankLine = false
	p.afterHeader = false

	switch r.Kind {
	case Comment:
		p.writeLine(r.Text.Of(p.source))
	case Header:
		p.writeHeader(r)
	case Content:
		p.writeLine(p.formatContent(i, r.Text.Of(p.source)))
	default:
		p.handler = ""
		p.out = append(p.out, r.Whole.Of(p.source)...)
		p.out = append(p.out, '\n')
	}
}

func (p *printer) writeLine(line string) {
	p.out = append(p.out, line...)
	p.out = append(p.out, p.eol...)
}

// startsSection reports whether a section starts at a line: with its header, or with the first comment directly above
// it.
func (p *printer) startsSection(i int) bool {
	if i > 0 && p.rows[i-1].Kind == Comment && p.rows[i].Kind != Blank && p.isDirectlyAboveHeader(i-1) {
		return false
	}
	return p.rows[i].Kind == Header || (p.rows[i].Kind == Comment && p.isDirectlyAboveHeader(i))
}

// isDirectlyAboveHeader reports whether a comment is directly above a header; other comments may be between them.
func (p *printer) isDirectlyAboveHeader(i int) bool {
	for ; i < len(p.rows); i++ {
		if p.rows[i].Kind != Comment {
			return p.rows[i].Kind == Header
		}
	}
	return false
}

// writeHeader writes the header of a section. Text after its bracket goes to the next line, unless it would be read
// differently there.
func (p *printer) writeHeader(r Row) {
	text := r.Text.Of(p.source)
	rest := r.Rest.Of(p.source)
	p.handler = strings.ToLower(r.Handler.Text)

	if strings.Contains(text, "{{") {
		p.handler = ""
		p.writeLine(text)
		return
	}

	words := []string{"[" + strings.ToUpper(r.Event.Text), p.handler, r.Name.Text}
	for _, a := range r.Attributes {
		words = append(words, a.Text)
	}

	header := strings.Join(words, " ") + "]"
	switch {
	case rest == "":
		p.afterHeader = true
		p.writeLine(header)
	case rest[0] == '#' || beginsSection(rest):
		p.writeLine(header + " " + rest)
	default:
		p.writeLine(header)
		p.writeLine(p.applyForm(rest))
	}
}

// formatContent returns a content line of a section in its formatted form. In a query, only the first and the last line
// may have keywords.
func (p *printer) formatContent(i int, text string) string {
	if p.handler == "nagios" && !hasPrefixFold(text, "nagios") && !hasPrefixFold(text, "notify") {
		return text
	}
	return p.applyForm(text)
}

// applyForm returns a content line in the documented form of its handler.
func (p *printer) applyForm(text string) string {
	for _, f := range formsByHandler[p.handler] {
		if line, ok := f.apply(text); ok {
			return line
		}
	}

	if slices.Contains(extensionHandlers, p.handler) || (p.handler == "rest" && strings.Contains(text, " insecure")) {
		return formatCheckLine(text)
	}

	return text
}

// lineForm is the documented form of a line of content: keywords, then values.
type lineForm struct {
	keywords string
	// valueCount is the number of words after the keywords that are separated by one blank. The rest of the line stays
	// as it is.
	valueCount int
	// keyword is a further keyword among those words, at the position keywordIndex.
	keyword      string
	keywordIndex int
}

// formsByHandler are the documented forms of each handler.
var formsByHandler = map[string][]lineForm{
	"file":   {{keywords: "Delete if exists"}, {keywords: "Notify if not exists"}},
	"rest":   {{keywords: "Check", valueCount: 4, keyword: "THAT", keywordIndex: 1}},
	"nagios": {{keywords: "Nagios configuration at", valueCount: 1}, {keywords: "Notify if", valueCount: 2}},
}

// apply returns a line rewritten in this form, or false if the line does not match the form.
func (f lineForm) apply(text string) (string, bool) {
	rest, ok := cutWordsPrefix(text, f.keywords)
	if !ok || rest == "" {
		return "", false
	}

	out := []string{f.keywords}
	for i := range f.valueCount {
		word, more := cutFirstWord(rest)
		if word == "" || word[0] == '"' { // blanks in quotes count
			break
		}

		if f.keyword != "" && i == f.keywordIndex {
			if !strings.EqualFold(word, f.keyword) {
				return "", false
			}
			word = f.keyword
		}

		out = append(out, word)
		rest = more
	}

	if rest != "" {
		out = append(out, rest)
	}

	return strings.Join(out, " "), true
}

// cutFirstWord splits off the first word. A parameter in braces counts as one character.
func cutFirstWord(s string) (word, rest string) {
	end := 0
	for end < len(s) && !isBlank(s[end]) {
		if strings.HasPrefix(s[end:], "{{") {
			if n := strings.Index(s[end:], "}}"); n >= 0 {
				end += n + 2
				continue
			}
		}
		end++
	}

	return s[:end], strings.TrimLeft(s[end:], " \t\n\v\f\r")
}

// formatCheckLine formats the line Check SOURCE THAT EXPRESSION of the handlers that only this tool has.
func formatCheckLine(text string) string {
	rest, ok := cutWordsPrefix(text, "check")
	if !ok || rest == "" {
		return text
	}

	l := line{text: rest, span: source.Span{End: len(rest)}}
	for i, w := range l.fields() {
		if i > 0 && strings.EqualFold(w.Text, "that") {
			return "Check " + strings.TrimRight(rest[:w.Span.Start], " \t\v\f\r") +
				" THAT " + strings.TrimLeft(rest[w.Span.End:], " \t\v\f\r")
		}
	}

	return "Check " + rest
}
