package packages

import (
	"regexp"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/source"
)

// Files in the source folder of an application that the package app runs.
const (
	Procfile = "Procfile"
	Aptfile  = "Aptfile" // Debian packages
)

// ProcessOf returns the export by which a component names its line of the Procfile.
func ProcessOf(c *model.Component) (model.Variable, bool) {
	for _, v := range c.Exports {
		if model.FullName(c.Name, v.Name) == c.Name+".process" && v.Value.Text != "" {
			return v, true
		}
	}
	return model.Variable{}, false
}

// Entry is a process of a Procfile, or a package of an Aptfile.
type Entry struct {
	// Name is "" for a line of a Procfile that is not "NAME: COMMAND".
	Name, Command string
	Line          int
	// Span is the position of the name in the file.
	Span source.Span
}

var (
	processLine = regexp.MustCompile(`^\s*([A-Za-z0-9_-]+)[ \t]*:[ \t]*(\S.*?)\s*$`)
	wordPattern = regexp.MustCompile(`\S+`)
)

// ParseProcfile returns the lines of a Procfile, without empty ones and comments.
func ParseProcfile(text string) (list []Entry) {
	eachLine(text, func(line string, number, offset int) {
		if trimmed := strings.TrimSpace(line); trimmed == "" || trimmed[0] == '#' {
			return
		}

		e := Entry{Line: number}
		if m := processLine.FindStringSubmatchIndex(line); m != nil {
			e.Name = line[m[2]:m[3]]
			e.Command = line[m[4]:m[5]]
			e.Span = source.Span{Start: offset + m[2], End: offset + m[3]}
		}

		list = append(list, e)
	})

	return list
}

// ParseAptfile returns the words of an Aptfile, without comments.
func ParseAptfile(text string) (list []Entry) {
	eachLine(text, func(line string, number, offset int) {
		line, _, _ = strings.Cut(line, "#")
		for _, m := range wordPattern.FindAllStringIndex(line, -1) {
			span := source.Span{Start: offset + m[0], End: offset + m[1]}
			list = append(list, Entry{Name: line[m[0]:m[1]], Line: number, Span: span})
		}
	})

	return list
}

func eachLine(text string, do func(line string, number, offset int)) {
	rest := strings.TrimPrefix(text, "\uFEFF")
	offset := len(text) - len(rest)
	number := 0
	for line := range strings.Lines(rest) {
		number++
		do(line, number, offset)
		offset += len(line)
	}
}
