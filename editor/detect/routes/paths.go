package routes

import (
	"cmp"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Path is a prefix of the paths that a part gets.
type Path struct {
	Prefix string
	// Replacement is what the part sees instead of the prefix, or "" if the path stays as it is.
	Replacement string
}

// String returns the path as an item of the variable paths of a load balancer.
func (p Path) String() string { return strings.TrimSuffix(p.Prefix+"="+p.Replacement, "=") }

var (
	// wildcard matches the end of a pattern or of a target that stands for the rest of the path.
	wildcard = regexp.MustCompile(`(/?(\*\*?|\.[*+]|\(\.[*+]\)|\$1|:\w+(\*|\+|\(\.\*\))|:splat)|/\?|\(/\|\$\)|\(/\.\*\)\?)*/?\$?$`)
	// alternatives matches a group such as (api|auth).
	alternatives = regexp.MustCompile(`\((?:\?:)?([\w/.|-]+)\)`)
	// escapedLiteral matches the characters of paths that a regular expression may escape.
	escapedLiteral = regexp.MustCompile(`\\([/.-])`)
	plainPath      = regexp.MustCompile(`^(/[\w.~@+-]+)*$`)
)

// prefixesOf returns the prefixes that a pattern selects, without a final slash. It returns nil if the pattern is more
// than a list of prefixes.
func prefixesOf(pattern string) []string {
	pattern = escapedLiteral.ReplaceAllString(strings.TrimPrefix(pattern, "^"), "$1")
	pattern = wildcard.ReplaceAllString(pattern, "")

	prefixes := []string{pattern}
	if at := alternatives.FindStringSubmatchIndex(pattern); at != nil {
		prefixes = nil
		for choice := range strings.SplitSeq(pattern[at[2]:at[3]], "|") {
			prefixes = append(prefixes, pattern[:at[0]]+choice+pattern[at[1]:])
		}
	}

	if slices.ContainsFunc(prefixes, func(prefix string) bool { return !plainPath.MatchString(prefix) }) {
		return nil
	}

	return prefixes
}

// pathFor returns what the rule does with one of its prefixes. It returns false if that is more than replacing it.
func (r rule) pathFor(prefix string) (Path, bool) {
	const rest = "/\x01"

	seen := prefix + rest
	if r.replacesPrefix {
		seen = rest
	}

	if r.rewrite != nil {
		pattern, err := regexp.Compile(r.rewrite.pattern)
		if err != nil || strings.Contains(r.rewrite.pattern, unknown) {
			return Path{}, false
		}

		if at := pattern.FindStringSubmatchIndex(seen); at != nil {
			seen = seen[:at[0]] + string(pattern.ExpandString(nil, r.rewrite.replacement, seen, at)) + seen[at[1]:]
		}
	}

	base := wildcard.ReplaceAllString(parseAddress(r.target).path, "")
	replacement, keepsRest := strings.CutSuffix(base+"/"+strings.TrimLeft(seen, "/"), rest)

	switch {
	case !keepsRest || !plainPath.MatchString(replacement):
		return Path{}, false
	case replacement == prefix:
		return Path{Prefix: cmp.Or(prefix, "/")}, true
	}

	return Path{prefix, cmp.Or(replacement, "/")}, prefix != ""
}

// address is a URL that a project names. Its host is "" and its port is 0 if they are not known.
type address struct {
	host, path string
	port       uint16
}

var addressParts = regexp.MustCompile(`^(?:\w+://)?(\[[^\]]*\]|[^:/]*)(?::([^/]*))?(.*)`)

func parseAddress(text string) address {
	m := addressParts.FindStringSubmatch(text)
	if strings.Contains(m[1], unknown) {
		m[1] = ""
	}
	return address{host: m[1], port: parsePort(m[2]), path: m[3]}
}

// parsePort returns 0 for a text that is no port.
func parsePort(text string) uint16 {
	port, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return 0
	}
	return uint16(port)
}

// origin returns the host with its port, if it has one.
func (a address) origin() string {
	if a.port == 0 {
		return a.host
	}
	return a.host + ":" + strconv.Itoa(int(a.port))
}

// isLoopback reports whether the address is one of the computer that uses it.
func (a address) isLoopback() bool {
	return slices.Contains([]string{"localhost", "127.0.0.1", "0.0.0.0", "[::1]"}, a.host)
}

// isRemote reports whether the address is one of the internet, rather than of a developer's computer or of a container.
func (a address) isRemote() bool {
	ip, _ := netip.ParseAddr(a.host) // a name gives an address that is not private
	return strings.Contains(a.host, ".") && !a.isLoopback() && !ip.IsPrivate() && a.host != "host.docker.internal"
}

// isContainerURL reports whether a text is a URL with the name of a container, which only other containers can resolve.
func isContainerURL(text string) bool {
	a := parseAddress(text)
	return strings.Contains(text, "://") && containerName.MatchString(a.host) && !a.isLoopback()
}

// hostingDomain matches the hosts under which platforms publish the programs of their customers, and bare addresses.
var hostingDomain = regexp.MustCompile(`\.(onrender\.com|herokuapp\.com|railway\.app|fly\.dev|vercel\.app|koyeb\.app|` +
	`azurewebsites\.net|run\.app|appspot\.com|elasticbeanstalk\.com|pythonanywhere\.com|cyclic\.(app|sh)|glitch\.me|` +
	`ondigitalocean\.app|adaptable\.app|repl\.co|replit\.(app|dev)|hf\.space|ngrok(-free)?\.(io|app)|duckdns\.org)$|` +
	`^[\d.]+$`)
