// Package probe parses the measures that raise events.
package probe

import (
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/measure"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/model/tint"
)

// Word is a piece of text with its position. The value of a parameter has the position of the line that uses it.
type Word struct {
	Text string
	Span source.Span
}

// Section is one check: its handler, the event that it raises, and the condition.
type Section struct {
	Handler, Event Word
	// Gauge marks a section [VALUE HANDLER NAME], which only measures. Event is then the name of its value.
	Gauge bool
	// Attributes follow the event: every 5s, timeout 2s.
	Attributes []Word
	Content    []Word // one per line
	Header     source.Span
	// Valid reports that the handler exists and accepts the content.
	Valid bool
	// Measure is complete if the section is valid.
	Measure Measure
}

// Events returns the events that the section can raise.
func (s *Section) Events() []string {
	if s.Gauge {
		return nil
	}
	if s.Measure.OnChange {
		return []string{s.Event.Text, s.Event.Text + measure.Cleared}
	}

	return []string{s.Event.Text}
}

// Check returns the section in the form that an agent runs. The result is complete if the section is valid.
func (s *Section) Check() measure.Check {
	return measure.Check{Handler: s.Handler.Text, Event: s.Event.Text, Gauge: s.Gauge, Measure: s.Measure}
}

// File is a parsed probe file, valid or not.
type File struct {
	Name     string
	Sections []Section
	// Problems are the problems of the file alone. Whether rules use its events is checked elsewhere.
	Problems []diag.Problem
	// Used are the parameters that sections mention.
	Used map[string]bool
	// Mentions are the positions of these parameters, braces included; Text is the name.
	Mentions []Word

	canvas *tint.Canvas
}

// Tokens returns the coloured pieces of the file. Joined, they are its text.
func (f *File) Tokens() []syntax.Token { return f.canvas.Tokens() }

// Text returns the text of the file, byte for byte.
func (f *File) Text() string { return f.canvas.Text() }

// Place turns a span of the file into a place.
func (f *File) Place(s source.Span) source.Place { return source.Place{File: f.Name, Span: s} }

// line is a line of the file after its parameters were replaced.
type line struct {
	text string
	// span is the position of the text, or of the whole line if parameters were replaced.
	span source.Span
	// hasParameters is true if parameters were replaced, so that offsets in the text differ from offsets in the file.
	hasParameters bool
}

// word returns a part of the line with its position.
func (l line) word(start, end int) Word {
	w := Word{strings.ToValidUTF8(syntax.Clean(l.text[start:end]), "?"), l.span}
	if !l.hasParameters {
		w.Span = source.Span{Start: l.span.Start + start, End: l.span.Start + end}
	}
	return w
}

func (l line) whole() Word { return l.word(0, len(l.text)) }

// trim removes blanks at both ends.
func (l line) trim() line {
	start := 0
	end := len(l.text)
	for start < end && isBlank(l.text[start]) {
		start++
	}

	for end > start && isBlank(l.text[end-1]) {
		end--
	}

	if !l.hasParameters {
		l.span = source.Span{Start: l.span.Start + start, End: l.span.Start + end}
	}

	l.text = l.text[start:end]
	return l
}

// sliceFrom returns the part of the line after an offset.
func (l line) sliceFrom(start int) line {
	if !l.hasParameters {
		l.span.Start += start
	}
	l.text = l.text[start:]
	return l
}

// fields returns the words of the line.
func (l line) fields() (words []Word) {
	for at := 0; at < len(l.text); {
		for at < len(l.text) && isBlank(l.text[at]) {
			at++
		}

		end := textfile.WordEnd(l.text, at)
		if end > at {
			words = append(words, l.word(at, end))
		}

		at = end
	}

	return words
}

func isBlank(c byte) bool { return c == ' ' || ('\t' <= c && c <= '\r') }

