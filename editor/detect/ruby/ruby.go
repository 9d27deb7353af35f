// Package ruby describes projects with a Gemfile.
package ruby

import (
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

// Language recognises a Gemfile.
var Language = detect.Language{
	Name:      "Ruby",
	Manifests: []string{gemfile},
	Describe:  describe,
	Tools:     tools,
	Programs:  []string{"bundle", "ruby", "rails", "rake", "rackup", "puma"},
}

const gemHome = "/home/" + detect.AppUser + "/gems"

// describe returns the description of a Ruby project, with or without Rails: its start command, the services that it
// needs, and an image whose gems are built in a separate stage. It reports problems to p.
func describe(p *detect.Project) *detect.Description {
	b := readBundle(p)
	version := chooseVersion(p)

	d := &detect.Description{Summary: []string{"Ruby " + version, "Bundler"}, Installs: true, Port: 3000}
	env := []string{"RACK_ENV", "production", "APP_ENV", "production"}
	var assets detect.Assets
	var compile detect.Step
	if isRails(p) {
		env = []string{"RAILS_ENV", "production", "RAILS_LOG_TO_STDOUT", "1", "RAILS_SERVE_STATIC_FILES", "1"}
		assets, compile = describeRails(p, b, d)
	} else if !p.HasProcess() {
		findStartCommand(p, b, d)
	}

	proposeServices(p, b, d)
	useTools(p, b, d)

	build, run := b.debianPackages(p)
	fallback := []string{"ruby", "ruby-dev", "ruby-bundler"}
	d.Stages = []detect.Stage{
		{From: "ruby:" + version + "-slim", Name: "base", Fallback: fallback, Steps: []detect.Step{
			detect.Apt(run...),
			detect.Env("LANG", "C.UTF-8", "GEM_HOME", gemHome, "BUNDLE_WITHOUT", "development:test"),
			detect.Env(env...),
			gemfileVariables(p),
			detect.Path(gemHome+"/bin", detect.AppDir+"/bin"),
		}},
		{From: "base", Name: "build", Steps: []detect.Step{
			detect.Apt(build...), assets.Setup, detect.AsAppUser(),
			detect.Run("mkdir $GEM_HOME"), installSteps(p, assets.Install),
			compile,
		}},
		{From: "base", Steps: []detect.Step{
			detect.AsAppUser(), detect.CopyFrom("build", gemHome, gemHome),
			detect.CopyFrom("build", detect.AppDir, "."),
		}},
	}
	d.Development = describeTests(p, d.Stages)

	return d
}

// rackServers lists the commands that start config.ru, by their gems.
var rackServers = []struct{ gem, line string }{
	{"puma", "puma -b tcp://0.0.0.0:$PORT"},
	{"unicorn", "unicorn -p $PORT"},
	{"thin", "thin start -p $PORT"},
	{"falcon", "falcon serve -b http://0.0.0.0:$PORT"},
	{"rack", "rackup -o 0.0.0.0 -p $PORT"},
}

var (
	classicSinatra = regexp.MustCompile(`(?m)^\s*require[\s(]+["']sinatra["']|^[^#\n]*\brun!`)
	opensPort      = regexp.MustCompile(`TCPServer|WEBrick|\bPORT\b`)
)

// findStartCommand sets the start command of a project that does not use Rails.
func findStartCommand(p *detect.Project, b bundle, d *detect.Description) {
	program := p.First("app.rb", "server.rb", "main.rb", "web.rb", "bot.rb")
	if all := p.Glob("*.rb"); program == "" && len(all) == 1 {
		program = all[0]
	}

	sinatra := slices.DeleteFunc(p.Search(classicSinatra, ".rb"), func(m detect.Match) bool {
		return strings.Contains(m.At.File, "/")
	})
	switch {
	case p.Has("config.ru"):
		at := slices.IndexFunc(rackServers, func(s struct{ gem, line string }) bool {
			return s.gem == "rack" || b.declaresGem(s.gem)
		})
		d.Summary = append(d.Summary, "Rack")
		d.Start = "bundle exec " + rackServers[at].line

		if rackServers[at].gem == "rack" && !b.includesGem("webrick", "rackup") {
			p.Warn(detect.Place{File: gemfile}, "no gem serves config.ru; run: bundle add puma")
		}

	case len(sinatra) > 0: // in production it listens on all addresses, and reads PORT
		d.Summary = append(d.Summary, "Sinatra")
		d.Start = detect.Line("bundle exec ruby %s", sinatra[0].At.File)

	case b.includesGem("jekyll", "github-pages"):
		d.Summary = append(d.Summary, "Jekyll")
		d.Start = "bundle exec jekyll serve --no-watch --host 0.0.0.0 --port $PORT"

	case program != "":
		d.Start = detect.Line("bundle exec ruby %s", program)
		d.Worker = !b.includesGem("rack", "webrick", "sinatra", "puma") && len(p.Search(opensPort, ".rb")) == 0
	}
}

var drivers = []struct {
	gem     string
	service detect.Service
}{
	{"pg", detect.PostgreSQL},
	{"mysql2", detect.MariaDB},
	{"trilogy", detect.MariaDB},
	{"redis", detect.Redis},
	{"sidekiq", detect.Redis},
	{"resque", detect.Redis},
	{"dalli", detect.Memcached},
	{"bunny", detect.RabbitMQ},
	{"mongoid", detect.MongoDB},
	{"mongo", detect.MongoDB},
}

const databaseFile = "config/database.yml"

var (
	adapter = regexp.MustCompile(`(?m)^\s*adapter:.*\b(postg|mysql|trilogy|sqlite)`)
	// solidDatabase matches the additional databases of Rails 8.
	solidDatabase = regexp.MustCompile(`(?m)^  (cache|queue|cable):`)
)

// proposeServices adds the services of the gems. Among several SQL databases the last adapter of database.yml decides,
// because production comes last there.
func proposeServices(p *detect.Project, b bundle, d *detect.Description) {
	var configured string
	for _, m := range adapter.FindAllStringSubmatch(p.Code(databaseFile), -1) {
		configured = strings.Replace(m[1], "postg", "pg", 1)
	}

	for _, driver := range drivers {
		if b.declaresGem(driver.gem) {
			unused := configured != "" && !strings.HasPrefix(driver.gem, configured)
			d.NeedOneDatabase(detect.Need{
				Service: driver.service,
				Driver:  driver.gem,
				At:      b.direct[driver.gem],
			}, unused)
		}
	}

	// Active Record and Sequel treat the scheme as the name of the gem.
	mysql := "mysql2"
	if b.declaresGem("trilogy") {
		mysql = "trilogy"
	}

	d.Variables = map[detect.Service]map[string]string{detect.Memcached: {"MEMCACHE_SERVERS": "{host}:{port}"}}
	for service, scheme := range map[detect.Service]string{detect.PostgreSQL: "postgresql", detect.MariaDB: mysql} {
		url := scheme + "://{user}:{password}@{host}:{port}/{database}"
		d.Variables[service] = map[string]string{"DATABASE_URL": url}
		for _, m := range solidDatabase.FindAllStringSubmatch(p.Code(databaseFile), -1) {
			d.Variables[service][strings.ToUpper(m[1])+"_DATABASE_URL"] = url + "_" + m[1]
		}
	}
}
