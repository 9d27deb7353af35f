package php

import (
	"regexp"
	"slices"
	"strings"

	"github.com/Masterminds/semver/v3"

	"github.com/roboconf/workbench/editor/detect"
)

const manifestFile, lockFile = "composer.json", "composer.lock"

// composer holds the relevant parts of composer.json and composer.lock (getcomposer.org/doc/04-schema.md).
type composer struct {
	manifest struct {
		Require map[string]string
		Scripts struct{ Compile any } // a text or a list
		Config  struct{ Platform struct{ PHP string } }
	}
	lock struct {
		Packages []struct{ Require map[string]string }
	}
}

func readComposer(p *detect.Project) (c composer) {
	p.WarnUnlessUTF8(manifestFile, "Composer")
	p.JSON(manifestFile, &c.manifest)
	p.JSON(lockFile, &c.lock)
	return c
}

func (c composer) requires(name string) bool { return c.manifest.Require[name] != "" }

// versions are in the order in which they are tried for a range. 8.6 and 8.7 are expected releases.
var versions = []string{"8.4", "8.5", "8.3", "8.2", "8.1", "8.0", "7.4", "7.3", "7.2", "8.6", "8.7"}

var (
	alternative = regexp.MustCompile(`\s*\|+\s*`)
	tilde       = regexp.MustCompile(`~\s*(\d+\.\d+)($|[^.\d])`)
	stability   = regexp.MustCompile(`@\w+`)
)

// parseRange parses a Composer range, in which ~8.1 allows 8.4 (getcomposer.org/doc/articles/versions.md).
func parseRange(text string) (*semver.Constraints, error) {
	text = alternative.ReplaceAllString(stability.ReplaceAllString(text, ""), " || ")
	return semver.NewConstraint(tilde.ReplaceAllString(text, "^$1$2"))
}

// chooseVersion returns the tag of a PHP version that the project and its locked packages allow.
func (c composer) chooseVersion(p *detect.Project) string {
	var ranges []*semver.Constraints
	fitsRanges := func(r *semver.Constraints) bool { return detect.ChooseVersion(versions, append(ranges, r)...) != "" }
	require := func(r *semver.Constraints, text string, at detect.Place) {
		if r == nil || detect.ChooseVersion(versions, r) == "" {
			p.Fail(at, "there is no usable image of PHP %s; name a version such as %s", text, versions[0])
		} else if fitsRanges(r) {
			ranges = append(ranges, r)
		}
	}

	if text := c.manifest.Require["php"]; text != "" {
		r, _ := parseRange(text) // require rejects a nil range
		require(r, text, p.Find(manifestFile, `"php"`))
	}

	if text, at := p.Declared([]string{".php-version"}, "php"); text != "" && text != "latest" {
		require(detect.MinorRange(text), text, at)
	}

	for _, locked := range c.lock.Packages {
		if r, err := parseRange(locked.Require["php"]); err == nil && fitsRanges(r) {
			ranges = append(ranges, r)
		}
	}

	if r := detect.MinorRange(c.manifest.Config.Platform.PHP); r != nil && fitsRanges(r) {
		ranges = append(ranges, r)
	}

	return detect.ChooseVersion(versions, ranges...)
}

var localRepository = regexp.MustCompile(`"type"\s*:\s*"(path|artifact)"|"patches(-file)?"`)

// installSteps returns the steps that install the packages, run beforeSource, and copy the source. Composer's scripts
// need the source, so a second call runs them.
func (c composer) installSteps(p *detect.Project, beforeSource detect.Step) detect.Step {
	if !p.Has(manifestFile) {
		return detect.Steps(beforeSource, detect.Copy(".", "."))
	}

	if !p.Has(lockFile) && len(c.requiredPackages()) > 0 {
		p.Note(detect.Place{File: manifestFile},
			"%s is missing, so the packages are not pinned; run composer install, and commit it", lockFile)
	}

	const install = "composer install --no-dev --no-interaction"
	return detect.Steps(
		detect.If(!localRepository.MatchString(p.Text(manifestFile)),
			detect.CopyInPlace(p.Glob(manifestFile, lockFile, "symfony.lock")...),
			detect.Run(install+" --no-scripts --no-autoloader", "composer clear-cache")),
		beforeSource, detect.Copy(".", "."), detect.Run(install+" --optimize-autoloader"),
		// Heroku runs this script too.
		detect.If(c.manifest.Scripts.Compile != nil, detect.Run("composer run-script --no-dev compile")))
}

// requiredPackages returns the libraries that the project requires.
func (c composer) requiredPackages() (names []string) {
	for name := range c.manifest.Require {
		if strings.Contains(name, "/") {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}
