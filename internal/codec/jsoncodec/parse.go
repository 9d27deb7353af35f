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
	kindNull   = 'n'
	kindBool   = 'b'
	kindNumber = '0'
	kindString = 's'
	kindArray  = 'a'
	kindObject = 'o'
)

var kindNames = map[byte]string{
	kindNull:   "null",
	kindBool:   "true or false",
	kindNumber: "a number",
	kindString: "a text",
	kindArray:  "an array",
	kindObject: "an object",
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
	pos   int
	depth int
	// keys and items are stacks for the arrays and objects that are still open. When one is closed, it gets a slice of
	// exactly the right size.
	keys  []string
	items []value
}

func parse(r Rules, src string) (value, error) {
	p := &parser{rules: r, src: src}
	v, err := p.parseValue()
	if err != nil {
		return v, fmt.Errorf("at byte %d: %w", p.pos, err)
	}

	p.skipSpace()

	if p.pos < len(p.src) {
		return v, fmt.Errorf("at byte %d: unexpected text after the value", p.pos)
	}

	return v, nil
}

func (p *parser) skipSpace() {
	for p.pos < len(p.src) {
		switch p.src[p.pos] {
		case ' ', '\t', '\n', '\r':
			p.pos++
		default:
			return
		}
	}
}

// accept skips white space, and consumes the next byte if it is c. It returns whether it did.
func (p *parser) accept(c byte) bool {
	p.skipSpace()
	if p.pos < len(p.src) && p.src[p.pos] == c {
		p.pos++
		return true
	}
	return false
}

var errUnexpectedEnd = errors.New("the text ends in the middle of a value")

// parseValue skips white space, and consumes and returns the next JSON value.
func (p *parser) parseValue() (value, error) {
	p.skipSpace()

	if p.pos >= len(p.src) {
		return value{}, errUnexpectedEnd
	}

	switch c := p.src[p.pos]; {
	case c == '{' || c == '[':
		return p.parseNested(c)
	case c == '"':
		s, err := p.parseString()
		return value{kind: kindString, text: s}, err
	case c == '-' || (c >= '0' && c <= '9'):
		return p.parseNumber()
	}

	for _, word := range []string{"null", "true", "false"} {
		if end := p.pos + len(word); end <= len(p.src) && p.src[p.pos:end] == word {
			p.pos = end
			if word == "null" {
				return value{kind: kindNull}, nil
			}
			return value{kind: kindBool, text: word}, nil
		}
	}

	return value{}, fmt.Errorf("no value begins with %q", p.src[p.pos])
}

// parseNested parses an object or an array, and enforces the depth limit.
func (p *parser) parseNested(open byte) (v value, err error) {
	from := p.pos
	p.pos++

	p.depth++
	if p.depth > p.rules.MaxDepth {
		return value{}, fmt.Errorf("nested deeper than %d levels", p.rules.MaxDepth)
	}

	if open == '{' {
		v, err = p.parseObject()
	} else {
		v, err = p.parseArray()
	}

	p.depth--
	v.text = p.src[from:p.pos]
	return v, err
}

// parseArray consumes the rest of an array whose opening bracket has been read, and returns the array.
func (p *parser) parseArray() (value, error) {
	v := value{kind: kindArray}
	first := len(p.items)

	if p.accept(']') {
		return v, nil
	}

	for {
		item, err := p.parseValue()
		if err != nil {
			return v, err
		}

		p.items = append(p.items, item)

		if p.accept(']') {
			v.items = slices.Clone(p.items[first:])
			p.items = p.items[:first]
			return v, nil
		}

		if !p.accept(',') {
			return v, errors.New("a comma or ] is missing in an array")
		}
	}
}

// parseObject consumes the rest of an object whose opening brace has been read, and returns the object with its keys in
// their written order. A duplicate key is an error.
func (p *parser) parseObject() (value, error) {
	v := value{kind: kindObject}
	first := len(p.items)
	firstKey := len(p.keys)

	if p.accept('}') {
		return v, nil
	}

	var seen map[string]bool
	for {
		p.skipSpace()

		if p.pos >= len(p.src) || p.src[p.pos] != '"' {
			return v, errors.New("a key is missing in an object")
		}

		key, err := p.parseString()
		if err != nil {
			return v, err
		}

		if seen, err = checkUniqueKey(p.keys[firstKey:], seen, key); err != nil {
			return v, err
		}

		if !p.accept(':') {
			return v, errors.New("a colon is missing after a key")
		}

		p.keys = append(p.keys, key)

		item, err := p.parseValue()
		if err != nil {
			return v, err
		}

		p.items = append(p.items, item)

		if p.accept('}') {
			v.keys = slices.Clone(p.keys[firstKey:])
			v.items = slices.Clone(p.items[first:])
			p.keys = p.keys[:firstKey]
			p.items = p.items[:first]
			return v, nil
		}

		if !p.accept(',') {
			return v, errors.New("a comma or } is missing in an object")
		}
	}
}

