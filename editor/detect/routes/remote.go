package routes

import (
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

var (
	// remoteURL matches a line up to the host of a URL in quotes. Its groups are the code before the URL, and the host.
	remoteURL = regexp.MustCompile("(?m)^(.{0,200}?)[\"'`](?:https?|wss?)://([\\w.-]+(?::\\d+)?)")
	// addressKey matches the code before the address of a project's own server. Its group is the name that gets it.
	addressKey = regexp.MustCompile(`(?i)\b((?:(?:api|back_?end|server|base|socket|ws|root|prod)_?)+(?:url|uri|endpoint|host)?|` +
		`url|host|endpoint)["']?\s*(?::\s*string\s*)?[:=]`)
	requestCall = regexp.MustCompile(`\b(fetch|io|axios(\.\w+)?|http\.\w+(<.*>)?|WebSocket|connect)\(\s*$`)
	branch      = regexp.MustCompile(`[^?]\?\s*$|^\s*:\s*$|["']\s*:\s*$|\breturn\s*$`)
	vagueKey    = regexp.MustCompile(`(?i)^(url|host|endpoint)$`)
)

// readRemoteAddresses finds the addresses on the internet under which the project's author runs its server. Pages that
// kept them would send the data of their users there.
func (r *router) readRemoteAddresses(f *frontEnd) {
	hasLocalWay := len(f.Calls) > 0

	var seen []string
	for _, m := range f.search("://", remoteURL) {
		a := parseAddress(m.Groups[2])
		if !a.isRemote() || slices.Contains(seen, a.host) || strings.Contains(m.At.File, ".config.") {
			continue
		}

		before := m.Groups[1]
		key := addressKey.FindStringSubmatch(before)
		isNamed := key != nil && !vagueKey.MatchString(key[1])
		isHosted := hostingDomain.MatchString(a.host) && (key != nil || requestCall.MatchString(before))
		twin := r.localTwin(f, m, key)

		switch {
		case twin != nil || (isHosted && !hasLocalWay):
			if twin == nil {
				twin = r.main
			}
			r.replaceRemote(f, mention{a, m.At}, twin)
		case isHosted || (isNamed && !hasLocalWay):
			f.Project.Warn(m.At, "the pages send their requests to %s, and not to %s; if that is the same program, "+
				"write http://localhost:%d here", a.host, r.main.Service, r.main.mainPort())
		default:
			continue
		}

		seen = append(seen, a.host)
	}
}

func (r *router) replaceRemote(f *frontEnd, m mention, s *server) {
	r.addAddress(f, m, s)

	if f.Pages == Rendered {
		f.Project.Warn(m.at, "browsers call %s instead of %s, but the server of the front end still calls that "+
			"address; write http://localhost:%d here", s.Service, m.host, s.mainPort())
	} else {
		f.Project.Note(m.at, "browsers call %s instead of %s", s.Service, m.host)
	}
}

// localTwin returns the server whose local address is the alternative to a remote one, or nil. That is the other branch
// of a condition, or the value of the same name elsewhere, as in the environments of Angular.
func (r *router) localTwin(f *frontEnd, remote detect.Match, key []string) *server {
	for _, local := range f.localAddresses() {
		at := slices.IndexFunc(f.addresses, func(a servedAddress) bool { return a.origin() == local.origin() })
		if at < 0 || f.addresses[at].server == nil {
			continue
		}

		distance := max(local.at.Line-remote.At.Line, remote.At.Line-local.at.Line)
		isOtherBranch := local.at.File == remote.At.File && distance <= 2 && branch.MatchString(remote.Groups[1])

		localKey := addressKey.FindStringSubmatch(f.Project.LineAt(local.at))
		isSameName := key != nil && localKey != nil && key[1] == localKey[1] && !vagueKey.MatchString(key[1])
		isSameSetting := isSameName && (local.at.File == remote.At.File || strings.Contains(remote.At.File, "environment"))

		if isOtherBranch || isSameSetting {
			return f.addresses[at].server
		}
	}

	return nil
}
