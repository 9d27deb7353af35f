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
	// base is the prefix of the names that the pattern applies to.
	base string
	// parts has a pattern for path.Match, or "**", for each path element. A pattern that is not anchored has one part,
	// which matches the last element of a name.
	parts       []string
	anchored    bool
	foldersOnly bool
	// negated is set for a pattern that starts with "!", and so keeps the files that it matches.
	negated bool
}

// patterns is a list in which the last pattern that matches decides.
type patterns []pattern

// readGitignore reads the .gitignore in the folder dir. name is the relative path of that folder in the listing. Like
// git, it does not follow a link, and skips invalid lines.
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
		if p, ok := parsePattern(strings.TrimRight(line, "\r\n")); ok && p.parts != nil {
			p.base = base
			list = append(list, p)
		}
	}

	return list, nil
}

// readIgnoreFile reads the IgnoreFile of a folder. A missing file has no patterns.
func readIgnoreFile(dir string) (patterns, error) {
	file := filepath.Join(dir, IgnoreFile)

	text, _, err := textfile.Read(os.DirFS(dir), IgnoreFile)
	if isNotExist(err) {
		return nil, nil
	}
	if err != nil {
		return nil, i18n.Errorf("read %s: %w", file, err)
	}

	var list patterns
	for n, line := range strings.Split(textfile.Plain(text), "\n") {
		line = strings.TrimSpace(line)
		switch p, ok := parsePattern(line); {
		case !ok:
			return nil, i18n.Errorf("read %s:%d: %q is not a valid pattern; * matches any characters, ? matches one, "+
				"[a-z] matches one of a range", file, n+1, line)
		case p.parts != nil:
			list = append(list, p)
		}
	}

	return list, nil
}

// bracketTranslator translates the bracket expressions of fnmatch(3) for path.Match.
var bracketTranslator = strings.NewReplacer(`\[`, `\[`, "[!", "[^", "[:digit:]", "0-9", "[:alpha:]", "a-zA-Z",
	"[:alnum:]", "a-zA-Z0-9", "[:lower:]", "a-z", "[:upper:]", "A-Z", "[:xdigit:]", "0-9a-fA-F", "[:space:]", " \t",
	"[-", `[\-`, `\-`, `\-`, "-]", `\-]`)

// parsePattern returns the pattern of a line, and false if it is invalid. The pattern of a comment or an empty line has
// no parts.
func parsePattern(line string) (p pattern, ok bool) {
	for strings.HasSuffix(line, " ") && !strings.HasSuffix(line, `\ `) {
		line = line[:len(line)-1]
	}

	if line == "" || line[0] == '#' {
		return p, true
	}

	line, p.negated = strings.CutPrefix(line, "!")
	line, p.foldersOnly = strings.CutSuffix(line, "/")
	p.anchored = strings.Contains(line, "/")
	p.parts = strings.Split(bracketTranslator.Replace(strings.TrimPrefix(line, "/")), "/")
	// A trailing ** matches what is inside a folder, not the folder itself.
	if last := len(p.parts) - 1; p.anchored && p.parts[last] == "**" {
		p.parts = append(p.parts, "*")
	}

	return p, !slices.ContainsFunc(p.parts, func(part string) bool {
		_, err := path.Match(part, "")
		return err != nil || part == ""
	})
}

var globEscaper = strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`)

// literalPattern returns the pattern that excludes exactly one name.
func literalPattern(name string) pattern {
	return pattern{parts: strings.Split(globEscaper.Replace(name), "/"), anchored: true}
}

// relativeTo rewrites the patterns so that they apply to names relative to a subfolder. If folder is not a subfolder,
// it returns only the patterns that are not anchored.
func (list patterns) relativeTo(folder string) (inner patterns) {
	for _, p := range list {
		if !p.anchored {
			inner = append(inner, p)
		} else if fs.ValidPath(folder) {
			inner = append(inner, p.afterElements(strings.Split(folder, "/"))...)
		}
	}

	return inner
}

// afterElements returns what remains of an anchored pattern after it has matched the given path elements.
func (p pattern) afterElements(elements []string) patterns {
	if len(elements) == 0 {
		return patterns{p}
	}

	rest := p
	rest.parts = p.parts[1:]
	switch {
	case len(rest.parts) == 0:
		return nil
	case p.parts[0] == "**":
		return append(p.afterElements(elements[1:]), rest.afterElements(elements)...)
	case matchPart(p.parts[0], elements[0]):
		return rest.afterElements(elements[1:])
	}

	return nil
}

func matchPart(part, element string) bool {
	ok, _ := path.Match(part, element) // parsePattern has checked the syntax.
	return ok
}

// matches reports whether the pattern matches a slash-separated path, which must be below p.base. A pattern that is not
// anchored is only compared with the last element of the path.
func (p pattern) matches(name string, isFolder bool) bool {
	name, below := strings.CutPrefix(name, p.base)
	if !below || (p.foldersOnly && !isFolder) {
		return false
	}

	if !p.anchored {
		return matchPart(p.parts[0], name[strings.LastIndexByte(name, '/')+1:])
	}

	// After a mismatch, the last ** consumes one more element. Earlier ones never have to, so the time is not
	// exponential.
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

// lastMatch returns the index of the last pattern that matches a name, or -1 if none does.
func (list patterns) lastMatch(name string, isFolder bool) int {
	for i, p := range slices.Backward(list) {
		if p.matches(name, isFolder) {
			return i
		}
	}
	return -1
}

// lastMatchWithParents is like lastMatch, for a folder and all of its parent folders.
func (list patterns) lastMatchWithParents(folder string) int {
	index := -1
	for ; folder != "."; folder = path.Dir(folder) {
		index = max(index, list.lastMatch(folder, true))
	}
	return index
}

// excludes reports whether the pattern at index, a result of lastMatch, excludes its name.
func (list patterns) excludes(index int) bool { return index >= 0 && !list[index].negated }

// mayKeepBelow reports whether a negated pattern names a path inside a folder. Other patterns do not apply in excluded
// folders, so that !*.js does not add node_modules.
func (list patterns) mayKeepBelow(folder string) bool {
	elements := strings.Split(folder, "/")
	return slices.ContainsFunc(list, func(p pattern) bool {
		if !p.negated || !p.anchored {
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
