// Package jsoncodec encodes values as JSON, or decodes them, with one function per type.
//
//	func (p *point) walk(c *jsoncodec.Coder) {
//		jsoncodec.Int(c, "x", &p.x, jsoncodec.Required)
//		jsoncodec.Int(c, "y", &p.y, jsoncodec.Required)
//	}
//
// Each field is thus named once, and the two directions cannot differ. In this package, to code a field means to write
// it or to read it, depending on the Coder.
package jsoncodec

import (
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/roboconf/workbench/internal/i18n"
)

// Rules contains the limits for a JSON text.
type Rules struct {
	MaxDepth int // nesting depth
	// Lenient accepts NUL in strings and any time zone, and replaces invalid UTF-8 when writing. Without it, these are
	// errors.
	Lenient bool
}

// Coder writes or reads the fields of an object. Writing does not modify the values. A Coder keeps the first error.
type Coder struct {
	Reading bool

	rules       Rules
	err         error
	errPosition string // position of the error, such as "body.imports[2].path"

	// out is the output so far, without the closing brace.
	out   []byte
	depth int

	// object is the object that is being read.
	object *value
	// nextField is the index of the field after the last one that was found.
	nextField int
}

// Need says how a missing or empty field is treated.
type Need uint8

// These are the values of Need.
const (
	Required  Need = iota // always written; reading fails if it is missing or an empty string
	Optional              // always written; may be missing
	OmitEmpty             // only written when it is not empty; may be missing
)

// NewWriter returns a coder that writes an object.
func NewWriter(r Rules) Coder {
	return Coder{rules: r, out: append(make([]byte, 0, 512), '{'), depth: 1}
}

// NewReader returns a coder that reads an object. It returns an error if data is not a strict JSON object.
func NewReader(r Rules, data []byte) (Coder, error) {
	v, err := parse(r, string(data))
	if err == nil && v.kind != kindObject {
		err = fmt.Errorf("must be an object, not %s", kindNames[v.kind])
	}
	return Coder{Reading: true, rules: r, object: &v}, err
}

// JSON returns the text that was written.
func (c *Coder) JSON() []byte { return append(c.out, '}') }

// Err returns the first error. The error of a reader starts with the position of the field.
func (c *Coder) Err() error {
	if c.err != nil && c.errPosition != "" {
		return fmt.Errorf("%s: %w", c.errPosition, c.err)
	}
	return c.err
}

// Fail records that the value of a field that was read is invalid, unless there is an earlier error.
func (c *Coder) Fail(name, format string, args ...any) {
	if c.err == nil {
		c.errPosition = name
		c.err = fmt.Errorf(format, args...)
	}
}

// Refuse records that a value cannot be written, unless there is an earlier error.
func (c *Coder) Refuse(err error) {
	if c.err == nil {
		c.err = err
	}
}

// findField returns a field of the object that is being read, or nil if it is missing or null. It records an error if a
// missing field is Required.
func (c *Coder) findField(name string, n Need) *value {
	i := c.nextField
	// Fields are usually read in the order in which they were written.
	if i >= len(c.object.keys) || c.object.keys[i] != name {
		i = slices.Index(c.object.keys, name)
	}

	if i >= 0 {
		c.nextField = i + 1
		if v := &c.object.items[i]; v.kind != kindNull {
			return v
		}
	}

	if n == Required {
		c.Fail(name, "is missing")
	}

	return nil
}

// findFieldOfKind is like findField, but records an error and returns nil if the field has a different kind.
func (c *Coder) findFieldOfKind(name string, kind byte, n Need) *value {
	v := c.findField(name, n)
	if v != nil && v.kind != kind {
		c.Fail(name, "is %s, not %s", kindNames[v.kind], kindNames[kind])
		return nil
	}
	return v
}

