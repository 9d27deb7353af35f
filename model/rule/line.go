package rule

import (
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/scalar"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// lineReader reads the words of a line with a fixed form. It reports only the first mistake, and reads nothing after
// it.
type lineReader struct {
	*parser
	code diag.Code
	// example shows the form of the line in findings.
	example   string
	remaining []Word
	last      Word
	formatted []string // the words that were read
	failed    bool
}

// newLineReader returns a reader of the words in a span.
func (p *parser) newLineReader(s source.Span, code diag.Code) *lineReader {
	l := &lineReader{parser: p, code: code}
	for w := p.nextWord(s.Start); w.Len() > 0 && w.Start < s.End; w = p.nextWord(w.End) {
		l.remaining = append(l.remaining, Word{sanitizeName(w.Of(p.withoutComments)), w})
	}
	return l
}

// fail reports a mistake. A correction that is not empty is offered as a fix.
func (l *lineReader) fail(w Word, reason diag.Phrase, correction string) {
	if l.failed {
		return
	}

	l.failed = true
	l.remaining = nil
	l.paint(w.Span, syntax.ClassBad)
	found := l.report(l.code, w.Span)
	found.Reason = reason

	if correction != "" {
		edit := source.Edit{Place: found.Place, With: correction}
		found.Fixes = []diag.Fix{{Title: diag.Say("Replace %s by %s", w.Text, correction), Edits: []source.Edit{edit}}}
	}
}

// peek returns a word that is not read yet, in lower case, or "" beyond the end.
func (l *lineReader) peek(i int) string {
	if i >= len(l.remaining) {
		return ""
	}
	return strings.ToLower(l.remaining[i].Text)
}

// wordsBefore returns the number of words before the first of the given keywords, or -1 if none of them follows.
func (l *lineReader) wordsBefore(keywords ...string) int {
	return slices.IndexFunc(l.remaining, func(w Word) bool {
		return slices.Contains(keywords, strings.ToLower(w.Text))
	})
}

// take reads n words, but at least one, and returns them as a single word.
func (l *lineReader) take(n int, class syntax.Class) Word {
	if len(l.remaining) == 0 {
		l.fail(l.last, diag.Say(`it ends too early, after "%s"; its form is "%s"`, l.last.Text, l.example), "")
		return Word{}
	}

	n = min(max(n, 1), len(l.remaining))
	span := source.Span{Start: l.remaining[0].Span.Start, End: l.remaining[n-1].Span.End}
	l.last = Word{strings.Join(wordTexts(l.remaining[:n]), " "), span}
	l.remaining = l.remaining[n:]
	l.formatted = append(l.formatted, l.last.Text)
	l.paint(span, class)

	return l.last
}

func wordTexts(words []Word) []string {
	out := make([]string, len(words))
	for i, w := range words {
		out[i] = w.Text
	}
	return out
}

// formatAs sets how the last word is formatted.
func (l *lineReader) formatAs(text string) {
	if !l.failed {
		l.formatted[len(l.formatted)-1] = text
	}
}

// expect reads a keyword. A misspelling, or one of the words that users write in its place, gets a fix.
func (l *lineReader) expect(keyword string, mistaken ...string) {
	got := l.peek(0)
	w := l.take(1, syntax.ClassKeyword)
	if got != keyword {
		correction := ""
		if slices.Contains(mistaken, got) || (len(keyword) > 3 && closestWord(got, keyword) != "") {
			correction = keyword
		}
		l.fail(w, diag.Say(`expected "%s", not "%s", as in "%s"`, keyword, w.Text, l.example), correction)
	}

	l.formatAs(keyword)
}

// accept reads a keyword if it is the next word.
func (l *lineReader) accept(keyword string) bool {
	if l.peek(0) != keyword {
		return false
	}
	l.expect(keyword)
	return true
}

// closestWord returns the one known word that a wrong one probably stands for, or "" if there is none.
func closestWord(word string, known ...string) string {
	if names := near.Names(word, known); len(names) == 1 {
		return names[0]
	}
	return ""
}

// readName reads a name of n words.
func (l *lineReader) readName(n int, class syntax.Class) Word {
	w := l.take(n, class)
	if strings.IndexAny(w.Text, `"'`) == 0 {
		l.fail(w, diag.Say("write the name %s without quotes", w.Text), strings.Trim(w.Text, `"'`))
	}
	return w
}

// readCount reads a number of instances.
func (l *lineReader) readCount() int {
	w := l.take(1, syntax.ClassValue)
	n, err := strconv.ParseUint(w.Text, 10, 31)
	if err != nil {
		l.fail(w, diag.Say(`expected a whole number of instances, not "%s"`, w.Text), "")
	}

	return int(n)
}

// readNumber reads a value of a quantity.
func (l *lineReader) readNumber() float64 {
	words := 1
	if l.peek(1) == "%" {
		words++
	}

	w := l.take(words, syntax.ClassValue)
	n, err := scalar.Number(w.Text)
	isNumber := func(text string) bool {
		_, err := scalar.Number(text)
		return err == nil
	}

	whole, fraction, comma := strings.Cut(w.Text, ",")
	switch bare := strings.TrimRight(w.Text, " %;,"); {
	case err == nil:
	case isNumber(bare):
		l.fail(w, diag.Say(`write "%s" as a number alone, in the unit of the probe`, w.Text), bare)
	case comma && isNumber(whole+"."+fraction):
		correction := whole + "." + fraction
		if len(fraction) == 3 && whole != "0" { // 1,500 has two meanings
			correction = ""
		}
		l.fail(w, diag.Say(`"%s" has a comma; write numbers like 0.8 or 1500`, w.Text), correction)
	default:
		l.fail(w, diag.Say(`expected a number without a unit, not "%s"`, w.Text), "")
	}

	return n
}

// finishLine reports words after the end of the form. It returns whether the line is valid.
func (l *lineReader) finishLine() bool {
	if len(l.remaining) > 0 {
		w := l.take(len(l.remaining), syntax.ClassBad)
		l.fail(w, diag.Say(`"%s" is not expected here; the form is "%s"`, w.Text, l.example), "")
	}
	return !l.failed
}
