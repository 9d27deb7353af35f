package jsoncodec

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// These are the kinds of JSON values.
const (
	isNull   = 'n'
	isBool   = 'b'
	isNumber = '0'
	isString = 's'
	isArray  = 'a'
	isObject = 'o'
)

var kindNames = map[byte]string{
	isNull:   "null",
	isBool:   "true or false",
	isNumber: "a number",
	isString: "a text",
	isArray:  "an array",
	isObject: "an object",
}

// value is a parsed JSON value. Its strings may share memory with the whole JSON text, so callers must clone the
// strings that they keep.
type value struct {
	kind byte
	// text is the content of a string. For any other value except null, it is the JSON text.
	text  string
	keys  []string // the keys of an object
	items []value  // the items of an array, or the values of an object
}

// parser parses strict JSON: valid UTF-8, no NUL, no duplicate keys, limited nesting, nothing after the value.
type parser struct {
	rules Rules
	src   string
	at    int
	depth int
	// keys and items are stacks for the arrays and objects that are still open. When one is closed, it gets a slice of
	// exactly the right size.
	keys  []string
	items []value
}

func parse(r Rules, src string) (value, error) {
	p := &parser{rules: r, src: src}
	v, err := p.value()
	if err != nil {
		return v, fmt.Errorf("at byte %d: %w", p.at, err)
	}

	p.blank()

	if p.at < len(p.src) {
		return v, fmt.Errorf("at byte %d: unexpected text after the value", p.at)
	}

	return v, nil
}

func (p *parser) blank() {
	for p.at < len(p.src) {
		switch p.src[p.at] {
		case ' ', '\t', '\n', '\r':
			p.at++
		default:
			return
		}
	}
}

// accept skips white space, and consumes the next byte if it is c. It returns whether it did.
func (p *parser) got(c byte) bool {
	p.blank()
	if p.at < len(p.src) && p.src[p.at] == c {
		p.at++
		return true
	}
	return false
}

var errEnd = errors.New("the text ends in the middle of a value")

func (p *parser) value() (value, error) {
	p.blank()

	if p.at >= len(p.src) {
		return value{}, errEnd
	}

	switch c := p.src[p.at]; {
	case c == '{' || c == '[':
		return p.nested(c)
	case c == '"':
		s, err := p.str()
		return value{kind: isString, text: s}, err
	case c == '-' || (c >= '0' && c <= '9'):
		return p.number()
	}

	for _, word := range []string{"null", "true", "false"} {
		if end := p.at + len(word); end <= len(p.src) && p.src[p.at:end] == word {
			p.at = end
			if word == "null" {
				return value{kind: isNull}, nil
			}
			return value{kind: isBool, text: word}, nil
		}
	}

	return value{}, fmt.Errorf("no value begins with %q", p.src[p.at])
}

// parseNested parses an object or an array, and enforces the depth limit.
func (p *parser) nested(open byte) (v value, err error) {
	from := p.at
	p.at++

	p.depth++
	if p.depth > p.rules.MaxDepth {
		return value{}, fmt.Errorf("nested deeper than %d levels", p.rules.MaxDepth)
	}

	if open == '{' {
		v, err = p.object()
	} else {
		v, err = p.array()
	}

	p.depth--
	v.text = p.src[from:p.at]
	return v, err
}

func (p *parser) array() (value, error) {
	v := value{kind: isArray}
	first := len(p.items)

	if p.got(']') {
		return v, nil
	}

	for {
		item, err := p.value()
		if err != nil {
			return v, err
		}

		p.items = append(p.items, item)

		if p.got(']') {
			v.items = slices.Clone(p.items[first:])
			p.items = p.items[:first]
			return v, nil
		}

		if !p.got(',') {
			return v, errors.New("a comma or ] is missing in an array")
		}
	}
}

func (p *parser) object() (value, error) {
	v := value{kind: isObject}
	first := len(p.items)
	firstKey := len(p.keys)

	if p.got('}') {
		return v, nil
	}

	var seen map[string]bool
	for {
		p.blank()

		if p.at >= len(p.src) || p.src[p.at] != '"' {
			return v, errors.New("a key is missing in an object")
		}

		key, err := p.str()
		if err != nil {
			return v, err
		}

		if seen, err = unique(p.keys[firstKey:], seen, key); err != nil {
			return v, err
		}

		if !p.got(':') {
			return v, errors.New("a colon is missing after a key")
		}

		p.keys = append(p.keys, key)

		item, err := p.value()
		if err != nil {
			return v, err
		}

		p.items = append(p.items, item)

		if p.got('}') {
			v.keys = slices.Clone(p.keys[firstKey:])
			v.items = slices.Clone(p.items[first:])
			p.keys = p.keys[:firstKey]
			p.items = p.items[:first]
			return v, nil
		}

		if !p.got(',') {
			return v, errors.New("a comma or } is missing in an object")
		}
	}
}

