// Package textfile reads text files in the encodings that users save them in.
//
// Decode returns the text of a file with its form: its encoding and its line ends. Form.Encode writes a text in the
// same form. Read and ReadFile also refuse files that are too large or endless. Odds finds the characters that word
// processors write instead of blanks and quotes.
//
// The tables of Windows-1252 and the rules for UTF-16 follow the WHATWG Encoding Standard. They are here, and
// golang.org/x/text is not used, because the model uses the standard library alone.
package textfile

import (
	"bytes"
	"encoding/binary"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/roboconf/workbench/internal/i18n"
)

// Encoding is the character encoding of a file.
type Encoding uint8

// These are the encodings. The encodings after Windows1252 cannot be decoded, so the text of such a file is its bytes.
const (
	UTF8        Encoding = iota
	UTF16LE              // with a byte-order mark: "Unicode" in older versions of Notepad, > in PowerShell 5
	UTF16BE              // with a byte-order mark
	Windows1252          // without a mark: no other encoding is possible
	Unknown              // neither UTF-8 nor certainly another encoding
	Binary               // not a text
)

// String returns the name of the encoding.
func (e Encoding) String() string {
	return [...]string{"UTF-8", "UTF-16", "UTF-16", "Windows-1252", "unknown", "binary"}[e]
}

// Form describes how a text is stored in its file. The zero value is UTF-8 with the line ends of the text.
type Form struct {
	Encoding Encoding
	// OldMac is true if CR alone ends the lines of the file. They end with LF in the text.
	OldMac bool
	// Separator is the character, such as U+2028, that ends the lines of the file in place of LF. It is 0 if there is
	// none. FinalLF is true if the last line ends with LF nevertheless.
	Separator rune
	FinalLF   bool
}

// Readable reports whether the encoding is known.
func (f Form) Readable() bool { return f.Encoding < Unknown }

// ErrEncoding means that the encoding of a file is not known.
var ErrEncoding = i18n.Errorf("its encoding is not known; save it as UTF-8")

// Err returns ErrEncoding if the form is not readable.
func (f Form) Err() error {
	if f.Readable() {
		return nil
	}
	return ErrEncoding
}

// binarySniffLength is the length of the part of a file that is searched for zero bytes, which text never contains.
const binarySniffLength = 8000

// Decode returns the text of a file and its form. The text of a UTF-8 file is its bytes, including a byte-order mark.
// Decoding a decoded text changes nothing.
func Decode(data []byte) (string, Form) {
	if text, form, ok := decodeUTF16(data); ok {
		return form.normalizeLineEnds(text)
	}

	var form Form
	text := string(data)
	switch {
	case bytes.IndexByte(data[:min(len(data), binarySniffLength)], 0) >= 0:
		return text, Form{Encoding: Binary}
	case utf8.Valid(data):
	case isWindows1252(data):
		text = decode1252(data)
		form.Encoding = Windows1252
	default:
		return text, Form{Encoding: Unknown}
	}

	return form.normalizeLineEnds(text)
}

// normalizeLineEnds returns a text with LF as its line end, and a form that records the line end that the text had.
func (f Form) normalizeLineEnds(text string) (string, Form) {
	text, f.OldMac = convertOldMacLineEnds(text)
	text, f.Separator, f.FinalLF = convertSeparatorLineEnds(text)
	return text, f
}

// convertOldMacLineEnds converts lone CR to LF if the text has no other line end. If it has both, a lone CR may not be
// a line end.
func convertOldMacLineEnds(text string) (string, bool) {
	if strings.IndexByte(text, '\r') < 0 || strings.IndexByte(text, '\n') >= 0 {
		return text, false
	}
	return strings.ReplaceAll(text, "\r", "\n"), true
}

// Encode returns the bytes of a text in this form. A text that the form cannot represent, or that would be read back
// differently, is written as UTF-8. The second result is the form that was used.
func (f Form) Encode(text string) (data []byte, as Form) {
	written := text
	if f.Separator != 0 {
		body := text
		end := ""
		if f.FinalLF && strings.HasSuffix(text, "\n") {
			body = text[:len(text)-1]
			end = "\n"
		}
		written = strings.ReplaceAll(body, "\n", string(f.Separator)) + end
	}

	if f.OldMac {
		written = strings.ReplaceAll(strings.ReplaceAll(written, "\r\n", "\n"), "\n", "\r")
	}

	switch f.Encoding {
	case UTF16LE, UTF16BE:
		data = encodeUTF16(written, f.Encoding)
	case Windows1252:
		data = encode1252(written)
	default:
		data = []byte(written)
	}

	if f == (Form{}) || !f.Readable() {
		return data, f
	}

	if again, _ := Decode(data); again == text {
		_, as = Decode(data) // without non-ASCII letters, Windows-1252 equals UTF-8
		return data, as
	}

	if f.Encoding != UTF8 {
		f.Encoding = UTF8
		return f.Encode(text)
	}

	return []byte(text), Form{}
}

// decodeUTF16 decodes data that begin with a UTF-16 byte order mark, and returns the text without the mark, and its
// encoding. It returns false for any other data, and for a text with a NUL character or an unpaired surrogate.
func decodeUTF16(data []byte) (string, Form, bool) {
	var order binary.ByteOrder = binary.LittleEndian
	form := Form{Encoding: UTF16LE}
	switch {
	case len(data)%2 != 0:
		return "", Form{}, false
	case bytes.HasPrefix(data, []byte{0xFF, 0xFE}):
	case bytes.HasPrefix(data, []byte{0xFE, 0xFF}):
		order = binary.BigEndian
		form.Encoding = UTF16BE
	default:
		return "", Form{}, false
	}

	units := make([]uint16, len(data)/2-1)
	for i := range units {
		units[i] = order.Uint16(data[2*i+2:])
		if units[i] == 0 || (i == 0 && units[i] == 0xFEFF) {
			return "", Form{}, false // UTF-32, or not a text
		}
	}

	runes := utf16.Decode(units)
	text := string(runes)

	// An unpaired surrogate would be lost when the text is written again.
	if strings.ContainsRune(text, utf8.RuneError) &&
		len(utf16.Encode(runes)) == len(units) && !equalUnits(utf16.Encode(runes), units) {
		return "", Form{}, false
	}

	return text, form, true
}

func equalUnits(a, b []uint16) bool {
	for i := range a {
		if a[i] != b[i] {
			return false
		}
	}
	return true
}

func encodeUTF16(text string, e Encoding) []byte {
	var order binary.AppendByteOrder = binary.LittleEndian
	if e == UTF16BE {
		order = binary.BigEndian
	}

	data := order.AppendUint16(make([]byte, 0, 2*len(text)+2), 0xFEFF)
	for _, u := range utf16.Encode([]rune(text)) {
		data = order.AppendUint16(data, u)
	}

	return data
}