// readNested calls codeFields with v as the object that is being read. v is the value of the field name, or its item i
// if i is not -1. If there is an error afterwards, it adds that name to the position of the error.
func (c *Coder) readNested(v *value, name string, i int, codeFields func()) {
	outer := c.object
	next := c.nextField
	c.object = v
	c.nextField = 0
	codeFields()
	c.object = outer
	c.nextField = next

	if c.err == nil {
		return
	}

	if i >= 0 {
		name = itemName(name, i)
	}
	if c.errPosition != "" {
		name += "." + c.errPosition
	}

	c.errPosition = name
}

func itemName(name string, i int) string { return name + "[" + strconv.Itoa(i) + "]" }

// Keys returns the names of all fields of the object that is read.
func (c *Coder) Keys() []string {
	keys := make([]string, len(c.object.keys))
	for i, key := range c.object.keys {
		keys[i] = strings.Clone(key)
	}
	return keys
}

func (c *Coder) writeOpening(bracket byte) {
	c.writeComma()
	c.out = append(c.out, bracket)

	c.depth++
	if c.depth > c.rules.MaxDepth {
		c.Refuse(fmt.Errorf("nested deeper than %d levels", c.rules.MaxDepth))
	}
}

func (c *Coder) writeClosing(bracket byte) {
	c.out = append(c.out, bracket)
	c.depth--
}

// writeComma writes a comma if a field or an item precedes the next one.
func (c *Coder) writeComma() {
	if last := c.out[len(c.out)-1]; last != '{' && last != '[' && last != ':' {
		c.out = append(c.out, ',')
	}
}

// writeKey writes the name of a field. Its value must follow.
func (c *Coder) writeKey(name string) {
	c.writeString(name)
	c.out = append(c.out, ':')
}

// beginField writes the name of a field and returns true, unless the field is omitted because it is empty.
func (c *Coder) beginField(name string, n Need, empty bool) bool {
	if empty && n == OmitEmpty {
		return false
	}
	c.writeKey(name)
	return true
}

// writeString appends s as a JSON string, after a comma if one is needed. It records an error for NUL and for invalid
// UTF-8, unless the rules are lenient. In that case invalid UTF-8 becomes U+FFFD.
func (c *Coder) writeString(s string) {
	c.writeComma()

	if c.rules.Lenient {
		s = strings.ToValidUTF8(s, "\uFFFD")
	}

	c.out = append(c.out, '"')
	plain := 0
	ascii := true
	for i := 0; i < len(s); i++ {
		b := s[i]
		if b >= ' ' && b != '"' && b != '\\' {
			ascii = ascii && b < utf8.RuneSelf
			continue
		}

		c.out = append(c.out, s[plain:i]...)
		plain = i + 1
		c.writeEscaped(b)
	}

	c.out = append(c.out, s[plain:]...)
	c.out = append(c.out, '"')

	if !ascii && !utf8.ValidString(s) {
		c.Refuse(fmt.Errorf("%q is not UTF-8", s))
	}
}

// writeEscaped appends the escape sequence for a quote, a backslash or a control character. It records an error for
// NUL, unless the rules are lenient.
func (c *Coder) writeEscaped(b byte) {
	switch b {
	case '"', '\\':
		c.out = append(c.out, '\\', b)
	case '\n':
		c.out = append(c.out, `\n`...)
	case '\r':
		c.out = append(c.out, `\r`...)
	case '\t':
		c.out = append(c.out, `\t`...)
	default:
		if b == 0 && !c.rules.Lenient {
			c.Refuse(errors.New("a text contains NUL"))
		}
		c.out = append(c.out, `\u00`...)
		c.out = append(c.out, "0123456789abcdef"[b>>4], "0123456789abcdef"[b&15])
	}
}

// Null writes a field with the value null.
func (c *Coder) Null(name string) {
	c.writeKey(name)
	c.out = append(c.out, "null"...)
}

// Object codes a field that contains an object. codeFields codes the fields of that object. It is not called if the
// object is missing.
func (c *Coder) Object(name string, n Need, codeFields func()) {
	if !c.Reading {
		c.writeKey(name)
		c.writeOpening('{')
		codeFields()
		c.writeClosing('}')
	} else if v := c.findFieldOfKind(name, kindObject, n); v != nil && c.err == nil {
		c.readNested(v, name, -1, codeFields)
	}
}

