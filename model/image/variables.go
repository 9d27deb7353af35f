package image

import (
	"regexp"
	"slices"
	"strings"
)

// EnvFile is an item of KeyEnvFiles.
type EnvFile struct {
	Path               string
	Lab, Optional, Raw bool
}

// ParseEnvFile parses an item of KeyEnvFiles.
func ParseEnvFile(item string) (f EnvFile) {
	item, f.Lab = strings.CutPrefix(item, Lab)
	item, f.Optional = strings.CutPrefix(item, Optional)
	f.Path, f.Raw = strings.CutPrefix(item, Raw)
	return f
}

// LabFiles returns the paths in a value of KeyEnvFiles that only the lab reads.
func LabFiles(value string) (paths []string) {
	for _, item := range Items(value) {
		if f := ParseEnvFile(item); f.Lab {
			paths = append(paths, f.Path)
		}
	}
	return paths
}

var interpolation = regexp.MustCompile(`\$\$|\$\{?(\w+)`)

// Interpolates reports whether the settings use a variable from the user's environment, either as ${NAME} or by its
// bare name.
func (s *Spec) Interpolates(name string) bool { return s.InterpolatedNames()[name] }

// InterpolatedNames returns the set of the names for which Interpolates is true.
func (s *Spec) InterpolatedNames() map[string]bool {
	names := map[string]bool{}
	for _, value := range s.Values { // The order does not matter, because the result is a set.
		if name, found := strings.CutPrefix(value, FromVariable); found {
			names[name] = true
		}

		for _, match := range interpolation.FindAllStringSubmatch(value, -1) {
			if match[1] != "" { // else it is $$
				names[match[1]] = true
			}
		}
	}

	for _, name := range slices.Concat(s.List(KeyEnvPass), s.List(KeyBuildPass)) {
		names[name] = true
	}

	return names
}

// publicName matches the variables that bundlers write into pages ("Environment variables" in the manuals of Vite,
// Create React App, Next.js, Nuxt, Expo, Vue CLI, Gatsby, SvelteKit, Astro and ngx-env).
const publicName = `(VITE|REACT_APP|NEXT_PUBLIC|NUXT_PUBLIC|NUXT_ENV|EXPO_PUBLIC|VUE_APP|GATSBY|NG_APP|PUBLIC)_\w+`

var (
	publicPattern = regexp.MustCompile(`^` + publicName + `$`)
	// PublicAssignment matches a line of an env file that sets a public variable. Its first group is the name.
	PublicAssignment = regexp.MustCompile(`(?m)^\s*(?:export\s+)?(` + publicName + `)\s*=`)
)

// IsPublic reports whether a variable is public by convention, because bundlers write its value into web pages.
func IsPublic(name string) bool { return publicPattern.MatchString(name) }

// PublicComment is the line of a Dockerfile that a build with KeyBuildPublic replaces with an ARG for each public
// variable that has a value.
const PublicComment = "# public variables"

// LabArgument is the build argument that is "true" in a lab, if the Dockerfile declares it.
const LabArgument = "ROBOCONF_LAB"

// PlaceholderHost is the host in the addresses that a build gets in place of those of the services. It never resolves
// (RFC 6761), and shows in the error of a build that connects to it.
const PlaceholderHost = "not-running-during-build.invalid"
