package message

import (
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/roboconf/workbench/internal/codec/jsoncodec"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// coder writes or reads the fields of messages, so that one function describes both directions. In this package, to
// "code" a field means to write or read it, depending on Reading. Values are validated when they are read, but not when
// they are written.
type coder struct{ jsoncodec.Coder }

const (
	required  = jsoncodec.Required
	optional  = jsoncodec.Optional
	omitempty = jsoncodec.OmitEmpty
)

// codeList codes a JSON array, and calls each for every element.
func codeList[T any](c *coder, name string, l *[]T, n jsoncodec.Need, each func(*T)) {
	jsoncodec.List(&c.Coder, name, l, n, each)
}

// codeNumber codes an integer from 0 to 2^53, which every JSON parser reads exactly.
func codeNumber[T int | int64](c *coder, name string, n *T, needed jsoncodec.Need) {
	if !c.Reading {
		jsoncodec.Int(&c.Coder, name, n, needed)
		return
	}

	var v uint64
	c.Count(name, &v, needed)
	if v > 1<<53 {
		c.Fail(name, "%d is too large", v)
		return
	}

	*n = T(v)
}

// signedInt codes a signed integer of 32 bits.
func (c *coder) signedInt(name string, n *int) {
	jsoncodec.Int(&c.Coder, name, n, optional)
	if c.Reading && int(int32(*n)) != *n {
		c.Fail(name, "%d is too large", *n)
	}
}

// millis codes a duration as a number of milliseconds.
func (c *coder) millis(name string, d *time.Duration) {
	n := uint64(max(0, d.Milliseconds()))
	c.Count(name, &n, optional)
	if n > 1<<40 && c.Reading {
		c.Fail(name, "%d is too long", n)
	} else if c.Reading {
		*d = time.Duration(n) * time.Millisecond
	}
}

// path codes the absolute path of an instance.
func (c *coder) path(name string, s *string) {
	c.Text(name, s)
	if p := *s; c.Reading && p != "" && (p[0] != '/' || p[len(p)-1] == '/' || strings.Contains(p, "//")) {
		c.Fail(name, "%q is not the path of an instance", p)
	}
}

// uuid codes a required message ID, which must have the form of a UUID.
func (c *coder) uuid(name string, s *string) {
	c.Text(name, s)
	if c.Reading && !isID(*s) {
		c.Fail(name, "%q is not a UUID", *s)
	}
}

// oneOf codes a string that must be one of the given words.
func (c *coder) oneOf(name string, s *string, words ...string) {
	c.Text(name, s)
	if c.Reading && !slices.Contains(words, *s) {
		c.Fail(name, "%q is not one of %s", *s, strings.Join(words, ", "))
	}
}

func (c *coder) state(name string, s *lifecycle.State) {
	jsoncodec.Word(&c.Coder, name, s, lifecycle.ParseState, "a state")
}

func (c *coder) operation(name string, o *lifecycle.Operation) {
	jsoncodec.Word(&c.Coder, name, o, lifecycle.ParseOperation, "a recipe")
}

func (c *coder) version(name string, v *InstanceVersion) {
	text := v.String()
	c.Opt(name, &text)

	if !c.Reading {
		return
	}

	var err error
	*v, err = ParseInstanceVersion(text)
	if err != nil {
		c.Fail(name, "%q is not a version", text)
	}
}

// maxPackedTextBytes limits the size of a packed translatable text, and thereby the work of its receiver.
const maxPackedTextBytes = 2 << 10

// translatableText codes a text in English under name, and its translatable form under name plus "Text". The
// translatable form is dropped if it is too long or does not match the English, because the English alone is
// sufficient.
func (c *coder) translatableText(name string, english *string, value *i18n.Text) {
	c.Opt(name, english)

	packed := value.Pack()
	if *english == "" || len(packed) > maxPackedTextBytes || !utf8.ValidString(packed) {
		return
	}

	c.Opt(name+"Text", &packed)

	if read := i18n.Unpack(packed); c.Reading && len(packed) <= maxPackedTextBytes && read.String() == *english {
		*value = read
	}
}
