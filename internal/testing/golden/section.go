package golden

import (
	"os"
	"strings"
	"testing"
)

// These lines enclose the generated part of a page of the manual.
const (
	sectionBegin = "<!-- generated: make generate -->\n"
	sectionEnd   = "<!-- end -->\n"
)

// Section compares got with the generated part of the page at path. With -update it replaces that part instead.
func Section(t testing.TB, path, got string) {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}

	before, rest, found := strings.Cut(string(data), sectionBegin)
	_, after, closed := strings.Cut(rest, sectionEnd)
	if !found || !closed {
		t.Fatalf("%s has no text between %q and %q", path, sectionBegin, sectionEnd)
	}

	if err := compare(path, []byte(before+sectionBegin+got+sectionEnd+after), *update); err != nil {
		t.Error(err)
	}
}