// Parse parses a probe file. parameters come from the parameter file beside it, and are nil if there is none (PRB-15).
// It returns a file for any text.
func Parse(name, text string, parameters map[string]string) *File {
	f := &File{Name: name, Used: make(map[string]bool), canvas: tint.New(text)}
	var current *pendingSection
	before := false // This becomes true once text before the first header has been reported.
	for _, l := range f.significantLines(textfile.Script(text), parameters) {
		switch {
		case beginsSection(syntax.Clean(l.text)):
			current.finish(f)
			current = f.parseHeader(l)
		case current != nil:
			f.canvas.Paint(l.span, syntax.ClassValue)
			current.section.Content = append(current.section.Content, l.whole())
		case !before:
			before = true
			f.canvas.Paint(l.span, syntax.ClassBad)
			f.report(diag.XProbeTextBeforeHeader, l.whole())
		}
	}

	current.finish(f)
	f.reportRepeatedEvents()

	for _, m := range f.Mentions {
		f.canvas.Paint(m.Span, syntax.ClassVariable)
	}

	return f
}

func hasPrefixFold(s, prefix string) bool {
	return len(s) >= len(prefix) && strings.EqualFold(s[:len(prefix)], prefix)
}

func (f *File) report(code diag.Code, at Word, details ...diag.Detail) *diag.Problem {
	f.Problems = append(f.Problems, diag.Problem{Code: code, Place: f.Place(at.Span), Details: details})
	return &f.Problems[len(f.Problems)-1]
}

// significantLines returns the significant lines: trimmed, neither blank nor comment (PRB-10), with parameters
// replaced.
func (f *File) significantLines(text string, parameters map[string]string) (out []line) {
	start := 0
	if strings.HasPrefix(text, "\uFEFF") {
		start = len("\uFEFF")
	}

	for start < len(text) {
		end := len(text)
		if n := strings.IndexByte(text[start:], '\n'); n >= 0 {
			end = start + n
		}

		l := line{text: text[start:end], span: source.Span{Start: start, End: end}}.trim()
		if strings.HasPrefix(l.text, "#") {
			f.canvas.Paint(l.span, syntax.ClassComment)
		} else {
			for _, piece := range f.expandParameters(l, parameters) {
				piece = piece.trim()
				if piece.text != "" && !strings.HasPrefix(piece.text, "#") {
					out = append(out, piece)
				}
			}
		}

		start = end + 1
	}

	return out
}

// expandParameters inserts the values of parameters into a line. A value with line breaks makes several lines.
func (f *File) expandParameters(l line, parameters map[string]string) (out []line) {
	var b strings.Builder
	rest := 0
	for at := 0; ; {
		n := strings.Index(l.text[at:], "{{")
		if n < 0 {
			break
		}

		start := at + n
		length := strings.Index(l.text[start:], "}}")
		if length < 0 {
			break
		}

		end := start + length + 2
		name := strings.TrimSpace(syntax.Clean(l.text[start+2 : end-2]))
		at = start + 2
		if name == "" || strings.ContainsAny(name, " \t\r\v\f") {
			continue
		}

		at = end
		f.Used[name] = true
		f.Mentions = append(f.Mentions, Word{strings.ToValidUTF8(name, "?"), l.word(start, end).Span})

		value, known := parameters[name]
		if !known && "{{"+name+"}}" == measure.OwnAddress {
			value = measure.OwnAddress
		} else if !known {
			word := l.word(start, end)
			f.report(diag.XProbeUnknownParameter, word, diag.Detail{
				Kind: diag.KindVariable,
				Text: strings.ToValidUTF8(name, "?"),
			})
			continue
		}

		b.WriteString(l.text[rest:start])
		b.WriteString(strings.TrimSpace(value))
		rest = end
	}

	if rest == 0 {
		return []line{l}
	}

	b.WriteString(l.text[rest:])

	for piece := range strings.SplitSeq(b.String(), "\n") {
		out = append(out, line{text: piece, span: l.span, hasParameters: true})
	}

	return out
}

// reportRepeatedEvents reports events that several sections of the file raise (PRB-14).
func (f *File) reportRepeatedEvents() {
	first := make(map[string]Word)
	for _, s := range f.Sections {
		if s.Gauge {
			continue
		}

		other, known := first[s.Event.Text]
		if !known {
			first[s.Event.Text] = s.Event
			continue
		}

		p := f.report(diag.XProbeDuplicateEvent, s.Event, diag.Detail{Kind: diag.KindValue, Text: s.Event.Text})
		p.Related = []diag.Related{{Place: f.Place(other.Span), Message: diag.Say("also raised here")}}
	}
}
