// Package php describes projects in PHP, which Apache serves.
package php

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

// Language recognises composer.json.
var Language = detect.Language{
	Name:      "PHP",
	Manifests: []string{manifestFile},
	Describe:  describe,
	Tools:     tools,
	Programs:  []string{"php", "heroku-php-apache2", "heroku-php-nginx"},
}

// Pages recognises an index.php without composer.json.
var Pages = detect.Language{
	Name:     Language.Name,
	Programs: Language.Programs,
	Weak:     true,
	Describe: describe,
	Manifests: []string{
		"public/index.php", "web/index.php", "public_html/index.php", "htdocs/index.php",
		"www/index.php", "index.php",
	},
}

// documentRoots are the usual document roots, in the order in which they are tried.
var documentRoots = []string{"public", "web", "webroot", "public_html", "htdocs", "www", "html", "."}

const apacheConfig, apache = "/etc/apache2/app.conf", "apache2 -f " + apacheConfig + " -D FOREGROUND"

// framework is what a framework adds to the image.
type framework struct {
	env   []string
	build []string
}

// describe returns the description of a PHP project, whose image has Apache, the extensions and the dependencies. It
// proposes Apache as the start command if it finds a document root, and reports problems to p.
func describe(p *detect.Project) *detect.Description {
	c := readComposer(p)
	version := c.chooseVersion(p)
	d := &detect.Description{Summary: []string{"PHP " + version}, Installs: true}
	if p.Has(manifestFile) {
		d.Summary = append(d.Summary, "Composer")
	}

	var f framework
	switch {
	case p.Has("artisan") && c.requires("laravel/framework"):
		f = describeLaravel(p, d)
	case p.Has("bin/console") && c.requires("symfony/framework-bundle"):
		f = describeSymfony(p, d)
	}

	wanted := findExtensions(p, c, d)
	root, serves := findDocumentRoot(p)
	if serves {
		d.Start = apache
	}

	useTools(p, c, d)

	if serves && !p.EarlierModel {
		d.Address = map[string]string{proxiedVariable: detect.Proxied}
	}

	assets := p.Assets(true)
	setup, fallback := installExtensions(p, wanted, version, p.Has(manifestFile))
	onlyApache := serves && !slices.ContainsFunc(p.Commands(), func(line string) bool { return line != apache })
	d.Stages = []detect.Stage{{From: "php:" + version + "-apache", Fallback: fallback, Steps: []detect.Step{
		setup,
		assets.Setup,
		detect.If(serves, configureApache(p, root)),
		// The image's stop signal is SIGWINCH, which makes Apache finish its requests. Other programs ignore it.
		detect.If(onlyApache, detect.StopSignal("SIGWINCH")),
		detect.If(!onlyApache, detect.StopSignal("SIGTERM")),
		detect.AsAppUser(),
		detect.Env(f.env...),
		c.installSteps(p, assets.Install),
		detect.If(assets.Build != "", detect.BuildVariables()),
		detect.Run(append(f.build, assets.Build)...),
	}}}
	d.Development = describeTests(p, d.Stages)

	return d
}

// herokuServer matches the command of Heroku's buildpack, with its options and its folder.
var herokuServer = regexp.MustCompile(`(?:\$\(composer config bin-dir\)/|[\w./]*/)?heroku-php-(apache2|nginx)` +
	`((?: +-\w +\S+)*)(?: +([^\s;&|]+))?`)

// findDocumentRoot returns the folder that Apache serves. It also replaces Heroku's server command in the Procfile with
// Apache's command.
func findDocumentRoot(p *detect.Project) (root string, serves bool) {
	line := p.Processes[detect.WebProcess]
	if m := herokuServer.FindStringSubmatch(line); m != nil {
		at := p.Find("Procfile", m[0])
		if m[1] != "apache2" || m[2] != "" {
			p.Note(at,
				"Apache serves the folder, without the files that this line names; its settings are in the Dockerfile")
		}

		root = path.Clean(strings.Trim(m[3], `"'`))
		if root != "." && !p.HasDir(root) {
			p.Fail(at, "the folder %s does not exist, or git ignores it", root)
		}

		p.Processes[detect.WebProcess] = strings.Replace(line, m[0], apache, 1)
		return root, true
	}

	for _, root := range documentRoots {
		if p.Has(path.Join(root, "index.php")) {
			return root, true
		}
	}

	return "", false
}

// proxiedVariable is true if only a proxy can reach Apache.
const proxiedVariable = "APACHE_PROXIED"

// trustProxy gives PHP the scheme and the address of the visitor, whatever its framework.
var trustProxy = []string{
	"Define PROXIED_${" + proxiedVariable + "}", "<IfDefine PROXIED_true>",
	"SetEnvIf X-Forwarded-Proto ^https$ HTTPS=on", "RemoteIPHeader X-Forwarded-For", "</IfDefine>",
}

