// Package i18n holds texts for users as values that have no language yet.
//
// Package locale translates them.
package i18n

import (
	"fmt"
	"strconv"
	"strings"
)

// Text is a format with its arguments. The English format identifies it, as in gettext, and a constant is a Text
// without arguments. A format may begin with a context for the translator, which users do not see: "[[recipe]]start".
//
// A Text is packed into a string, so that it can be a constant, is comparable and takes one allocation. Its bytes are
// not meant for users: do not concatenate, slice or convert it, and compare it only with "". A test in package locale
// checks that. Code that makes decisions needs a separate kind value beside the text. Packages fmt and json write a
// Text in English.
type Text string

// Worded is a value that describes itself for users.
type Worded interface{ Words() Text }

// The first byte of a Text that is not a constant gives its form. These forms are stored; see Text.Pack. Each part is
// encoded as "LENGTH:BYTES".
const (
	formFormatted = '\x01' // parts: the format, then its arguments
	formVerbatim  = '\x02' // the bytes themselves
	formJoined    = '\x03' // parts: the separator, then the items
)

// Textf is like fmt.Sprintf. An argument of %s, %v or %w that is a Text, an error or Worded is translated together with
// the format. All other arguments are formatted immediately. An argument that is used twice needs the same verb both
// times. Without arguments, Textf returns the format unchanged.
func Textf(format Text, args ...any) Text {
	if len(args) == 0 {
		return format
	}

	parts := make([]Text, len(args))
	for p := range splitFormat(string(format)) {
		if p.arg >= 0 && p.arg < len(args) {
			parts[p.arg] = argumentText(p.text, args[p.arg])
		}
	}

	return pack(formFormatted, format, parts)
}

// argumentText converts an argument of Textf into a Text. It keeps the argument translatable where possible.
func argumentText(verb string, value any) Text {
	if verb != "%s" && verb != "%v" && verb != "%w" {
		return Raw(fmt.Sprintf(verb, value))
	}

	switch v := value.(type) {
	case string:
		return Raw(v)
	case Text:
		return v
	case Worded:
		return v.Words()
	case error:
		return FromError(v)
	}

	return Raw(fmt.Sprintf(verb, value))
}

// Plural formats one if n is 1, and many otherwise. n is the first argument of both formats.
func Plural(n int, one, many Text, args ...any) Text {
	if n == 1 {
		many = one
	}
	return Textf(many, append([]any{n}, args...)...)
}

// Raw returns a text that is never translated: a name, what a user wrote, or the output of another program.
func Raw(s string) Text {
	if s == "" {
		return ""
	}
	return Text(string(formVerbatim) + s)
}

// Key converts a constant Text for a field that has to be a string, such as a field of a released type. The constant
// gets a translation like any other text. A text with arguments is rendered in English.
func Key(constant Text) string {
	if form, _, _ := constant.unpack(); form != 0 {
		return constant.String()
	}
	return string(constant)
}

// FromKey is the inverse of Key. A string that is not a known key is the same in all languages.
func FromKey(key string) Text { return Text(key) }

// RawAll applies Raw to each string.
func RawAll(list []string) []Text { return mapSlice(list, Raw) }

// Strings returns texts in English.
func Strings(list []Text) []string { return mapSlice(list, Text.String) }

func mapSlice[From, To any](list []From, one func(From) To) []To {
	if list == nil {
		return nil
	}

	out := make([]To, len(list))
	for i, item := range list {
		out[i] = one(item)
	}

	return out
}

// Join joins the items that are not empty, with a separator between them.
func Join(separator Text, items ...Text) Text {
	kept := make([]Text, 0, len(items))
	for _, item := range items {
		if item != "" {
			kept = append(kept, item)
		}
	}

	switch len(kept) {
	case 0:
		return ""
	case 1:
		return kept[0]
	}

	return pack(formJoined, separator, kept)
}

// MapRaw applies replace to each part of the text that is never translated, for example to mask secrets or to limit its
// length.
func (t Text) MapRaw(replace func(string) string) Text {
	switch form, head, parts := t.unpack(); form {
	case formVerbatim:
		return Raw(replace(head))
	case formFormatted, formJoined:
		return pack(form, Text(head), mapSlice(parts, func(part Text) Text { return part.MapRaw(replace) }))
	}
	return t
}

// Pack returns the encoding of the text for a binary store.
func (t Text) Pack() string { return string(t) }

// Unpack is the inverse of Text.Pack. It accepts any bytes.
func Unpack(packed string) Text { return Text(packed) }

func pack(form byte, head Text, parts []Text) Text {
	b := append(make([]byte, 0, 256), form)
	add := func(part Text) { b = append(append(strconv.AppendInt(b, int64(len(part)), 10), ':'), part...) }
	add(head)
	for _, part := range parts {
		add(part)
	}

	return Text(b)
}

// unpack decodes a Text into its form, its format or separator, and its parts. The form of a constant is 0. Damaged
// bytes count as verbatim.
func (t Text) unpack() (form byte, head string, parts []Text) {
	if t == "" || t[0] < formFormatted || t[0] > formJoined {
		return 0, string(t), nil
	}
	if t[0] == formVerbatim || len(t) == 1 {
		return formVerbatim, string(t[1:]), nil
	}

	parts = make([]Text, 0, 4)
	for rest := string(t[1:]); rest != ""; {
		digits, after, _ := strings.Cut(rest, ":")
		n, err := strconv.Atoi(digits)
		if err != nil || n < 0 || n > len(after) {
			return formVerbatim, string(t[1:]), nil
		}
		parts = append(parts, Text(after[:n]))
		rest = after[n:]
	}

	return t[0], string(parts[0]), parts[1:]
}

// BilingualFormat is the format that Bilingual uses. Its second argument is the French text, which older programs
// ignore.
const BilingualFormat = "[[bilingual]]%[1]s"

// Bilingual returns a text that carries its own French version instead of using the catalogue, such as the text of a
// finding or of a package.
func Bilingual(english, french Text) Text {
	if french == "" || french == english {
		return english
	}
	return pack(formFormatted, BilingualFormat, []Text{english, french})
}
