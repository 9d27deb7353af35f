package properties

import (
	"slices"
	"testing"
)

func TestFixesOfValues(t *testing.T) {
	schema := Schema{Keys: []Key{{Name: "color"}, {Name: "mode", Type: Choice("fast", "safe")}}}
	for text, want := range map[string]string{
		"color = red  # warm\r\n":     "# warm\r\ncolor = red\r\n",
		"color = “dark red”\n":        "color = dark red\n",
		"colour = red\n":              "color = red\n",
		"mode = save\n":               "mode = safe\n",
		"color = red\ncolor = blue\n": "color = blue\n",
	} {
		found := schema.Read("a", Parse(text)).Problems
		if len(found) != 1 || len(found[0].Fixes) != 1 {
			t.Errorf("%q: got %v", text, found)
			continue
		}

		got := text
		for _, e := range slices.Backward(found[0].Fixes[0].Edits) {
			got = got[:e.Place.Span.Start] + e.With + got[e.Place.Span.End:]
		}

		if got != want {
			t.Errorf("%q is fixed as %q", text, got)
		}
	}
}

func TestPunctuationThatIsMeant(t *testing.T) {
	for _, value := range []string{"#ff0000", "a#b", `"a" or "b"`, `"`, `5"`, `{"a": 1}`, `a \# b`, `\"a"`, "6#3"} {
		f := Parse("key = " + value)
		if p := NewReport("a", f).Punctuation(f.Entries[0], false); p != nil {
			t.Errorf("%s: got %v", value, p)
		}
	}
}
