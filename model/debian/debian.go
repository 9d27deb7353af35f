// Package debian describes the releases of Debian that machines can have.
package debian

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Release is a release of Debian. The zero value is the release of files that do not name one.
type Release uint8

// The releases. Newly written files name Newest.
const (
	Bookworm Release = iota
	Trixie
	Newest = Trixie
)

// Key is the property of a model's target that names the release of its containers.
const Key = "docker.debian"

// Releases returns all releases, the newest first.
func Releases() []Release { return []Release{Trixie, Bookworm} }

// Numbered returns the release with a number such as 13, or else Bookworm.
func Numbered(number string) Release {
	r, _ := System{"debian", strings.TrimSpace(number)}.Release()
	return r
}

// Number returns 12 for Bookworm, and so on.
func (r Release) Number() string { return strconv.Itoa(12 + int(r)) }

// Codename returns the name of the release's suite, such as "bookworm".
func (r Release) Codename() string { return [...]string{"bookworm", "trixie"}[r] }

// Image returns the name of the official slim container image of the release.
func (r Release) Image() string { return "debian:" + r.Codename() + "-slim" }

// System returns the ID and version that the release has in /etc/os-release.
func (r Release) System() System { return System{"debian", r.Number()} }

// String returns a name such as Debian 12.
func (r Release) String() string { return r.System().String() }

// Line returns the line of a target that selects the release, or "" if none is needed.
func (r Release) Line() string {
	if r == Bookworm {
		return ""
	}
	return Key + " = " + r.Number() + "\n"
}

// releaseSpecificPackages matches, for each release, common packages whose names contain a version that only this
// release has.
var releaseSpecificPackages = [...]*regexp.Regexp{
	Bookworm: regexp.MustCompile(`^(postgresql(-client)?-15|openjdk-17|python3\.11|php8\.2|ruby3\.1)(-|$)`),
	Trixie:   regexp.MustCompile(`^(postgresql(-client)?-17|openjdk-2[15]|python3\.13|php8\.4|ruby3\.3)(-|$)`),
}

// Lacks returns the packages in the list that are known to belong to another release.
func (r Release) Lacks(packages []string) []string {
	return slices.DeleteFunc(slices.Clone(packages), func(name string) bool {
		return !slices.ContainsFunc(Releases(), func(o Release) bool {
			return o != r &&
				releaseSpecificPackages[o].MatchString(name)
		})
	})
}

// System is a release of any distribution. The zero value is an unknown one.
type System struct{ ID, Version string }

// osReleaseAssignment matches the lines of os-release(5) that set the fields of System, with the characters that are
// allowed in them.
var osReleaseAssignment = regexp.MustCompile(`(?m)^(ID|VERSION_ID)=["']?([a-z0-9][a-z0-9._-]{0,29})["']?\s*$`)

// ParseSystem reads the text of /etc/os-release.
func ParseSystem(text string) System {
	fields := map[string]string{}
	for _, found := range osReleaseAssignment.FindAllStringSubmatch(text, -1) {
		fields[found[1]] = found[2]
	}

	if fields["ID"] == "" {
		return System{}
	}

	return System{fields["ID"], fields["VERSION_ID"]}
}

// Release returns the Debian release of the system, if it is one of Releases.
func (s System) Release() (Release, bool) {
	for _, r := range Releases() {
		if r.System() == s {
			return r, true
		}
	}
	return Bookworm, false
}

// String returns a name such as Ubuntu 24.04.
func (s System) String() string {
	first := min(1, len(s.ID))
	return strings.TrimSpace(strings.ToUpper(s.ID[:first]) + s.ID[first:] + " " + s.Version)
}
