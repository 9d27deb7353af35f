// Package dockerfile works on the text of a Dockerfile: what it takes from its context, its bases, edits for one build.
//
// It follows the Dockerfile reference, as far as messages need it. The builder alone decides what is valid.
package dockerfile

import (
	"encoding/json"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Instruction is an instruction without its line breaks.
type Instruction struct {
	Line    int    // from 1
	Keyword string // in upper case
	Flags   []string
	Args    []string
	Array   bool // Args were a JSON array
	Heredoc bool
}

// File has the instructions of a Dockerfile.
type File []Instruction

var heredoc = regexp.MustCompile(`(?:^|\s)\d*<<-?["']?(\w+)`)

// Parse returns the instructions in a text.
func Parse(text string) (f File) {
	var joined string
	var first int
	var ends []string // of the here-documents that are open
	for n, line := range strings.Split(strings.TrimPrefix(text, "\ufeff"), "\n") {
		line = strings.TrimSpace(line)
		if len(ends) > 0 {
			if line == ends[0] {
				ends = ends[1:]
			}
			continue
		}
		if line == "" || line[0] == '#' {
			continue
		}
		if joined == "" {
			first = n + 1
		}
		line, continued := strings.CutSuffix(line, `\`)
		if joined += " " + line; continued {
			continue
		}
		if words := strings.Fields(joined); len(words) > 0 {
			i := instruction(first, words)
			if i.Keyword == "RUN" || i.copies() {
				for _, found := range heredoc.FindAllStringSubmatch(joined, -1) {
					ends, i.Heredoc = append(ends, found[1]), true
				}
			}
			f = append(f, i)
		}
		joined = ""
	}
	return f
}

func instruction(line int, words []string) Instruction {
	i := Instruction{Line: line, Keyword: strings.ToUpper(words[0]), Args: words[1:]}
	for len(i.Args) > 0 && strings.HasPrefix(i.Args[0], "--") {
		i.Flags, i.Args = append(i.Flags, i.Args[0]), i.Args[1:]
	}
	var list []string
	if json.Unmarshal([]byte(strings.Join(i.Args, " ")), &list) == nil {
		i.Args, i.Array = list, true
	}
	return i
}

func (i Instruction) copies() bool { return i.Keyword == "COPY" || i.Keyword == "ADD" }

func (i Instruction) hasFlag(names ...string) bool {
	return slices.ContainsFunc(i.Flags, func(flag string) bool {
		name, _, _ := strings.Cut(flag[2:], "=")
		return slices.Contains(names, name)
	})
}

// Step returns the line of a step as BuildKit counts them in a stage, from 1; 0 if there is none. A stage without a
// name is "stage-N", or "" if it is the only one (prefixCommand in dockerfile2llb of moby/buildkit).
func (f File) Step(stage string, step int) int {
	stages, counted, inside := 0, 0, false
	for _, i := range f {
		if i.Keyword == "FROM" {
			named := len(i.Args) == 3 && strings.EqualFold(i.Args[2], stage)
			inside, stages = named || stage == "" || stage == "stage-"+strconv.Itoa(stages), stages+1
			if counted = 0; len(i.Args) > 0 && i.Args[0] == "scratch" {
				continue
			}
		}
		if inside && (i.copies() || slices.Contains([]string{"FROM", "RUN", "WORKDIR"}, i.Keyword)) {
			if counted++; counted == step {
				return i.Line
			}
		}
	}
	return 0
}

// NeedsBuildKit returns the first line that the classic builder cannot run; 0 if there is none.
func (f File) NeedsBuildKit() int {
	for _, i := range f {
		automatic := i.Keyword == "FROM" && strings.Contains(strings.Join(i.Flags, ""), "PLATFORM")
		if i.Heredoc || automatic || i.Keyword == "RUN" && len(i.Flags) > 0 ||
			i.copies() && i.hasFlag("link", "chmod", "parents", "exclude", "checksum", "keep-git-dir") {
			return i.Line
		}
	}
	return 0
}

// Copies reports whether a COPY or ADD may take a file or folder of the context, or a part of it.
func (f File) Copies(name string) bool {
	for _, i := range f {
		if !i.copies() || i.hasFlag("from") || len(i.Args) < 2 {
			continue
		}
		for _, source := range i.Args[:len(i.Args)-1] {
			if strings.Contains(source, "$") || overlaps(path.Clean("/" + source)[1:], name) {
				return true
			}
		}
	}
	return false
}

// overlaps reports whether a pattern matches a path, one of its folders, or something below it.
func overlaps(pattern, name string) bool {
	patterns, names := strings.Split(pattern, "/"), strings.Split(name, "/")
	for n := range min(len(patterns), len(names)) {
		if is, _ := path.Match(patterns[n], names[n]); !is {
			return pattern == ""
		}
	}
	return true
}
