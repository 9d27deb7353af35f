package remote

import (
	"io"
	"strings"
	"testing"
)

func TestParse(t *testing.T) {
	for address, want := range map[string]string{
		"ssh://ops@10.0.0.5": "ops@10.0.0.5", "ssh://gate:2222/": "gate", "ssh://ops@[fd00::1]:22": "ops@fd00::1",
		"gate": "", "http://gate": "", "ssh://": "", "ssh://ops:secret@gate": "", "ssh://-oProxyCommand=x": "", "ssh://gate/home": "", "ssh://a b": "", "ssh://a@b@c": "",
	} {
		got, err := Parse(address)
		if (err == nil) != (want != "") || err == nil && got.String() != want {
			t.Errorf("%s: %q, %v", address, got, err)
		}
	}
}

// Output begins after the mark, wherever the pieces are cut.
func TestOutputAfterMark(t *testing.T) {
	const own = "{}\n" + outputMark
	text := "Welcome\n\x1e" + outputMark + own
	for cut := range len(text) {
		var got strings.Builder
		w := &afterMark{to: &got}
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
