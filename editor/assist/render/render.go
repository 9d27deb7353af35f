// Package render formats the texts of answers in English or French.
package render

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// Named returns a word, followed by a colon and its description.
func Named(lang diag.Language, word string, description i18n.Text) string {
	return locale.In(lang, "%s: %s", Code(word), locale.In(lang, description))
}

// Code formats a name as inline code in Markdown.
func Code(s string) string {
	switch {
	case strings.TrimSpace(s) == "":
		return "`\"" + strings.ReplaceAll(s, "\n", " ") + "\"`"
	case strings.ContainsRune(s, '`'):
		return "`` " + strings.ReplaceAll(s, "\n", " ") + " ``"
	}
	return "`" + strings.ReplaceAll(s, "\n", " ") + "`"
}

// Max is the number of names that List writes out.
const Max = 8

// List formats names as inline code. A long list is cut after Max names.
func List(lang diag.Language, names []string) string {
	var b strings.Builder
	for i, name := range names {
		if i == Max {
			b.WriteString(" " + locale.In(lang, "and %d more", len(names)-i))
			break
		}

		if i > 0 {
			b.WriteString(", ")
		}

		b.WriteString(Code(name))
	}

	return b.String()
}

var markdownEscaper = strings.NewReplacer("\\", "\\\\", "*",
	"\\*", "_", "\\_", "`", "\\`", "<", "\\<", "[", "\\[", "#", "\\#")

// EscapeMarkdown escapes a text that a user wrote, so that Markdown displays it literally.
func EscapeMarkdown(s string) string { return markdownEscaper.Replace(s) }

// Sheet builds a Markdown text paragraph by paragraph.
type Sheet struct {
	parts  []string
	inList bool // the last part is a list
}

// Add adds a paragraph, unless it is empty.
func (s *Sheet) Add(text string) {
	if text != "" {
		s.parts = append(s.parts, text)
		s.inList = false
	}
}

// Item adds an item to a list.
func (s *Sheet) Item(text string) {
	if s.inList {
		s.parts[len(s.parts)-1] += "\n- " + text
		return
	}
	s.parts = append(s.parts, "- "+text)
	s.inList = true
}

// Fact adds a paragraph that begins with a bold label, unless text is empty.
func (s *Sheet) Fact(label, text string) {
	if text != "" {
		s.Add("**" + label + "** " + text)
	}
}

// String returns the Markdown.
func (s *Sheet) String() string { return strings.Join(s.parts, "\n\n") }

// Hover returns the sheet as the hover for a span, or false if the sheet is empty.
func (s *Sheet) Hover(at source.Span) (langquery.Hover, bool) {
	if len(s.parts) == 0 {
		return langquery.Hover{}, false
	}
	return langquery.Hover{Markdown: s.String(), Span: at}, true
}

// Escape escapes a text so that a snippet inserts it literally.
func Escape(s string) string { return strings.NewReplacer(`\`, `\\`, "$", `\$`, "}", `\}`).Replace(s) }

// Plain replaces the tab stops of a snippet by their default texts.
func Plain(snippet string) string {
	var b strings.Builder
	depth := 0
	for i := 0; i < len(snippet); i++ {
		switch c := snippet[i]; {
		case c == '\\' && i+1 < len(snippet):
			i++
			b.WriteByte(snippet[i])
		case c == '$' && i+1 < len(snippet) && snippet[i+1] == '{':
			if n := strings.IndexAny(snippet[i:], ":}"); n >= 0 {
				i += n
				if snippet[i] == ':' {
					depth++
				}
			}
		case c == '$' && i+1 < len(snippet) && '0' <= snippet[i+1] && snippet[i+1] <= '9':
			i++
		case c == '}' && depth > 0:
			depth--
		default:
			b.WriteByte(c)
		}
	}

	return b.String()
}

// Clamp limits an offset to the bounds of a text.
func Clamp(text string, at int) int { return min(max(at, 0), len(text)) }

// Word returns the run of characters around an offset that satisfy a condition.
func Word(text string, at int, accept func(byte) bool) source.Span {
	s := source.Span{Start: at, End: at}
	for s.Start > 0 && accept(text[s.Start-1]) {
		s.Start--
	}

	for s.End < len(text) && accept(text[s.End]) {
		s.End++
	}

	return s
}

// Line returns the line around an offset, without its line end.
func Line(text string, at int) source.Span {
	return Word(text, at, func(c byte) bool { return c != '\n' })
}

// IsBlank reports whether a character separates words.
func IsBlank(c byte) bool { return c == ' ' || ('\t' <= c && c <= '\r') }

// Tokens converts the tokens of a text, leaving out plain tokens. declared reports whether the token at a span is a
// declaration.
func Tokens(tokens []syntax.Token, declared func(source.Span) bool) []langquery.Token {
	out := make([]langquery.Token, 0, len(tokens)/2)
	for _, t := range tokens {
		if t.Class != syntax.ClassPlain && t.Class != syntax.ClassPunct {
			out = append(out, langquery.Token{
				Span:        t.Span,
				Class:       t.Class,
				Declaration: declared != nil && declared(t.Span),
			})
		}
	}

	return out
}

// CommentFolds returns a fold for each run of at least two comment lines. spans lists the comments that stand alone on
// their line, in order.
func CommentFolds(text string, spans []source.Span) (folds []langquery.Fold) {
	for i := 0; i < len(spans); {
		end := i + 1
		for end < len(spans) && strings.Count(text[spans[end-1].End:spans[end].Start], "\n") == 1 {
			end++
		}

		whole := source.Span{Start: spans[i].Start, End: spans[end-1].End}
		if strings.Contains(whole.Of(text), "\n") {
			folds = append(folds, langquery.Fold{Span: whole, Kind: langquery.FoldComment})
		}

		i = end
	}

	return folds
}

// Sorted returns the keys of a set, sorted.
func Sorted(set map[string]bool) (names []string) {
	for name := range set {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}
