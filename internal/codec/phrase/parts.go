package phrase

import (
	"fmt"
	"reflect"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/scalar"
)

// phrase is one variant of a form, either with or without its optional argument.
type phrase struct {
	form         *Form
	parts        []part
	literalCount int
}

// part is a literal word or an argument in a phrase.
type part struct {
	// word is the literal word, or the placeholder of an argument.
	word string
	// field is the index of the field that the argument sets, or literalWord or wholeValue.
	field int
	kind  Kind
}

func parsePhrase(f *Form, kinds Kinds, text string) phrase {
	p := phrase{form: f}
	for _, word := range strings.Fields(text) {
		if argument, found := strings.CutPrefix(word, "{"); found {
			p.parts = append(p.parts, parseArgument(f, kinds, strings.TrimSuffix(argument, "}")))
			continue
		}
		p.parts = append(p.parts, part{word: word, field: literalWord})
		p.literalCount++
	}

	return p
}

// These values of part.field are not field indexes.
const (
	literalWord = -1 // the part is a word
	wholeValue  = -2 // the argument sets several fields
)

// parseArgument parses the text between the braces of an argument. It panics if the field or the kind does not exist.
func parseArgument(f *Form, kinds Kinds, text string) part {
	name, kind, _ := strings.Cut(text, ":")
	a := part{word: strings.ToUpper(name), field: wholeValue}
	if name != "" {
		field, known := reflect.TypeOf(f.Value).FieldByName(name)
		if !known {
			panic(fmt.Sprintf("%q: %T has no field %s", f.Text, f.Value, name))
		}

		a.field = field.Index[0]

		if kind == "" {
			kind = defaultKindName(field)
		}
	}

	known := false
	a.kind, known = kinds[kind]
	if !known {
		panic(fmt.Sprintf("%q: there is no kind %q", f.Text, kind))
	}

	if a.kind.Placeholder != "" {
		a.word = a.kind.Placeholder
	}

	return a
}

// syntax returns the phrase as users see it, with placeholders for the arguments.
func (p *phrase) syntax() string {
	words := make([]string, len(p.parts))
	for i, a := range p.parts {
		words[i] = a.word
	}
	return strings.Join(words, " ")
}

// readFailure says why a text does not match one phrase. An empty message means that a literal word is missing.
type readFailure struct {
	offset  int
	message i18n.Text
	// inArgument is set if an argument is invalid, which implies that the words before it match.
	inArgument bool
}

// span is the part of a text that has not been read yet.
type span struct {
	text     string
	from, to int
}

func (s *span) trim() {
	for s.from < s.to && isBlank(s.text[s.from]) {
		s.from++
	}

	for s.to > s.from && isBlank(s.text[s.to-1]) {
		s.to--
	}
}

func isBlank(c byte) bool { return c == ' ' || c == '\t' }

func (s *span) rest() string { return s.text[s.from:s.to] }

// takeFirstWord removes the first word from the span, and returns it with its offset.
func (s *span) takeFirstWord() (word string, at int) {
	n := strings.IndexAny(s.rest(), " \t")
	if n < 0 {
		n = s.to - s.from
	}

	word = s.text[s.from : s.from+n]
	at = s.from
	s.from += n
	s.trim()

	return word, at
}

// takeLastWord removes the last word from the span, and returns it with its offset.
func (s *span) takeLastWord() (word string, at int) {
	n := strings.LastIndexAny(s.rest(), " \t") + 1
	word = s.rest()[n:]
	at = s.from + n
	s.to = at
	s.trim()

	return word, at
}

// read parses a text as this phrase, and returns the value. It first consumes literal words and arguments without
// blanks from both ends, because the remaining arguments may contain blanks.
func (p *phrase) read(text string) (any, *readFailure) {
	value := reflect.New(reflect.TypeOf(p.form.Value)).Elem()
	value.Set(reflect.ValueOf(p.form.Value))
	s := &span{text, 0, len(text)}
	s.trim()

	parts := p.parts
	for len(parts) > 0 && parts[0].isBlankFree() {
		if invalid := parts[0].consume(value, s, parts[0].takerFromStart(value, s)); invalid != nil {
			return nil, invalid
		}
		parts = parts[1:]
	}

	if len(parts) > 0 && !strings.HasPrefix(s.rest(), parts[0].kind.Start) {
		return nil, &readFailure{s.from, parts[0].kind.Expected, true}
	}

	for len(parts) > 0 && parts[len(parts)-1].isBlankFree() {
		if invalid := parts[len(parts)-1].consume(value, s, takerFromEnd(parts, value, s)); invalid != nil {
			return nil, invalid
		}
		parts = parts[:len(parts)-1]
	}

	if invalid := readLongArguments(parts, value, s); invalid != nil {
		return nil, invalid
	}

	if s.from != s.to {
		return nil, &readFailure{offset: s.from, message: "nothing more is expected here"}
	}

	return value.Interface(), nil
}

