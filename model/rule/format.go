package rule

import (
	"strings"
	"unicode/utf8"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/textfile"
)

// Format formats a rule file: keywords in lower case; attributes, when, then and end on their own lines; events and
// commands below them, indented by a tab, one command on each line. Comments keep their position and their text. A text
// that is not a valid rule does not change, nor does text after the rule. All lines end like the first line that is not
// blank. A byte-order mark is removed.
func Format(text string) string {
	text = replaceOddCharacters(textfile.EndLines(text))
	f := Parse("", text)
	end, whole := f.Find(KeywordEnd)
	for _, p := range f.Problems {
		if p.Code == diag.RuleInvalidSyntax && (!whole || p.Place.Span.Start < end.Span.End) {
			return text
		}
	}

	if scales := f.Rule.Scale != nil; (scales && !f.Loadable()) || (!scales && !whole) {
		return text
	}

	p := printer{source: text, eol: source.LineEnd(text), keepsTail: f.trailingStart >= 0}

	if strings.HasPrefix(text, "\uFEFF\uFEFF") {
		return text
	}

	for _, part := range f.parts {
		if p.keepsTail && part.Span.Start >= end.Span.End {
			break
		}
		p.writePart(part)
	}

	if p.keepsTail {
		p.out.WriteString(text[end.Span.End:])
	} else if !p.endsInOpenComment() {
		p.out.WriteString(p.eol)
	}

	return p.out.String()
}

// replaceOddCharacters replaces the odd characters outside of comments. [textfile.Straighten] does not suit, because it
// knows only the first line of a comment, and only if a blank comes before it.
func replaceOddCharacters(text string) string {
	if textfile.Clean(text) {
		return text
	}

	code := []byte(text)
	for _, comment := range parse("", text, nil).comments {
		for i := comment.Start; i < comment.End; i++ {
			if code[i] != '\n' {
				code[i] = ' '
			}
		}
	}

	var edits []source.Edit
	for _, o := range textfile.Odds(string(code)) {
		at := source.Place{Span: source.Span{Start: o.Start, End: o.End}}
		edits = append(edits, source.Edit{Place: at, With: o.With})
	}

	straight := source.Apply(text, edits)

	if len(edits) > 0 && !utf8.ValidString(text) { // the bytes around a removed character can form another one
		return replaceOddCharacters(straight)
	}

	return straight
}

// printer writes a rule.
type printer struct {
	source string
	eol    string
	out    strings.Builder
	// keepsTail is true if the text after the rule is kept.
	keepsTail bool
	depth     string
	last      *Part // the last written part
}

// writePart writes one part with the separator before it.
func (p *printer) writePart(x Part) {
	switch x.Kind {
	case KeywordWhen, KeywordThen, KeywordEnd:
		p.depth = ""
	}

	p.writeGap(&x)
	text := x.Span.Of(p.source)
	switch {
	case x.Kind == Comment:
		text = trimComment(text)
	case x.text != "":
		text = x.text
	}

	p.out.WriteString(text)

	if words := strings.Fields(text); x.Kind == Command && strings.EqualFold(words[len(words)-1], "end") {
		p.out.WriteString(";") // otherwise it could be read as the end of the rule
	}

	switch x.Kind {
	case KeywordWhen, KeywordThen:
		p.depth = "\t"
	}

	p.last = &x
}

// writeGap writes the separator of two parts: a blank, a line end, or a blank line.
func (p *printer) writeGap(x *Part) {
	if p.last == nil {
		return
	}

	between := p.source[p.last.Span.End:x.Span.Start]
	lines := strings.Count(between, "\n")
	if (lines == 0 && !p.startsNewLine(x)) || (x.Kind == Name && p.last.Kind == KeywordRule) {
		p.out.WriteByte(' ')
		return
	}

	p.out.WriteString(p.eol)

	if lines > 1 && p.last.Kind != KeywordWhen && p.last.Kind != KeywordThen &&
		x.Kind != KeywordThen && x.Kind != KeywordEnd {
		p.out.WriteString(p.eol)
	}

	p.out.WriteString(p.depth)
}

// endsInOpenComment reports whether the text ends inside a comment, so that a line end would be part of it.
func (p *printer) endsInOpenComment() bool {
	if p.last == nil || p.last.Kind != Comment {
		return false
	}
	text := p.last.Span.Of(p.source)
	return strings.HasPrefix(text, "/*") && (len(text) < len("/**/") || !strings.HasSuffix(text, "*/"))
}

// startsNewLine reports whether a part always starts a new line.
func (p *printer) startsNewLine(x *Part) bool {
	switch x.Kind {
	case KeywordRule, Attribute, Unrecognized, KeywordWhen, KeywordThen, Command, KeywordEnd, ScaleLine:
		return true
	case Event, PerInstance:
		return p.last.Kind == KeywordWhen
	}
	return false
}
