package phrase

import (
	"maps"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/scalar"
)

// Kind says how an argument is read and written.
type Kind struct {
	// Placeholder stands for the argument in the syntax for users. If it is "", the name of the field is used.
	Placeholder string
	Expected    i18n.Text // the message when the text is wrong
	// Start is the prefix that every valid text has, so that an invalid text is noticed early. It may be "".
	Start    string
	Blanks   bool // the text may contain blanks
	Compound bool // the text may have several words, such as "1 h 30 min", and Read recognises where it ends
	Read     func(v reflect.Value, text string) bool
	Write    func(v reflect.Value) string // "" when there is no text for v
}

// Kinds maps names to kinds. The default kind of a type has the name of that type in lower case.
type Kinds map[string]Kind

// With returns a new map with the kinds of both k and more.
func (k Kinds) With(more Kinds) Kinds {
	all := maps.Clone(k)
	maps.Copy(all, more)
	return all
}

// Longest is the maximum duration.
const Longest = 366 * 24 * time.Hour

const expectedDuration = "a duration is needed here, like 300ms, 40s or 5m, from 1ms to 366d"

// Standard contains the kinds path, text, word, duration and int.
var Standard = Kinds{
	"path": {
		Expected: "an instance path is needed here, like /vm/tomcat",
		Start:    "/",
		Blanks:   true,
		Read: func(v reflect.Value, text string) bool {
			v.SetString(text)
			return strings.HasPrefix(text, "/") && !strings.HasSuffix(text, "/") && !strings.Contains(text, "//")
		},
		Write: reflect.Value.String,
	},
	"text": {
		Expected: "a text is needed here",
		Blanks:   true,
		Read:     readString,
		Write:    reflect.Value.String,
	},
	"word": {
		Expected: "a word is needed here",
		Read:     readString,
		Write:    reflect.Value.String,
	},
	"duration": Compound(withPlaceholder("DURATION", Of(expectedDuration, func(text string) (time.Duration, bool) {
		d, err := scalar.Duration(text)
		return max(d.Round(time.Millisecond), time.Millisecond), err == nil && d > 0 && d <= Longest
	}, func(d time.Duration) string {
		if d == 0 {
			return ""
		}
		return d.String()
	}))),
	"int": Number(0, 1_000_000),
}

func readString(v reflect.Value, text string) bool {
	v.SetString(text)
	return true
}

// Number returns the kind for whole numbers from minimum to maximum, inclusive.
func Number(minimum, maximum int) Kind {
	return withPlaceholder("N", Of(i18n.Textf("a number from %d to %d is needed here",
		minimum, maximum), func(text string) (int, bool) {
		n, err := strconv.Atoi(text)
		return n, err == nil && n >= minimum && n <= maximum
	}, strconv.Itoa))
}

func withPlaceholder(text string, k Kind) Kind {
	k.Placeholder = text
	return k
}

// Compound returns a copy of k whose text may have several words.
func Compound(k Kind) Kind {
	k.Compound = true
	return k
}

// Of returns the kind for a type whose text is one word.
func Of[T any](expected i18n.Text, read func(text string) (T, bool), write func(T) string) Kind {
	return Kind{
		Expected: expected,
		Read: func(v reflect.Value, text string) bool {
			read, ok := read(text)
			v.Set(reflect.ValueOf(read))
			return ok
		},
		Write: func(v reflect.Value) string { return write(v.Interface().(T)) },
	}
}

// Several returns the kind for a text that sets several fields of T. In a form, such an argument names no field:
// {:kind}.
func Several[T any](
	placeholder string, expected i18n.Text, blanks bool, read func(to *T, text string) bool, write func(T) string,
) Kind {
	return Kind{
		Placeholder: placeholder,
		Expected:    expected,
		Blanks:      blanks,
		Read:        func(v reflect.Value, text string) bool { return read(v.Addr().Interface().(*T), text) },
		Write:       func(v reflect.Value) string { return write(v.Interface().(T)) },
	}
}

// defaultKindName returns the name of the kind that a field has if its form names none.
func defaultKindName(f reflect.StructField) string {
	if f.Type.Kind() != reflect.String {
		return strings.ToLower(f.Type.Name())
	}

	switch f.Name {
	case "Path", "Machine":
		return "path"
	}

	return "text"
}
