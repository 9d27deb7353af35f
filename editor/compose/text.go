package compose

import (
	"context"
	"os"
	"path/filepath"
	"strings"

	"github.com/compose-spec/compose-go/v2/dotenv"
	"github.com/compose-spec/compose-go/v2/types"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/textfile"
)

// readInput reads a file that the user named, or the standard input. The file may be a pipe.
func (s Source) readInput(name string) (string, error) {
	in := s.Stdin
	if name != "-" {
		if info, err := os.Stat(name); err == nil && info.IsDir() {
			return "", i18n.Errorf("it is a folder; name the Compose file in it")
		}

		f, err := os.Open(name)
		if err != nil {
			return "", err
		}
		defer f.Close()

		in = f
	}

	if in == nil {
		return "", i18n.Errorf("there is no standard input")
	}

	return normalizeText(textfile.ReadAll(in, 0))
}

// normalizeText converts a text to the form that the Compose libraries need.
func normalizeText(text string, form textfile.Form, err error) (string, error) {
	if err == nil {
		err = form.Err()
	}
	return strings.TrimPrefix(textfile.EndLines(text), "\uFEFF"), err
}

// readEnvFile adds the variables of a file to known.
func readEnvFile(file, format string, known types.Mapping, lookup dotenv.LookupFn) error {
	text, err := normalizeText(textfile.ReadFile(file))
	if err != nil {
		return i18n.Errorf("read %s: %w", file, unwrapPathError(err))
	}
	return dotenv.ParseWithFormat(strings.NewReader(text), file, known, lookup, format)
}

// encodingGuard is a resource loader that rejects an included or extended file if the library would misread its
// encoding. The library opens such files itself, and supports only UTF-8 and UTF-16.
type encodingGuard struct {
	dir   string
	lines *lineIndex // receives the files that can be read
	// onRead receives all files, even missing ones.
	onRead func(file string)
}

func (g encodingGuard) absPath(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(g.dir, name)
}

// Accept returns true for a file that Load must reject.
func (g encodingGuard) Accept(name string) bool {
	if IsYAML(name) {
		g.onRead(g.absPath(name))
	}

	if info, err := os.Stat(g.absPath(name)); err != nil || !info.Mode().IsRegular() || !IsYAML(name) {
		return false
	}

	text, form, err := textfile.ReadFile(g.absPath(name))
	g.lines.addFile(g.absPath(name), textfile.EndLines(text), true)
	return err == nil && (form.Encoding == textfile.Windows1252 || !form.Readable())
}

// Load returns the error that rejects a file.
func (g encodingGuard) Load(_ context.Context, name string) (string, error) {
	return "", i18n.Errorf("%s is not saved as UTF-8; save it so", g.absPath(name))
}

// Dir is never called, because nothing is loaded.
func (g encodingGuard) Dir(string) string { return g.dir }

// readText reads a file of the project. It refuses a pipe or a device, because reading them may never finish.
func readText(file string) (string, error) {
	if info, err := os.Stat(file); err == nil && !info.Mode().IsRegular() {
		return "", i18n.Errorf("it is not a regular file")
	}
	return normalizeText(textfile.ReadFile(file))
}
