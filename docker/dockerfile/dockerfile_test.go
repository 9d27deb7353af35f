package dockerfile

import (
	"archive/tar"
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func TestWhatADockerfileCopies(t *testing.T) {
	f := Parse("FROM a\nRUN <<END\nCOPY . .\nEND\nCOPY --from=b secret /\ncopy [\"./src/a\", \"*.json\", \"/app/\"]\n")
	for name, want := range map[string]bool{
		"src": true, "src/a/b": true, "p.json": true, "src/b": false, "secret": false,
	} {
		if f.Copies(name) != want {
			t.Errorf("%s: want %v", name, want)
		}
	}

	if line := f.NeedsBuildKit(); line != 2 {
		t.Errorf("BuildKit is needed at line %d", line)
	}
}

func TestAnArchiveLacksIgnoredFilesAndTheModel(t *testing.T) {
	dir := t.TempDir()
	err := os.CopyFS(dir, fstest.MapFS{
		"Dockerfile": {}, ".dockerignore": {Data: []byte("logs\n!logs/keep")}, "logs/a": {}, "logs/keep": {},
		"roboconf/a": {}, "src/roboconf": {},
	})

	c, openErr := Open(dir, filepath.Join(dir, "Dockerfile"), filepath.Join(dir, "roboconf"))
	if err := errors.Join(err, openErr); err != nil {
		t.Fatal(err)
	}

	var archive bytes.Buffer
	if err := c.Archive(&archive); err != nil {
		t.Fatal(err)
	}

	var names []string
	entries := tar.NewReader(&archive)
	for h, err := entries.Next(); err == nil; h, err = entries.Next() {
		names = append(names, h.Name)
	}

	if !slices.Equal(names, []string{"Dockerfile", "logs/keep", "src", "src/roboconf", ArchivedName, ".dockerignore"}) {
		t.Errorf("got %q", names)
	}
}

func FuzzParse(f *testing.F) {
	f.Add("FROM a AS b\nRUN --mount=x <<E\nE\nCOPY [\"a\", \\\n\"b\"]\n\\\n\nFROM")

	f.Fuzz(func(t *testing.T, text string) {
		file := Parse(text)
		file.LineOfStep("b", 2)
		file.Copies("a/b")
		file.NeedsBuildKit()
		Bases(text, nil)

		edited, _ := PrefixRuns(WithBases(WithoutCacheMounts(text), map[int]string{1: "x"}), " --f", "c; ")
		if strings.Count(edited, "\n") != strings.Count(text, "\n") {
			t.Errorf("%q has other lines than %q", edited, text)
		}
	})
}
