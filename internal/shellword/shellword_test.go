package shellword

import (
	"slices"
	"strings"
	"testing"

	"mvdan.cc/sh/v3/shell"
)

func TestOnlyWordsThatNeedQuotesGetThem(t *testing.T) {
	got := Join("roboconf", "--at=staging", "my shop", "", "it's") + " " + File("-x")
	if want := `roboconf --at=staging 'my shop' '' 'it'\''s' ./-x`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// FuzzJoin lets a shell parser split the line.
func FuzzJoin(f *testing.F) {
	for _, word := range []string{"a b", `$(rm x)`, "`x`", `a'b"c\`, "~", "*", "a;b", "a\nb", "#", "{a,b}", "é"} {
		f.Add(word)
	}

	f.Fuzz(func(t *testing.T, word string) {
		if strings.ToValidUTF8(word, "") != word || strings.ContainsAny(word, "\x00\r") {
			return // the parser does not keep those
		}

		line := Join("a", word, "b")
		got, err := shell.Fields(line, func(string) string { return "value" })
		if err != nil || !slices.Equal(got, []string{"a", word, "b"}) {
			t.Errorf("%s is split into %q, %v", line, got, err)
		}
	})
}
