// Package traceback finds errors with their source locations in the output of programs.
package traceback

import (
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// Frame is a source location that a line of output names.
type Frame struct {
	File       string // the path as the program knows it; for Java, it includes the folders of the package
	Line       int    // starts at 1
	Start, End int    // the byte range of the location in the line of output
	syntax     frameSyntax
}

// frameSyntax is the notation in which a language prints a stack frame.
type frameSyntax int

const (
	pythonSyntax frameSyntax = iota
	javaSyntax
	phpSyntax
	colonSyntax // Node.js, Go, Ruby, compilers
)

// framePatterns returns a regular expression for each syntax. Its groups match the whole location, the file and the
// line number.
var framePatterns = sync.OnceValue(func() []*regexp.Regexp {
	const extension = `\.(?:py|[cm]?[jt]sx?|vue|svelte|go|rb|erb|ru|rake|php|java|kt|rs)`
	return []*regexp.Regexp{
		pythonSyntax: regexp.MustCompile(`(File "([^"]+)", line (\d+))`),
		javaSyntax:   regexp.MustCompile(`^\s*at [^\s(]+\((([\w$]+\.(?:java|kt|scala|groovy)):(\d+))\)`),
		phpSyntax:    regexp.MustCompile(`(([^\s"'(:]+\.php)(?:\(| on line )(\d+)\)?)`),
		colonSyntax:  regexp.MustCompile(`((?:file://)?([^\s"'(:=]+` + extension + `):(\d+)(?::\d+)?)`),
	}
})

// Find returns the first source location that a line names, and whether there is one.
func Find(text string) (Frame, bool) {
	if !mayContainFrame(text) {
		return Frame{}, false
	}

	for kind, expression := range framePatterns() {
		m := expression.FindStringSubmatchIndex(text)
		if m == nil {
			continue
		}

		line, err := strconv.Atoi(text[m[6]:m[7]])
		f := Frame{File: text[m[4]:m[5]], Line: line, Start: m[2], End: m[3], syntax: frameSyntax(kind)}
		if f.syntax == javaSyntax { // at MODULE/PACKAGE.CLASS.METHOD(, see StackTraceElement.toString
			method := text[:f.Start]
			names := strings.Split(method[strings.LastIndexAny(method, " /")+1:], ".")
			f.File = path.Join(append(names[:max(len(names)-2, 0)], f.File)...)
		}

		return f, err == nil && line > 0 && !strings.HasPrefix(f.File, "//") // that is a URL
	}

	return Frame{}, false
}

// mayContainFrame is a quick test that saves running the regular expressions on most lines.
func mayContainFrame(text string) bool {
	for i := 1; i+1 < len(text); i++ {
		if (text[i] == ':' || text[i] == '(') && text[i-1] >= 'a' && text[i+1] >= '1' && text[i+1] <= '9' {
			return true
		}
	}
	return strings.Contains(text, " line ")
}

// InnermostLast reports whether the stack of the frame begins with the outermost call.
func (f Frame) InnermostLast() bool { return f.syntax == pythonSyntax }

// libraryDirs are the folders of installed code, with the more specific folders first.
var libraryDirs = []string{
	"/site-packages/", "/dist-packages/", "/node_modules/", "/gems/", "/vendor/", "/pkg/mod/", "/usr/local/go/src/",
	"/lib/python", "/usr/lib/", "/usr/local/lib/", "/usr/share/nodejs/", "/usr/share/php/",
}

// goStdPackages are the standard Go packages that usually appear in stacks. With -trimpath, no folder precedes them.
var goStdPackages = strings.Fields("runtime net sync reflect database encoding io os log text html context time strings")

// inLibrary reports whether the frame is in installed code.
func (f Frame) inLibrary() bool {
	first, _, _ := strings.Cut(f.File, "/")
	return slices.ContainsFunc(libraryDirs, func(dir string) bool { return strings.Contains("/"+f.File, dir) }) ||
		(path.Ext(f.File) == ".go" && (slices.Contains(goStdPackages, first) || strings.Contains(f.File, "@v")))
}

// Short returns the location as NAME:LINE. projectFile is the name of the file in the project, or "" if the file is not
// part of it.
func (f Frame) Short(projectFile string) string {
	switch names := strings.Split(f.File, "/"); {
	case f.syntax == javaSyntax: // the line of output already shows the package
		projectFile = path.Base(f.File)
	case projectFile == "":
		projectFile = strings.Join(names[max(len(names)-2, 0):], "/")
	}
	return projectFile + ":" + strconv.Itoa(f.Line)
}

// Index maps base names to the files of a project.
type Index map[string][]string

// NewIndex returns the index of files, which are relative paths with slashes. It leaves out installed libraries.
func NewIndex(files []string) Index {
	index := Index{}
	for _, name := range files {
		if !(Frame{File: "/" + name}).inLibrary() {
			index[path.Base(name)] = append(index[path.Base(name)], name)
		}
	}
	return index
}

// Resolve returns the project file that a frame refers to, for a program that is built from folder. It returns "" if no
// file or several files match. A build may copy files anywhere, so the longest common path suffix decides.
func (x Index) Resolve(f Frame, folder string) (file string) {
	if f.inLibrary() {
		return ""
	}

	named := strings.Split(path.Clean(f.File), "/")
	best := 0
	for _, name := range x[path.Base(f.File)] {
		inner, inside := strings.CutPrefix(name, folder+"/")
		parts := strings.Split(inner, "/")
		common := commonSuffixLen(named, parts)
		score := 2 * common
		if common == len(parts) {
			score++
		}

		switch {
		case !inside && folder != ".", f.syntax == javaSyntax && common < len(named):
		case score > best:
			file = name
			best = score
		case score == best:
			file = ""
		}
	}

	return file
}

func commonSuffixLen(a, b []string) (n int) {
	for n < min(len(a), len(b)) && a[len(a)-1-n] == b[len(b)-1-n] {
		n++
	}
	return n
}
