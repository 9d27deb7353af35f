package java

import (
	"regexp"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

var testFile = regexp.MustCompile(`(^|/)src/test/.*\.(java|kt|groovy)$`)

// testCache is the folder in which the image of the tests has the downloaded dependencies.
const testCache = "/opt/dependencies"

// testStage returns the stage that has Maven, the source and the dependencies, and the command that runs the tests.
func (m *maven) testStage(java int) (s detect.Stage, command string) {
	line := mvn + m.compilerOptions(java)

	s = mavenBase(java)
	s.Steps = compileSteps(mavenCache, line+" -DskipTests test && cp -r "+mavenCache+" "+testCache)

	return s, line + " -Dmaven.repo.local=" + testCache + " test"
}

// testStage returns the stage that has Gradle, the source and the dependencies, and the command that runs the tests.
func (g *gradle) testStage(java int) (s detect.Stage, command string) {
	s, program := g.baseStage(java)
	s.Name = ""
	s.Steps = compileSteps(gradleCache,
		program+" -g "+gradleCache+" --no-daemon testClasses && cp -r "+gradleCache+" "+testCache)

	return s, program + " -g " + testCache + " --no-daemon test"
}

// describeTests returns the tests of a project, with an image that has the build tool.
func describeTests(p *detect.Project, tool buildTool, java int) detect.Development {
	if !p.HasFileLike(testFile) {
		return detect.Development{}
	}

	stage, command := tool.testStage(java)
	return detect.Development{Stages: []detect.Stage{stage}, Test: &detect.Test{Command: strings.Fields(command)}}
}
