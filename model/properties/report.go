package properties

import (
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
)

// Report collects the findings of one file.
type Report struct {
	// Name is the path of the file.
	Name string
	File *File
	// Problems are the findings, with their ranges set. A pointer that a method returns is valid until the next finding
	// is added.
	Problems []diag.Problem

	lenient bool
	lines   *source.Lines // nil until the first finding
}

// NewReport returns a report without findings.
func NewReport(name string, f *File) *Report { return &Report{Name: name, File: f} }

func detail(kind diag.DetailKind, text string) diag.Detail {
	return diag.Detail{Kind: kind, Text: text}
}

func (r *Report) place(at source.Span) (source.Place, source.Range) {
	if r.lines == nil {
		r.lines = source.NewLines(r.File.text)
	}
	return source.Place{File: r.Name, Span: at}, r.lines.Range(at)
}

// Add adds a finding.
func (r *Report) Add(code diag.Code, at source.Span, details ...diag.Detail) *diag.Problem {
	p := diag.Problem{Code: code, Details: details}
	p.Place, p.Range = r.place(at)

	if r.lenient {
		Soften(&p)
	}

	r.Problems = append(r.Problems, p)
	return &r.Problems[len(r.Problems)-1]
}

// Soften changes a severe finding into a warning, in place.
func Soften(p *diag.Problem) {
	if p.Level() == diag.Severe {
		p.Set = diag.SetTo(diag.Warning)
	}
}

// Refuse reports an invalid value.
func (r *Report) Refuse(e Entry, reason diag.Phrase) *diag.Problem {
	p := r.Add(diag.XPropertyValue, e.ValueSpan, detail(diag.KindName, e.Key))
	p.Reason = reason
	return p
}

// Missing reports a key that the file needs.
func (r *Report) Missing(key string) *diag.Problem {
	e, _ := r.File.Find(key)
	return r.Add(diag.XPropertyMissing, e.KeySpan, detail(diag.KindName, key))
}

// Note adds an explanation to a finding.
func (r *Report) Note(p *diag.Problem, text diag.Phrase) {
	p.Related = append(p.Related, diag.Related{Place: p.Place, Range: p.Range, Message: text, Exact: true})
}

// Suggest adds to a finding the names that the word at its place probably stands for. Editors offer each name as a fix,
// and apply a single one without asking.
func (r *Report) Suggest(p *diag.Problem, word string, names []string) {
	if len(names) > 0 {
		r.Note(p, diag.DidYouMean(names))
	}

	if len(names) == 1 {
		with := strings.ReplaceAll(names[0], " ", `\ `)
		p.Fixes = singleFix(diag.Say("Replace %s by %s", word, names[0]), source.Edit{Place: p.Place, With: with})
	}
}

// Mention is like Suggest, but for names that cannot simply replace the text at the place of the finding.
func (r *Report) Mention(p *diag.Problem, names []string) {
	if len(names) > 0 {
		r.Note(p, diag.Say("the nearest name is %s", strings.Join(names, ", ")))
	}
}

func singleFix(title diag.Phrase, edits ...source.Edit) []diag.Fix {
	return []diag.Fix{{Title: title, Edits: edits}}
}

// Repeated reports the lines that a later one with the same key overrides.
func (r *Report) Repeated() {
	last := r.File.lastEntryByKey()
	for _, l := range r.File.Lines {
		if l.Kind == Property && last[l.Entry.Key].KeySpan != l.Entry.KeySpan {
			r.reportOverridden(l, last[l.Entry.Key])
		}
	}
}

func (f *File) lastEntryByKey() map[string]Entry {
	last := make(map[string]Entry, len(f.Entries))
	for _, e := range f.Entries {
		last[e.Key] = e
	}
	return last
}

// reportOverridden reports a line that the entry winner overrides, with a fix that removes the line.
func (r *Report) reportOverridden(l Line, winner Entry) *diag.Problem {
	p := r.Add(diag.XPropertyRepeated, l.Entry.KeySpan, detail(diag.KindName, l.Entry.Key))
	used := diag.Related{Message: diag.Say("this one is used")}
	used.Place, used.Range = r.place(winner.KeySpan)
	p.Related = []diag.Related{used}
	p.Fixes = singleFix(diag.Say("Remove this line"), source.Edit{Place: source.Place{File: r.Name, Span: l.Span}})

	return p
}

