package java

import (
	"regexp"
	"slices"
	"strconv"

	"github.com/roboconf/workbench/editor/detect"
)

type declared struct {
	text string
	at   detect.SourceLine
}

// usual is the version of a project that declares none, and that of the fallback. newest is the last known one.
const usual, newest = 17, 27

// longTerm has the versions whose images are kept up to date.
var longTerm = []int{8, 11, 17, 21, 25}

var (
	// versionText matches 21, 1.8, and texts such as temurin-21.0.2 or VERSION_1_8.
	versionText = regexp.MustCompile(`(?:^|[-_])(?:1[._])?(\d+)`)
	// runtimeLine matches the line of Heroku's system.properties, and that of SDKMAN.
	runtimeLine = regexp.MustCompile(`(?m)^[ \t]*java(?:\.runtime\.version)?[ \t]*[=:][ \t]*(\S+)`)
)

// chooseVersion returns the first version with an image that is as new as all that the project declares.
func chooseVersion(p *detect.Project, all []declared) int {
	if text, at := p.Declared([]string{".java-version"}, "java"); versionText.MatchString(text) {
		all = append(all, declared{text, at})
	}

	for _, name := range []string{"system.properties", ".sdkmanrc"} {
		if m := runtimeLine.FindStringSubmatch(p.Text(name)); m != nil {
			all = append(all, declared{m[1], p.Find(name, m[0])})
		}
	}

	if len(all) == 0 {
		return usual
	}

	highest := 0
	for _, d := range all {
		var version int
		if m := versionText.FindStringSubmatch(d.text); m != nil {
			version, _ = strconv.Atoi(m[1]) // too large a number becomes the largest one
		}

		highest = max(highest, version)

		if version == 0 || version > newest+2 {
			p.Fail(d.at, "Java %s does not exist; name a version such as 21", d.text)
		}
	}

	if at, _ := slices.BinarySearch(longTerm, highest); at < len(longTerm) {
		return longTerm[at]
	}

	return highest
}
