package routes

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

// setting is a line of an env file.
type setting struct {
	value string
	at    detect.Place
}

func (s setting) isForProduction() bool { return strings.Contains(path.Base(s.at.File), ".prod") }

var (
	envFile     = regexp.MustCompile(`(^|/)(\.env[\w.-]*|\.?env[._-](example|sample|template)|\w+\.env)$`)
	settingLine = regexp.MustCompile(`(?m)^(?:export +)?(\w+) *= *["']?([^\s"'#;]+)`)
)

// readSettings reads the env files of the front end, including their samples.
func (f *frontEnd) readSettings() {
	f.settings = map[string][]setting{}
	for _, forProduction := range []bool{false, true} {
		for _, m := range f.search("=", settingLine) {
			s := setting{m.Groups[2], m.At}
			if envFile.MatchString(m.At.File) && s.isForProduction() == forProduction {
				f.dependOn(m.At.File)
				f.settings[m.Groups[1]] = append(f.settings[m.Groups[1]], s)
			}
		}
	}
}

var placeholderValue = regexp.MustCompile(`(?i)your|[<>${}]|xxx|example\.|\.\.\.`)

// developmentValue returns the value that an env file gives a variable on a developer's computer, or "".
func (f *frontEnd) developmentValue(name string) string {
	for _, s := range f.settings[name] {
		if !s.isForProduction() && !placeholderValue.MatchString(s.value) && !parseAddress(s.value).isRemote() {
			return s.value
		}
	}
	return ""
}

var (
	// variableUse matches the use of a variable. Its groups are a scheme before it, its name, and the sign of a default.
	variableUse = regexp.MustCompile(`(//\$\{)?(?:(?:import\.meta|process)\.)?\benv\.([A-Z][A-Z0-9_]+)(?:\s*as string\)?)?\s*(\|\||\?\?)?`)
	// svelteImport matches the import of one of SvelteKit's variables.
	svelteImport = regexp.MustCompile(`()\b([A-Z][A-Z0-9_]+)()[\s\w,]*\}\s*from\s*["']\$env/static/`)
)

// The words of which the variable for the address of the project's own server consists. Another word, as in
// VITE_SUPABASE_URL, names another product.
var (
	serverWords  = strings.Fields("API BACKEND BACK SERVER BASE BASEURL APIURL WS WEBSOCKET SOCKET GRAPHQL ENDPOINT")
	neutralWords = strings.Fields("VITE REACT APP NEXT PUBLIC VUE NUXT GATSBY NG END URL URI HOST ORIGIN DOMAIN ADDRESS " +
		"ROOT REST HTTP IO INTERNAL SERVICE LINK DEV PROD")
)

// serverFor returns the server whose address a variable holds, or nil if its name does not say that.
func (r *router) serverFor(variable string) *server {
	var found *server
	for word := range strings.SplitSeq(variable, "_") {
		named := slices.IndexFunc(r.servers, func(s *server) bool {
			return slices.Contains(strings.Split(strings.ToUpper(s.Service), "-"), word)
		})

		switch {
		case slices.Contains(neutralWords, word):
		case named >= 0:
			found = r.servers[named]
		case !slices.Contains(serverWords, word):
			return nil
		case found == nil:
			found = r.main
		}
	}

	if variable == "BASE_URL" { // bundlers set it to the path of the pages
		return nil
	}

	return found
}

// completeVariables gives a default to each variable for the address of a server, unless the build finds a usable one.
// It replaces an address on the internet, because that is the server of the project's author.
func (r *router) completeVariables(f *frontEnd) {
	uses := slices.Concat(f.search("env.", variableUse), f.search("$env/static", svelteImport))

	var done []string
	for _, use := range uses {
		name := use.Groups[2]
		s := r.serverFor(name)
		if s == nil || slices.Contains(done, name) {
			continue
		}
		done = append(done, name)

		needsValue := slices.ContainsFunc(uses, func(m detect.Match) bool { return m.Groups[2] == name && m.Groups[3] == "" })
		value := f.developmentValue(name)
		remote := slices.IndexFunc(f.settings[name], func(s setting) bool { return parseAddress(s.value).isRemote() })

		switch {
		case remote >= 0:
			line := f.settings[name][remote]
			if value == "" {
				value = f.addressFor(name, s, parseAddress(line.value).path)
			}
			f.Project.Note(line.at, "%s leads to %s instead of %s; to change that, run: roboconf config set %s=ADDRESS",
				name, s.Service, parseAddress(line.value).host, name)
		case f.Description.Env[name] != "" || slices.ContainsFunc(f.settings[name], setting.isForProduction):
			continue
		case value == "" && needsValue:
			value = f.addressFor(name, s, f.missingBase(name, s))
			if use.Groups[1] != "" {
				_, value, _ = strings.Cut(value, "://")
			}
			f.Project.Note(use.At, "%s has no value, so it gets %s, which leads to %s", name, value, s.Service)
		case value == "":
			continue
		}

		f.setDefault(name, value)
		if a := parseAddress(value); a.port != 0 {
			r.addAddress(f, mention{a, use.At}, s)
		}
	}
}

// setDefault gives a variable of the front end a default, which replaces the one from a sample.
func (f *frontEnd) setDefault(name, value string) {
	if f.Description.Env == nil {
		f.Description.Env = map[string]string{}
	}
	f.Description.Env[name] = value
	f.Description.Missing = slices.DeleteFunc(f.Description.Missing, func(v detect.Variable) bool { return v.Name == name })
}

var webSocketName = regexp.MustCompile(`(^|_)(WS|WEBSOCKET|SOCKET)(_|$)`)

// addressFor returns the address of a server in the form that a variable needs.
func (f *frontEnd) addressFor(variable string, s *server, path string) string {
	scheme := "http"
	if webSocketName.MatchString(variable) && !f.contains("socket.io-client") {
		scheme = "ws"
	}
	return fmt.Sprintf("%s://localhost:%d%s", scheme, s.mainPort(), path)
}

// apiCall matches a path below /api in a call.
var apiCall = regexp.MustCompile("[\"'`}]/?api[/\"'`]")

// missingBase returns the part of the server's paths that the calls of the front end leave to a variable.
func (f *frontEnd) missingBase(variable string, s *server) string {
	switch {
	case strings.Contains(variable, "GRAPHQL"):
		return "/graphql"
	case webSocketName.MatchString(variable) || f.search("api", apiCall) != nil:
		return ""
	}
	return s.apiBase()
}
