package packages

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// Builtin is the source of the packages that are embedded in the program.
const Builtin = "builtin"

// lockFormat is the version of the format of LockFile.
const lockFormat = 1

// Locked is a line of LockFile.
type Locked struct {
	Name    string  `json:"name"`
	Version Version `json:"version"`
	// Source is Builtin, a folder relative to the application, or a git repository with the folder in it.
	Source string `json:"source"`
	// Commit is the commit of a git repository.
	Commit string `json:"commit,omitempty"`
	// Sum is the checksum that the function Sum computes.
	Sum string `json:"sum"`
}

// Lock is the content of LockFile, sorted by name.
type Lock []Locked

// LockError is a line of LockFile that cannot be read.
type LockError struct {
	Line int
	// Newer is the format of a file that a later program wrote; otherwise 0.
	Newer int
}

// Error returns the text of the error in English.
func (e *LockError) Error() string { return e.Words().String() }

// Words returns the text of the error in a form that can be translated.
func (e *LockError) Words() i18n.Text {
	if e.Newer > 0 {
		return i18n.Textf("%s has format %d, and this program reads format %d: install a newer roboconf",
			LockFile, e.Newer, lockFormat)
	}
	return i18n.Textf("%s:%d cannot be read: each package has one line, NAME VERSION SOURCE COMMIT SUM; "+
		"restore the file from version control", LockFile, e.Line)
}

var lockLine = regexp.MustCompile(`^(\S+)\s+(\S+)\s+(".*"|\S+)\s+(-|[0-9a-f]{40,64})\s+(sha256:[0-9a-f]{64})$`)

// ParseLock parses the text of LockFile. The error is a *LockError.
func ParseLock(text string) (Lock, error) {
	var lock Lock
	for n, line := range strings.Split(strings.TrimPrefix(text, "\uFEFF"), "\n") {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}

		if number, ok := strings.CutPrefix(line, "format "); ok && !strings.Contains(number, " ") {
			if format, _ := strconv.Atoi(number); format != lockFormat {
				return nil, &LockError{Line: n + 1, Newer: max(format, 0)}
			}
			continue
		}

		l, ok := parseLocked(line)
		if _, twice := lock.Find(l.Name); !ok || twice {
			return nil, &LockError{Line: n + 1}
		}

		lock = lock.With(l)
	}

	return lock, nil
}

func parseLocked(line string) (l Locked, ok bool) {
	m := lockLine.FindStringSubmatch(line)
	if m == nil || !IsName(m[1]) {
		return l, false
	}

	l = Locked{Name: m[1], Source: m[3], Commit: strings.TrimPrefix(m[4], "-"), Sum: m[5]}
	var err error
	l.Version, err = ParseVersion(m[2])
	if err == nil && l.Source[0] == '"' {
		l.Source, err = strconv.Unquote(l.Source)
	}

	return l, err == nil
}

// Find returns the line of a package.
func (lock Lock) Find(name string) (Locked, bool) {
	if at := slices.IndexFunc(lock, func(l Locked) bool { return l.Name == name }); at >= 0 {
		return lock[at], true
	}
	return Locked{}, false
}

// Without returns a copy without the line of a package.
func (lock Lock) Without(name string) Lock {
	return slices.DeleteFunc(slices.Clone(lock), func(l Locked) bool { return l.Name == name })
}

// With returns a copy with a new or changed line.
func (lock Lock) With(l Locked) Lock {
	lock = append(lock.Without(l.Name), l)
	slices.SortFunc(lock, func(a, b Locked) int { return strings.Compare(a.Name, b.Name) })
	return lock
}

// String returns the text of LockFile.
func (lock Lock) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "# Written by roboconf add: name, version, source, commit and checksum of each folder of %s/.\n",
		Dir)
	fmt.Fprintf(&b, "format %d\n", lockFormat)

	for _, l := range lock {
		source := l.Source
		commit := l.Commit
		if quoted := strconv.Quote(source); source == "" || strings.Contains(source, " ") || quoted != `"`+source+`"` {
			source = quoted
		}

		if commit == "" {
			commit = "-"
		}

		fmt.Fprintln(&b, l.Name, l.Version, source, commit, l.Sum)
	}

	return b.String()
}
