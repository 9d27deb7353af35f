package java

import (
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

// firstGradle holds the first version of Gradle that runs on each version of Java (Gradle's "Compatibility Matrix").
var firstGradle = map[int][]int{
	8: {2, 0}, 11: {5, 0}, 16: {7, 0}, 17: {7, 3}, 18: {7, 5}, 19: {7, 6}, 20: {8, 3}, 21: {8, 5}, 22: {8, 8},
	23: {8, 10}, 24: {8, 14}, 25: {9, 1}, 26: {9, 4},
}

// runsOn reports whether the project's Gradle runs on a version of Java. It assumes so if either is not known.
func (g *gradle) runsOn(java int) bool {
	if g.wrapperMajor >= 9 && java < 17 {
		return false
	}

	hasWrapper := g.wrapperMajor > 0 && g.project.Has(gradleWrapper+".jar")
	return !hasWrapper || slices.Compare([]int{g.wrapperMajor, g.wrapperMinor}, firstGradle[java]) >= 0
}

// chooseJDK returns the version of Java that builds the project, given the version that will run it. A toolchain wants
// exactly its version, and Gradle does not run on a Java that is newer than itself.
func (g *gradle) chooseJDK(runtime int) int {
	if exact := majorOf(g.toolchain.text); firstGradle[exact] != nil {
		if g.runsOn(exact) {
			return exact
		}

		if !g.downloadsToolchains() {
			g.warnOfMismatch(g.toolchain.at, exact)
			return max(exact, runtime)
		}
	}

	lowest := 0
	for _, d := range g.declaredVersions {
		if d != g.toolchain {
			lowest = max(lowest, majorOf(d.text))
		}
	}

	for java := runtime; java >= lowest && java > 0; java-- {
		hasImage := java == runtime || slices.Contains(ltsVersions, java) || (java == lowest && firstGradle[java] != nil)
		if hasImage && g.runsOn(java) {
			return java
		}
	}

	g.warnOfMismatch(g.project.Find(gradleWrapper+".properties", "distributionUrl"), runtime)
	return runtime
}

// downloadsToolchains reports whether Gradle fetches a missing JDK itself.
func (g *gradle) downloadsToolchains() bool {
	return strings.Contains(g.scriptText(g.project.First("settings.gradle", "settings.gradle.kts")), "foojay")
}

func (g *gradle) warnOfMismatch(at detect.Place, java int) {
	if java < 17 && g.wrapperMajor >= 9 {
		g.project.Warn(at, "Gradle %d does not run on Java %d; raise the toolchain to 17, or add the plugin %s "+
			"to the settings", g.wrapperMajor, java, "org.gradle.toolchains.foojay-resolver-convention")
		return
	}

	if first := firstGradle[java]; first != nil {
		g.project.Warn(at, "Gradle %d.%d does not run on Java %d; update it: ./gradlew wrapper --gradle-version %s",
			g.wrapperMajor, g.wrapperMinor, java, gradleRelease(first))
	}
}

// gradleRelease returns the name of a release, which has three numbers since Gradle 9.
func gradleRelease(version []int) string {
	name := strconv.Itoa(version[0]) + "." + strconv.Itoa(version[1])
	if version[0] >= 9 {
		name += ".0"
	}
	return name
}

// majorOf returns the major version in a text such as 21 or 1.8, or 0 if there is none.
func majorOf(text string) (version int) {
	if m := versionText.FindStringSubmatch(text); m != nil {
		version, _ = strconv.Atoi(m[1]) // an overflow yields the largest int
	}
	return version
}
