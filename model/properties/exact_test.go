package properties

import "testing"

func TestExactKeepsWhatIsEscapedAtTheEnd(t *testing.T) {
	for text, want := range map[string]string{
		"a = b  \n": "b", `a = b\n`: "b\n", `a = b\u0020 `: "b ", `a = \ b\ `: " b ", "a = b\\\n  c\n": "bc", "a =": "",
	} {
		if f := Parse(text); f.Exact(f.Entries[0]) != want {
			t.Errorf("%q: got %q, want %q", text, f.Exact(f.Entries[0]), want)
		}
	}
}
