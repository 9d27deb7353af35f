package ruby

import (
	"regexp"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

const applicationFile, productionFile = "config/application.rb", "config/environments/production.rb"

func isRails(p *detect.Project) bool {
	return strings.Contains(p.Code(applicationFile), "Rails::Application")
}

// findEnabledOption returns the line that sets a Rails option to true, if there is one.
func findEnabledOption(p *detect.Project, option string) (at detect.Place, found bool) {
	pattern := regexp.MustCompile(`(?m)^[ \t]*config\.` + option + `[ \t]*=[ \t]*true`)
	for _, name := range []string{productionFile, applicationFile} {
		if text := p.Code(name); pattern.MatchString(text) {
			return detect.Place{
				File: name,
				Line: 1 + strings.Count(text[:pattern.FindStringIndex(text)[0]], "\n"),
			}, true
		}
	}

	return detect.Place{}, false
}

// describeRails fills in the description of a Rails project, and returns the steps that compile its assets. Rails is
// called through Bundler, because bin/rails often is not executable.
func describeRails(p *detect.Project, b bundle, d *detect.Description) (assets detect.Assets, compile detect.Step) {
	d.Summary = append(d.Summary, "Rails")
	d.Start = "bundle exec rails server -b 0.0.0.0 -p $PORT"
	d.Env = map[string]string{"SECRET_KEY_BASE": detect.Secret}

	if p.Has("config/storage.yml") || strings.Contains(p.Code(databaseFile), "storage/") {
		d.Data = append(d.Data, "storage/")
	}

	p.AboutProgram(func() { checkSettings(p, b) })

	var precompile string
	_, isAPI := findEnabledOption(p, "api_only")
	if !isAPI && b.includesGem("propshaft", "sprockets-rails", "webpacker", "shakapacker", "vite_rails") {
		assets = p.Assets(false)
		precompile = "SECRET_KEY_BASE=unused bundle exec rake assets:precompile"
	}

	return assets, detect.Steps(detect.If(precompile != "", detect.BuildVariables()),
		detect.Run("mkdir -p log tmp/pids", precompile))
}

// checkSettings adds findings for the settings that expect more than a lab has.
func checkSettings(p *detect.Project, b bundle) {
	// A new model turns these options off in a lab.
	const fix = `make it depend on a variable, such as: ENV["HTTPS"].present?`
	if at, assumes := findEnabledOption(p, "assume_ssl"); assumes && p.EarlierModel {
		p.Note(at, "Rails takes each request for HTTPS, so over HTTP its forms and redirects fail; "+fix)
	} else if at, forces := findEnabledOption(p, "force_ssl"); forces && p.EarlierModel {
		p.Warn(at, "Rails redirects each request to HTTPS, which a lab does not serve; "+fix)
	}

	if p.EarlierModel && b.includesGem("pg", "mysql2", "trilogy") && solidDatabase.MatchString(p.Code(databaseFile)) {
		p.Note(detect.Place{File: databaseFile}, "earlier versions create only the first of these databases; for the "+
			"others, run roboconf packages upgrade, then: roboconf add sql --for Program")
	}

	const key = "give the program RAILS_MASTER_KEY, in a lab by a line in .env"
	if at, requires := findEnabledOption(p, "require_master_key"); requires {
		p.Warn(at, "Rails does not start or compile its assets without its key; remove this line, and "+key)
	} else if name := p.First("config/credentials/production.yml.enc", "config/credentials.yml.enc"); name != "" {
		p.Note(detect.Place{File: name}, "these credentials are empty without their key; if they are used, "+key)
	}
}
