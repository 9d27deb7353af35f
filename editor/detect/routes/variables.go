package routes

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/model/image"
)

var envFile = regexp.MustCompile(`(^|/)(\.env[\w.-]*|\.?env[._-](example|sample|template)|\w+\.env)$`)

func isForProduction(s detect.Setting) bool { return strings.Contains(path.Base(s.At.File), ".prod") }

func isRemoteSetting(s detect.Setting) bool { return parseAddress(s.Value).isRemote() }

// isUnusableSetting reports whether a setting has an address that does not lead browsers to the project's own server.
func isUnusableSetting(s detect.Setting) bool {
	return isRemoteSetting(s) || (image.IsPublic(s.Name) && isContainerURL(s.Value))
}

// readSettings reads the env files of the front end, including their samples.
func (f *frontEnd) readSettings() {
	var development, production []detect.Setting
	for _, file := range f.files {
		if !envFile.MatchString(file) {
			continue
		}

		for _, s := range f.Project.Settings(file) {
			if isForProduction(s) {
				production = append(production, s)
			} else if s.Value != "" {
				development = append(development, s)
			}
		}
	}

	f.settings = map[string][]detect.Setting{}
	for _, s := range slices.Concat(development, production) {
		f.settings[s.Name] = append(f.settings[s.Name], s)
	}
}

var placeholderValue = regexp.MustCompile(`(?i)your|[<>${}\s]|xxx|example\.|\.\.\.`)

// developmentValue returns the value that an env file gives a variable on a developer's computer, or "".
func (f *frontEnd) developmentValue(name string) string {
	for _, s := range f.settings[name] {
		if !isForProduction(s) && !placeholderValue.MatchString(s.Value) && !isRemoteSetting(s) {
			return s.Value
		}
	}
	return ""
}

var (
	// variableUse matches the use of a variable. Its groups are a scheme before it, its name, and the sign of a default.
	variableUse = regexp.MustCompile(`(//\$\{)?(?:(?:import\.meta|process)\.)?\benv\.([A-Z][A-Z0-9_]+)` +
		`(?:\s*as string(?: \| undefined)?\)?)?(?:\?\.\w+\([^()\n]*\))*\s*(\|\||\?\?)?`)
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
	if variable == "BASE_URL" { // bundlers set it to the path of the pages
		return nil
	}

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

	return found
}

// completeVariables makes the variables for the addresses of servers lead to the servers of the project.
func (r *router) completeVariables(f *frontEnd) {
	uses := map[string][]detect.Match{}
	for _, m := range slices.Concat(f.search("env.", variableUse), f.search("$env/static", svelteImport)) {
		uses[m.Groups[2]] = append(uses[m.Groups[2]], m)
	}

	names := slices.Concat(slices.Collect(maps.Keys(uses)), slices.Collect(maps.Keys(f.settings)))
	slices.Sort(names)

	for _, name := range slices.Compact(names) {
		remote := slices.IndexFunc(f.settings[name], isUnusableSetting)
		switch {
		case remote >= 0 && (uses[name] != nil || image.IsPublic(name)):
			r.replaceRemoteSetting(f, f.settings[name][remote])
		case uses[name] != nil:
			r.completeVariable(f, name, uses[name])
		}
	}
}

// ownSiteName matches the variables for the address of the front end itself.
var ownSiteName = regexp.MustCompile(`SITE|CLIENT|FRONT|APP_URL$|PUBLIC_URL$`)

// replaceRemoteSetting handles a variable with the address of a container, or with one on the internet. If that is the
// server of the project's author, the pages must not send the data of their users there.
func (r *router) replaceRemoteSetting(f *frontEnd, line detect.Setting) {
	remote := mention{parseAddress(line.Value), line.At}
	value := f.developmentValue(line.Name)

	s := r.serverFor(line.Name)
	if known := f.findAddress(parseAddress(value)); known != nil {
		s = known.server
	}

	if isContainerURL(value) {
		value = ""
	}

	if named := slices.IndexFunc(r.servers, func(s *server) bool { return s.Service == remote.host }); named >= 0 && s != nil {
		s = r.servers[named]
	}

	switch {
	case s == nil && hostingDomain.MatchString(remote.host) && !ownSiteName.MatchString(line.Name):
		r.warnOfRemote(f, remote)
		return
	case s == nil:
		return
	case !f.Description.TakesPublicVariables(): // the project's own Dockerfile would ignore a default
		r.replaceRemote(f, remote, s)
		return
	case value == "":
		value = f.addressFor(line.Name, s, remote.path)
	}

	f.Project.Note(line.At, "%s leads to %s instead of %s; to change that, run: roboconf config set %s=ADDRESS",
		line.Name, s.Service, remote.origin(), line.Name)
	r.setAddress(f, detect.Setting{Name: line.Name, Value: value, At: line.At}, s)
}

// completeVariable gives a default to a variable for the address of a server, unless the build finds a value.
func (r *router) completeVariable(f *frontEnd, name string, uses []detect.Match) {
	s := r.serverFor(name)
	hasValue := f.Description.Env[name] != "" || slices.ContainsFunc(f.settings[name], isForProduction)
	first := uses[0]

	// The default may come from a file outside of the front end's code, such as a README.
	if a := parseAddress(f.Description.Env[name]); a.isLoopback() && a.port != 0 && f.findAddress(a) == nil {
		if server := cmp.Or(r.serverOn(a.port), s); server != nil {
			r.addAddress(f, mention{a, first.At}, server)
		}
	}

	if s == nil || hasValue {
		return
	}

	value := f.developmentValue(name)
	lacksDefault := slices.ContainsFunc(uses, func(m detect.Match) bool { return m.Groups[3] == "" })

	if value == "" && lacksDefault {
		value = f.addressFor(name, s, f.missingBase(name, s))
		if hasScheme := first.Groups[1] != ""; hasScheme {
			_, value, _ = strings.Cut(value, "://")
		}

		f.Project.Note(first.At, "%s has no value, so it gets %s, which leads to %s", name, value, s.Service)
	}

	if value != "" {
		r.setAddress(f, detect.Setting{Name: name, Value: value, At: first.At}, s)
	}
}

// setAddress gives a variable a default, and makes the address in it lead to a server.
func (r *router) setAddress(f *frontEnd, setting detect.Setting, s *server) {
	f.setDefault(setting.Name, setting.Value)

	if a := parseAddress(setting.Value); a.port != 0 {
		r.addAddress(f, mention{a, setting.At}, s)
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
	case s.apiBase() == "" && s.contains("/graphql") && f.contains("mutation") && !f.contains("/graphql"):
		return "/graphql"
	}
	return s.apiBase()
}
