package help

import (
	"strings"
	"testing"
	"unicode/utf8"
)

func TestReflow(t *testing.T) {
	long := strings.Repeat("é", 76)
	for text, want := range map[string]string{
		"one\ntwo\nthree.\nFour:\n\nfive": "one two three.\nFour:\n\nfive\n",
		long + " mot : suite":             long + "\nmot : suite\n",
		long + " « mot »":                 long + "\n« mot »\n",
		"Use:\n  a    x\n  bcd  y\nEnd":   "Use:\n  a    x\n  bcd  y\nEnd\n",
		"  a  x\n     y":                  "  a  x y\n",
		"  " + long + "  x":               "  " + long + "\n" + strings.Repeat(" ", maxNameWidth) + "x\n",
	} {
		if got := reflow(text); got != want {
			t.Errorf("%q is\n%s\nwant\n%s", text, got, want)
		}
	}
}

func TestMarkdownKeepsCode(t *testing.T) {
	got := Markdown("See\n[rules](../reference/rules.md#a).\n\n```python\nif a:\n\n    [b](c)\n```\n\n* x\n  y\n* z\n")
	for _, want := range []string{
		"See rules (docs/reference/rules.md).\n", "-\nif a:\n\n    [b](c)\n-", "* x y\n* z\n",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing in\n%s", want, got)
		}
	}
}

// The layout changes only blanks.
func FuzzReflow(f *testing.F) {
	f.Add("a « b » : c\nd.\n\n  e  f\n      g\n h")

	f.Fuzz(func(t *testing.T, text string) {
		Markdown(text)
		letters := func(s string) string { return strings.Join(strings.Fields(s), "") }
		if got := reflow(text); utf8.ValidString(text) && letters(got) != letters(text) {
			t.Errorf("%q became %q", text, got)
		}
	})
}
