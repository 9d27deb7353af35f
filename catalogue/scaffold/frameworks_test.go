package scaffold

import "testing"

func railsProject(driver string) files {
	return files{
		"Gemfile":                           "gem \"rails\"\ngem \"" + driver + "\"\n",
		"config/application.rb":             "class Application < Rails::Application\nend\n",
		"config/database.yml":               "production:\n  primary:\n  cache:\n  queue:\n  cable:\n",
		"config/environments/production.rb": "config.force_ssl = true\n",
	}
}

func TestEachDatabaseOfRailsExists(t *testing.T) {
	for _, driver := range []string{"pg", "trilogy"} {
		p := initProject(t, railsProject(driver), InitOptions{})
		p.wantIn(p.read(webRecipe), "_0_database}}_queue")
		p.wantIn(p.read(instances), "more_databases: cable cache queue;")
	}
}

func TestRailsWithItsOwnDockerfileServesALab(t *testing.T) {
	project := railsProject("pg")
	project["Dockerfile"] = "FROM ruby\nEXPOSE 3000\n"

	p := initProject(t, project, InitOptions{})
	p.wantIn(p.read(instances), "more_databases: cable cache queue;")
	p.wantIn(p.read(webRecipe), "env.RUBYOPT = -r/etc/roboconf/rails.rb")
	p.wantIn(p.read(webRecipe), "file./etc/roboconf/rails.rb = text:")
}

func TestThePublicAddressOverridesDotenv(t *testing.T) {
	p := initProject(t, files{
		"package.json": "{}",
		"server.js":    "cors({ origin: process.env.CLIENT_URL }); app.listen(3000)",
		".env":         "CLIENT_URL=http://localhost:5173\n",
	}, InitOptions{})

	p.wantIn(p.read(webRecipe), "env.CLIENT_URL = {{ROBOCONF_PUBLIC_URL}}\n")
	p.wantNotIn(p.read(webRecipe), "env-literal")
}
