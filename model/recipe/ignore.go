package recipe

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/textfile"
)

// IgnoreFile lists patterns of files that are neither stored nor sent, one on a line (PL-11). It can be in the folder
// of the application or of a recipe.
const IgnoreFile = ".rbcignore"

// versionControl lists the folders of version control tools.
var versionControl = []string{".git", ".hg", ".svn", ".bzr", "CVS", "_darcs"}

// Ignore is the list of all patterns of an application. The last pattern that matches a name decides.
type Ignore []pattern

type pattern struct {
	// dir is the folder below which the pattern applies.
	dir  string
	glob string
	// matchesWholePath is true if the pattern applies to the path below dir, not only to its last element.
	matchesWholePath bool
	foldersOnly      bool
	// negated is true for a pattern with "!", which includes what an earlier pattern excludes.
	negated bool
}

// PatternError is the error for a line of IgnoreFile that is not a valid pattern.
type PatternError struct {
	File, Pattern string
	Span          source.Span
	Range         source.Range
}

func (e *PatternError) Error() string {
	return fmt.Sprintf("read %s:%d: %q is not a valid pattern; * matches any characters, ? matches one, "+
		"[a-z] matches one of a range", e.File, e.Range.Start.Line, e.Pattern)
}

// ReadIgnore reads the patterns of an application, followed by the patterns of its recipes.
func ReadIgnore(fsys fs.FS) (Ignore, error) {
	list, err := readIgnoreFile(fsys, ".")
	if err != nil {
		return nil, err
	}

	folders, err := fs.ReadDir(fsys, "graph")
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}

	for _, d := range folders {
		if d.IsDir() {
			more, err := readIgnoreFile(fsys, "graph/"+d.Name())
			if err != nil {
				return nil, err
			}
			list = append(list, more...)
		}
	}

	return list, nil
}

// readIgnoreFile reads the patterns of the IgnoreFile in dir. It returns no patterns and no error if the file does not
// exist, and a *PatternError for the first invalid pattern.
func readIgnoreFile(fsys fs.FS, dir string) (Ignore, error) {
	name := path.Join(dir, IgnoreFile)
	text, _, err := textfile.Read(fsys, name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, i18n.Errorf("read %s: %w", name, err)
	}

	var list Ignore
	for n, line := range strings.Split(textfile.Plain(text), "\n") {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}

		p := pattern{dir: dir}
		written := line
		line, p.negated = strings.CutPrefix(line, "!")
		p.glob, p.foldersOnly = strings.CutSuffix(line, "/")
		p.matchesWholePath = strings.Contains(p.glob, "/")

		p.glob = strings.TrimPrefix(p.glob, "/")
		if _, err := path.Match(p.glob, ""); err != nil || p.glob == "" {
			lines := source.NewLines(text)
			at := lines.Span(min(n+1, lines.Count()))
			return nil, &PatternError{File: name, Pattern: written, Span: at, Range: lines.Range(at)}
		}

		list = append(list, p)
	}

	return list, nil
}

// Skips reports whether a name, relative to the application, is excluded. Files that editors and operating systems
// create are excluded too, unless a pattern includes them.
func (list Ignore) Skips(name string, folder bool) bool {
	base := path.Base(name)
	if (folder && slices.Contains(versionControl, base)) || base == IgnoreFile {
		return true
	}

	out := textfile.IsStray(base)
	for _, p := range list {
		if p.foldersOnly && !folder {
			continue
		}

		subject := name
		below := true
		if p.dir != "." {
			subject, below = strings.CutPrefix(name, p.dir+"/")
		}

		if !p.matchesWholePath {
			subject = base
		}

		if !below {
			continue
		}

		if match, _ := path.Match(p.glob, subject); match {
			out = !p.negated
		}
	}

	return out
}

// Output is the folder of an application in which its commands write files. It is not part of the application.
const Output = "output"

// Walk calls visit for the files and folders of an application that are stored, like [fs.WalkDir].
func (list Ignore) Walk(fsys fs.FS, visit fs.WalkDirFunc) error {
	return fs.WalkDir(fsys, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
		case name == ".":
			return nil
		case name == Output && d.IsDir(), d.Name() != IgnoreFile && list.Skips(name, d.IsDir()):
			if d.IsDir() {
				return fs.SkipDir
			}
			return nil
		}

		return visit(name, d, err)
	})
}
