// Package cause finds the reason of a failure in the output of a recipe.
package cause

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/runtime/lifecycle"
)

// These constants limit how much of the output is examined.
const (
	maxLines     = 60
	maxLineBytes = 1000 // bytes
)

// Output keeps the last lines that a program has printed. The zero value is empty. It is not safe for concurrent use.
type Output struct {
	lines []string
	// lastStderrAt is the time at which the last line of the standard error arrived.
	lastStderrAt time.Time
}

// pipeOrderTolerance is the interval within which the order of lines from two pipes is not known.
const pipeOrderTolerance = 50 * time.Millisecond

// colourPattern matches the sequences that select colours (ECMA-48, SGR).
var colourPattern = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile("\x1b\\[[0-9;]*m") })

// Add appends a line unless it is blank, and drops the oldest line if there are too many. The caller must have masked
// the secrets in the line.
func (o *Output) Add(line string) {
	if strings.TrimSpace(line) == "" {
		return
	}

	if len(o.lines) == maxLines {
		o.lines = slices.Delete(o.lines, 0, 1)
	}
	if len(line) > maxLineBytes {
		line = strings.ToValidUTF8(line[:maxLineBytes], "") + "…"
	}

	o.lines = append(o.lines, line)
}

// AddFrom is like Add for a program with two pipes. If lines arrive at the same moment, the lines of the standard error
// count as the last ones, because they usually describe the failure.
func (o *Output) AddFrom(stderr bool, line string, at time.Time) {
	if strings.TrimSpace(line) == "" {
		return
	}

	o.Add(line)

	switch n := len(o.lines); {
	case stderr:
		o.lastStderrAt = at
	case at.Sub(o.lastStderrAt) < pipeOrderTolerance:
		o.lines[n-2], o.lines[n-1] = o.lines[n-1], o.lines[n-2]
	}
}

// Last returns the last line. For Node.js it is the message of the error, because its version comes last.
func (o *Output) Last() string {
	if len(o.lines) == 0 {
		return ""
	}

	last := len(o.lines) - 1
	if last >= 2 && strings.TrimSpace(o.lines[last]) == "^" { // libpq prints the message, the statement and a caret
		last -= 2
	}

	if strings.HasPrefix(o.lines[last], "Node.js v") {
		if frame := slices.IndexFunc(o.lines, isStackFrame); frame > 0 {
			last = frame - 1
		}

		for i, line := range o.lines {
			if kind, _, _ := strings.Cut(line, " "); strings.HasSuffix(strings.TrimSuffix(kind, ":"), "Error") {
				last = i
			}
		}
	}

	return strings.ReplaceAll(strings.TrimSpace(colourPattern().ReplaceAllString(o.lines[last], "")), "\x00", "\ufffd")
}

// Folders holds the absolute paths of a recipe, of its rendered templates, and of the working directory of a program.
type Folders struct{ Recipe, Config, Work string }

// locationPatterns match a file name with a line number.
var locationPatterns = sync.OnceValue(func() []*regexp.Regexp {
	return []*regexp.Regexp{
		regexp.MustCompile(`File "([^"]+)", line (\d+)`),         // Python
		regexp.MustCompile(`^([^:]+): (?:line )?(\d+): `),        // bash, dash
		regexp.MustCompile(`([^\s:"'(\[]+):(\d+)`),               // Node.js, Ruby, Go, nginx, HAProxy
		regexp.MustCompile(`(\S+) (?:on |at )?line (\d+)`),       // PHP, Perl
		regexp.MustCompile(`on line (?P<line>\d+) of ([^\s:]+)`), // Apache
	}
})

