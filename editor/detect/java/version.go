package java

import (
	"regexp"
	"slices"

	"github.com/roboconf/workbench/editor/detect"
)

type declaredVersion struct {
	text string
	at   detect.Place
}

// defaultVersion is the version for a project that declares none, and for the fallback. newestVersion is the latest
// known version.
const defaultVersion, newestVersion = 17, 27

// ltsVersions lists the versions whose images are kept up to date.
var ltsVersions = []int{8, 11, 17, 21, 25}

var (
	// versionText matches 21, 1.8, and texts such as temurin-21.0.2 or VERSION_1_8.
	versionText = regexp.MustCompile(`(?:^|[-_])(?:1[._])?(\d+)`)
	// runtimeLine matches the Java line in Heroku's system.properties and in SDKMAN's .sdkmanrc.
	runtimeLine = regexp.MustCompile(`(?m)^[ \t]*java(?:\.runtime\.version)?[ \t]*[=:][ \t]*(\S+)`)
)

// chooseVersion returns the oldest version with an image that is at least as new as every version that the project
// declares.
func chooseVersion(p *detect.Project, declarations []declaredVersion) int {
	if text, at := p.Declared([]string{".java-version"}, "java"); versionText.MatchString(text) {
		declarations = append(declarations, declaredVersion{text, at})
	}

	for _, name := range []string{"system.properties", ".sdkmanrc"} {
		if m := runtimeLine.FindStringSubmatch(p.Text(name)); m != nil {
			declarations = append(declarations, declaredVersion{m[1], p.Find(name, m[0])})
		}
	}

	if len(declarations) == 0 {
		return defaultVersion
	}

	highest := 0
	for _, d := range declarations {
		version := majorOf(d.text)
		highest = max(highest, version)

		if version == 0 || version > newestVersion+2 {
			p.Fail(d.at, "Java %s does not exist; name a version such as 21", d.text)
		}
	}

	if at, _ := slices.BinarySearch(ltsVersions, highest); at < len(ltsVersions) {
		return ltsVersions[at]
	}

	return highest
}
