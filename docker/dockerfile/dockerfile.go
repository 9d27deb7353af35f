// Package dockerfile works on the text of a Dockerfile: what it takes from its context, its bases, edits for one build.
//
// Package dockersyntax reads that text. The builder alone decides what is valid.
package dockerfile

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/codec/dockersyntax"
)

// Instruction is an instruction without its line breaks.
type Instruction struct{ dockersyntax.Instruction }

// File has the instructions of a Dockerfile.
type File []Instruction

// Parse returns the instructions in a text. For a text with mistakes, it returns those that can be found.
func Parse(text string) File {
	file, _ := parse(text) // the builder reports mistakes
	return file
}

// parse is Parse with the first mistake in the text.
func parse(text string) (File, error) {
	list, err := dockersyntax.Parse(text)

	file := make(File, len(list))
	for n, i := range list {
		file[n] = Instruction{i}
	}
	return file, err
}

func (i Instruction) copies() bool { return i.Keyword == "COPY" || i.Keyword == "ADD" }

func (i Instruction) hasFlag(names ...string) bool {
	return slices.ContainsFunc(i.Flags, func(flag string) bool {
		name, _, _ := strings.Cut(strings.TrimPrefix(flag, "--"), "=")
		return slices.Contains(names, name)
	})
}

// Step returns the line of a step as BuildKit counts them in a stage, from 1; 0 if there is none. A stage without a
// name is "stage-N", or "" if it is the only one (prefixCommand in dockerfile2llb of moby/buildkit).
func (f File) Step(stage string, step int) int {
	stages := 0
	counted := 0
	inside := false
	for _, i := range f {
		if i.Keyword == "FROM" {
			named := len(i.Args) == 3 && strings.EqualFold(i.Args[2], stage)
			inside = named || stage == "" || stage == "stage-"+strconv.Itoa(stages)
			stages++
			counted = 0
			if len(i.Args) > 0 && i.Args[0] == "scratch" {
				continue
			}
		}

		if inside && (i.copies() || slices.Contains([]string{"FROM", "RUN", "WORKDIR"}, i.Keyword)) {
			counted++
			if counted == step {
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
		if i.Heredoc || automatic || (i.Keyword == "RUN" && len(i.Flags) > 0) ||
			(i.copies() && i.hasFlag("link", "chmod", "parents", "exclude", "checksum", "keep-git-dir")) {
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
	patterns := strings.Split(pattern, "/")
	names := strings.Split(name, "/")
	for n := range min(len(patterns), len(names)) {
		if is, _ := path.Match(patterns[n], names[n]); !is {
			return pattern == ""
		}
	}

	return true
}
