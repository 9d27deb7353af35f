package routes

import (
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

var (
	// remoteURL matches the beginning of a URL in quotes. Its group is the host.
	remoteURL = regexp.MustCompile("[\"'`](?:https?|wss?)://([\\w.-]+(?::\\d+)?)")
	// addressKey matches the code before the address of a project's own server. Its group is the name that gets it.
	addressKey = regexp.MustCompile(`(?i)\b((?:(?:api|back_?end|server|base|socket|ws|root|prod)_?)+(?:url|uri|endpoint|host)?|` +
		`url|host|endpoint)["']?\s*(?::\s*string\s*)?[:=]`)
	requestCall = regexp.MustCompile(`\b(fetch|io|axios(\.\w+)?|http\.\w+(<.*>)?|WebSocket|connect)\(\s*$`)
	branch      = regexp.MustCompile(`[^?]\?\s*$|^\s*:\s*$|["']\s*:\s*$|\breturn\s*$`)
	vagueKey    = regexp.MustCompile(`(?i)^(url|host|endpoint)$`)
)

// maxLineLength tells code that people have written from minified code.
const maxLineLength = 200

// readRemoteAddresses finds the addresses on the internet under which the project's author runs its server. Pages that
// kept them would send the data of their users there.
func (r *router) readRemoteAddresses(f *frontEnd) {
	hasLocalWay := len(f.Calls) > 0

	var seen []string
	for _, m := range f.search("://", remoteURL) {
		a := parseAddress(m.Groups[1])
		isSetting := strings.Contains(m.At.File, ".config.") || envFile.MatchString(m.At.File)
		if !a.isRemote() || slices.Contains(seen, a.host) || isSetting {
			continue
		}

		before, _, _ := strings.Cut(f.Project.LineAt(m.At), m.Groups[0])
		if len(before) > maxLineLength {
			continue
		}

		key := addressKey.FindStringSubmatch(before)
		isNamed := key != nil && !vagueKey.MatchString(key[1])
		isHosted := hostingDomain.MatchString(a.host) && (key != nil || requestCall.MatchString(before))
		twin := f.localTwin(m.At, before)

		switch {
		case hostingDomain.MatchString(a.host) && r.overrideDefault(f, m, before):
			continue
		case twin != nil:
			r.replaceRemote(f, mention{a, m.At}, twin)
		case isHosted && !hasLocalWay:
			r.replaceRemote(f, mention{a, m.At}, r.main)
		case isHosted || (isNamed && !hasLocalWay):
			r.warnOfRemote(f, mention{a, m.At})
		default:
			continue
		}

		seen = append(seen, a.host)
	}
}

// defaultOfVariable matches the code before the default of a variable. Its group is the variable.
var defaultOfVariable = regexp.MustCompile(`\benv\.([A-Z][A-Z0-9_]+)\s*(?:\|\||\?\?)\s*$`)

// overrideDefault reports whether a match of remoteURL is the default of a variable that leads to a server. It gives
// that variable a value if it has none. before is the code that precedes the match on its line.
func (r *router) overrideDefault(f *frontEnd, m detect.Match, before string) bool {
	variable := defaultOfVariable.FindStringSubmatch(before)
	if variable == nil || r.serverFor(variable[1]) == nil || !f.Description.TakesPublicVariables() {
		return false
	}

	if name := variable[1]; f.Description.Env[name] == "" {
		quote := m.Groups[0][:1]
		rest := strings.TrimPrefix(f.Project.LineAt(m.At), before+quote)
		value, _, _ := strings.Cut(rest, quote)
		r.replaceRemoteSetting(f, detect.Setting{Name: name, Value: value, At: m.At})
	}

	return true
}

func (r *router) warnOfRemote(f *frontEnd, m mention) {
	f.Project.Warn(m.at, "the pages send their requests to %s, and not to %s; if that is the same program, "+
		"write http://localhost:%d here", m.host, r.main.Service, r.main.mainPort())
}

// replaceRemote makes the load balancer replace an address on the internet with that of a server.
func (r *router) replaceRemote(f *frontEnd, m mention, s *server) {
	r.addAddress(f, m, s)

	if f.Pages == Rendered {
		f.Project.Warn(m.at, "browsers call %s instead of %s, but a server of the front end would still call that "+
			"address; if it has one, write http://localhost:%d here", s.Service, m.host, s.mainPort())
	} else {
		f.Project.Note(m.at, "browsers call %s instead of %s", s.Service, m.host)
	}
}

// localTwin returns the server whose local address is the alternative to a remote one, or nil. That is the other branch
// of a condition, or the value of the same name elsewhere, as in the environments of Angular. before is the code
// that precedes the remote address on its line.
func (f *frontEnd) localTwin(remote detect.Place, before string) *server {
	key := addressKey.FindStringSubmatch(before)
	for _, local := range f.localAddresses() {
		known := f.findAddress(local.address)
		if known == nil || known.server == nil {
			continue
		}

		distance := max(local.at.Line-remote.Line, remote.Line-local.at.Line)
		isOtherBranch := local.at.File == remote.File && distance <= 2 && branch.MatchString(before)

		localKey := addressKey.FindStringSubmatch(f.Project.LineAt(local.at))
		isSameName := key != nil && localKey != nil && key[1] == localKey[1] && !vagueKey.MatchString(key[1])
		isSameSetting := isSameName && (local.at.File == remote.File || strings.Contains(remote.File, "environment"))

		if isOtherBranch || isSameSetting {
			return known.server
		}
	}

	return nil
}
