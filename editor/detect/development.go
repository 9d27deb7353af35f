package detect

import (
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/image"
)

// Development says how a project runs while its developer edits it, and how its tests run. Releases use none of it.
type Development struct {
	// Stages describe the image with the development dependencies. If it is nil, the production image is used.
	Stages []Stage
	// Live is set if a lab with live reload runs all processes in that image. Otherwise only the tests use it.
	Live bool
	// CanRun reports whether the command of a process works in that image. If it is nil, no command does.
	CanRun func(command string) bool
	// Start is the command of the development server, with $PORT for its port. It is "" if the usual command runs.
	Start string
	// Env holds the variables that all processes get in a lab with live reload.
	Env map[string]string
	// Rebuild lists the folders that the image compiles, so that a save in them needs a build.
	Rebuild []string
	// HasNoData is set if the program only serves pages, so that the files that it writes are not kept.
	HasNoData bool

	// Test is nil if no tests were found.
	Test *Test
}

// Test says how the tests of a project run.
type Test struct {
	// Command is the program with its arguments. The user's own arguments are appended.
	Command []string
	// Dir is the folder in which the command runs, relative to the project. "" is the root.
	Dir string
	Env map[string]string
	// CreatesDatabase is set if the test runner creates a relational database of its own.
	CreatesDatabase bool
}

// DevelopmentDockerfile returns the text of the Dockerfile for Development.Stages.
func (d *Description) DevelopmentDockerfile() (string, error) {
	dev := d.Development
	runsProcesses := dev.CanRun != nil
	keepsFiles := dev.Live && !dev.HasNoData
	hasUsualCommand := dev.Live && dev.Start == "" && d.Start != ""

	text, err := renderDockerfile(strings.Join(d.Summary, ", "), d.debian, dev.Stages,
		If(runsProcesses, d.dataSteps()),
		If(keepsFiles, instruction("LABEL %s=true", image.LabelKeepFiles)),
		If(dev.Live && !d.Worker, instruction("ENV PORT=%s", d.PortValue()), instruction("EXPOSE %d", d.Port)),
		If(hasUsualCommand, instruction("CMD %s", jsonArray(Command(d.Start)))),
	)

	return strings.Replace(text, "\n", "\n"+developmentComment+"\n", 1), err
}

const developmentComment = "# This image is only for development and tests. It does not get your edits of the other Dockerfile."

// finalizeDevelopment removes what a model does not need: everything for a model of a previous version, and an image
// that nothing uses.
func (p *Project) finalizeDevelopment(d *Description) {
	dev := d.Development
	isUsed := dev.Live || dev.Test != nil

	if isUsed && p.EarlierModel {
		p.Note(Place{File: p.Manifest}, "a previous version created this model, so it has no development mode and "+
			"cannot run the tests; to get both: roboconf init --reset")
	}

	if !isUsed || p.EarlierModel {
		d.Development = Development{}
	}
}

// AnyCommand is the value of Development.CanRun for an image that has everything that the production image has.
func AnyCommand(string) bool { return true }

// ReplaceIn returns a copy of the stages in which one text of the instructions is replaced by another.
func ReplaceIn(stages []Stage, old, replacement string) []Stage {
	stages = slices.Clone(stages)
	for n, s := range stages {
		all := Steps(s.Steps...)
		for k, line := range all.lines {
			all.lines[k] = strings.ReplaceAll(line, old, replacement)
		}

		stages[n].Steps = []Step{all}
	}

	return stages
}

// HasFileLike reports whether the path of a file matches a pattern.
func (p *Project) HasFileLike(pattern *regexp.Regexp) bool {
	return slices.ContainsFunc(p.Files, pattern.MatchString)
}

// Scratch returns a copy of the project whose findings and failures are discarded. It serves to read files that only
// developers need, because a mistake in them must not prevent a release.
func (p *Project) Scratch() *Project {
	scratch := *p
	scratch.Findings = nil

	return &scratch
}
