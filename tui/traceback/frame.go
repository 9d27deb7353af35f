// Package traceback finds errors with their places in the output of programs.
package traceback

import (
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// Frame is a place that a line names.
type Frame struct {
	File       string // as the program knows it; for Java, with the folders of its package
	Line       int    // from 1
	Start, End int    // the bytes of the text that name it
	syntax     syntax
}

type syntax int

const (
	python syntax = iota
	java
	php
	colon // Node.js, Go, Ruby, compilers
)

// frames has an expression for each syntax. Its groups are all that names the place, the file and the line.
var frames = sync.OnceValue(func() []*regexp.Regexp {
	const extension = `\.(?:py|[cm]?[jt]sx?|vue|svelte|go|rb|erb|ru|rake|php|java|kt|rs)`
	return []*regexp.Regexp{
		python: regexp.MustCompile(`(File "([^"]+)", line (\d+))`),
		java:   regexp.MustCompile(`^\s*at [^\s(]+\((([\w$]+\.(?:java|kt|scala|groovy)):(\d+))\)`),
		php:    regexp.MustCompile(`(([^\s"'(:]+\.php)(?:\(| on line )(\d+)\)?)`),
		colon:  regexp.MustCompile(`((?:file://)?([^\s"'(:=]+` + extension + `):(\d+)(?::\d+)?)`),
	}
})

// Find returns the first place that a line names.
func Find(text string) (Frame, bool) {
	if !mayHavePlace(text) {
		return Frame{}, false
	}

	for kind, expression := range frames() {
		m := expression.FindStringSubmatchIndex(text)
		if m == nil {
			continue
		}

		line, err := strconv.Atoi(text[m[6]:m[7]])
		f := Frame{File: text[m[4]:m[5]], Line: line, Start: m[2], End: m[3], syntax: syntax(kind)}
		if f.syntax == java { // at MODULE/PACKAGE.CLASS.METHOD(, see StackTraceElement.toString
			method := text[:f.Start]
			names := strings.Split(method[strings.LastIndexAny(method, " /")+1:], ".")
			f.File = path.Join(append(names[:max(len(names)-2, 0)], f.File)...)
		}

		return f, err == nil && line > 0 && !strings.HasPrefix(f.File, "//") // that is a URL
	}

	return Frame{}, false
}

// mayHavePlace spares most lines the expressions.
func mayHavePlace(text string) bool {
	for i := 1; i+1 < len(text); i++ {
		if (text[i] == ':' || text[i] == '(') && text[i-1] >= 'a' && text[i+1] >= '1' && text[i+1] <= '9' {
			return true
		}
	}
	return strings.Contains(text, " line ")
}

// InnermostLast reports whether the stack of the frame begins with the outermost call.
func (f Frame) InnermostLast() bool { return f.syntax == python }

// libraries are the folders of installed code, the more specific ones first.
var libraries = []string{
	"/site-packages/", "/dist-packages/", "/node_modules/", "/gems/", "/vendor/", "/pkg/mod/", "/usr/local/go/src/",
	"/lib/python", "/usr/lib/", "/usr/local/lib/", "/usr/share/nodejs/", "/usr/share/php/",
}

// standardGo are the packages of Go that stacks usually have. With -trimpath, nothing precedes them.
var standardGo = strings.Fields("runtime net sync reflect database encoding io os log text html context time strings")

// inLibrary reports whether the frame is in installed code.
func (f Frame) inLibrary() bool {
	first, _, _ := strings.Cut(f.File, "/")
	return slices.ContainsFunc(libraries, func(dir string) bool { return strings.Contains("/"+f.File, dir) }) ||
		(path.Ext(f.File) == ".go" && (slices.Contains(standardGo, first) || strings.Contains(f.File, "@v")))
}

// Short returns the place as NAME:LINE. own is the name of the file in the project; "" for another file.
func (f Frame) Short(own string) string {
	switch names := strings.Split(f.File, "/"); {
	case f.syntax == java: // its line has the package
		own = path.Base(f.File)
	case own == "":
		own = strings.Join(names[max(len(names)-2, 0):], "/")
	}
	return own + ":" + strconv.Itoa(f.Line)
}

// Index has the files of a project by their base names.
type Index map[string][]string

// NewIndex returns the index of relative names with slashes.
func NewIndex(files []string) Index {
	index := Index{}
	for _, name := range files {
		if !(Frame{File: "/" + name}).inLibrary() {
			index[path.Base(name)] = append(index[path.Base(name)], name)
		}
	}
	return index
}

// Resolve returns the file that a frame is in, for a program that is made of a folder; "" if that is not clear. A build
// may copy files anywhere, so the longest common end decides.
func (x Index) Resolve(f Frame, folder string) (file string) {
	if f.inLibrary() {
		return ""
	}

	named := strings.Split(path.Clean(f.File), "/")
	best := 0
	for _, name := range x[path.Base(f.File)] {
		inner, inside := strings.CutPrefix(name, folder+"/")
		parts := strings.Split(inner, "/")
		common := commonEnd(named, parts)
		score := 2 * common
		if common == len(parts) {
			score++
		}

		switch {
		case !inside && folder != ".", f.syntax == java && common < len(named):
		case score > best:
			file = name
			best = score
		case score == best:
			file = ""
		}
	}

	return file
}

func commonEnd(a, b []string) (n int) {
	for n < min(len(a), len(b)) && a[len(a)-1-n] == b[len(b)-1-n] {
		n++
	}
	return n
}
