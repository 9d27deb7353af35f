package route

import (
	"regexp"
	"slices"
	"strings"
)

// Reloads says which changed files a program reloads by itself.
type Reloads int

// A needless restart costs a moment, but a missing restart shows old code. So only well-known programs get a value
// other than Nothing.
const (
	Nothing    Reloads = iota
	Python             // its modules, but maybe not its templates
	JavaScript         // its modules, but maybe not its templates
	Django             // its modules, templates and static files
	Jinja              // like Django, for Flask and FastAPI
	Pages              // everything except its configuration
	Everything
)

var (
	reloaders = []struct {
		command *regexp.Regexp
		Reloads
	}{
		{regexp.MustCompile(`--no-?reload|vite (preview|build)| & |concurrently|--reload-dir|` +
			`nodemon .*-(w|i|-watch|-ignore) `), Nothing},
		{regexp.MustCompile(`(^|[ /])(vite|air|(next|nux[ti]|astro|react-router|vinxi) dev|remix vite:dev|` +
			`(react-scripts|react-app-rewired|craco|docusaurus) start|gatsby develop|webpack-dev-server|` +
			`(ng|webpack|vue-cli-service) serve)( |$)`), Everything},
		// django/template/autoreload.py resets the loaders, but only under runserver.
		{regexp.MustCompile(`(manage\.py|django-admin|-m django) runserver`), Django},
		// auto_reload of Jinja is on in starlette/templating.py, and follows debug in flask/app.py.
		{regexp.MustCompile(`flask .*--debug( |$)|fastapi dev`), Jinja},
		{regexp.MustCompile(`(corn|flask) .*--reload( |$)`), Python},
		{regexp.MustCompile(`(^|[ /])(nodemon|ts-node-dev|tsnd|tsx watch|(node|nest|tsx) .*--watch)( |$)`), JavaScript},
		{regexp.MustCompile(`^(\S*entrypoint\S* )?(nginx|php-fpm|(apache2|httpd)-foreground)( |$)`), Pages},
	}
	npmRunPattern     = regexp.MustCompile(`(?:^| )(?:p?npm|yarn)(?: run)? ([\w:-]+)`)
	scriptFilePattern = regexp.MustCompile(`\.[cm]?[jt]s$`)
	pageFilePattern   = regexp.MustCompile(`(^|/)(templates|static)/`)
	configFilePattern = regexp.MustCompile(`\.(conf|ini|template|sh)$`)
)

// ReloadsOf recognizes a program by its command and its variables, and returns what it reloads. scripts contains the
// scripts of its package.json.
func ReloadsOf(args, env []string, scripts map[string]string) Reloads {
	line := strings.Join(args, " ")
	if found := npmRunPattern.FindStringSubmatch(line); found != nil {
		line += " " + scripts[found[1]]
	}

	if slices.Contains(env, "FLASK_DEBUG=1") {
		line += " --debug"
	}

	for _, r := range reloaders {
		if r.command.MatchString(line) {
			return r.Reloads
		}
	}

	return Nothing
}

// coversFile reports whether the program picks up a change of the named file without a restart.
func (r Reloads) coversFile(name string) bool {
	switch r {
	case Python:
		return strings.HasSuffix(name, ".py")
	case Django, Jinja:
		return Python.coversFile(name) || pageFilePattern.MatchString(name)
	case JavaScript:
		return scriptFilePattern.MatchString(name)
	case Pages:
		return !configFilePattern.MatchString(name)
	}

	return r == Everything
}

// reloadsAsynchronously reports whether the program reloads the named file by itself, at a time that cannot be observed
// from outside.
func (r Reloads) reloadsAsynchronously(name string) bool {
	return r != Pages && r.coversFile(name) && !projectMetadataPattern.MatchString(name)
}
