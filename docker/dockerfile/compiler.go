package dockerfile

import (
	"path"
	"slices"
	"strings"
)

// Compiler is a stage whose last step can run again in a container of that stage, which is much faster than a build.
type Compiler struct {
	Stage string
	// Command is the shell command of the last step. It runs in the working directory of the stage.
	Command string
	// Outputs maps each path that the target copies from the stage to its destination. The paths may be folders.
	Outputs map[string]ImageFile
}

// Compiler returns the compiler stage of the build. It returns false unless there is exactly one.
func (f *Flow) Compiler() (Compiler, bool) {
	s, c := f.findCompiler()
	return c, s != nil
}

// findCompiler returns the stage that qualifies as a Compiler, with its description. The stage must come directly
// before the target, end with go build, and have outputs that the target only copies. If there is no such stage, the
// result is nil.
func (f *Flow) findCompiler() (*stage, Compiler) {
	at := slices.IndexFunc(f.stages, func(s *stage) bool { return slices.ContainsFunc(s.steps, step.isGoBuild) })
	if f.opaque || at < 0 || at != len(f.stages)-2 {
		return nil, Compiler{}
	}

	s := f.stages[at]
	target := f.stages[at+1]
	last := len(s.steps) - 1

	// A container that is created from a stage does not have the build arguments of that stage.
	unfit := func(t step) bool { return t.Keyword == "ARG" || t.Keyword == "SHELL" || t.isGoBuild() }
	if s.name == "" || s.parent != nil || target.parent == s || slices.ContainsFunc(s.steps[:last], unfit) {
		return nil, Compiler{}
	}

	c := Compiler{Stage: s.name, Command: s.steps[last].Text, Outputs: map[string]ImageFile{}}
	for _, t := range target.steps {
		for _, p := range c.Outputs { // the order does not matter
			if t.mayRead(p) {
				return nil, Compiler{}
			}
		}

		if t.from != s {
			continue
		}

		source := path.Clean("/" + t.Args[0])
		place, sure := t.destinationOf(path.Base(source), "")
		_, twice := c.Outputs[source]
		if !sure || twice || len(t.Args) != 2 || strings.ContainsAny(source+place.Path+place.Owner, "*?[$") {
			return nil, Compiler{}
		}

		c.Outputs[source] = place
	}

	if len(c.Outputs) == 0 {
		return nil, Compiler{}
	}

	return s, c
}
