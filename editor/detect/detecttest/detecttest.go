// Package detecttest tests a language against the projects in its testdata.
package detecttest

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"unicode/utf16"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/internal/testing/golden"
)

// Run describes each project testdata/NAME.txtar, and compares the result with testdata/NAME.golden. The project must
// give the same Dockerfile when its files are saved with CRLF and a byte order mark, or as UTF-16. Lines "app: NAME"
// and "start: COMMAND" in the comment of the archive are the user's choices.
func Run(t *testing.T, languages ...detect.Language) {
	forEachArchive(t, "testdata", func(t *testing.T, name string, archive *txtar.Archive) {
		dockerfile, rest := describeArchive(languages, archive, func(text string) []byte { return []byte(text) })
		golden.Equal(t, name+".golden", []byte(dockerfile+rest))

		for form, save := range map[string]func(string) []byte{"CRLF and a mark": asWindows, "UTF-16": asUTF16} {
			if got, rest := describeArchive(languages, archive, save); got != dockerfile {
				t.Errorf("with %s, the result is:\n%s%s", form, got, rest)
			}
		}
	})
}

// RunDevelopment describes each project testdata/development/NAME.txtar, and compares its development mode and its
// tests with NAME.golden in that folder.
func RunDevelopment(t *testing.T, languages ...detect.Language) {
	forEachArchive(t, "testdata/development", func(t *testing.T, name string, archive *txtar.Archive) {
		d, err := detect.Describe(languages, projectOf(archive, func(text string) []byte { return []byte(text) }))
		if err != nil {
			t.Fatal(err)
		}

		golden.Equal(t, "development/"+name+".golden", []byte(describeDevelopment(t, d)))
	})
}

// forEachArchive runs a subtest for each file NAME.txtar in a folder.
func forEachArchive(t *testing.T, dir string, test func(t *testing.T, name string, archive *txtar.Archive)) {
	files, _ := filepath.Glob(dir + "/*.txtar")
	if len(files) == 0 {
		t.Fatalf("%s has no project", dir)
	}

	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".txtar")
		t.Run(name, func(t *testing.T) {
			archive, err := txtar.ParseFile(file)
			if err != nil {
				t.Fatal(err)
			}

			test(t, name, archive)
		})
	}
}

// describeDevelopment returns the Dockerfile for development, if there is one, and the rest of Description.Development.
func describeDevelopment(t *testing.T, d *detect.Description) (text string) {
	dev := d.Development
	if dev.Stages != nil {
		var err error
		if text, err = d.DevelopmentDockerfile(); err != nil {
			t.Fatal(err)
		}
	}

	text += fmt.Sprintf("----\nlive: %v\nstart: %q\nenv: %v\nrebuild: %v\n", dev.Live, dev.Start, dev.Env, dev.Rebuild)
	if dev.Test != nil {
		text += fmt.Sprintf("test: %+v\n", *dev.Test)
	}

	return text
}

// Fuzz replaces each file of the projects in testdata by any text. Nothing may panic.
func Fuzz(f *testing.F, languages ...detect.Language) {
	files, _ := filepath.Glob("testdata/*.txtar")
	var archives []*txtar.Archive
	for n, file := range files {
		archive, err := txtar.ParseFile(file)
		if err != nil {
			f.Fatal(err)
		}

		archives = append(archives, archive)

		if len(archive.Files) > 0 {
			f.Add(uint(n), uint(0), archive.Files[0].Data)
		}
	}

	f.Fuzz(func(t *testing.T, project, file uint, data []byte) {
		archive := *archives[project%uint(len(archives))]
		archive.Files = slices.Clone(archive.Files)
		if len(archive.Files) > 0 {
			archive.Files[file%uint(len(archive.Files))].Data = data
		}

		dockerfile, rest := describeArchive(languages, &archive, func(text string) []byte { return []byte(text) })
		if dockerfile+rest == "" {
			t.Error("there is neither a Dockerfile nor an error")
		}
	})
}

func asWindows(text string) []byte { return []byte("\uFEFF" + strings.ReplaceAll(text, "\n", "\r\n")) }

func asUTF16(text string) (data []byte) {
	for _, unit := range utf16.Encode([]rune(string(asWindows(text)))) {
		data = append(data, byte(unit), byte(unit>>8))
	}
	return data
}

// describeArchive returns the Dockerfile of a project, and the rest of its description or its error.
func describeArchive(
	languages []detect.Language, archive *txtar.Archive, save func(string) []byte,
) (dockerfile, rest string) {
	p := projectOf(archive, save)
	d, err := detect.Describe(languages, p)
	if err != nil {
		return "", fmt.Sprintln("error:", err)
	}

	dockerfile, _ = d.Dockerfile() // Describe has checked it
	rest = fmt.Sprintln("----\ninstalls:", d.Installs)
	if d.Host != "" {
		rest += fmt.Sprintln("host:", d.Host)
	}

	if d.Release != "" {
		rest += fmt.Sprintln("release:", d.Release)
	}

	for _, w := range d.Workers {
		rest += fmt.Sprintf("%s: %s\n", w.Name, w.Command)
	}

	for _, name := range slices.Sorted(maps.Keys(d.Env)) {
		rest += fmt.Sprintf("env: %s=%s\n", name, d.Env[name])
	}

	for _, name := range slices.Sorted(maps.Keys(d.Address)) {
		rest += fmt.Sprintf("address: %s=%s\n", name, d.Address[name])
	}

	for _, n := range d.Needs {
		rest += fmt.Sprintf("%s: %s needs %s %v\n", n.At, n.Driver, n.Service, d.Variables[n.Service])
		if n.Local != nil && n.Local.At.File != "" {
			rest += fmt.Sprintf("%s: on localhost\n", n.Local.At)
		}

		if n.Schema != "" {
			text, err := n.SchemaDockerfile(p.Debian)
			rest += fmt.Sprintln(text+"error:", err)
		}

		if n.Local != nil && n.Local.Legacy {
			rest += "an old server\n"
		}
	}

	for _, f := range p.Findings {
		rest += fmt.Sprintf("%s: %s\n", f.At, f.Text)
	}

	return dockerfile, rest
}

// projectOf returns the project in an archive. save encodes its files.
func projectOf(archive *txtar.Archive, save func(string) []byte) *detect.Project {
	fsys := fstest.MapFS{}
	for _, f := range archive.Files {
		fsys[f.Name] = &fstest.MapFile{Data: save(string(f.Data))}
	}

	var choices detect.Choices
	for line := range strings.SplitSeq(string(archive.Comment), "\n") {
		switch key, value, _ := strings.Cut(line, ": "); key {
		case "app":
			choices.App = value
		case "start":
			choices.Start = value
		}
	}

	return detect.NewProject(fsys, slices.Sorted(maps.Keys(fsys)), choices)
}
