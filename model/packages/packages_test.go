package packages

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

var (
	sum    = "sha256:" + strings.Repeat("a", 64)
	commit = strings.Repeat("1", 40)
)

// formatOne is a lock file as the first release with packages wrote it.
var formatOne = "# A comment.\nformat 1\nbase 1.0.0 builtin - " + sum + "\nmine 0.1.0 \"../my packages\" - " + sum +
	"\nsearch 1.2.0 https://example.org/ops.git//search@v1.2.0 " + commit + " " + sum + "\n"

func TestParseLock(t *testing.T) {
	want := Lock{
		{"base", Version{1, 0, 0}, Builtin, "", sum},
		{"mine", Version{0, 1, 0}, "../my packages", "", sum},
		{"search", Version{1, 2, 0}, "https://example.org/ops.git//search@v1.2.0", commit, sum},
	}

	for _, text := range []string{formatOne, want.String(), "\uFEFF" + strings.ReplaceAll(formatOne, "\n", "\r\n")} {
		if got, err := ParseLock(text); !slices.Equal(got, want) || err != nil {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}

	for text, want := range map[string]LockError{
		"format 2\nanything":                      {Line: 1, Newer: 2},
		formatOne + "=======\n":                   {Line: 6},
		formatOne + "base 1.1.0 builtin - " + sum: {Line: 6},
		"../a 1.0.0 builtin - " + sum:             {Line: 1},
	} {
		_, err := ParseLock(text)
		if got, _ := errors.AsType[*LockError](err); got == nil || *got != want {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(formatOne)
	f.Add("name = a\nversion = 1.2\nrequires = base 1.0, b 2 https://example.org/b\n")

	f.Fuzz(func(t *testing.T, text string) {
		if m, _ := ReadManifest(ManifestFile, text); m.Name != "" && !IsName(m.Name) {
			t.Errorf("the name %q is taken", m.Name)
		}

		lock, _ := ParseLock(text)
		if again, err := ParseLock(lock.String()); err != nil || !slices.Equal(again, lock) {
			t.Errorf("%v is read again as %v, %v", lock, again, err)
		}
	})
}

func TestSatisfies(t *testing.T) {
	for text, want := range map[string]bool{"1.2": true, "v1.10.0": true, "1.1.9": false, "2": false} {
		if v, err := ParseVersion(text); err != nil || v.Satisfies(Version{1, 2, 0}) != want {
			t.Errorf("%s: %v, %v", text, v, err)
		}
	}
}

func TestSumIgnoresWhatCheckoutsChange(t *testing.T) {
	of := func(fsys fstest.MapFS) string {
		sum, err := Sum(fsys, "p")
		if err != nil {
			t.Fatal(err)
		}
		return sum
	}

	want := of(fstest.MapFS{"p/a": {Data: []byte("x\n")}})
	if got := of(fstest.MapFS{
		"p/a":         {Data: []byte("x\r\n"), Mode: 0o755},
		"p/.DS_Store": {},
		"p/a~":        {},
		"q":           {},
	}); got != want {
		t.Error("line ends, permissions or stray files change the sum")
	}

	for _, other := range []fstest.MapFS{
		{"p/a": {Data: []byte("y\n")}}, {"p/b": {Data: []byte("x\n")}}, {"p/a": {Data: []byte("x\n")}, "p/b": {}},
	} {
		if of(other) == want {
			t.Errorf("%v has the same sum", other)
		}
	}
}
