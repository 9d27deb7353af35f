package aptconfig

import (
	"fmt"
	"maps"
	"regexp"
	"strings"
)

// The result of ForBuild contains these files. APT_CONFIG can point to either of them.
const (
	// AnyRelease is the file with the download options and the credentials. It suits an image of any release.
	AnyRelease = "any.conf"
	// SameRelease is the file that also selects the mirrors and their keys. It suits only an image of Config.Release.
	SameRelease = "same.conf"
)

// KeepMirrors removes the source lists that name no suite of the release, so that every host installs the same
// packages. If no source list names such a suite, it removes nothing and returns false.
func (c *Config) KeepMirrors() (found bool) {
	_, codename, _ := strings.Cut(c.Release, " ")
	suite := regexp.MustCompile(`(?m)^[^#\n]*[ \t]` + regexp.QuoteMeta(codename) + `(-\w+)?(\s|$)`)
	for name, text := range c.files {
		found = found || (isSourceList(name) && suite.MatchString(text))
	}

	maps.DeleteFunc(c.files, func(name, text string) bool {
		return found &&
			isSourceList(name) && !suite.MatchString(text)
	})

	return found
}

// ForBuild returns the settings for a Dockerfile step. They only change how apt downloads. certificates is the path of
// the CA bundle in the container.
func (c *Config) ForBuild(certificates string) *Config {
	build := &Config{Release: c.Release, files: maps.Clone(c.files), hostOptions: c.hostOptions}
	mirrors := build.KeepMirrors()
	maps.DeleteFunc(build.files, func(name, _ string) bool {
		return (isSourceList(name) && !mirrors) || name == "apt.conf" ||
			("/"+name == caBundlePath && !strings.Contains(c.hostOptions, caBundlePath))
	})

	// names consists of pairs: an option of apt.conf(5), then its default file name.
	options := func(names ...string) (text string) {
		for n := 0; n < len(names); n += 2 {
			text += fmt.Sprintf("Dir::Etc::%s \"%s/etc/apt/%s\";\n", names[n], c.dir, names[n+1])
		}
		return text
	}

	build.files[AnyRelease] = fmt.Sprintf("Acquire::https::CaInfo %q;\n", certificates) + c.hostOptions +
		options("netrc", "auth.conf", "netrcparts", "auth.conf.d")
	build.files[SameRelease] = build.files[AnyRelease]
	if mirrors {
		build.files[SameRelease] += options("sourcelist", "sources.list", "sourceparts", "sources.list.d",
			"trusted", "trusted.gpg", "trustedparts", "trusted.gpg.d")
	}

	return build
}

func isSourceList(name string) bool { return strings.HasPrefix(name, "etc/apt/sources.list") }

var (
	commentPattern = regexp.MustCompile(`(?m)^\s*#.*`)
	urlPattern     = regexp.MustCompile(`\b(?:https?|socks5h)://[^\s";]+`)
)

// Addresses returns the URLs that appear in the source lists and the download options.
func (c *Config) Addresses() []string {
	text := c.hostOptions
	for name, content := range c.files {
		if isSourceList(name) {
			text += commentPattern.ReplaceAllString(content, "") + "\n"
		}
	}
	return urlPattern.FindAllString(text, -1)
}
