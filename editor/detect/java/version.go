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

// defaultVersion is the version for a project that declares none, and for the fallback. newestVersion is the latest
// known version.
const usual, newest = 17, 27

// ltsVersions lists the versions whose images are kept up to date.
var longTerm = []int{8, 11, 17, 21, 25}

var (
	// versionText matches 21, 1.8, and texts such as temurin-21.0.2 or VERSION_1_8.
	versionText = regexp.MustCompile(`(?:^|[-_])(?:1[._])?(\d+)`)
	// runtimeLine matches the Java line in Heroku's system.properties and in SDKMAN's .sdkmanrc.
	runtimeLine = regexp.MustCompile(`(?m)^[ \t]*java(?:\.runtime\.version)?[ \t]*[=:][ \t]*(\S+)`)
)

// chooseVersion returns the oldest version with an image that is at least as new as every version that the project
// declares.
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
			version, _ = strconv.Atoi(m[1]) // an overflow yields the largest int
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
