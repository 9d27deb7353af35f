package properties

import (
	"testing"

	"github.com/roboconf/workbench/model/diag"
)

var anyText = Schema{Keys: []Key{{Name: "key"}}}

func TestSuspiciousValues(t *testing.T) {
	for written, want := range map[string]struct{ value, fixed string }{
		"7001;":           {"7001;", "7001"},
		`"a";`:            {`"a";`, `"a"`},
		"blue // was red": {"blue // was red", ""},
		"7001;//old":      {"7001;//old", ""},
		"blue /* red */":  {"blue /* red */", ""},
		"http://h // c":   {"http://h // c", ""},
		`C:\temp\new`:     {"C:\temp\new", `C:\\temp\\new`},
		`CORP\bob`:        {"CORPbob", `CORP\\bob`},
		`\temp`:           {"\temp", `\\temp`},
		`\d+`:             {"d+", `\\d+`},
	} {
		text := "key = " + written
		v := anyText.Read("a", Parse(text))
		if len(v.Problems) != 1 || v.Problems[0].Code != diag.XSuspiciousValue ||
			v.Problems[0].Level() != diag.Warning {
			t.Errorf("%s: got %v", written, v.Problems)
			continue
		}

		fixed := ""
		for _, f := range v.Problems[0].Fixes {
			e := f.Edits[0]
			fixed = text[len("key = "):e.Place.Span.Start] + e.With + text[e.Place.Span.End:]
		}

		if v.Valid("key") != want.value || fixed != want.fixed {
			t.Errorf("%s: the value is %q, fixed as %q", written, v.Valid("key"), fixed)
		}

		if escaped := anyText.Read("a", Parse(Escape(text))); escaped.Map["key"] != want.value {
			t.Errorf("%s: escaped, the value is %q", written, escaped.Map["key"])
		}
	}
}

func TestValuesThatAreNotSuspicious(t *testing.T) {
	for _, written := range []string{
		"http://h//a", "a, https://h/", "//host/share", "a=1;b=2;",
		"a;b", `a\;`, `a \// b`, `C:\\temp\\new`, `caf\u00e9`,
		`a\u000ab`, `a\:b\ c`, "a\\n\\\n  b", "${exec:a // b}", "0 */5 * * * ?", "ls /*", "",
	} {
		if found := anyText.Read("a", Parse("key = "+written)).Problems; len(found) > 0 {
			t.Errorf("%s: got %v", written, found)
		}
	}

	for _, written := range []string{"a;", "a // b // c", "// a", "a /* b */", `a\tb\nc`, `a\\n`} {
		if found := anyText.Read("a", Parse(Escape("key = "+written))).Problems; len(found) > 0 {
			t.Errorf("%s, escaped: got %v", written, found)
		}
	}
}
