package golang

import (
	"regexp"
	"slices"

	"github.com/roboconf/workbench/editor/detect"
)

var testFile = regexp.MustCompile(`_test\.go$`)

// describeTests returns the tests of a module, with an image that has the compiler and the source. build is the stage
// that compiles the programs.
func describeTests(p *detect.Project, w workspace, build detect.Stage) detect.Development {
	if !p.HasFileLike(testFile) || len(w.modules) == 0 {
		return detect.Development{}
	}

	packages := "./..."
	if w.isWorkspace && !p.Has(goMod) {
		packages = "work" // It stands for the packages of all modules in the workspace (go help packages).
	}

	test := &detect.Test{Command: []string{"go", "test", packages}}
	if build.Name == "" { // The production image has the compiler.
		return detect.Development{Test: test}
	}

	build.Name = ""
	build.Steps = slices.Clone(build.Steps[:len(build.Steps)-1]) // go test reports the errors of the compiler itself.

	return detect.Development{Stages: []detect.Stage{build}, Test: test}
}
