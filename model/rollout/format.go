package rollout

import (
	"strings"

	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
	"github.com/roboconf/workbench/model/tint"
)

// Format formats a rollout file: keywords in lower case, one blank between words and before a comment, at most one
// empty line in a row. Invalid lines only lose their indentation. All lines get the line end of the first one.
func Format(text string) string {
	var b strings.Builder
	eol := source.LineEnd(text)
	gap := false
	for r := range scanLines(text) {
		var parts []string
		if p := parse(r.words); p.Valid {
			parts = append(parts, p.formatted())
		} else if len(r.words) > 0 {
			parts = append(parts, spanOf(r.words).Of(text))
		}

		if r.comment.Len() > 0 {
			parts = append(parts, r.comment.Of(text))
		}

		if parts != nil {
			if gap && b.Len() > 0 {
				b.WriteString(eol)
			}
			b.WriteString(strings.Join(parts, " ") + eol)
		}

		gap = parts == nil
	}

	return b.String()
}

// formatted returns the formatted text of the statement. Unlike String, it keeps the units of a duration as written.
func (s Statement) formatted() string {
	var b strings.Builder
	for k, w := range s.Words {
		if k > 0 && w.Text != "," && w.Text != "%" {
			b.WriteByte(' ')
		}
		if w.Role == Keyword {
			w.Text = strings.ToLower(w.Text)
		}
		b.WriteString(w.Text)
	}

	return b.String()
}

// Tokens returns a rollout file in coloured pieces.
func Tokens(text string) []syntax.Token {
	classes := [...]syntax.Class{
		Keyword: syntax.ClassKeyword, TypeName: syntax.ClassType, EventName: syntax.ClassName,
		Number: syntax.ClassValue, Time: syntax.ClassValue,
	}

	c := tint.New(text)
	for r := range scanLines(text) {
		for _, w := range parse(r.words).Words {
			c.Paint(w.Span, classes[w.Role])
			if w.Text == "," {
				c.Paint(w.Span, syntax.ClassPunct)
			}
		}
		c.Paint(r.comment, syntax.ClassComment)
	}

	return c.Tokens()
}