// Cause returns the last line of the output, and the last location in the recipe that the output names. File is "" if
// the output names none. Paths in the line are made relative to the recipe or its rendered templates, because the names
// of these folders would fill a row of the screen.
func (o *Output) Cause(folders Folders) lifecycle.Cause {
	c := lifecycle.Cause{Output: o.Last()}
	for _, dir := range []string{folders.Config, folders.Recipe} {
		if filepath.IsAbs(dir) {
			c.Output = strings.ReplaceAll(c.Output, dir+"/", "")
		}
	}

	for _, line := range slices.Backward(o.lines) {
		if c.File != "" && !isStackFrame(line) {
			break
		}

		if file, n := folders.findLocation(colourPattern().ReplaceAllString(line, "")); file != "" {
			c.File = file
			c.Line = n
			if !isStackFrame(line) {
				break
			}
		}
	}

	return c
}

// isStackFrame reports whether a line is part of a stack trace that begins with the innermost call, as in Node.js and
// Ruby.
func isStackFrame(line string) bool {
	text := strings.TrimLeft(line, " \t")
	return text != line && (strings.HasPrefix(text, "at ") || strings.HasPrefix(text, "from "))
}

// findLocation returns the file of the recipe and the line number that a line of output names, or "" and 0.
func (folders Folders) findLocation(line string) (file string, n int) {
	for _, pattern := range locationPatterns() {
		for _, found := range pattern.FindAllStringSubmatch(line, -1) {
			name := found[1]
			digits := found[2]
			if pattern.SubexpIndex("line") == 1 {
				name, digits = digits, name
			}

			n, _ = strconv.Atoi(digits) // a number that is too large matches no line
			file, n = folders.findSource(name, n)
			if file != "" {
				return file, n
			}
		}
	}

	return "", 0
}

// findSource maps a line of the file at path to a file and a line of the recipe. The file at path may be a file of the
// recipe, a rendered template, or a copy of a file in files/. Otherwise findSource returns "" and 0.
func (folders Folders) findSource(path string, line int) (string, int) {
	if !filepath.IsAbs(path) {
		path = filepath.Join(folders.Work, path)
	}

	text, ok := readSmallFile(path)
	if !ok {
		return "", 0
	}

	if name, ok := relativePath(folders.Recipe, path); ok && !strings.HasPrefix(filepath.Base(name), ".generated-") {
		return name, line
	}

	if name, ok := relativePath(folders.Config, path); ok {
		if template, ok := readSmallFile(filepath.Join(folders.Recipe, "templates", name)); ok {
			return "templates/" + name, findTemplateLine(template, text, line)
		}
	}

	name := "files/" + filepath.Base(path)
	if original, ok := readSmallFile(filepath.Join(folders.Recipe, name)); ok && bytes.Equal(original, text) {
		return name, line
	}

	return "", 0
}

// readSmallFile returns the content of a regular file that is neither empty nor larger than 1 MiB. Empty files are
// skipped because the files in /proc have the size 0, and reading some of them blocks.
func readSmallFile(path string) ([]byte, bool) {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() == 0 || info.Size() > 1<<20 {
		return nil, false
	}
	text, err := os.ReadFile(path)
	return text, err == nil
}

// relativePath returns path relative to dir, with links resolved, and reports whether path is inside dir.
func relativePath(dir, path string) (string, bool) {
	dir, _ = filepath.EvalSymlinks(dir) // some programs print resolved paths; "" after an error
	path, _ = filepath.EvalSymlinks(path)
	name, err := filepath.Rel(dir, path)
	return filepath.ToSlash(name), dir != "" && err == nil && filepath.IsLocal(name)
}

// findTemplateLine returns the number of the template line that a rendered line comes from. Among the template lines
// that share the longest prefix with the rendered line, it chooses the nearest. It returns 0 if no line shares a
// prefix.
func findTemplateLine(template, rendered []byte, line int) (found int) {
	lines := bytes.Split(rendered, []byte("\n"))
	if line < 1 || line > len(lines) {
		return 0
	}

	want := bytes.TrimSpace(lines[line-1])
	longest := 0
	for i, text := range bytes.Split(template, []byte("\n")) {
		n := 0
		text := bytes.TrimSpace(text)
		for n < len(text) && n < len(want) && text[n] == want[n] {
			n++
		}

		if n > longest || (n == longest && n > 0 && i+1-line < line-found) {
			found = i + 1
			longest = n
		}
	}

	return found
}
