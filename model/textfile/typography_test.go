package textfile_test

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/roboconf/workbench/model/textfile"
)

func TestOdds(t *testing.T) {
	for text, want := range map[string]string{
		"":                                 "",
		"\uFEFFa: b;\n":                    "\uFEFFa: b;\n",
		"a\u00a0: b\u202f;":                "a : b;",
		"\u00a0\u00a0ser\u200bver {\n":     "  server {\n",
		"x\n\uFEFFy ser\u00advice":         "x\ny service",
		"# l’été\u00a0!\na: b;":            "# l’été\u00a0!\na: b;",
		"name: «web»;":                     `name: "web";`,
		"name: «\u00a0a b »\u202f;":        `name: "a b";`,
		"data.x: «a» et «b»;":              "data.x: «a» et «b»;",
		`data.x: "a: «b», c";`:             `data.x: "a: «b», c";`,
		"port: “8001”;":                    `port: "8001";`,
		"port: „8001“ ; # “a”":             `port: "8001" ; # “a”`,
		"port: “8001\";":                   `port: "8001";`,
		"port: \"8001”;":                   `port: "8001";`,
		"exports: a=“x, y”, b=\"“z”\", c;": `exports: a="x, y", b="“z”", c;`,
		"data.x: he said “yes” to it;":     "data.x: he said “yes” to it;",
		"data.x: “yes” he said;":           "data.x: “yes” he said;",
		"data.x: “never\u00a0closed;":      "data.x: “never closed;",
		"data.x: \"10\u00a0€\";":           "data.x: \"10\u00a0€\";",
		"data.x: 5\"\u00a0pipe;":           "data.x: 5\" pipe;",
		"rule “Restart it”":                `rule "Restart it"`,
		"data.x: 👨\u200d👩;":                "data.x: 👨\u200d👩;",
		"data.x: a\u200db;":                "data.x: ab;",
		"# a\rb\u00a0: c;\r# d\r\r\n":      "# a\nb : c;\n# d\r\r\n",
		"a\rb":                             "a\rb",
		"é\xff\u00a0":                      "é\xff ",
	} {
		if got := textfile.Straighten(text); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

func TestTrim(t *testing.T) {
	for text, want := range map[string]string{
		"a":                  "a",
		"":                   "",
		"\u00a0":             "",
		"\u00a0a b\u202f ":   "a b",
		"ser\u200bver\u00ad": "server",
		"Prix\u00a0: 5":      "Prix\u00a0: 5",
		"👨\u200d👩":           "👨\u200d👩",
		"\u200b\u200b":       "",
		"é\u00a0":            "é",
	} {
		if got := textfile.Trim(text); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

func TestPlain(t *testing.T) {
	got := textfile.Plain("\uFEFF“/vm/my\u00a0server”\u202fstart\u200b 5m\n")
	want := "\"/vm/my server\" start 5m\n"
	if got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

// Level keeps the length of a text. Without fillers, the result is the same as that of Straighten.
func FuzzLevel(f *testing.F) {
	for _, s := range []string{
		"x: « a », «»;", "x: “a, «b»;",
		"a\u00a0: “b”;\n", "# \u00a0\n\uFEFFx", "x: \"a” “b\";",
		"x: “a\"b”;", "\xe2\x80", "a: “", "\u200b\"", "# a\rb;\r\r\u00a0;",
	} {
		f.Add(s)
	}

	f.Fuzz(func(t *testing.T, text string) {
		level := textfile.Level(text, '\r')
		if len(level) != len(text) || strings.Count(level, "\n") != strings.Count(textfile.EndConstructs(text), "\n") {
			t.Fatalf("%q became %q", text, level)
		}

		plain := textfile.Straighten(text)
		if strings.ReplaceAll(level, "\r", "") != strings.ReplaceAll(plain, "\r", "") {
			t.Fatalf("%q: level %q, plain %q", text, level, plain)
		}
		if utf8.ValidString(text) && !utf8.ValidString(plain) {
			t.Fatalf("%q became %q", text, plain)
		}
	})
}

func BenchmarkOdds(b *testing.B) {
	text := strings.Repeat("\tinstaller: script; # a line of an application\n", 100_000)
	b.SetBytes(int64(len(text)))
	for b.Loop() {
		if textfile.Odds(text) != nil {
			b.Fatal("there is nothing odd")
		}
	}
}

func TestCleanAtEachOffset(t *testing.T) {
	for n := range 50 {
		for at := range n {
			before := strings.Repeat("a", at)
			after := strings.Repeat("b", n-at)
			if !textfile.Clean(before + "é" + after) {
				t.Errorf("a letter at %d of %d is odd", at, n)
			}
			if textfile.Clean(before + "\u00a0" + after) {
				t.Errorf("a no-break space at %d of %d is not found", at, n)
			}
		}
	}
}