// configureApache returns the steps that write Apache's settings. The settings need no root privileges, and are the
// same for the image and for Debian.
func configureApache(p *detect.Project, root string) detect.Step {
	lines := []string{
		"Include mods-enabled/*.load", "Include mods-enabled/*.conf", "Listen ${PORT}", "ServerName localhost",
		"DefaultRuntimeDir /tmp", "PidFile /tmp/apache2.pid", `ErrorLog "|/bin/cat"`, "TransferLog |/bin/cat",
		"php_value variables_order EGPCS", "php_flag display_errors off", "php_flag log_errors on",
		`DocumentRoot "` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(path.Join(detect.AppDir, root)) + `"`,
		"<Directory " + detect.AppDir + ">", "AllowOverride All", "CGIPassAuth On",
	}

	if root != "." && !p.Has(path.Join(root, ".htaccess")) {
		lines = append(lines, "FallbackResource /index.php")
	}

	lines = append(lines, "</Directory>", `<FilesMatch \.php$>`, "SetHandler application/x-httpd-php", "</FilesMatch>",
		`RedirectMatch 404 /\.(?!well-known/)`)
	if root == "." {
		lines = append(lines, `RedirectMatch 404 ^/(vendor/.*\.php|composer\.(json|lock)|Procfile)|\.(db|sqlite3?)$`)
	}

	if p.EarlierModel {
		return detect.Steps(detect.Run("a2enmod headers rewrite"), detect.WriteFile(apacheConfig, lines...))
	}

	return detect.Steps(detect.Run("a2enmod headers remoteip rewrite"), detect.Env(proxiedVariable, "false"),
		detect.WriteFile(apacheConfig, append(lines, trustProxy...)...))
}

var (
	laravelDatabase = regexp.MustCompile(`(?m)^DB_CONNECTION=["']?(\w+)|env\('DB_CONNECTION', *'(\w+)'`)
	laravelRedis    = regexp.MustCompile(`(?m)^(CACHE_STORE|CACHE_DRIVER|QUEUE_CONNECTION|SESSION_DRIVER)=["']?redis`)
	symfonyDatabase = regexp.MustCompile(`(?m)^DATABASE_URL=["']?(\w+)(?:.*%kernel\.project_dir%/([\w/-]+)/)?`)
	// databaseSchemes maps the database names used by the frameworks and PDO to services.
	databaseSchemes = map[string]detect.Service{
		"pgsql": detect.PostgreSQL, "postgres": detect.PostgreSQL, "postgresql": detect.PostgreSQL,
		"mysql": detect.MariaDB, "mariadb": detect.MariaDB,
	}
)

// describeLaravel adds to d what a Laravel project needs: its key, data folders, database and Redis, with
// their variables. It returns the variables and build commands for the image.
func describeLaravel(p *detect.Project, d *detect.Description) framework {
	d.Summary = append(d.Summary, "Laravel")

	// The key must have 32 bytes, and a secret has 26.
	d.Env = map[string]string{"APP_KEY": detect.Secret + "000000"}
	d.Data = []string{"storage/app/"}

	f := framework{
		env:   []string{"APP_ENV", "production", "LOG_CHANNEL", "stderr"},
		build: []string{"php artisan storage:link"},
	}

	for _, name := range []string{".env.example", "config/database.php"} {
		if m := laravelDatabase.FindStringSubmatch(p.Code(name)); m != nil {
			if service, known := databaseSchemes[m[1]+m[2]]; known {
				d.Need(service, m[1]+m[2], p.Find(name, m[0]))
			} else {
				d.Data = append(d.Data, "database/database.sqlite")
				f.build = append(f.build, "touch database/database.sqlite")
			}
			break
		}
	}

	redis := map[string]string{"REDIS_URL": "{url}"}
	for _, m := range laravelRedis.FindAllStringSubmatch(p.Code(".env.example"), -1) {
		d.Need(detect.Redis, "redis", p.Find(".env.example", m[0]))
		redis[m[1]] = "redis"
	}

	parts := map[string]string{
		"DB_HOST": "{host}", "DB_PORT": "{port}", "DB_DATABASE": "{database}", "DB_USERNAME": "{user}",
		"DB_PASSWORD": "{password}",
	}

	d.Variables = map[detect.Service]map[string]string{
		detect.PostgreSQL: parts, detect.MariaDB: maps.Clone(parts),
		detect.Redis: redis,
	}

	d.Variables[detect.PostgreSQL]["DB_CONNECTION"] = "pgsql"
	d.Variables[detect.MariaDB]["DB_CONNECTION"] = "mysql"
	return f
}

// describeSymfony adds to d what a Symfony project needs: its secret, and the database that .env names.
// It returns the variables and build commands for the image.
func describeSymfony(p *detect.Project, d *detect.Description) framework {
	d.Summary = append(d.Summary, "Symfony")
	d.Env = map[string]string{"APP_SECRET": detect.Secret}

	if m := symfonyDatabase.FindStringSubmatch(p.Code(".env")); m != nil {
		if service, known := databaseSchemes[m[1]]; known {
			d.Need(service, m[1], p.Find(".env", m[0]))
		} else if m[2] != "" {
			d.Data = append(d.Data, m[2]+"/")
		}
	}

	f := framework{env: []string{"APP_ENV", "prod"}}
	d.KeepsDotenv = p.Has(".env")
	if !d.KeepsDotenv { // Symfony's runtime refuses to start without that file
		f.env = append(f.env, "APP_RUNTIME_OPTIONS", `{"disable_dotenv":true}`)
	}

	if p.Has("importmap.php") {
		f.build = []string{"php bin/console asset-map:compile"}
	}

	return f
}
