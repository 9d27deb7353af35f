package routes

import (
	"regexp"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

var (
	hashComment   = regexp.MustCompile(`(?m)(^|[ \t])#.*`)
	shellVariable = regexp.MustCompile(`\$\{\w+\}|\{\$[\w:.]+\}`)

	nginxLocation = regexp.MustCompile(`\blocation\s+(?:(?:=|\^~|~\*?)\s*)?"?([^\s"{]+)"?\s*\{((?:[^{}]|\{[^{}]*\})*)\}`)
	nginxTarget   = regexp.MustCompile(`\bproxy_pass\s+([^\s;]+)`)
	nginxRewrite  = regexp.MustCompile(`\brewrite\s+(\S+)\s+(\S+)\s+break`)
	nginxUpstream = regexp.MustCompile(`\bupstream\s+(\S+)\s*\{[^}]*?\bserver\s+([^\s;]+)`)
	nginxVariable = regexp.MustCompile(`\$\w+`)
)

// placeAt returns the line of a file that has the given offset in its text.
func placeAt(file, text string, offset int) detect.Place {
	return detect.Place{File: file, Line: 1 + strings.Count(text[:offset], "\n")}
}

// withoutComments returns settings without their comments, and with unknown for the variables of the environment.
func withoutComments(text string) string {
	return shellVariable.ReplaceAllString(hashComment.ReplaceAllString(text, ""), unknown)
}

// readNginx returns a rule for each location with proxy_pass. An address with a path replaces the prefix.
func readNginx(f *frontEnd, file string) (rules []rule) {
	text := withoutComments(f.read(file))
	upstreams := map[string]string{}
	for _, m := range nginxUpstream.FindAllStringSubmatch(text, -1) {
		upstreams[m[1]] = m[2]
	}

	for _, at := range nginxLocation.FindAllStringSubmatchIndex(text, -1) {
		body := text[at[4]:at[5]]
		pass := nginxTarget.FindStringSubmatch(body)
		if pass == nil || !isPathPattern(text[at[2]:at[3]]) {
			continue
		}

		r := rule{at: placeAt(file, text, at[0]), pattern: text[at[2]:at[3]]}
		r.target = nginxVariable.ReplaceAllString(strings.TrimSuffix(pass[1], "$request_uri"), unknown)
		address := parseAddress(r.target)
		if server := upstreams[address.host]; server != "" {
			r.target = "http://" + server + address.path
		}

		r.replacesPrefix = address.path != ""
		if m := nginxRewrite.FindStringSubmatch(body); m != nil {
			r.rewrite = &rewrite{m[1], m[2]}
			r.replacesPrefix = false
		}

		rules = append(rules, r)
	}

	return rules
}

// readCaddyfile returns a rule for each reverse_proxy that has a path, a named matcher, or a handle around it.
func readCaddyfile(f *frontEnd, file string) (rules []rule) {
	matchers := map[string][]string{}
	pathsOf := func(matcher string) []string {
		if strings.HasPrefix(matcher, "/") {
			return []string{matcher}
		}
		return matchers[matcher]
	}

	var handled []string
	strips := false
	for n, line := range strings.Split(withoutComments(f.read(file)), "\n") {
		words := strings.Fields(strings.TrimSuffix(strings.TrimSpace(line), "{"))
		switch {
		case len(words) > 2 && strings.HasPrefix(words[0], "@") && words[1] == "path":
			matchers[words[0]] = words[2:]
		case len(words) > 0 && (words[0] == "handle" || words[0] == "handle_path" || words[0] == "route"):
			handled = pathsOf(words[len(words)-1])
			strips = words[0] == "handle_path"
		case len(words) > 1 && words[0] == "uri" && words[1] == "strip_prefix":
			strips = true
		case len(words) > 1 && words[0] == "reverse_proxy":
			if own := pathsOf(words[1]); own != nil {
				handled, strips = own, false
			}

			for _, pattern := range handled {
				at := detect.Place{File: file, Line: n + 1}
				rules = append(rules, rule{at: at, pattern: pattern, target: words[len(words)-1], replacesPrefix: strips})
			}
			handled = nil
		}
	}

	return rules
}

var (
	netlifyRedirect = regexp.MustCompile(`\[\[redirects\]\][^\[]*`)
	netlifyKey      = regexp.MustCompile(`(?m)^\s*(from|to|status)\s*=\s*["']?([^"'\s]+)`)
	redirectLine    = regexp.MustCompile(`(?m)^[ \t]*(/\S*)[ \t]+(https?://\S+)[ \t]+200\b`)
)

// readNetlify returns the redirects of netlify.toml that have the status 200, which makes them proxies.
func readNetlify(f *frontEnd, file string) (rules []rule) {
	text := withoutComments(f.read(file))
	for _, at := range netlifyRedirect.FindAllStringIndex(text, -1) {
		keys := map[string]string{}
		for _, m := range netlifyKey.FindAllStringSubmatch(text[at[0]:at[1]], -1) {
			keys[m[1]] = m[2]
		}

		if keys["status"] == "200" && isPathPattern(keys["from"]) && strings.Contains(keys["to"], "://") {
			rules = append(rules,
				rule{at: placeAt(file, text, at[0]), pattern: keys["from"], target: keys["to"], replacesPrefix: true})
		}
	}

	return rules
}

// readRedirects is like readNetlify, for the file _redirects.
func readRedirects(f *frontEnd, file string) (rules []rule) {
	text := f.read(file)
	for _, at := range redirectLine.FindAllStringSubmatchIndex(text, -1) {
		rules = append(rules, rule{
			at:             placeAt(file, text, at[0]),
			pattern:        text[at[2]:at[3]],
			target:         text[at[4]:at[5]],
			replacesPrefix: true,
		})
	}

	return rules
}
