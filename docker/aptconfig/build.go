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

// ForBuild returns the settings for a Dockerfile step. They only change how apt downloads. certificates is the path of
// the CA bundle in the container.
func (w *Config) ForBuild(certificates string) *Config {
	c := &Config{Release: w.Release, files: maps.Clone(w.files), own: w.own}
	mirrors := c.KeepMirrors()
	maps.DeleteFunc(c.files, func(name, _ string) bool {
		return (isSource(name) && !mirrors) || name == "apt.conf" ||
			("/"+name == bundle && !strings.Contains(w.own, bundle))
	})

	// names consists of pairs: an option of apt.conf(5), then its default file name.
	options := func(names ...string) (text string) {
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

// Addresses returns the URLs that appear in the source lists and the download options.
func (w *Config) Addresses() []string {
	text := w.own
	for name, content := range w.files {
		if isSource(name) {
			text += comment.ReplaceAllString(content, "") + "\n"
		}
	}
	return address.FindAllString(text, -1)
}