// List codes a field that contains an array of objects. codeFields codes the fields of one item. When writing, List
// also covers items that codeFields appends to the list.
func List[T any](c *Coder, name string, l *[]T, n Need, codeFields func(*T)) {
	if !c.Reading {
		if c.beginField(name, n, len(*l) == 0) {
			c.writeOpening('[')
			for i := 0; i < len(*l); i++ {
				c.writeOpening('{')
				codeFields(&(*l)[i])
				c.writeClosing('}')
			}
			c.writeClosing(']')
		}

		return
	}

	v := c.findFieldOfKind(name, kindArray, n)
	if v == nil || len(v.items) == 0 {
		return
	}

	*l = make([]T, len(v.items))
	for i := 0; i < len(v.items) && c.err == nil; i++ {
		if v := &v.items[i]; v.kind == kindObject {
			c.readNested(v, name, i, func() { codeFields(&(*l)[i]) })
		} else {
			c.Fail(itemName(name, i), "is %s, not an object", kindNames[v.kind])
		}
	}
}

// Map codes a field that contains an object with arbitrary keys. codeValue must code each value as a field named key.
// Writing sorts the keys.
func Map[V any](c *Coder, name string, m *map[string]V, n Need, codeValue func(key string, v *V)) {
	if !c.Reading && n == OmitEmpty && len(*m) == 0 {
		return
	}

	c.Object(name, n, func() {
		keys := slices.Sorted(maps.Keys(*m))
		if c.Reading {
			keys = c.Keys()
			*m = make(map[string]V, len(keys))
		}

		for _, key := range keys {
			v := (*m)[key]
			codeValue(key, &v)
			if c.Reading {
				(*m)[key] = v
			}
		}
	})
}

// String codes a string.
func (c *Coder) String(name string, s *string, n Need) {
	if c.Reading {
		if v := c.findFieldOfKind(name, kindString, n); v != nil {
			*s = strings.Clone(v.text)
			if *s == "" && n == Required {
				c.Fail(name, "is empty")
			}
		}
	} else if c.beginField(name, n, *s == "") {
		c.writeString(*s)
	}
}

// Text codes a string that must not be missing or empty.
func (c *Coder) Text(name string, s *string) { c.String(name, s, Required) }

// Opt codes a string that is omitted when it is empty.
func (c *Coder) Opt(name string, s *string) { c.String(name, s, OmitEmpty) }

// Maybe codes an optional string. It is null in JSON when *set is false.
func (c *Coder) Maybe(name string, set *bool, s *string) {
	switch {
	case c.Reading:
		v := c.findFieldOfKind(name, kindString, Optional)
		*set = v != nil
		if *set {
			*s = strings.Clone(v.text)
		}
	case *set:
		c.String(name, s, Optional)
	default:
		c.Null(name)
	}
}

// Texts codes an array of non-empty strings.
func (c *Coder) Texts(name string, l *[]string, n Need) {
	if !c.Reading {
		if c.beginField(name, n, len(*l) == 0) {
			c.writeOpening('[')
			for _, s := range *l {
				c.writeString(s)
			}
			c.writeClosing(']')
		}
	} else if v := c.findFieldOfKind(name, kindArray, n); v != nil {
		for i := range v.items {
			if v := &v.items[i]; v.kind != kindString || v.text == "" {
				c.Fail(itemName(name, i), "is not a text, or is empty")
				return
			}
			*l = append(*l, strings.Clone(v.items[i].text))
		}
	}
}

// Flag codes a boolean.
func (c *Coder) Flag(name string, on *bool, n Need) {
	if c.Reading {
		if v := c.findFieldOfKind(name, kindBool, n); v != nil {
			*on = v.text == "true"
		}
	} else if c.beginField(name, n, !*on) {
		c.out = strconv.AppendBool(c.out, *on)
	}
}

