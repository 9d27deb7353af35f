package textfile_test

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/roboconf/workbench/model/textfile"
)

func TestDecode(t *testing.T) {
	for name, c := range map[string]struct {
		data, text string
		form       textfile.Form
	}{
		"nothing":             {"", "", textfile.Form{}},
		"UTF-8":               {"é\r\nb\n", "é\r\nb\n", textfile.Form{}},
		"UTF-8 with its mark": {"\uFEFFa\n", "\uFEFFa\n", textfile.Form{}},
		"UTF-16 of Windows": {
			"\xFF\xFEa\x00\xE9\x00\r\x00\n\x00", "aé\r\n", textfile.Form{Encoding: textfile.UTF16LE},
		},
		"UTF-16, the other order": {
			"\xFE\xFF\x00a\xD8\x3D\xDE\x00", "a😀", textfile.Form{Encoding: textfile.UTF16BE},
		},
		"UTF-16 cut in a character": {
			"\xFF\xFEa\x00\xE9", "\xFF\xFEa\x00\xE9", textfile.Form{Encoding: textfile.Binary},
		},
		"UTF-16 without mark": {"a\x00b\x00", "a\x00b\x00", textfile.Form{Encoding: textfile.Binary}},
		"UTF-32": {
			"\xFF\xFE\x00\x00a\x00\x00\x00", "\xFF\xFE\x00\x00a\x00\x00\x00", textfile.Form{Encoding: textfile.Binary},
		},
		"half of a pair in UTF-16": {
			"\xFF\xFE\x3D\xD8a\x00", "\xFF\xFE\x3D\xD8a\x00", textfile.Form{Encoding: textfile.Binary},
		},
		"an old Mac": {"a\r\rb\r", "a\n\nb\n", textfile.Form{OldMac: true}},
		"an old Mac that wrote UTF-16": {
			"\xFF\xFEa\x00\r\x00", "a\n", textfile.Form{Encoding: textfile.UTF16LE, OldMac: true},
		},
		"a lone CR among LF": {"a\rb\n", "a\rb\n", textfile.Form{}},
		"Windows-1252": {
			"l\x92\xE9t\xE9 \xE0 \xC9vry \x96 10\xA0\x80\n",
			"l’été à Évry – 10\u00a0€\n",
			textfile.Form{Encoding: textfile.Windows1252},
		},
		"names with many accents": {
			"cr\xE9\xE9e, N\xB0 5, 2\xBA, \xAB oui \xBB", "créée, N° 5, 2º, « oui »",
			textfile.Form{Encoding: textfile.Windows1252},
		},
		"UTF-8 and Latin-1": {"é\xE9", "é\xE9", textfile.Form{Encoding: textfile.Unknown}},
		"Cyrillic of Windows": {
			"\xCF\xF0\xE8\xE2\xE5\xF2", "\xCF\xF0\xE8\xE2\xE5\xF2", textfile.Form{Encoding: textfile.Unknown},
		},
		"Polish of Windows":     {"m\xB9ka", "m\xB9ka", textfile.Form{Encoding: textfile.Unknown}},
		"accents of an old Mac": {"\x8Et\x8E", "\x8Et\x8E", textfile.Form{Encoding: textfile.Unknown}},
		"an accent of DOS":      {"\x82cluse", "\x82cluse", textfile.Form{Encoding: textfile.Unknown}},
		"accents of DOS":        {"\x82t\x82", "\x82t\x82", textfile.Form{Encoding: textfile.Unknown}},
	} {
		text, form := textfile.Decode([]byte(c.data))
		if text != c.text || form != c.form {
			t.Errorf("%s: %q %+v, want %q %+v", name, text, form, c.text, c.form)
		}

		if data, as := form.Encode(text); string(data) != c.data || as != form {
			t.Errorf("%s: it is written as %q %+v", name, data, as)
		}
	}
}

// A text that the form of its file cannot represent is saved as UTF-8, and the caller learns this.
func TestEncodeWhatDoesNotFit(t *testing.T) {
	latin := textfile.Form{Encoding: textfile.Windows1252}
	mac := textfile.Form{OldMac: true}
	for _, c := range []struct {
		form textfile.Form
		text string
		data string
		as   textfile.Form
	}{
		{latin, "été 漢\n", "été 漢\n", textfile.Form{}},
		{latin, "no accent left\n", "no accent left\n", textfile.Form{}},
		{latin, "crŽe é", "crŽe é", textfile.Form{}}, // these bytes would not be recognised as Windows-1252
		{mac, "a\nb\n", "a\rb\r", mac},
		{mac, "one line", "one line", textfile.Form{}},
		{textfile.Form{Encoding: textfile.UTF16LE}, "a\x00", "a\x00", textfile.Form{}},
	} {
		if data, as := c.form.Encode(c.text); string(data) != c.data || (as != c.form && as != c.as) {
			t.Errorf("%q as %+v: %q %+v, want %q %+v", c.text, c.form, data, as, c.data, c.as)
		} else if as != c.as {
			t.Errorf("%q: written as %+v, want %+v", c.text, as, c.as)
		}
	}
}

// Decoding and encoding any bytes returns the same bytes, and decoding a decoded text changes nothing.
func FuzzForm(f *testing.F) {
	for _, s := range []string{
		"", "a\r\nb\n", "\uFEFFa", "\xFF\xFEa\x00\r\x00", "\xFE\xFF\xD8\x3D\xDE\x00",
		"\xFF\xFE\xFF\xFE\xFF\xFE", "l\x92\xE9t\xE9", "a\rb", "\xFF\xFE\r\x00\n\x00", "\xE9\r",
		"a\u2028b\u2028", "a\u0085b\u0085c\n", "a\u2028b", "a\u2028\n", "a\u2029b\u2028",
		"a\u2028b\u2028\u2029\u2029", "a\vb\v\xE9", "a\f\f\r",
		"\xFF\xFE\xFD\xFF", "\xE9\xA0\r\r", "\xFF\xFE\xFF\xFEa\x00",
	} {
		f.Add([]byte(s), "é\n")
	}

	f.Fuzz(func(t *testing.T, data []byte, more string) {
		text, form := textfile.Decode(data)
		if back, as := form.Encode(text); string(back) != string(data) || as != form {
			t.Fatalf("%q reads as %q %+v, comes back as %q %+v", data, text, form, back, as)
		}

		if again, clean := textfile.Decode([]byte(text)); again != text ||
			(clean.Readable() && clean != (textfile.Form{})) {
			t.Fatalf("%q reads as %q, then as %q %+v", data, text, again, clean)
		}

		if form == (textfile.Form{}) || !form.Readable() || !utf8.ValidString(more) || strings.Contains(more, "\r") {
			return
		}

		edited := text + more
		back, as := form.Encode(edited)
		if again, now := textfile.Decode(back); now.Readable() && (as != now || again != edited) {
			t.Fatalf("%q %+v is written as %q %+v, which reads as %q %+v", edited, form, back, as, again, now)
		}
	})
}
