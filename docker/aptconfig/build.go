package aptconfig

import (
	"fmt"
	"maps"
	"regexp"
	"strings"
)

// The files for APT_CONFIG in the result of ForBuild.
const (
	// AnyRelease has the options for downloads and the credentials.
	AnyRelease = "any.conf"
	// SameRelease also has the mirrors with their keys, for an image of Config.Release.
	SameRelease = "same.conf"
)

// KeepMirrors removes the files of sources without a suite of the release, so that each host installs the same
// packages. It removes nothing and returns false if no file has one.
func (w *Config) KeepMirrors() (found bool) {
	_, codename, _ := strings.Cut(w.Release, " ")
	suite := regexp.MustCompile(`(?m)^[^#\n]*[ \t]` + regexp.QuoteMeta(codename) + `(-\w+)?(\s|$)`)
	for name, text := range w.files {
		found = found || (isSource(name) && suite.MatchString(text))
	}

	maps.DeleteFunc(w.files, func(name, text string) bool {
		return found &&
			isSource(name) && !suite.MatchString(text)
	})

	return found
}

// ForBuild returns the settings for a step of a Dockerfile, which change only how apt downloads. certificates is the
// file with the authorities in the container.
func (w *Config) ForBuild(certificates string) *Config {
	c := &Config{Release: w.Release, files: maps.Clone(w.files), own: w.own}
	mirrors := c.KeepMirrors()
	maps.DeleteFunc(c.files, func(name, _ string) bool {
		return (isSource(name) && !mirrors) || name == "apt.conf" ||
			("/"+name == bundle && !strings.Contains(w.own, bundle))
	})

	options := func(names ...string) (text string) { // pairs of an option of apt.conf(5) and its default
		for n := 0; n < len(names); n += 2 {
			text += fmt.Sprintf("Dir::Etc::%s \"%s/etc/apt/%s\";\n", names[n], w.dir, names[n+1])
		}
		return text
	}

	c.files[AnyRelease] = fmt.Sprintf("Acquire::https::CaInfo %q;\n", certificates) + w.own +
		options("netrc", "auth.conf", "netrcparts", "auth.conf.d")
	c.files[SameRelease] = c.files[AnyRelease]
	if mirrors {
		c.files[SameRelease] += options("sourcelist", "sources.list", "sourceparts", "sources.list.d",
			"trusted", "trusted.gpg", "trustedparts", "trusted.gpg.d")
	}

	return c
}

func isSource(name string) bool { return strings.HasPrefix(name, "etc/apt/sources.list") }

var (
	comment = regexp.MustCompile(`(?m)^\s*#.*`)
	address = regexp.MustCompile(`\b(?:https?|socks5h)://[^\s";]+`)
)

// Addresses returns the URLs in the sources and the options.
func (w *Config) Addresses() []string {
	text := w.own
	for name, content := range w.files {
		if isSource(name) {
			text += comment.ReplaceAllString(content, "") + "\n"
		}
	}
	return address.FindAllString(text, -1)
}
