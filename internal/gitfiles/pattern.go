package gitfiles

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/textfile"
)

// pattern is a line in the format of gitignore(5).
type pattern struct {
	base    string   // it applies to names with this prefix
	parts   []string // for path.Match, or "**"; one part that is not anchored matches the last element of a name
	anchor  bool
	folders bool // it applies to folders only
	keeps   bool
}

// patterns is a list in which the last pattern that matches decides.
type patterns []pattern

// readGitignore reads the .gitignore of a folder, which has a name in the list. Like git, it follows no link and skips
// lines that are no patterns.
func readGitignore(dir, name string) (patterns, error) {
	file := filepath.Join(dir, ".gitignore")
	if info, err := os.Lstat(file); err != nil || !info.Mode().IsRegular() {
		return nil, nil
	}

	text, _, err := textfile.Read(os.DirFS(dir), ".gitignore")
	if err != nil {
		return nil, i18n.Errorf("read %s: %w", file, err)
	}

	base := name + "/"
	if name == "." {
		base = ""
	}

	var list patterns
	for line := range strings.Lines(strings.TrimPrefix(text, "\ufeff")) {
		if p, ok := parse(strings.TrimRight(line, "\r\n")); ok && p.parts != nil {
			p.base = base
			list = append(list, p)
		}
	}

	return list, nil
}

// readOwn reads the IgnoreFile of a folder.
func readOwn(dir string) (patterns, error) {
	file := filepath.Join(dir, IgnoreFile)

	text, _, err := textfile.Read(os.DirFS(dir), IgnoreFile)
	if isGone(err) {
		return nil, nil
	}
	if err != nil {
		return nil, i18n.Errorf("read %s: %w", file, err)
	}

	var list patterns
	for n, line := range strings.Split(textfile.Plain(text), "\n") {
		line = strings.TrimSpace(line)
		switch p, ok := parse(line); {
		case !ok:
			return nil, i18n.Errorf("read %s:%d: %q is not a valid pattern; * matches any characters, ? matches one, "+
				"[a-z] matches one of a range", file, n+1, line)
		case p.parts != nil:
			list = append(list, p)
		}
	}

	return list, nil
}

// classes translates the brackets of fnmatch(3) for path.Match.
var classes = strings.NewReplacer(`\[`, `\[`, "[!", "[^", "[:digit:]", "0-9", "[:alpha:]", "a-zA-Z",
	"[:alnum:]", "a-zA-Z0-9", "[:lower:]", "a-z", "[:upper:]", "A-Z", "[:xdigit:]", "0-9a-fA-F", "[:space:]", " \t",
	"[-", `[\-`, `\-`, `\-`, "-]", `\-]`)

// parse returns the pattern of a line. It has no parts for a comment or an empty line.
func parse(line string) (p pattern, ok bool) {
	for strings.HasSuffix(line, " ") && !strings.HasSuffix(line, `\ `) {
		line = line[:len(line)-1]
	}

	if line == "" || line[0] == '#' {
		return p, true
	}

	line, p.keeps = strings.CutPrefix(line, "!")
	line, p.folders = strings.CutSuffix(line, "/")
	p.anchor = strings.Contains(line, "/")
	p.parts = strings.Split(classes.Replace(strings.TrimPrefix(line, "/")), "/")
	if last := len(p.parts) - 1; p.anchor && p.parts[last] == "**" { // what is inside, not the folder itself
		p.parts = append(p.parts, "*")
	}

	return p, !slices.ContainsFunc(p.parts, func(part string) bool {
		_, err := path.Match(part, "")
		return err != nil || part == ""
	})
}

var quote = strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`)

// literal returns the pattern that excludes one name.
func literal(name string) pattern {
	return pattern{parts: strings.Split(quote.Replace(name), "/"), anchor: true}
}

// inside returns the patterns for the names in a subfolder. For any other folder, it returns those without a path.
func (list patterns) inside(folder string) (inner patterns) {
	for _, p := range list {
		if !p.anchor {
			inner = append(inner, p)
		} else if fs.ValidPath(folder) {
			inner = append(inner, p.inside(strings.Split(folder, "/"))...)
		}
	}

	return inner
}

// inside returns what is left of an anchored pattern after the elements of a path.
func (p pattern) inside(elements []string) patterns {
	if len(elements) == 0 {
		return patterns{p}
	}

	rest := p
	rest.parts = p.parts[1:]
	switch {
	case len(rest.parts) == 0:
		return nil
	case p.parts[0] == "**":
		return append(p.inside(elements[1:]), rest.inside(elements)...)
	case matchPart(p.parts[0], elements[0]):
		return rest.inside(elements[1:])
	}

	return nil
}

func matchPart(part, element string) bool {
	ok, _ := path.Match(part, element) // parse has checked it
	return ok
}

func (p pattern) matches(name string, folder bool) bool {
	name, below := strings.CutPrefix(name, p.base)
	if !below || (p.folders && !folder) {
		return false
	}

	if !p.anchor {
		return matchPart(p.parts[0], name[strings.LastIndexByte(name, '/')+1:])
	}

	// After a mismatch, the last ** takes one more element. Earlier ones need not, so the time is not exponential.
	next := 0
	star := -1
	afterStar := ""
	for name != "" {
		element, rest, _ := strings.Cut(name, "/")
		switch {
		case next < len(p.parts) && p.parts[next] == "**":
			star = next
			afterStar = name
			next++
		case next < len(p.parts) && matchPart(p.parts[next], element):
			next++
			name = rest
		case star >= 0:
			_, afterStar, _ = strings.Cut(afterStar, "/")
			next = star + 1
			name = afterStar
		default:
			return false
		}
	}

	return next == len(p.parts)
}

// last returns the index of the last pattern that matches a name; -1 for none.
func (list patterns) last(name string, folder bool) int {
	for i, p := range slices.Backward(list) {
		if p.matches(name, folder) {
			return i
		}
	}
	return -1
}

// lastAbove is last for a folder and all folders above it.
func (list patterns) lastAbove(folder string) int {
	index := -1
	for ; folder != "."; folder = path.Dir(folder) {
		index = max(index, list.last(folder, true))
	}
	return index
}

// excludes reports whether a result of last leaves a name out.
func (list patterns) excludes(index int) bool { return index >= 0 && !list[index].keeps }

// keepBelow reports whether a pattern that keeps files has a path into a folder. Other patterns do not apply in
// folders that are left out, so that !*.js does not add node_modules.
func (list patterns) keepBelow(folder string) bool {
	elements := strings.Split(folder, "/")
	return slices.ContainsFunc(list, func(p pattern) bool {
		if !p.keeps || !p.anchor {
			return false
		}

		for i, element := range elements {
			if i > 0 && i < len(p.parts) && p.parts[i] == "**" {
				return true
			}
			if i >= len(p.parts)-1 || p.parts[i] == "**" || !matchPart(p.parts[i], element) {
				return false
			}
		}

		return true
	})
}
