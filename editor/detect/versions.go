package detect

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/Masterminds/semver/v3"
)

// highestPatch is higher than any patch number that Ruby and PHP have had.
const highestPatch = 45

// ChooseVersion returns the tag for the first of the X.Y versions that all ranges allow, or "" if there is none. The
// tag has a patch number only if the ranges forbid the newest patch.
func ChooseVersion(versions []string, ranges ...*semver.Constraints) string {
	for _, version := range versions {
		v := semver.MustParse(version)
		for patch := highestPatch; patch >= 0; patch-- {
			tried := semver.New(v.Major(), v.Minor(), uint64(patch), "", "")
			switch {
			case slices.ContainsFunc(ranges, func(r *semver.Constraints) bool { return !r.Check(tried) }):
				// A range forbids this patch, so try the next lower one.
			case patch == highestPatch:
				return version
			default:
				return fmt.Sprintf("%s.%d", version, patch)
			}
		}
	}

	return ""
}

var minorVersion = regexp.MustCompile(`^(?:[a-z]+-)?(\d+(?:\.\d+)?)(?:\.|-|$)`)

// MinorRange returns the range of all patches of a version such as ruby-3.3.1, or nil if the text is not a version.
func MinorRange(version string) *semver.Constraints {
	m := minorVersion.FindStringSubmatch(version)
	if m == nil {
		return nil
	}

	r, _ := semver.NewConstraint(m[1] + ".x") // nil for too large a number
	return r
}
