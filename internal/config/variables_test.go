package config_test

import (
	"maps"
	"strings"
	"testing"
	"testing/fstest"
	"unicode"
	"unicode/utf8"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/model/properties"
)

func FuzzAnyValueIsReadBack(f *testing.F) {
	for _, seed := range []string{
		"", " ", "  a  ", `"a"`, `'a'`, `{"a": [1, "b\n"]}`, "a\r\nb\n",
		"a # b", "#fff", `C:\new\`, `\ `, "a;", "=a", "a // b",
		"“é”", "a\u00a0b\u200b", "a\u2028b", "\ufeffa",
		"${A} $(b) {{c}}", "a\tb\x1b", `\u0041`, "a,", "b = c", "\u00a0",
	} {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, value string) {
		invisible := func(r rune) bool { return r > unicode.MaxASCII && !unicode.IsPrint(r) }
		if !utf8.ValidString(value) || strings.ContainsRune(value, 0) ||
			(strings.ContainsFunc(value, invisible) && !config.CanStore(value)) {
			return // roboconf config refuses it
		}

		const before = "# kept\nenv.a = 1\n"
		v := config.Variable{Component: "Web", Name: "a.b"}
		text := config.SetVariable(config.SetVariable(before, v, "old"), v, value)
		read, err := config.ReadLab(fstest.MapFS{config.LabFile: {Data: []byte(text)}})
		if err != nil {
			t.Fatal(err)
		}

		want := config.Variables{v: value, {Name: "a"}: "1"}
		if got := config.VariablesIn(read.File); !maps.Equal(got, want) || len(read.Problems) > 0 {
			t.Errorf("%q was read from %q as %q, with %v", value, text, got, read.Problems)
		}

		if !maps.Equal(config.VariablesIn(properties.Parse(properties.Format(text))), want) ||
			config.UnsetVariable(text, v) != before {
			t.Errorf("fmt or unset damages %q", text)
		}
	})
}