// checkUniqueKey returns an error if key is among keys. For a large object, it builds and updates the set seen, which
// it returns for the next call.
func unique(keys []string, seen map[string]bool, key string) (map[string]bool, error) {
	const small = 16
	twice := false
	if len(keys) < small {
		for _, k := range keys {
			twice = twice || k == key
		}
	} else {
		if seen == nil {
			seen = make(map[string]bool, 2*small)
			for _, k := range keys {
				seen[k] = true
			}
		}

		twice = seen[key]
		seen[key] = true
	}

	if twice {
		return seen, fmt.Errorf("duplicate key %q", key)
	}

	return seen, nil
}

func (p *parser) number() (value, error) {
	from := p.at

	for p.at < len(p.src) {
		switch c := p.src[p.at]; {
		case c >= '0' && c <= '9', c == '-', c == '+', c == '.', c == 'e', c == 'E':
			p.at++
			continue
		}
		break
	}

	text := p.src[from:p.at]
	if _, err := strconv.ParseFloat(text, 64); err != nil || !wellFormed(text) {
		return value{}, fmt.Errorf("%q is not a number", text)
	}

	return value{kind: isNumber, text: text}, nil
}

// isJSONNumber reports whether a number that ParseFloat accepts is also valid JSON. JSON forbids leading zeros, and
// needs a digit before and after the point.
func wellFormed(s string) bool {
	if s[0] == '-' {
		s = s[1:]
	}

	if s == "" || s[0] < '0' || s[0] > '9' || (len(s) > 1 && s[0] == '0' && s[1] >= '0' && s[1] <= '9') {
		return false
	}

	for i := 0; i < len(s); i++ {
		if s[i] == '.' && (i+1 == len(s) || s[i+1] < '0' || s[i+1] > '9') {
			return false
		}
	}

	return true
}

// parseString parses a string, starting at its opening quote.
func (p *parser) str() (string, error) {
	p.at++
	from := p.at
	for p.at < len(p.src) {
		switch c := p.src[p.at]; {
		case c == '"':
			s := p.src[from:p.at]
			p.at++
			return p.checked(s)
		case c == '\\':
			return p.escaped(from)
		case c < ' ':
			return "", errors.New("a string contains a control character")
		}

		p.at++
	}

	return "", errEnd
}

// validateString returns s, or an error if s is not UTF-8 or contains a forbidden NUL.
func (p *parser) checked(s string) (string, error) {
	if !utf8.ValidString(s) {
		return "", errors.New("a string is not UTF-8")
	}
	if !p.rules.Lenient && strings.IndexByte(s, 0) >= 0 {
		return "", errors.New("a string contains NUL")
	}

	return s, nil
}

// parseEscapedString parses the rest of a string, starting at its first backslash. from is the offset at which the
// content of the string began.
func (p *parser) escaped(from int) (string, error) {
	b := append([]byte(nil), p.src[from:p.at]...)
	for p.at < len(p.src) {
		c := p.src[p.at]
		p.at++
		switch {
		case c == '"':
			return p.checked(string(b))
		case c < ' ':
			return "", errors.New("a string contains a control character")
		case c != '\\':
			b = append(b, c)
		default:
			r, err := p.escape()
			if err != nil {
				return "", err
			}
			b = utf8.AppendRune(b, r)
		}
	}

	return "", errEnd
}

func (p *parser) escape() (rune, error) {
	if p.at >= len(p.src) {
		return 0, errEnd
	}

	c := p.src[p.at]
	p.at++
	switch c {
	case '"', '\\', '/':
		return rune(c), nil
	case 'b':
		return '\b', nil
	case 'f':
		return '\f', nil
	case 'n':
		return '\n', nil
	case 'r':
		return '\r', nil
	case 't':
		return '\t', nil
	case 'u':
		return p.unicode()
	}

	return 0, fmt.Errorf("invalid escape \\%c", c)
}

func (p *parser) unicode() (rune, error) {
	r, err := p.hex()
	if err != nil || !utf16.IsSurrogate(r) {
		return r, err
	}

	if p.at+2 <= len(p.src) && p.src[p.at] == '\\' && p.src[p.at+1] == 'u' {
		p.at += 2

		low, err := p.hex()
		if err != nil {
			return 0, err
		}

		if pair := utf16.DecodeRune(r, low); pair != utf8.RuneError {
			return pair, nil
		}
	}

	return 0, errors.New("a string contains half a surrogate pair")
}

func (p *parser) hex() (rune, error) {
	if p.at+4 > len(p.src) {
		return 0, errEnd
	}

	n, err := strconv.ParseUint(p.src[p.at:p.at+4], 16, 32)
	if err != nil {
		return 0, errors.New("\\u needs four hexadecimal digits")
	}

	p.at += 4
	return rune(n), nil
}
