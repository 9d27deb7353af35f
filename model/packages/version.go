// Package packages reads the files that describe the packages of an application.
package packages

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// Version is the version of a package. Versions with the same major number are compatible.
type Version struct{ Major, Minor, Patch int }

// ParseVersion parses a version such as 1.2.3 or v1.2.3. Missing numbers at the end are 0.
func ParseVersion(text string) (Version, error) {
	var numbers [3]int
	parts := strings.Split(strings.TrimPrefix(text, "v"), ".")
	for i, part := range parts {
		n, err := strconv.ParseUint(part, 10, 30)
		if err != nil || i == len(numbers) {
			return Version{}, i18n.Errorf("%q is not a version such as 1.2.0", text)
		}
		numbers[i] = int(n)
	}

	return Version{numbers[0], numbers[1], numbers[2]}, nil
}

// String returns all three numbers.
func (v Version) String() string { return fmt.Sprintf("%d.%d.%d", v.Major, v.Minor, v.Patch) }

// MarshalText returns the result of String.
func (v Version) MarshalText() ([]byte, error) { return []byte(v.String()), nil }

// Compare returns a negative number if v is older than other, and a positive one if it is newer.
func (v Version) Compare(other Version) int {
	return cmp.Or(cmp.Compare(v.Major, other.Major),
		cmp.Compare(v.Minor, other.Minor), cmp.Compare(v.Patch, other.Patch))
}

// Satisfies reports whether v can be used where a minimum is required.
func (v Version) Satisfies(minimum Version) bool {
	return v.Major == minimum.Major && v.Compare(minimum) >= 0
}
