package rule

import (
	"strings"

	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
	"github.com/roboconf/workbench/model/textfile"
)

func isBlank(c byte) bool { return c == ' ' || ('\t' <= c && c <= '\r') }

// sanitizeName replaces invalid UTF-8 in names and removes ignored characters.
func sanitizeName(s string) string { return strings.ToValidUTF8(syntax.Clean(s), "?") }

// wordText returns the text of a word without comments.
func (p *parser) wordText(s source.Span) string { return syntax.Clean(s.Of(p.withoutComments)) }

// blankOutComments replaces comments by blanks (RUL-2). Text in the quotes of the first name is not a comment.
// The commands begin at an offset, which is the end of the text while it is not known.
func (p *parser) blankOutComments(start, commands int) string {
	p.comments = nil
	bare := []byte(p.text)
	for i := range start {
		bare[i] = ' '
	}

	quoted := false
	for i := start; i < len(bare); {
		if end := p.commentEnd(i); end > i && (i < commands || !endsInParameterValue(bare[commands:i])) {
			p.comments = append(p.comments, source.Span{Start: i, End: end})
			for ; i < end; i++ {
				bare[i] = ' '
			}
			continue
		}

		if bare[i] == '"' && !quoted {
			quoted = true
			if n := strings.IndexByte(p.text[i+1:], '"'); n >= 0 {
				i += n + 1
			}
		}

		i++
	}

	return string(bare)
}

// commentEnd returns the end of the comment that starts at an offset, or the same offset if there is none. The line
// break is not part of a line comment.
func (p *parser) commentEnd(i int) int {
	rest := p.text[i:]
	switch {
	case strings.HasPrefix(rest, "/*"):
		if n := strings.Index(rest[2:], "*/"); n >= 0 {
			return i + n + 4
		}
		return len(p.text)
	case strings.HasPrefix(rest, "//"), strings.HasPrefix(rest, "#"):
		if n := strings.IndexByte(rest, '\n'); n >= 0 {
			return i + n
		}
		return len(p.text)
	}

	return i
}

func (p *parser) skipBlanks(i int) int {
	for i < len(p.withoutComments) && isBlank(p.withoutComments[i]) {
		i++
	}
	return i
}

// nextWord returns the next word, empty at the end of the text.
func (p *parser) nextWord(i int) source.Span {
	start := p.skipBlanks(i)
	return source.Span{Start: start, End: textfile.WordEnd(p.withoutComments, start)}
}

// findWord returns the next whole word with a name, ignoring letter case.
func (p *parser) findWord(name string, from int) (source.Span, bool) {
	for s := p.nextWord(from); s.Len() > 0; s = p.nextWord(s.End) {
		if strings.EqualFold(p.wordText(s), name) {
			return s, true
		}
	}
	return source.Span{}, false
}

func (p *parser) lastWord() source.Span {
	end := len(p.withoutComments)
	for end > 0 && isBlank(p.withoutComments[end-1]) {
		end--
	}

	start := end
	for start > 0 && !isBlank(p.withoutComments[start-1]) {
		start--
	}

	return source.Span{Start: start, End: end}
}

// trim removes blanks and comments at both ends.
func (p *parser) trim(start, end int) source.Span {
	for start < end && isBlank(p.withoutComments[start]) {
		start++
	}

	for end > start && isBlank(p.withoutComments[end-1]) {
		end--
	}

	return source.Span{Start: start, End: end}
}

func (p *parser) restOfLine(start int) source.Span {
	end := len(p.withoutComments)
	if n := strings.IndexByte(p.withoutComments[start:], '\n'); n >= 0 {
		end = start + n
	}
	return p.trim(start, end)
}

// textWithoutComments returns the text of a span, with a blank instead of each comment.
func (p *parser) textWithoutComments(s source.Span) string {
	var b strings.Builder
	at := s.Start
	for _, c := range p.commentsWithin(s) {
		if c.End <= s.End {
			b.WriteString(p.text[at:c.Start])
			b.WriteByte(' ')
			at = c.End
		}
	}

	b.WriteString(p.text[at:s.End])
	return sanitizeName(b.String())
}