// Count codes an unsigned integer.
func (c *Coder) Count(name string, count *uint64, n Need) {
	if c.Reading {
		if v := c.findFieldOfKind(name, kindNumber, n); v != nil {
			var err error
			*count, err = strconv.ParseUint(v.text, 10, 64)
			if err != nil {
				c.Fail(name, "%s is not an integer from 0 on", v.text)
			}
		}
	} else if c.beginField(name, n, *count == 0) {
		c.out = strconv.AppendUint(c.out, *count, 10)
	}
}

// Int codes an integer.
func Int[T ~int | ~int32 | ~int64 | ~uint8](c *Coder, name string, i *T, n Need) {
	if c.Reading {
		if v := c.findFieldOfKind(name, kindNumber, n); v != nil {
			wide, err := strconv.ParseInt(v.text, 10, 64)
			*i = T(wide)
			if err != nil || int64(*i) != wide {
				c.Fail(name, "%s is not an integer, or is too large", v.text)
			}
		}
	} else if c.beginField(name, n, *i == 0) {
		c.out = strconv.AppendInt(c.out, int64(*i), 10)
	}
}

// Time codes a time in UTC. Only the zero time is empty.
func (c *Coder) Time(name string, t *time.Time, n Need) {
	if c.Reading {
		if v := c.findFieldOfKind(name, kindString, n); v != nil {
			at, err := time.Parse(time.RFC3339Nano, v.text)
			if err != nil || (!c.rules.Lenient && !strings.HasSuffix(v.text, "Z")) {
				c.Fail(name, "%q is not a UTC time of the form 2006-01-02T15:04:05Z", v.text)
				return
			}
			*t = at.UTC()
		}
	} else if c.beginField(name, n, t.IsZero()) {
		utc := t.UTC()
		if y := utc.Year(); y < 0 || y > 9999 {
			c.Refuse(fmt.Errorf("%s: the year %d cannot be written", name, y))
		}
		c.out = append(c.out, '"')
		c.out = utc.AppendFormat(c.out, time.RFC3339Nano)
		c.out = append(c.out, '"')
	}
}

// Bytes codes bytes as base64. Only nil is empty.
func (c *Coder) Bytes(name string, b *[]byte, n Need) {
	if c.Reading {
		if v := c.findFieldOfKind(name, kindString, n); v != nil {
			var err error
			*b, err = base64.StdEncoding.DecodeString(v.text)
			if err != nil {
				c.Fail(name, "is not base64")
			}
		}
	} else if c.beginField(name, n, *b == nil) {
		c.writeString(base64.StdEncoding.EncodeToString(*b))
	}
}

// Raw codes an object or an array as its JSON text. It is omitted when text is nil.
func (c *Coder) Raw(name string, text *[]byte) {
	if c.Reading {
		if v := c.findField(name, OmitEmpty); v != nil {
			*text = []byte(v.text)
		}
	} else if c.beginField(name, OmitEmpty, *text == nil) {
		c.out = append(c.out, *text...)
	}
}

// Any codes an object or an array as i18n.Marshal does. v is a pointer to the value. An empty value is omitted.
func (c *Coder) Any(name string, v any) {
	var text []byte
	var err error
	e := reflect.ValueOf(v).Elem()
	if empty := e.IsZero() ||
		((e.Kind() == reflect.Slice || e.Kind() == reflect.Map) && e.Len() == 0); !c.Reading && !empty {
		if text, err = i18n.Marshal(v); err != nil {
			c.Refuse(err)
		}
	}

	c.Raw(name, &text)

	if c.Reading && text != nil {
		if err = i18n.Unmarshal(text, v); err != nil {
			c.Fail(name, "%w", err)
		}
	}
}

// Word codes a value as its name. parse returns the value for a name. what describes the expected value in an error.
func Word[T fmt.Stringer](c *Coder, name string, v *T, parse func(string) (T, error), what string) {
	text := (*v).String()
	c.Text(name, &text)

	if c.Reading {
		var err error
		*v, err = parse(text)
		if err != nil {
			c.Fail(name, "%q is not %s", text, what)
		}
	}
}

// New returns *p. When reading, it first sets *p to a new value.
func New[T any](c *Coder, p **T) *T {
	if c.Reading {
		*p = new(T)
	}
	return *p
}