// Punctuation reports a comment after a value, or quotes around it. Both are part of the value in a properties file,
// unlike in most other files. A backslash before the character marks it as intended. The finding does not contain the
// value, which may be a password. It is only a warning for prose and for texts such as #1 and #fff. Punctuation returns
// nil if it finds nothing.
func (r *Report) Punctuation(e Entry, prose bool) (p *diag.Problem) {
	written := e.ValueSpan.Of(r.File.text)
	start := e.ValueSpan.Start
	edit := func(from, to int, with string) source.Edit {
		return source.Edit{Place: source.Place{File: r.Name, Span: source.Span{Start: from, End: to}}, With: with}
	}
	if at := commentOffset(written); at >= 0 {
		p = r.Add(diag.XPropertyComment, source.Span{
			Start: start + at,
			End:   e.ValueSpan.End,
		}, detail(diag.KindName, e.Key))

		prose = prose || isNumberOrColour(written[at+1:])

		if comment := written[at:]; !strings.ContainsAny(comment, "\r\n") {
			end := start + len(strings.TrimRightFunc(written[:at], unicode.IsSpace))
			p.Fixes = singleFix(diag.Say("Move the comment above the line"),
				edit(e.KeySpan.Start, e.KeySpan.Start, comment+lineEnd(r.File.text)), edit(end, e.ValueSpan.End, ""))
		}
	} else if open, shut := quoteLengths(written); open > 0 {
		p = r.Add(diag.XPropertyQuotes, e.ValueSpan, detail(diag.KindName, e.Key))
		end := e.ValueSpan.End
		p.Fixes = singleFix(diag.Say("Remove the quotes"), edit(start, start+open, ""), edit(end-shut, end, ""))
	}

	if p != nil && prose {
		Soften(p)
	}

	return p
}

// commentOffset returns the offset of the # that seems to start a comment in a value, or -1 if there is none. A value
// can start with one, as in #ff0000, and a reference such as ${exec:...} can contain one.
func commentOffset(written string) int {
	if strings.HasPrefix(written, "# ") {
		return 0
	}

	blank := false
	reference := false
	for at, c := range written {
		switch {
		case c == '#' && blank && !reference:
			return at
		case c == '$' && strings.HasPrefix(written[at:], "${"):
			reference = true
		case c == '}':
			reference = false
		}
		blank = unicode.IsSpace(c)
	}

	return -1
}

// isNumberOrColour reports whether the text after a # starts like a number or a colour, as in #1 or #ff0000.
func isNumberOrColour(text string) bool {
	word, _, _ := strings.Cut(text, " ")
	isColour := (len(word) == 3 || len(word) == 6) && strings.Trim(word, "0123456789abcdefABCDEF") == ""
	return isColour || (word != "" && '0' <= word[0] && word[0] <= '9')
}

const quotes = "\"'“”„‘’«»"

// quoteLengths returns the lengths of the quotes around a value, or 0 if it has none, or has more of them inside.
func quoteLengths(written string) (openLen, closeLen int) {
	first, openLen := utf8.DecodeRuneInString(written)
	last, closeLen := utf8.DecodeLastRuneInString(written[openLen:])
	if !strings.ContainsRune(quotes, first) || !strings.ContainsRune(quotes, last) ||
		strings.ContainsRune(written[openLen:len(written)-closeLen], first) {
		return 0, 0
	}

	return openLen, closeLen
}

// Escape returns a line of a file with escape sequences for the characters of its value that Punctuation or Suspicious
// would report.
func Escape(line string) string {
	f := Parse(line)
	if len(f.Entries) != 1 {
		return line
	}

	at := f.Entries[0].ValueSpan
	value := escapeSuspicious(strings.ReplaceAll(at.Of(line), "#", `\#`))
	if open, _ := quoteLengths(value); open > 0 {
		value = `\` + value
	}

	return line[:at.Start] + value + line[at.End:]
}

// maxErrors is the number of findings that the text of an error contains.
const maxErrors = 10

// Err returns an error with a line for each severe finding, or nil if there is none.
func Err(problems []diag.Problem) error {
	var severe findingsError
	for _, p := range problems {
		if p.Level() == diag.Severe {
			severe = append(severe, p)
		}
	}

	if severe == nil {
		return nil
	}

	return &severe
}

// findingsError is the error that Err returns.
type findingsError []diag.Problem

// Error returns the findings in English, one on each line.
func (f *findingsError) Error() string { return f.textIn(diag.English) }

// Words returns the text of the error in a form that can be translated.
func (f *findingsError) Words() i18n.Text { return diag.Translatable(f.textIn) }

// textIn returns a line for each of the first maxErrors findings, in the given language.
func (f *findingsError) textIn(lang diag.Language) string {
	var lines []string
	for _, p := range (*f)[:min(len(*f), maxErrors)] {
		line := fmt.Sprintf("%s:%d: %s", p.Place.File, p.Range.Start.Line, p.Message(lang))
		for _, r := range p.Related {
			if r.Exact {
				line += " (" + r.Message.In(lang) + ")"
			}
		}
		lines = append(lines, line)
	}

	if more := len(*f) - maxErrors; more > 0 {
		lines = append(lines, diag.Say("and %s more; roboconf check shows them", fmt.Sprint(more)).In(lang))
	}

	return strings.Join(lines, "\n")
}

// Message returns the text of any error. If the error wraps or joins errors from Err, their findings are worded in
// lang.
func Message(err error, lang diag.Language) string {
	text := err.Error()
	parts := []error{errors.Unwrap(err)}
	switch e := err.(type) {
	case *findingsError:
		return e.textIn(lang)
	case interface{ Unwrap() []error }:
		parts = e.Unwrap()
	}

	for _, part := range parts {
		if part != nil {
			text = strings.Replace(text, part.Error(), Message(part, lang), 1)
		}
	}

	return text
}
