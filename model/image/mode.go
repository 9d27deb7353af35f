package image

import (
	"maps"
	"strings"
)

// Mode says what an image is built for.
type Mode int

const (
	// Production is the mode of releases. It ignores the keys of the other modes.
	Production Mode = iota
	// Development is the mode of a lab with live reload.
	Development
	// Test is the mode of the project's tests. Its keys apply on top of those of Development.
	Test
)

// The keys of the modes Development and Test. Those that end with a dot are followed by a name.
const (
	KeyDevDockerfile = "dev.dockerfile"
	KeyDevTarget     = "dev.target"
	KeyDevCommand    = "dev.command"
	KeyDevEnv        = "dev.env."
	// KeyDevRebuild lists the paths whose saves need a build, although a development server runs.
	KeyDevRebuild = "dev.rebuild"

	KeyTestDockerfile = "test.dockerfile"
	KeyTestTarget     = "test.target"
	KeyTestCommand    = "test.command"
	KeyTestWorkdir    = "test.workdir"
	KeyTestEnv        = "test.env."
	KeyTestDatabase   = "test.database"
)

// The values of KeyTestDatabase.
const (
	// DatabaseSeparate is the default. The tests get a database of their own, which the jobs of the service fill.
	DatabaseSeparate = "separate"
	// DatabaseRunner means that the test runner creates its own relational database, as that of Django does.
	DatabaseRunner = "runner"
	// DatabaseLab means that the tests may change the data of the lab.
	DatabaseLab = "lab"
)

// In returns the settings as they apply in a mode. It returns s itself if the mode changes nothing. The variables of
// KeyTestEnv are not included, because they only apply to the command of the tests.
func (s *Spec) In(mode Mode) *Spec {
	if mode == Production {
		return s
	}

	with := &Spec{File: s.File, Values: maps.Clone(s.Values), Lines: map[string]int{}}
	maps.Copy(with.Lines, s.Lines)
	with.replaceBuild(KeyDevDockerfile, KeyDevTarget)
	with.replaceValue(KeyCommand, KeyDevCommand)

	for key := range s.Values { // The order does not matter, because each key replaces another one.
		if name, found := strings.CutPrefix(key, KeyDevEnv); found {
			with.replaceValue(KeyEnv+name, key)
		}
	}

	if mode == Test {
		with.replaceBuild(KeyTestDockerfile, KeyTestTarget)
	}

	if maps.Equal(with.Values, s.Values) {
		return s
	}

	return with
}

// replaceBuild applies the two keys that name the Dockerfile and the stage of a mode. Another Dockerfile does not have
// the stages of the previous one.
func (s *Spec) replaceBuild(dockerfile, target string) {
	if s.replaceValue(KeyDockerfile, dockerfile) {
		delete(s.Values, KeyTarget)
	}

	s.replaceValue(KeyTarget, target)
}

// replaceValue gives a key the value and the line of another key, and reports whether that one is set.
func (s *Spec) replaceValue(key, other string) bool {
	value, isSet := s.Values[other]
	if isSet {
		s.Values[key] = value
		s.Lines[key] = s.Lines[other]
	}

	return isSet
}
