// Package rule parses the rules that run commands when events occur.
package rule

import (
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/model/tint"
)

// Word is a name with its position.
type Word struct {
	Text string
	Span source.Span
}

// Sleep defines what happens to an event that arrives during the sleep period of the rule (RUL-20).
type Sleep string

// The ways to handle an event that arrives too early.
const (
	Drop  Sleep = "drop"
	Defer Sleep = "defer"
)

// Limit is a number of instances of a component that the commands of a rule must not go beyond (RUL-23, RUL-24).
type Limit struct {
	Count     int
	Component Word // without text if there is no limit
}

// Set reports whether there is a limit.
func (l Limit) Set() bool { return l.Component.Text != "" }

// Rule is a parsed rule.
type Rule struct {
	Name Word // without quotes
	// Events are the events that the rule waits for. It waits for all of them, or for any of them if Any is true.
	Events []Word
	Any    bool
	// PerInstance evaluates the rule for each instance separately (for each instance).
	PerInstance bool
	Commands    []Word
	// Parameters holds the parameters that the rule gives to each of its Commands. It is nil if no command gets any.
	Parameters []map[string]string
	// Scale is not nil for a rule that scales a component. It has neither events nor commands.
	Scale *Scale

	SleepPeriod int // in seconds, 0 without one (RUL-5)
	TimeWindow  int // in seconds, -1 without one (RUL-5)
	Occurrences int // number of events that trigger the rule, 0 if not set (RUL-21)
	OnSleep     Sleep
	// Settled is true if the rule has the attribute "until settled".
	Settled     bool
	Most, Least Limit

	windowSpan, occurrencesSpan source.Span
}

// File is a parsed rule file, valid or not.
type File struct {
	Name string
	Rule Rule
	// Problems are the problems of this file alone. Names of commands, events and other rules are checked elsewhere.
	Problems []diag.Problem
	// Header is the span for problems about the whole rule: its name, or the word rule.
	Header source.Span
	// Bounds is the span of the minimum and the maximum of a scale rule.
	Bounds source.Span
	// Awaited are the events of probes and of the platform that the rule names, alone or after the word all.
	Awaited []Word
	// Readings are the quantities that the rule names.
	Readings []Reading
	canvas   *tint.Canvas
	parts    []Part
	// trailingStart is the offset of invalid text after the rule, or -1 if there is none.
	trailingStart int
}

// Loadable reports whether the rule can be used: it has no severe finding of its own (RUL-11).
func (f *File) Loadable() bool { return !diag.Has(f.Problems, diag.Severe) }

// Tokens returns the coloured pieces of the file. Joined, they are its text.
func (f *File) Tokens() []syntax.Token { return f.canvas.Tokens() }

// Text returns the text of the file, byte for byte.
func (f *File) Text() string { return f.canvas.Text() }

// Place turns a span of the file into a place.
func (f *File) Place(s source.Span) source.Place { return source.Place{File: f.Name, Span: s} }

// parser reads one file.
type parser struct {
	*File
	text string // the text for the parser; the offsets are those of the file
	// withoutComments is the text with blanks instead of comments, so that offsets are the same. Line breaks in block
	// comments are replaced too.
	withoutComments string
	comments        []source.Span
	knownCommands   []string
	// keyword is the span of the word "rule".
	keyword source.Span
}

// Parse parses a rule file. It returns a file for any text.
func Parse(name, text string) *File { return ParseAmong(name, text, nil) }

// ParseAmong is like Parse, but takes the names of the commands that exist. An existing name such as "a with b=c" is
// then not read as a command with parameters.
func ParseAmong(name, text string, commands []string) *File { return parse(name, text, commands).File }

func parse(name, text string, commands []string) *parser {
	p := &parser{File: &File{Name: name, canvas: tint.New(text), trailingStart: -1}, text: textfile.Script(text)}
	p.knownCommands = commands
	p.Rule.TimeWindow = -1
	p.parseFile()
	p.finishParts()

	for _, c := range p.comments {
		p.paint(c, syntax.ClassComment)
	}

	return p
}

func (p *parser) paint(s source.Span, class syntax.Class) { p.canvas.Paint(s, class) }

func (p *parser) report(code diag.Code, at source.Span, details ...diag.Detail) *diag.Problem {
	p.Problems = append(p.Problems, diag.Problem{
		Code:    code,
		Place:   p.Place(at),
		On:      p.Rule.Name.Text,
		Details: details,
	})
	return &p.Problems[len(p.Problems)-1]
}

// reportSyntaxError reports the first line that cannot be part of a rule.
func (p *parser) reportSyntaxError(at source.Span) {
	p.paint(at, syntax.ClassBad)
	p.report(diag.RuleInvalidSyntax, at)
}