// takerFromStart returns a function that removes the text of a part from the start of s. That text is one word, or the
// longest valid text of a compound kind. Trying out texts overwrites the argument in value.
func (a part) takerFromStart(value reflect.Value, s *span) func() (string, int) {
	next := s.takeFirstWord
	for rest, n := *s, 0; a.kind.Compound && rest.from < rest.to && n < scalar.MaxWords; n++ {
		word, at := rest.takeFirstWord()
		text := s.text[s.from : at+len(word)]
		start := s.from
		after := rest
		if a.kind.Read(a.destination(value), text) {
			next = func() (string, int) {
				*s = after
				return text, start
			}
		}
	}

	return next
}

// takerFromEnd is like takerFromStart, for the last of the parts and the end of s. A compound text extends back to the
// literal word before it in the form. Without such a word, it is the shortest valid text, because the end of a path can
// look like a duration.
func takerFromEnd(parts []part, value reflect.Value, s *span) func() (string, int) {
	a := parts[len(parts)-1]
	before := parts[max(len(parts)-2, 0)]
	for rest, n := *s, 0; a.kind.Compound && rest.from < rest.to && n < scalar.MaxWords; n++ {
		_, at := rest.takeLastWord()
		text := s.text[at:s.to]
		ahead := rest
		if word, _ := ahead.takeLastWord(); (before.field != literalWord || word == before.word) &&
			a.kind.Read(a.destination(value), text) {
			return func() (string, int) {
				*s = rest
				return text, at
			}
		}
	}

	return s.takeLastWord
}

// readLongArguments reads arguments that may contain blanks, and that are separated by literal words. It splits at the
// last occurrence of each such word.
func readLongArguments(parts []part, value reflect.Value, s *span) *readFailure {
	for len(parts) > 1 {
		between := parts[len(parts)-2]
		last := parts[len(parts)-1]

		at := strings.LastIndex(s.rest(), " "+between.word+" ")
		if at < 0 {
			return &readFailure{offset: s.from}
		}

		right := &span{s.text, s.from + at + len(between.word) + 2, s.to}
		right.trim()
		if invalid := last.consume(value, right, right.takeAll); invalid != nil {
			return invalid
		}

		s.to = s.from + at
		s.trim()
		parts = parts[:len(parts)-2]
	}

	if len(parts) == 0 {
		return nil
	}

	return parts[0].consume(value, s, s.takeAll)
}

// takeAll empties the span, and returns its text with its offset.
func (s *span) takeAll() (text string, at int) {
	text = s.rest()
	at = s.from
	s.from = s.to
	return text, at
}

// isBlankFree reports whether a part is a literal word, or an argument whose kind does not allow arbitrary blanks.
func (a part) isBlankFree() bool { return a.field == literalWord || !a.kind.Blanks }

// consume gets the text of a part from next. It compares a literal word, or parses an argument into value.
func (a part) consume(value reflect.Value, s *span, next func() (string, int)) *readFailure {
	empty := s.from == s.to
	text, at := next()

	if a.field == literalWord {
		if text != a.word {
			return &readFailure{offset: at}
		}
		return nil
	}

	if empty || !a.kind.Read(a.destination(value), text) {
		return &readFailure{at, a.kind.Expected, true}
	}

	return nil
}

// destination returns what an argument sets: a field of value, or all of value.
func (a part) destination(value reflect.Value) reflect.Value {
	if a.field == wholeValue {
		return value
	}
	return value.Field(a.field)
}

// format returns the phrase with %s for each argument.
func (p *phrase) format() string {
	words := make([]string, len(p.parts))
	for i, a := range p.parts {
		words[i] = "%s"
		if a.field == literalWord {
			words[i] = a.word
		}
	}

	return strings.Join(words, " ")
}

// translationKey returns the format as it appears in the catalogue of translations.
func (p *phrase) translationKey() i18n.Text { return i18n.FromKey("[[phrase]]" + p.format()) }

// formatArguments returns the formatted arguments of a value. It returns false unless the phrase describes the whole
// value.
func (p *phrase) formatArguments(v reflect.Value) (args []any, ok bool) {
	if v.Type() != reflect.TypeOf(p.form.Value) {
		return nil, false
	}

	rest := reflect.New(v.Type()).Elem()
	rest.Set(v)
	for _, a := range p.parts {
		if a.field == literalWord {
			continue
		}

		text := a.kind.Write(a.destination(v))
		if text == "" {
			return nil, false
		}

		args = append(args, text)

		if a.field == wholeValue {
			rest.SetZero()
		} else {
			rest.Field(a.field).SetZero()
		}
	}

	return args, p.form.WriteOnly || reflect.DeepEqual(rest.Interface(), p.form.Value)
}
