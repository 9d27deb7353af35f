// Package static describes pages that nginx serves.
package static

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

// The files of Cloud Foundry's buildpack for static files: its settings, and the users who may see the pages.
const (
	staticfile = "Staticfile"
	usersFile  = "Staticfile.auth"
)

const (
	home       = "/home/" + detect.AppUser
	configFile = home + "/nginx.conf"
)

// indexFiles are the usual places of a start page. docs/ is last, because it is the site only if nothing else is.
var indexFiles = []string{
	"index.html", "index.htm", "public/index.html", "dist/index.html", "build/index.html", "_site/index.html",
	"site/index.html", "www/index.html", "public_html/index.html", "html/index.html", "static/index.html",
	"src/index.html", "docs/index.html",
}

// Language is the language of projects that have only pages.
var Language = detect.Language{
	Name:      "static HTML",
	Manifests: append([]string{staticfile}, indexFiles...),
	Weak:      true,
	Describe: func(p *detect.Project) *detect.Description {
		return Site{Dir: Folder(p)}.Describe(p)
	},
}

// OnlyFolder is the language of projects that have their pages in one folder with an unusual name, and no program.
var OnlyFolder = detect.Language{
	Name:      Language.Name,
	Manifests: []string{anyIndex},
	Weak:      true,
	Matches: func(p *detect.Project) bool {
		return len(p.Glob(anyIndex)) == 1 && !slices.ContainsFunc(p.Files, programFile.MatchString)
	},
	Describe: func(p *detect.Project) *detect.Description {
		return Site{Dir: path.Dir(p.Manifest)}.Describe(p)
	},
}

const anyIndex = "*/index.html"

// programFile matches the files of a program or of a build, whose index.html is only a template.
var programFile = regexp.MustCompile(`(^|/)(package\.json|Dockerfile)$|\.(py|go|rb|php|java|kt|rs|exs?|cs)$`)

// Folder returns the folder that contains the pages of a project, or "" if there is none.
func Folder(p *detect.Project) string {
	switch root, at := Root(p); {
	case root == "." || p.HasDir(root):
		return root
	case root != "":
		p.Fail(at, "the folder %s does not exist, or git ignores it", root)
	case slices.Contains(indexFiles, p.Manifest):
		return path.Dir(p.Manifest)
	case p.First(indexFiles...) != "" || p.Has(staticfile):
		return path.Dir(p.First(indexFiles...))
	}

	return ""
}

// Root returns the folder that the Staticfile names, or "" if it names none.
func Root(p *detect.Project) (string, detect.Place) {
	root, at := readSetting(p, "root")
	if root == "" {
		return "", at
	}

	root = path.Join(".", root)
	if root == ".." || strings.HasPrefix(root, "../") {
		p.Fail(at, "the folder %s is outside of the project", root)
	}

	return root, at
}

// readSetting returns a value from the Staticfile, or "" if it is not set.
func readSetting(p *detect.Project, key string) (string, detect.Place) {
	for n, line := range strings.Split(p.Text(staticfile), "\n") {
		if value, found := strings.CutPrefix(line, key+":"); found {
			value, _, _ = strings.Cut(value, " #")
			return strings.Trim(value, " \t\"'"), detect.Place{File: staticfile, Line: n + 1}
		}
	}
	return "", detect.Place{}
}

// Site is a folder of pages.
type Site struct {
	// Dir is the folder, relative to the root of the project.
	Dir string
	// Build is the stage that generates the folder, with the project in detect.AppDir. It is nil if the project
	// contains the folder.
	Build *detect.Stage
	// SinglePage is set if index.html is served for unknown paths. A Staticfile can override it.
	SinglePage bool
	// Base is the path below which the pages expect to be, such as /shop.
	Base string
}

// Describe returns the description of a project that consists of this site.
func (s Site) Describe(p *detect.Project) *detect.Description {
	d := &detect.Description{
		Summary: []string{"static pages", "nginx"},
		// nginx reads no variables in its settings.
		Start: `sed "s/@PORT@/$PORT/" ` + configFile + " >/tmp/nginx.conf && exec nginx -e stderr -c /tmp/nginx.conf",
		// Only an image provides a server for the pages.
		Installs: true,
		HasPages: true,
		PagesDir: s.Dir,
	}

	pages := detect.Copy(s.Dir, ".")
	if s.Build != nil {
		d.Stages = []detect.Stage{*s.Build}
		pages = detect.CopyFrom(s.Build.Name, path.Join(detect.AppDir, s.Dir), ".")
	}

	d.Stages = append(d.Stages, detect.Stage{From: "nginx:stable", Fallback: []string{"nginx"}, Steps: []detect.Step{
		detect.AsAppUser(),
		detect.WriteFile(configFile, s.nginxConfig(p)...),
		detect.If(p.Has(usersFile), detect.Copy(usersFile, home+"/users")),
		pages,
		detect.StopSignal("SIGQUIT"), // nginx then finishes its requests
	}})

	return d
}

var plainPath = regexp.MustCompile(`^(/[\w-][\w.-]*)+$`)

// nginxConfig returns the lines of nginx.conf. They need no root privileges, because nginx writes only below /tmp.
func (s Site) nginxConfig(p *detect.Project) []string {
	lines := []string{
		"daemon off; pid /tmp/nginx.pid; error_log stderr; events {}",
		"http {",
		"  client_body_temp_path /tmp/nginx; proxy_temp_path /tmp/nginx; fastcgi_temp_path /tmp/nginx;",
		"  uwsgi_temp_path /tmp/nginx; scgi_temp_path /tmp/nginx; access_log off; absolute_redirect off;",
		"  include /etc/nginx/mime.types; types { text/javascript mjs; } default_type application/octet-stream;",
		"  gzip on; gzip_types text/css text/javascript application/javascript application/json image/svg+xml;",
		"  server {",
		"    listen @PORT@; root " + detect.AppDir + "; index index.html index.htm; error_page 404 /404.html;",
		"    add_header Cache-Control no-cache; log_not_found off;",
	}

	if p.Has(usersFile) {
		lines = append(lines, "    auth_basic Restricted; auth_basic_user_file "+home+"/users;")
	}

	if base := strings.TrimSuffix(s.Base, "/"); plainPath.MatchString(base) {
		lines = append(lines, "    rewrite ^("+base+"|/)$ "+base+"/ redirect; rewrite ^"+base+"(/.*) $1;")
	}

	fallback, _ := readSetting(p, "index_fallback") // Railpack's name for pushstate
	pushstate, _ := readSetting(p, "pushstate")
	if value := cmp.Or(fallback, pushstate); value != "" {
		s.SinglePage = value == "true" || value == "enabled"
	}

	unknown := "=404"
	if s.SinglePage {
		unknown = "/index.html"
	}

	return append(lines,
		`    location ~ /(\.(?!well-known/)|Staticfile) { return 404; }`,
		"    location / { try_files $uri $uri.html $uri/ "+unknown+"; }",
		"  }",
		"}")
}
