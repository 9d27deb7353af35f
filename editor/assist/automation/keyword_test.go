package automation

import "testing"

func TestKeywordIsFoundAfterLettersWhoseLowerCaseIsLonger(t *testing.T) {
	const text = "/ȺȺȺȺȺȺ AS name"

	left, right, ok := splitAtKeyword(text, "as", false)
	if !ok || left != "/ȺȺȺȺȺȺ" || text[right:] != "name" {
		t.Errorf("got %q and %q, %v; want the path and the name", left, text[right:], ok)
	}
}