// parseFile parses the parts of a rule in their order.
func (p *parser) parseFile() {
	start := 0
	if strings.HasPrefix(p.text, "\uFEFF") {
		start = len("\uFEFF")
	}

	p.withoutComments = p.blankOutComments(start, len(p.text))

	if !strings.EqualFold(p.wordText(p.nextWord(start)), "rule") && p.isScaleRule(start) {
		p.parseBareScaleRule(start)
		return
	}

	rest, ok := p.parseHeader(start)
	if !ok {
		return
	}

	if p.Rule.Name.Text == "" {
		p.report(diag.RuleEmptyName, p.keyword)
	}

	if p.isScaleRule(rest) {
		p.parseNamedScaleRule(rest)
		return
	}

	when, ok := p.findWord("when", rest)
	if !ok {
		p.parseAttributes(rest, len(p.withoutComments), true)
		p.reportUnfinished()
		return
	}

	p.paint(when, syntax.ClassKeyword)
	p.parseAttributes(rest, when.Start, false)
	p.addPart(KeywordWhen, when, "when")

	then, ok := p.findWord("then", when.End)
	if !ok {
		p.reportUnfinished()
		return
	}

	p.paint(then, syntax.ClassKeyword)
	p.addPart(KeywordThen, then, "then")
	p.parseEvents(when, then.Start)

	if strings.Contains(p.withoutComments[then.End:], "=") {
		p.withoutComments = p.blankOutComments(start, then.End)
	}

	end, ok := p.findEnd(then.End)
	if !ok {
		p.reportUnfinished()
		return
	}

	p.paint(end, syntax.ClassKeyword)
	p.addPart(KeywordEnd, end, "end")
	p.parseCommands(then, end.Start)
	p.reportTrailingText(end.End)
	p.checkPeriods()
}

// reportUnfinished reports a text that stops before the end of the rule. The finding is placed on the last word, or on
// a word "end" that comes too early.
func (p *parser) reportUnfinished() {
	if diag.Has(p.Problems, diag.Severe) && p.Problems[len(p.Problems)-1].Code == diag.RuleInvalidSyntax {
		return
	}
	last := p.lastWord()
	p.reportSyntaxError(last)
}

// parseHeader parses the word rule and the name (RUL-4: only comments may precede it).
func (p *parser) parseHeader(start int) (rest int, ok bool) {
	first := p.nextWord(start)
	if first.Len() == 0 {
		p.reportSyntaxError(source.Span{})
		return 0, false
	}

	if !strings.EqualFold(p.wordText(first), "rule") {
		p.reportSyntaxError(p.restOfLine(first.Start))
		return 0, false
	}

	p.keyword, p.Header = first, first
	p.paint(first, syntax.ClassKeyword)
	p.addPart(KeywordRule, first, "rule")

	open := p.skipBlanks(first.End)
	if open >= len(p.withoutComments) {
		p.reportSyntaxError(first)
		return 0, false
	}

	length := strings.IndexByte(p.text[open+1:], '"')
	if p.withoutComments[open] != '"' || length < 0 {
		p.reportSyntaxError(p.restOfLine(open))
		return 0, false
	}

	quoted := source.Span{Start: open, End: open + length + 2}
	p.paint(quoted, syntax.ClassName)
	p.addPart(Name, quoted, "")
	inner := p.trim(open+1, quoted.End-1)
	p.Rule.Name = Word{sanitizeName(inner.Of(p.text)), inner}

	if !strings.Contains(p.text[first.Start:quoted.End], "\n") {
		p.Header = quoted
	}

	if quoted.End < len(p.withoutComments) && !isBlank(p.withoutComments[quoted.End]) {
		p.reportSyntaxError(p.restOfLine(quoted.End))
		return 0, false
	}

	return quoted.End, true
}

// findEnd finds the word "end" that closes the rule, which is the first "end" that is followed by nothing or by another
// rule.
func (p *parser) findEnd(from int) (source.Span, bool) {
	first, found := p.findWord("end", from)
	for s, ok := first, found; ok; s, ok = p.findWord("end", s.End) {
		if next := p.nextWord(s.End); next.Len() == 0 || strings.EqualFold(p.wordText(next), "rule") {
			return s, true
		}
	}
	return first, found
}

// parseCommands parses the text between then and end (RUL-6: a comma is not a separator).
func (p *parser) parseCommands(then source.Span, end int) {
	for start := then.End; start < end; {
		stop := end
		if n := strings.IndexAny(p.withoutComments[start:end], ";\n"); n >= 0 {
			stop = start + n
		}

		if s := p.trim(start, stop); s.Len() > 0 {
			p.parseCommand(s)
		}

		start = stop + 1
	}

	if len(p.Rule.Commands) == 0 {
		p.report(diag.RuleEmptyThen, then)
	}
}

// reportTrailingText reports text after the rule. A second rule has its own code (RUL-3, RUL-4).
func (p *parser) reportTrailingText(from int) {
	next := p.nextWord(from)
	if next.Len() > 0 {
		p.trailingStart = next.Start
	}

	switch {
	case next.Len() == 0:
	case strings.EqualFold(p.wordText(next), "rule"):
		p.paint(source.Span{Start: next.Start, End: len(p.text)}, syntax.ClassBad)
		found := p.report(diag.XRuleSeveralRules, next)
		found.Related = []diag.Related{{Place: p.Place(p.keyword), Message: diag.Say("the first rule is here")}}
	default:
		p.reportSyntaxError(p.restOfLine(next.Start))
	}
}

// BareEvent returns the name of an event without the text in parentheses after it.
func BareEvent(event string) string {
	if name, _, ok := strings.Cut(event, "("); ok && strings.HasSuffix(event, ")") {
		return name
	}
	return event
}
