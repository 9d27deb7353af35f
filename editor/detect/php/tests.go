package php

import (
	"regexp"

	"github.com/roboconf/workbench/editor/detect"
)

var testFile = regexp.MustCompile(`^[tT]ests?/.*Test\.php$`)

// describeTests returns the tests of a project, with an image that has the development dependencies. stages are those
// of the production image.
func describeTests(p *detect.Project, stages []detect.Stage) detect.Development {
	var manifest struct {
		Dev map[string]string `json:"require-dev"`
	}

	if !p.HasFileLike(testFile) || !p.JSON(manifestFile, &manifest) {
		return detect.Development{}
	}

	test := &detect.Test{Env: map[string]string{"APP_ENV": "test"}}
	if p.Has("artisan") {
		test.Env["APP_ENV"] = "testing"
	}

	switch {
	case manifest.Dev["pestphp/pest"] != "":
		test.Command = []string{"vendor/bin/pest"}
	case manifest.Dev["phpunit/phpunit"] != "" && p.First("phpunit.xml", "phpunit.xml.dist", "phpunit.dist.xml") != "":
		test.Command = []string{"vendor/bin/phpunit"}
	case manifest.Dev["phpunit/phpunit"] != "":
		test.Command = []string{"vendor/bin/phpunit", "tests"}
	default:
		return detect.Development{}
	}

	return detect.Development{Stages: detect.ReplaceIn(stages, " --no-dev", ""), CanRun: detect.AnyCommand, Test: test}
}
