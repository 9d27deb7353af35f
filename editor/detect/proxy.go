package detect

import (
	_ "embed"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// The tags for Description.Address, which the agent fills in. Package program describes their values.
const (
	PublicURL     = "{{ROBOCONF_PUBLIC_URL}}"
	PublicOrigins = "{{ROBOCONF_PUBLIC_ORIGINS}}"
	PublicHosts   = "{{ROBOCONF_PUBLIC_HOSTS}}"
	PublicHTTPS   = "{{ROBOCONF_PUBLIC_HTTPS}}"
	Proxied       = "{{ROBOCONF_PROXIED}}"
)

// ifProxied returns a value that only applies where forwarded headers cannot be forged.
func ifProxied(value string) string { return "{{#ROBOCONF_PROXIED}}" + value + "{{/ROBOCONF_PROXIED}}" }

// unlessProxied returns a value that only applies where visitors reach the program directly.
func unlessProxied(value string) string {
	return "{{^ROBOCONF_PROXIED}}" + value + "{{/ROBOCONF_PROXIED}}"
}

// SetInLab gives a variable a value that only applies in a lab.
func (d *Description) SetInLab(name, value string) {
	if d.Address == nil {
		d.Address = map[string]string{}
	}
	d.Address[name] = "{{#ROBOCONF_LAB}}" + value + "{{/ROBOCONF_LAB}}"
}

// proxyRule says what a library needs to see the scheme and the host name that visitors use.
type proxyRule struct {
	name string
	// library matches the manifest of a project that uses the library.
	library *regexp.Regexp
	// when, if it is not nil, must match the code. unless must not.
	when, unless *regexp.Regexp
	// ownDockerfile restricts the rule to projects with their own Dockerfile.
	ownDockerfile bool

	variables, files map[string]string
	// finding is for what cannot be set from outside.
	finding i18n.Text
}

// A hook is loaded before the program, and adapts a library that reads no variable for that purpose.
var (
	//go:embed proxy_rails.rb
	railsHook string
	//go:embed proxy_sessions.cjs
	sessionsHook string
)

const (
	railsHookFile    = "/etc/roboconf/rails.rb"
	sessionsHookFile = "/etc/roboconf/sessions.cjs"
)

// proxyRules come from the manuals and the code of these libraries. docs/reference/frameworks.md lists them.
var proxyRules = []proxyRule{
	{
		name:    "SvelteKit",
		library: regexp.MustCompile(`"@sveltejs/adapter-(node|auto)"`),
		variables: map[string]string{
			"PROTOCOL_HEADER": ifProxied("x-forwarded-proto"),
			"ORIGIN":          unlessProxied(PublicURL),
		},
	},
	{
		name:      "NextAuth",
		library:   regexp.MustCompile(`"next-auth"`),
		variables: map[string]string{"NEXTAUTH_URL": PublicURL, "AUTH_TRUST_HOST": "true"},
	},
	{
		name:      "Auth.js",
		library:   regexp.MustCompile(`"(@auth/(core|express|sveltekit|qwik|solid-start)|auth-astro)"`),
		variables: map[string]string{"AUTH_TRUST_HOST": "true"},
	},
	{
		name:      "Better Auth",
		library:   regexp.MustCompile(`"better-auth"`),
		when:      regexp.MustCompile(`\bbetterAuth\(`), // a front end only has the client
		variables: map[string]string{"BETTER_AUTH_URL": PublicURL, "BETTER_AUTH_TRUSTED_ORIGINS": PublicOrigins},
	},
	{
		name:    "Astro",
		library: regexp.MustCompile(`"@astrojs/node"`),
		unless:  regexp.MustCompile(`allowedDomains|checkOrigin *: *false`),
		finding: "recent versions of Astro refuse forms from host names that they do not know; in astro.config, " +
			"list 127.0.0.1 and your domain: security: { allowedDomains: [{ hostname: '127.0.0.1' }] }",
	},
	{
		name:      "Express sessions",
		library:   regexp.MustCompile(`"(express|cookie)-session"`),
		when:      regexp.MustCompile(`\bsecure *(: *[^f\s]|[,}])|cookie\.secure *= *true`),
		variables: map[string]string{"NODE_OPTIONS": "--require " + sessionsHookFile, "PUBLIC_HTTPS": PublicHTTPS},
		files:     map[string]string{sessionsHookFile: sessionsHook},
	},
	{
		name:      "Spring Boot",
		library:   regexp.MustCompile(`org\.springframework\.boot`),
		unless:    regexp.MustCompile(`forward-headers-strategy|ForwardedHeaderFilter`),
		variables: map[string]string{"SERVER_FORWARD_HEADERS_STRATEGY": ifProxied("native")},
	},
	{
		name:    "Quarkus",
		library: regexp.MustCompile(`io\.quarkus`),
		unless:  regexp.MustCompile(`proxy-address-forwarding`),
		variables: map[string]string{
			"QUARKUS_HTTP_PROXY_PROXY_ADDRESS_FORWARDING": ifProxied("true"),
		},
	},
	{
		name:          "Django's static files with its own Dockerfile",
		library:       regexp.MustCompile(`(?i)\b(gunicorn|uvicorn|daphne)\b`),
		when:          regexp.MustCompile(`django\.contrib\.staticfiles`),
		unless:        regexp.MustCompile(`(?i)whitenoise|servestatic|django_heroku|storages\.backends`),
		ownDockerfile: true,
		finding: "only runserver serves static files, such as the styles of the admin pages; for another server, " +
			"add whitenoise and its middleware, and run collectstatic in your Dockerfile",
	},
	{
		name:          "Daphne with its own Dockerfile",
		library:       regexp.MustCompile(`(?i)\bdaphne\b`),
		when:          regexp.MustCompile(`CsrfViewMiddleware`),
		unless:        regexp.MustCompile(`SECURE_PROXY_SSL_HEADER|CSRF_TRUSTED_ORIGINS`),
		ownDockerfile: true,
		finding: "behind a proxy, daphne takes HTTPS for HTTP, so Django refuses forms on a server; add to the settings: " +
			`SECURE_PROXY_SSL_HEADER = ("HTTP_X_FORWARDED_PROTO", "https")`,
	},
	{
		name:      "Laravel",
		library:   regexp.MustCompile(`"laravel/framework"`),
		variables: map[string]string{"APP_URL": PublicURL},
	},
	{
		name:          "Laravel with its own Dockerfile",
		library:       regexp.MustCompile(`"laravel/framework"`),
		unless:        regexp.MustCompile(`trustProxies\(|\$proxies *=|force(Scheme|Https)\(`),
		ownDockerfile: true,
		finding: "under HTTPS, Laravel writes links with http://, which browsers block; " +
			"in bootstrap/app.php, add: $middleware->trustProxies('*')",
	},
	{
		name:      "Symfony",
		library:   regexp.MustCompile(`"symfony/framework-bundle"`),
		variables: map[string]string{"SYMFONY_TRUSTED_PROXIES": ifProxied("REMOTE_ADDR"), "DEFAULT_URI": PublicURL},
	},
	{
		name:    "Rails",
		library: regexp.MustCompile(`["']rail(s|ties)["']`),
		when:    regexp.MustCompile(`(?m)^[ \t]*config\.(hosts\b|(force|assume)_ssl *= *[^f ])`),
		variables: map[string]string{
			"RUBYOPT": "-r" + railsHookFile, "PUBLIC_HOSTS": PublicHosts, "PUBLIC_HTTPS": PublicHTTPS,
		},
		files: map[string]string{railsHookFile: railsHook},
	},
	{
		name:    "gorilla/csrf",
		library: regexp.MustCompile(`gorilla/csrf v1\.7\.[3-9]`),
		unless:  regexp.MustCompile(`PlaintextHTTP`),
		finding: "gorilla/csrf takes each request for HTTPS, so it refuses forms in a lab; " +
			"unless X-Forwarded-Proto is https, add: r = csrf.PlaintextHTTPRequest(r)",
	},
}

// adaptToProxy adds the variables, files and findings with which a program works at its public address. The model of an
// earlier version only gets findings.
func (p *Project) adaptToProxy(d *Description) {
	if d.PagesDir != "" { // static pages read no variables
		return
	}

	wanted := &Description{Address: p.addressVariables(d), Files: map[string]string{}}
	for _, rule := range proxyRules {
		if p.hasOwnImage || !rule.ownDockerfile {
			p.applyProxyRule(rule, wanted)
		}
	}

	if p.EarlierModel {
		p.noteLeftOut(wanted.Address)
		return
	}

	maps.Copy(wanted.Address, d.Address)
	maps.DeleteFunc(d.Env, func(name, _ string) bool { return wanted.Address[name] != "" })
	d.Address = wanted.Address
	d.Files = wanted.Files
}

// applyProxyRule adds the results of a rule to d, if the rule applies to the project.
func (p *Project) applyProxyRule(rule proxyRule, d *Description) {
	at, applies := p.findLibrary(rule.library)
	if !applies || (rule.unless != nil && len(p.searchUncommented(rule.unless)) > 0) {
		return
	}

	if rule.when != nil {
		matches := p.searchUncommented(rule.when)
		if len(matches) == 0 {
			return
		}
		at = matches[0].At
	}

	maps.Copy(d.Address, rule.variables)
	maps.Copy(d.Files, rule.files)

	if rule.finding != "" {
		p.Note(at, "%s", rule.finding)
	}
}

// findLibrary returns the line that matches a pattern in the manifest of the project, or in that of its chosen member.
func (p *Project) findLibrary(pattern *regexp.Regexp) (at Place, found bool) {
	for _, name := range []string{path.Join(p.App, path.Base(p.Manifest)), p.Manifest} {
		text := p.Code(name)
		if match := pattern.FindStringIndex(text); match != nil {
			return lineAtOffset(name, text, match[0]), true
		}
	}

	return Place{}, false
}

// searchUncommented is like Search, but leaves out the matches in lines that are comments.
func (p *Project) searchUncommented(pattern *regexp.Regexp) []Match {
	return slices.DeleteFunc(p.Search(pattern), func(m Match) bool {
		line := strings.TrimSpace(p.LineAt(m.At))
		return strings.HasPrefix(line, "#") || strings.HasPrefix(line, "//") || strings.HasPrefix(line, "*")
	})
}

// noteLeftOut names the variables that the model of an earlier version does not get.
func (p *Project) noteLeftOut(variables map[string]string) {
	if len(variables) > 0 {
		p.Note(Place{File: p.Manifest}, "a new model would set %s for the public address; to get one: roboconf init --reset",
			strings.Join(slices.Sorted(maps.Keys(variables)), ", "))
	}
}
