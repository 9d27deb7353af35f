package ruby

import (
	"regexp"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

// testRunners lists the commands that run tests, by the files that they run. The first match counts.
var testRunners = []struct {
	files     *regexp.Regexp
	onlyRails bool
	command   string
}{
	{files: regexp.MustCompile(`^spec/.*_spec\.rb$`), command: "bundle exec rspec"},
	{files: regexp.MustCompile(`^test/.*_test\.rb$`), onlyRails: true, command: "bundle exec rails test"},
	{files: regexp.MustCompile(`^test/(.*_test|(.*/)?test_\w+)\.rb$`), command: "bundle exec rake test"},
}

// describeTests returns the tests of a project, with an image that has the gems of all groups. stages are those of the
// production image, whose last one only drops the compiler.
func describeTests(p *detect.Project, stages []detect.Stage) detect.Development {
	for _, runner := range testRunners {
		if !p.HasFileLike(runner.files) || (runner.onlyRails && !isRails(p)) {
			continue
		}

		env := map[string]string{"RACK_ENV": "test", "APP_ENV": "test"}
		if isRails(p) {
			env = map[string]string{"RAILS_ENV": "test"}
		}

		return detect.Development{
			Stages: detect.ReplaceIn(stages[:len(stages)-1], " BUNDLE_WITHOUT=development:test", ""),
			CanRun: detect.AnyCommand,
			Test:   &detect.Test{Command: strings.Fields(runner.command), Env: env},
		}
	}

	return detect.Development{}
}
