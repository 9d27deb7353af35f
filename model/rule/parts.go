package rule

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model/source"
)

// PartKind is the kind of a part of a rule file.
type PartKind uint8

// The parts of a rule file in their order; comments can be anywhere.
const (
	Comment PartKind = iota
	KeywordRule
	Name // with its quotes
	Attribute
	Unrecognized // text among the attributes that is not one
	KeywordWhen
	PerInstance
	Event
	Joint // the word and, or
	KeywordThen
	Command // with its parameters
	KeywordEnd
	ScaleLine // any line of a scale rule, in place of attributes, events and commands
)

// Part is one part of a rule file.
type Part struct {
	Kind PartKind
	Span source.Span
	// Key is the normalised name of an attribute or a ScaleLine: "sleep period is", "on-sleep: drop" ...
	Key string
	// text is the formatted part. It is "" if it does not change.
	text string
}

// Parts returns all parts in the order of the text.
func (f *File) Parts() []Part { return slices.Clone(f.parts) }

// Find returns the first part of a kind. It returns false if there is none.
func (f *File) Find(kind PartKind) (Part, bool) {
	for _, p := range f.parts {
		if p.Kind == kind {
			return p, true
		}
	}
	return Part{}, false
}

// Attributes returns the names of all attributes, without a number.
func Attributes() (keys []string) {
	for _, a := range attributes {
		if !slices.Contains(keys, a.canonicalText()) {
			keys = append(keys, a.canonicalText())
		}
	}
	return keys
}

// addPart records a part with its formatted text. An empty text keeps the original. A part that contains a comment does
// not change.
func (p *parser) addPart(kind PartKind, s source.Span, text string) {
	if len(p.commentsWithin(s)) > 0 {
		text = ""
	}
	p.parts = append(p.parts, Part{Kind: kind, Span: s, text: text})
}

// canonicalText returns the formatted attribute, without its number.
func (a *attribute) canonicalText() string {
	if key, value, ok := strings.Cut(a.name, ":"); ok {
		return key + ": " + strings.TrimSpace(value)
	}
	return a.name
}

// addAttributePart records an attribute.
func (p *parser) addAttributePart(a *attribute, n int, s source.Span) {
	text := a.canonicalText()
	if a.hasNumber {
		text += " " + cmp.Or(p.nonSecondsDuration(a, s), strconv.Itoa(n)+a.unit)
	}

	if a.limit != nil {
		text += " " + p.limitComponent(a, s).Span.Of(p.text)
	}

	p.addPart(Attribute, s, text)
	p.parts[len(p.parts)-1].Key = a.canonicalText()
}

// commentsWithin returns the comments inside a span.
func (p *parser) commentsWithin(s source.Span) []source.Span {
	first, _ := slices.BinarySearchFunc(p.comments, s.Start, func(c source.Span, at int) int { return c.Start - at })
	end, _ := slices.BinarySearchFunc(p.comments, s.End, func(c source.Span, at int) int { return c.Start - at })
	return p.comments[first:max(first, end)]
}

// finishParts sorts the parts and adds the comments between them.
func (p *parser) finishParts() {
	order := func(a, b Part) int { return a.Span.Start - b.Span.Start }

	slices.SortStableFunc(p.parts, order)
	all := make([]Part, 0, len(p.parts)+len(p.comments))
	end := 0
	next := 0
	for _, x := range p.parts {
		for ; next < len(p.comments) && p.comments[next].Start < x.Span.Start; next++ {
			all = p.appendComment(all, p.comments[next], end)
		}
		all = append(all, x)
		end = max(end, x.Span.End)
	}

	for ; next < len(p.comments); next++ {
		all = p.appendComment(all, p.comments[next], end)
	}

	p.parts = all
}

// appendComment adds a comment that is not inside the part before it.
func (p *parser) appendComment(all []Part, c source.Span, end int) []Part {
	if c.Start < end {
		return all
	}
	return append(all, Part{Kind: Comment, Span: c})
}

// trimComment returns a comment without blanks at the end of its line.
func trimComment(comment string) string {
	if strings.HasPrefix(comment, "/*") {
		return comment
	}
	return strings.TrimRight(comment, " \t\v\f\r")
}
