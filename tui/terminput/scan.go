package terminput

import (
	"bytes"
	"regexp"
	"strings"
	"unicode/utf8"
)

const (
	esc = 0x1b
	bel = 0x07
	del = 0x7f

	pasteStart = "\x1b[200~"
	pasteEnd   = "\x1b[201~"
)

// verdict says what the first bytes of the input are.
type verdict int

const (
	complete   verdict = iota // a character or a whole control sequence
	unfinished                // the beginning of a character or of a control sequence
	broken                    // the beginning of a control sequence, followed by a byte that cannot continue it
	escapeKey                 // Esc, followed by typed text that only resembles the beginning of a sequence
)

// scan returns what the input begins with, and its length. The input must not be empty.
func scan(in []byte) (v verdict, n int) {
	if in[0] != esc {
		return scanCharacter(in)
	}

	if len(in) == 1 {
		return unfinished, 1
	}

	switch in[1] {
	case '[':
		return scanCSI(in)
	case 'O':
		return scanParameters(in, "0123456789;")
	case ']':
		return scanString(in, "0123456789")
	case 'P':
		return scanString(in, "0123456789>!")
	case '_':
		return scanString(in, "G")
	case 'X', '^': // SOS and PM, which no terminal sends
		return escapeKey, 1
	}

	return complete, 1 // Alt with the key that follows
}

func scanCharacter(in []byte) (v verdict, n int) {
	if !utf8.FullRune(in) {
		return unfinished, len(in)
	}

	_, size := utf8.DecodeRune(in)
	return complete, size
}

// scanCSI scans a sequence that begins with ESC [, including the forms that do not follow ECMA-48.
func scanCSI(in []byte) (v verdict, n int) {
	switch afterNumber := bytes.TrimLeft(in[2:], "0123456789"); {
	case bytes.HasPrefix(in[2:], []byte("M")): // a mouse report of X10, with three raw bytes
		return scanReport(in, 6)
	case bytes.HasPrefix(in[2:], []byte("[")): // a function key of the Linux console
		return scanReport(in, 4)
	case bytes.HasPrefix(afterNumber, []byte("$")): // a key with Shift in rxvt
		return complete, len(in) - len(afterNumber) + 1
	}

	return scanParameters(in, "0123456789:;<=>? !\"#$%&'()*+,-./")
}

// scanReport scans a sequence of a known length. A control character interrupts it.
func scanReport(in []byte, length int) (v verdict, n int) {
	for i := 2; i < min(len(in), length); i++ {
		if in[i] < ' ' {
			return broken, i
		}
	}
	return scanFixed(in, length)
}

func scanFixed(in []byte, length int) (v verdict, n int) {
	if len(in) < length {
		return unfinished, len(in)
	}
	return complete, length
}

// scanParameters scans a sequence that has any number of the allowed bytes between its introducer and its final byte.
func scanParameters(in []byte, allowed string) (v verdict, n int) {
	end := len(in) - len(bytes.TrimLeft(in[2:], allowed))

	switch {
	case end == len(in):
		return unfinished, end
	case in[end] >= '@' && in[end] < del:
		return complete, end + 1
	case end == 2:
		return escapeKey, 1
	}

	return broken, end
}

// scanString scans a reply of the terminal, which ends with BEL or with ESC \. Its content must begin with one of the
// bytes in first, so that Alt+P does not swallow the text that is typed after it.
func scanString(in []byte, first string) (v verdict, n int) {
	if len(in) > 2 && strings.IndexByte(first, in[2]) < 0 {
		return escapeKey, 1
	}

	for i := 2; i < len(in); i++ {
		switch {
		case in[i] == bel && in[1] == ']':
			return complete, i + 1
		case in[i] == esc && i+1 == len(in):
			return unfinished, len(in)
		case in[i] == esc && in[i+1] == '\\':
			return complete, i + 2
		case in[i] < ' ':
			return broken, i
		}
	}

	return unfinished, len(in)
}

// scanPasted is like scan for pasted text, in which only the end marker has a meaning.
func scanPasted(in []byte) (v verdict, n int) {
	head := string(in[:min(len(in), len(pasteEnd))])
	if strings.HasPrefix(pasteEnd, head) {
		return scanFixed(in, len(pasteEnd))
	}
	return scanCharacter(in)
}

// afterEscapePattern matches a sequence without its ESC. It is limited to forms that a user does not type in one go.
var afterEscapePattern = regexp.MustCompile(`^(` +
	`\[<\d|\[200~|\[\?\d|\]\d+;|P[>01][|+$]|` + // the mouse, a paste, replies of the terminal
	`(\[[\d;:]*[A-DFHIOP-SZ~u]|O[A-DFHP-S])($|\x1b)` + // keys and the focus
	`)`)
