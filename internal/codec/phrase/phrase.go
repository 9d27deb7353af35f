// Package phrase converts values to short texts, such as "rename /vm as front".
//
// A Form connects a text with a type: "rename {Path} as {Name}" sets the fields Path and Name. A Table reads and writes
// all values that its forms describe, so each text is defined in one place.
package phrase

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// Form is one way to write a value.
type Form struct {
	// Text contains literal words, and arguments in braces. An argument is {Field}, or {Field:kind} if the type of the
	// field does not imply its Kind. {:kind} sets several fields. A last argument in brackets is optional: "stop all
	// [{Path}]".
	Text string
	// Value is the result before its arguments are set. Its other fields are implied by the literal words, as in
	// "remove {Path} later".
	Value any
	// Does describes the effect in a sentence, for users.
	Does string
	// WriteOnly is set when the text does not describe the whole value, so that it cannot be read.
	WriteOnly bool

	syntax string // for users, with arguments in capitals: "rename PATH as NAME"
}

// Table reads and writes the values of its forms.
type Table struct {
	forms   []Form
	phrases []phrase
}

// New returns a table. It panics if a form does not fit its value, because forms are part of the program.
func New(kinds Kinds, forms ...Form) *Table {
	t := &Table{forms: forms}
	for i := range forms {
		f := &forms[i]

		text, optional, _ := strings.Cut(f.Text, "[")
		short := parsePhrase(f, kinds, text)
		f.syntax = short.syntax()
		t.phrases = append(t.phrases, short)
		if optional != "" {
			long := parsePhrase(f, kinds, text+strings.TrimSuffix(optional, "]"))
			f.syntax += " [" + strings.TrimPrefix(long.syntax(), f.syntax+" ") + "]"
			t.phrases = append(t.phrases, long)
		}
	}

	return t
}

// Rows returns a row for each form that can be read. A row has the syntax, with arguments in capitals, and the
// description.
func (t *Table) Rows() [][2]string {
	var rows [][2]string
	for _, f := range t.forms {
		if !f.WriteOnly {
			rows = append(rows, [2]string{f.syntax, f.Does})
		}
	}
	return rows
}

// Forms returns the syntax of all forms, including those that are only written.
func (t *Table) Forms() []string {
	var list []string
	for _, f := range t.forms {
		list = append(list, f.syntax)
	}
	return list
}

// Help returns the rows as aligned lines.
func (t *Table) Help() string {
	rows := t.Rows()
	width := 0
	for _, r := range rows {
		width = max(width, len(r[0]))
	}

	var b strings.Builder
	for _, r := range rows {
		fmt.Fprintf(&b, "  %-*s  %s\n", width, r[0], r[1])
	}

	return b.String()
}

// Verbs returns the first words of the forms that can be read, sorted and without duplicates.
func (t *Table) Verbs() []string {
	var verbs []string
	for _, p := range t.phrases {
		if !p.form.WriteOnly {
			verbs = append(verbs, p.parts[0].word)
		}
	}

	slices.Sort(verbs)
	return slices.Compact(verbs)
}

// Mistake says why a text cannot be read.
type Mistake struct {
	Offset  int // in bytes
	Message i18n.Text
	// Syntax is set if the message only lists the valid forms, instead of naming one mistake.
	Syntax bool
}

func (m *Mistake) Error() string { return m.Message.String() }

// Words returns the message.
func (m *Mistake) Words() i18n.Text { return m.Message }

// Read parses a text and returns its value. If several forms match, the form with the most literal words wins. If none
// matches, it returns a *Mistake.
func (t *Table) Read(text string) (any, error) {
	verb, _, _ := strings.Cut(strings.TrimSpace(strings.ReplaceAll(text, "\t", " ")), " ")

	var best *phrase
	var value any
	var problems []readFailure
	var candidates []string
	for i := range t.phrases {
		p := &t.phrases[i]
		if p.form.WriteOnly || p.parts[0].word != verb {
			continue
		}

		candidates = append(candidates, fmt.Sprintf("%q", p.form.syntax))
		v, failed := p.read(text)
		switch {
		case failed != nil:
			problems = append(problems, *failed)
		case best == nil || p.literalCount > best.literalCount:
			best = p
			value = v
		}
	}

	if best != nil {
		return value, nil
	}

	return nil, bestMistake(verb, text, problems, slices.Compact(candidates), t.Verbs())
}

// bestMistake returns the mistake that lies furthest into the text. If it is unclear what the user meant, the mistake
// lists the possible forms.
func bestMistake(verb, text string, problems []readFailure, candidates, verbs []string) *Mistake {
	if len(problems) == 0 {
		at := len(text) - len(strings.TrimLeft(text, " \t"))
		return &Mistake{at, i18n.Textf("%q is unknown: write %s", verb, strings.Join(verbs, ", ")), false}
	}

	last := slices.MaxFunc(problems, func(a, b readFailure) int { return cmp.Compare(a.offset, b.offset) }).offset
	var arguments, all []i18n.Text
	for _, w := range problems {
		if w.offset != last {
			continue
		}

		all = append(all, w.message)

		if w.inArgument {
			arguments = append(arguments, w.message)
		}
	}

	for _, messages := range [][]i18n.Text{arguments, all} {
		slices.Sort(messages)
		messages = slices.Compact(messages)
		if len(messages) == 1 && messages[0] != "" {
			return &Mistake{last, messages[0], false}
		}
		if len(messages) > 0 {
			break
		}
	}

	if len(candidates) == 1 {
		return &Mistake{last, i18n.Textf("[[advice]]write %s", candidates[0]), true}
	}

	return &Mistake{
		last, i18n.Textf("[[advice]]write %s or %s",
			strings.Join(candidates[:len(candidates)-1], ", "), candidates[len(candidates)-1]), true,
	}
}

// Write returns the text of a value, and whether a form describes it.
func (t *Table) Write(v any) (string, bool) {
	if p, args := t.findPhrase(v); p != nil {
		return fmt.Sprintf(p.format(), args...), true
	}
	return "", false
}

// Text is like Write, but for display: the result can be translated, and is not meant for Read. It returns "" if no
// form matches.
func (t *Table) Text(v any) i18n.Text {
	if p, args := t.findPhrase(v); p != nil {
		return i18n.Textf(p.translationKey(), args...)
	}
	return ""
}

// Formats returns the formats that Text uses for the types of the given values. Without values, it returns all formats.
func (t *Table) Formats(values ...any) (formats []i18n.Text) {
	for i := range t.phrases {
		sameType := func(v any) bool { return reflect.TypeOf(v) == reflect.TypeOf(t.phrases[i].form.Value) }
		if len(values) == 0 || slices.ContainsFunc(values, sameType) {
			formats = append(formats, t.phrases[i].translationKey())
		}
	}
	return formats
}

// findPhrase returns the first phrase that describes a value, with the formatted arguments. It returns nil if there is
// none.
func (t *Table) findPhrase(v any) (*phrase, []any) {
	for i := range t.phrases {
		if args, ok := t.phrases[i].formatArguments(reflect.ValueOf(v)); ok {
			return &t.phrases[i], args
		}
	}
	return nil, nil
}