// checkUniqueKey returns an error if key is among keys. For a large object, it builds and updates the set seen, which
// it returns for the next call.
func checkUniqueKey(keys []string, seen map[string]bool, key string) (map[string]bool, error) {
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

// parseNumber consumes a number and returns it as text. It fails if the number is not valid JSON, or is too large for a
// float64.
func (p *parser) parseNumber() (value, error) {
	from := p.pos

	for p.pos < len(p.src) {
		switch c := p.src[p.pos]; {
		case c >= '0' && c <= '9', c == '-', c == '+', c == '.', c == 'e', c == 'E':
			p.pos++
			continue
		}
		break
	}

	text := p.src[from:p.pos]
	if _, err := strconv.ParseFloat(text, 64); err != nil || !isJSONNumber(text) {
		return value{}, fmt.Errorf("%q is not a number", text)
	}

	return value{kind: kindNumber, text: text}, nil
}

// isJSONNumber reports whether a number that ParseFloat accepts is also valid JSON. JSON forbids leading zeros, and
// needs a digit before and after the point.
func isJSONNumber(s string) bool {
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
func (p *parser) parseString() (string, error) {
	p.pos++
	from := p.pos
	for p.pos < len(p.src) {
		switch c := p.src[p.pos]; {
		case c == '"':
			s := p.src[from:p.pos]
			p.pos++
			return p.validateString(s)
		case c == '\\':
			return p.parseEscapedString(from)
		case c < ' ':
			return "", errors.New("a string contains a control character")
		}

		p.pos++
	}

	return "", errUnexpectedEnd
}

// validateString returns s, or an error if s is not UTF-8 or contains a forbidden NUL.
func (p *parser) validateString(s string) (string, error) {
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
func (p *parser) parseEscapedString(from int) (string, error) {
	b := append([]byte(nil), p.src[from:p.pos]...)
	for p.pos < len(p.src) {
		c := p.src[p.pos]
		p.pos++
		switch {
		case c == '"':
			return p.validateString(string(b))
		case c < ' ':
			return "", errors.New("a string contains a control character")
		case c != '\\':
			b = append(b, c)
		default:
			r, err := p.parseEscape()
			if err != nil {
				return "", err
			}
			b = utf8.AppendRune(b, r)
		}
	}

	return "", errUnexpectedEnd
}

// parseEscape consumes the escape sequence after a backslash, and returns the character that it stands for.
func (p *parser) parseEscape() (rune, error) {
	if p.pos >= len(p.src) {
		return 0, errUnexpectedEnd
	}

	c := p.src[p.pos]
	p.pos++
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
		return p.parseUnicodeEscape()
	}

	return 0, fmt.Errorf("invalid escape \\%c", c)
}

// parseUnicodeEscape consumes the four digits after \u, and a second escape sequence if the two form a surrogate pair.
// It returns the character, or an error for a lone surrogate.
func (p *parser) parseUnicodeEscape() (rune, error) {
	r, err := p.parseHex4()
	if err != nil || !utf16.IsSurrogate(r) {
		return r, err
	}

	if p.pos+2 <= len(p.src) && p.src[p.pos] == '\\' && p.src[p.pos+1] == 'u' {
		p.pos += 2

		low, err := p.parseHex4()
		if err != nil {
			return 0, err
		}

		if pair := utf16.DecodeRune(r, low); pair != utf8.RuneError {
			return pair, nil
		}
	}

	return 0, errors.New("a string contains half a surrogate pair")
}

func (p *parser) parseHex4() (rune, error) {
	if p.pos+4 > len(p.src) {
		return 0, errUnexpectedEnd
	}

	n, err := strconv.ParseUint(p.src[p.pos:p.pos+4], 16, 32)
	if err != nil {
		return 0, errors.New("\\u needs four hexadecimal digits")
	}

	p.pos += 4
	return rune(n), nil
}
