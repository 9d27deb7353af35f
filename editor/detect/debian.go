package detect

import (
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/debian"
)

// bookwormImage matches the images of Debian 12, and the images of language versions that are not newer than the
// versions in Debian 12.
var bookwormImage = regexp.MustCompile(`bookworm|^(python:(2|3\.(\d|1[01]))|node:(\d|1[0-8])|ruby:(2|3\.[01])|` +
	`php:(7|8\.[0-2])|eclipse-temurin:(\d|1[0-7]))\b`)

// fallbackRelease returns the Debian release for the fallbacks of all stages. They share one release, because one stage
// runs what another has built.
func fallbackRelease(wanted debian.Release, stages []Stage) debian.Release {
	if slices.ContainsFunc(stages, func(s Stage) bool { return bookwormImage.MatchString(s.From) }) {
		return debian.Bookworm
	}
	return wanted
}

// fallbackComment returns the comment that names the packages of a fallback. Each release has its own Java.
func fallbackComment(r debian.Release, packages []string) string {
	list := strings.Join(packages, " ")
	if r == debian.Bookworm {
		return strings.TrimSpace("# fallback: " + list)
	}
	return strings.TrimSpace("# fallback on " + r.String() + ": " + strings.ReplaceAll(list, "openjdk-17-", "default-"))
}

var fallbackReleaseComment = regexp.MustCompile(`(?m)^# fallback on Debian (\d+):`)

// DebianOf returns the value of Choices.Debian with which a Dockerfile was generated.
func DebianOf(dockerfile string) debian.Release {
	if found := fallbackReleaseComment.FindStringSubmatch(dockerfile); found != nil {
		return debian.Numbered(found[1])
	}
	return debian.Bookworm
}
