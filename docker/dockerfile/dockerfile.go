// Package dockerfile analyzes the text of a Dockerfile.
//
// It finds the base images and the files that a build takes from its context, and edits the text for a single build.
// Package dockersyntax parses the text. The builder alone decides what is valid.
package dockerfile

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/codec/dockersyntax"
)

// Instruction is a Dockerfile instruction with its continuation lines joined.
type Instruction struct{ dockersyntax.Instruction }

// File is the list of instructions in a Dockerfile.
type File []Instruction

// Parse returns the instructions in a text. If the text has syntax errors, it returns the instructions that it can
// find.
func Parse(text string) File {
	file, _ := parse(text) // The builder reports syntax errors.
	return file
}

// parse is like Parse, but also returns the first syntax error.
func parse(text string) (File, error) {
	list, err := dockersyntax.Parse(text)

	file := make(File, len(list))
	for n, i := range list {
		file[n] = Instruction{i}
	}
	return file, err
}

func (i Instruction) isCopyOrAdd() bool { return i.Keyword == "COPY" || i.Keyword == "ADD" }

func (i Instruction) hasFlag(names ...string) bool {
	return slices.ContainsFunc(i.Flags, func(flag string) bool {
		name, _, _ := strings.Cut(strings.TrimPrefix(flag, "--"), "=")
		return slices.Contains(names, name)
	})
}

// LineOfStep returns the line of the numbered step of a stage, or 0 if there is no such step. It counts steps from 1,
// as BuildKit does. A stage without a name is called "stage-N", or "" if it is the only stage (prefixCommand in
// dockerfile2llb of moby/buildkit).
func (f File) LineOfStep(stage string, step int) int {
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

		if inside && (i.isCopyOrAdd() || slices.Contains([]string{"FROM", "RUN", "WORKDIR"}, i.Keyword)) {
			counted++
			if counted == step {
				return i.Line
			}
		}
	}

	return 0
}

// NeedsBuildKit returns the first line that the classic builder cannot run, or 0 if there is none.
func (f File) NeedsBuildKit() int {
	for _, i := range f {
		automatic := i.Keyword == "FROM" && strings.Contains(strings.Join(i.Flags, ""), "PLATFORM")
		if i.Heredoc || automatic || (i.Keyword == "RUN" && len(i.Flags) > 0) ||
			(i.isCopyOrAdd() && i.hasFlag("link", "chmod", "parents", "exclude", "checksum", "keep-git-dir")) {
			return i.Line
		}
	}

	return 0
}

// Copies reports whether a COPY or ADD may take a file or folder of the context, or a part of it.
func (f File) Copies(name string) bool {
	for _, i := range f {
		if !i.isCopyOrAdd() || i.hasFlag("from") || len(i.Args) < 2 {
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

// overlaps reports whether a pattern matches a path, one of its parent folders, or something below it.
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
