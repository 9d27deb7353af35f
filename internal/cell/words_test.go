package cell

import (
	"slices"
	"strings"
	"testing"
)

// At no width does a line start with French punctuation, or end with an opening quote.
func TestWrapKeepsFrenchPunctuation(t *testing.T) {
	const text = "Il attend : « /db » ne répond pas ; pourquoi ? Voir 10\u00a0Mo, vite !"
	for w := 12; w < 70; w++ {
		lines := Wrap(text, w)
		for _, line := range lines {
			if strings.IndexAny(line, ":;?!»") == 0 || strings.HasSuffix(line, "«") || strings.HasSuffix(line, "10") {
				t.Errorf("%d columns: %q", w, lines)
			}
		}

		if strings.Join(lines, " ") != text {
			t.Errorf("%d columns change the text: %q", w, lines)
		}
	}
}

func TestCutStart(t *testing.T) {
	var got []string
	for _, w := range []int{-1, 0, 1, 2, 3, 6, 7} {
		got = append(got, CutStart("/a/日本", w, "…"))
	}

	if want := []string{"", "", "…", "…", "…本", "…/日本", "/a/日本"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
