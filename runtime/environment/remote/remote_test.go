package remote

import (
	"io"
	"strings"
	"testing"
)

// Output begins after the mark, wherever the pieces are cut.
func TestOutputAfterMark(t *testing.T) {
	const own = "{}\n" + outputMark
	text := "Welcome\n\x1e" + outputMark + own
	for cut := range len(text) {
		var got strings.Builder
		w := &afterMarkWriter{to: &got}
		for _, piece := range []string{text[:cut], text[cut:]} {
			if n, err := io.WriteString(w, piece); n != len(piece) || err != nil {
				t.Fatal(n, err)
			}
		}

		if got.String() != own {
			t.Errorf("cut at %d: %q", cut, got.String())
		}
	}
}
