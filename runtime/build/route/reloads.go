package route

import (
	"regexp"
	"slices"
	"strings"
)

// Reloads says which changed files a program notices by itself.
type Reloads int

// A needless restart costs a moment, and a missing one shows old code. So only well-known programs are above Nothing.
const (
	Nothing    Reloads = iota
	Python             // its modules, but maybe not templates
	JavaScript         // the same
	Pages              // all but its configuration
	Everything
)

var (
	reloaders = []struct {
		command *regexp.Regexp
		Reloads
	}{
		{regexp.MustCompile(`--no-?reload|vite (preview|build)| & |concurrently|--reload-dir|` +
			`nodemon .*-(w|i|-watch|-ignore) `), Nothing},
		{regexp.MustCompile(`(^|[ /])(vite|air|(next|nuxt|astro) dev|react-scripts start|webpack-dev-server|` +
			`(ng|webpack|vue-cli-service) serve)( |$)`), Everything},
		{regexp.MustCompile(`manage\.py runserver|(corn|flask) .*--reload( |$)|flask .*--debug( |$)|fastapi dev`), Python},
		{regexp.MustCompile(`(^|[ /])(nodemon|ts-node-dev|tsx watch|(node|nest) .*--watch)( |$)`), JavaScript},
		{regexp.MustCompile(`^(\S*entrypoint\S* )?(nginx|php-fpm|(apache2|httpd)-foreground)( |$)`), Pages},
	}
	runsScript    = regexp.MustCompile(`(?:^| )(?:p?npm|yarn)(?: run)? ([\w:-]+)`)
	script        = regexp.MustCompile(`\.[cm]?[jt]s$`)
	configuration = regexp.MustCompile(`\.(conf|ini|template|sh)$`)
)

// ReloadsOf recognises a program by its command and its variables. scripts are those of its package.json.
func ReloadsOf(args, env []string, scripts map[string]string) Reloads {
	line := strings.Join(args, " ")
	if found := runsScript.FindStringSubmatch(line); found != nil {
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

func (r Reloads) covers(name string) bool {
	switch r {
	case Python:
		return strings.HasSuffix(name, ".py")
	case JavaScript:
		return script.MatchString(name)
	case Pages:
		return !configuration.MatchString(name)
	}
	return r == Everything
}
